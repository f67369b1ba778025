#include "shared/base/redact.h"

#include <ctype.h>
#include <string.h>

#define KEY_MIN_CHARS 32
#define DNS_LABEL_MAX_CHARS 63
#define SCHEME_MAX_CHARS 5
#define EXTENSION_MAX_CHARS 4
#define SCHEME_END "://"
#define SCHEME_END_LEN (sizeof SCHEME_END - 1)

struct out {
    char *text;
    size_t size, len;
};

static void put(struct out *out, const char *at, const char *end)
{
    const size_t free_bytes = out->size - 1 - out->len,
                 len = (size_t)(end - at) < free_bytes ? (size_t)(end - at) : free_bytes;
    memcpy(out->text + out->len, at, len);
    out->len += len;
    out->text[out->len] = '\0';
}

static void put_text(struct out *out, const char *text)
{
    put(out, text, text + strlen(text));
}

/* Returns the first position in [at, end) that holds one of `characters`, or `end` if there is none. */
static const char *find(const char *at, const char *end, const char *characters)
{
    while (at < end && strchr(characters, *at) == NULL)
        at++;
    return at;
}

/* Returns the start of the first run of letters and digits that is long enough to be an API key, or `end`. A run that
 * looks like a DNS label is skipped, because the host names of cloud providers contain long runs too. */
static const char *find_key(const char *at, const char *end)
{
    while (at < end) {
        const char *run_end = at;
        while (run_end < end && isalnum((unsigned char)*run_end))
            run_end++;
        const bool has_label_end = run_end < end && (*run_end == '-' || *run_end == '.');
        const bool is_label = run_end - at <= DNS_LABEL_MAX_CHARS && has_label_end;
        if (run_end - at >= KEY_MIN_CHARS && !is_label)
            return at;
        at = run_end < end ? run_end + 1 : end;
    }
    return end;
}

static bool is_host_character(char c)
{
    return isalnum((unsigned char)c) || strchr(".-_:[]%", c) != NULL;
}

/* Returns whether the text is a host with an optional numeric port. Anything but digits after the colon is rejected,
 * because it may be the password of a "user:password@host" that was cut off before the '@'. */
static bool is_host_and_port(const char *at, const char *end)
{
    if (find_key(at, end) < end)
        return false;
    const char *host_end = at < end && *at == '[' ? find(at, end, "]") : find(at, end, ":");
    const char *colon = find(host_end, end, ":");
    for (; at < end; at++) {
        const bool is_in_port = at > colon;
        if (is_in_port && !isdigit((unsigned char)*at))
            return false;
        if (!is_in_port && !is_host_character(*at))
            return false;
    }
    return true;
}

/* Returns whether the URL path is one that all OP Stack deployments use, and which therefore holds no secret. */
static bool is_well_known_path(const char *at, const char *end)
{
    static const char *const paths[] = {"", "/", "/ws", "/healthz"};
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++)
        if ((size_t)(end - at) == strlen(paths[i]) && memcmp(at, paths[i], strlen(paths[i])) == 0)
            return true;
    return false;
}

/* Appends the redacted form of a URL. `at` points just past the URL's "://". */
static void put_url(struct out *out, const char *at, const char *end)
{
    const char *user_end = memrchr(at, '@', (size_t)(end - at)), *path = find(at, end, "/?#");
    const char *host = user_end != NULL ? user_end + 1 : at;
    /* If no plain host and port can be identified, the whole URL is redacted. That happens if the password contains a
     * slash, or if an API key in the path contains an '@'. */
    if (host > path || !is_host_and_port(host, path)) {
        put_text(out, REDACTION_MARK);
        return;
    }
    const char *query = find(path, end, "?#");
    if (is_well_known_path(path, query)) {
        put(out, host, query);
    } else {
        put(out, host, path);
        put_text(out, "/" REDACTION_MARK);
    }
}

/* ---- values entered by an operator ---- */

static bool is_plain_path(const char *value)
{
    const bool has_start =
        (*value == '/' && value[1] != '/') || strncmp(value, "./", 2) == 0 || strncmp(value, "../", 3) == 0;
    return has_start && strpbrk(value, "= \t\r\n") == NULL && strstr(value, SCHEME_END) == NULL;
}

bool redact_looks_like_path(const char *value)
{
    const char *dot = strrchr(value, '.');
    return is_plain_path(value) || (dot != NULL && strlen(dot + 1) <= EXTENSION_MAX_CHARS && strchr(dot, '/') == NULL);
}

/* Returns the position just past the first "://" in the text, or NULL if there is none. */
static const char *skip_next_scheme(const char *text)
{
    const char *scheme_end = strstr(text, SCHEME_END);
    return scheme_end != NULL ? scheme_end + SCHEME_END_LEN : NULL;
}

/* Returns the first position at which a secret may begin in a value that should contain none, or `end` if the whole
 * value is safe to show. */
static const char *find_possible_secret(const char *value, const char *end)
{
    const char *stop = find_key(value, end);
    const char *url = skip_next_scheme(value), *user_end = strchr(value, '@');
    if (user_end != NULL && (url == NULL || url > user_end))
        return value;
    for (; url != NULL && url < stop; url = skip_next_scheme(url)) {
        const char *url_end = find(url, end, ","), *path = find(url, url_end, "/");
        if (user_end != NULL || !is_host_and_port(url, path) || !is_well_known_path(path, url_end))
            stop = url;
    }
    /* If the operator forgot a closing quote, the value also contains the following lines or flags, which may hold
     * secrets. */
    for (const char *at = value; at < stop; at++) {
        const bool starts_flag = *at == ' ' && at[1] == '-';
        const bool starts_line = iscntrl((unsigned char)*at) && at[strspn(at, " \t\r\n")] != '\0';
        if (starts_flag || starts_line)
            return at + 1;
    }
    return stop;
}

static void put_plain_value(struct out *out, const char *value, const char *end)
{
    const char *secret = is_plain_path(value) ? end : find_possible_secret(value, end);
    put(out, value, secret);
    if (secret < end)
        put_text(out, REDACTION_MARK);
}

static void put_url_value(struct out *out, const char *value, const char *end)
{
    const char *scheme_end = value;
    while (scheme_end - value < SCHEME_MAX_CHARS && isalpha((unsigned char)*scheme_end))
        scheme_end++;
    const bool has_scheme = strncmp(scheme_end, SCHEME_END, SCHEME_END_LEN) == 0;
    const char *rest = has_scheme ? scheme_end + SCHEME_END_LEN : value;
    put(out, value, rest);
    if (is_plain_path(value)) /* The value is the path of a Unix socket. */
        put(out, value, end);
    else if (strstr(rest, SCHEME_END) != NULL && !has_scheme)
        put_text(out, REDACTION_MARK);
    else
        put_url(out, rest, end);
}

static bool may_be_file_name(const char *value, const char *end)
{
    if (is_plain_path(value))
        return true;
    if (find_possible_secret(value, end) != end)
        return false;
    const bool is_short_name = end - value < KEY_MIN_CHARS && strpbrk(value, "/?") == NULL;
    return redact_looks_like_path(value) || is_short_name;
}

const char *redact_value(enum secrecy secrecy, const char *value, char *ret, size_t size)
{
    struct out out = {ret, size, 0};
    const char *end = value + strlen(value);
    *ret = '\0';
    if (secrecy == SECRET_BY_MISTAKE || value == end)
        put_plain_value(&out, value, end);
    else if (secrecy == SECRET_IN_URL)
        put_url_value(&out, value, end);
    else if (secrecy == SECRET_OR_PATH && may_be_file_name(value, end))
        put_text(&out, value);
    else
        put_text(&out, REDACTION_MARK);
    return ret;
}

/* ---- output of other programs ---- */

/* Returns whether the URL ends with REDACTION_MARK, which means that it was already redacted. A log line can be
 * redacted twice, first by a worker and then by the supervisor. The second pass must not mistake the ")" that ends
 * REDACTION_MARK for punctuation after the URL. */
static bool ends_with_mark(const char *url, const char *end)
{
    return (size_t)(end - url) >= strlen(REDACTION_MARK) &&
           memcmp(end - strlen(REDACTION_MARK), REDACTION_MARK, strlen(REDACTION_MARK)) == 0;
}

/* Returns whether `at` is the comma before the next URL in a comma-separated list. */
static bool is_next_url(const char *at, const char *end)
{
    if (*at != ',')
        return false;
    const char *scheme_end = at + 1;
    while (scheme_end < end && scheme_end - at <= SCHEME_MAX_CHARS && isalpha((unsigned char)*scheme_end))
        scheme_end++;
    return (size_t)(end - scheme_end) >= SCHEME_END_LEN && memcmp(scheme_end, SCHEME_END, SCHEME_END_LEN) == 0;
}

/* Returns whether the character at `at` ends a URL within a text. */
static bool is_url_delimiter(const char *at, const char *end)
{
    if (is_next_url(at, end) || (unsigned char)*at <= ' ' || *at == '"')
        return true;
    /* A "\u" escape belongs to the URL, because Go's JSON encoder writes '&' as \u0026. Any other backslash escapes a
     * character that ends the URL, such as a quote. */
    const bool is_unicode_escape = *at == '\\' && end - at > 1 && at[1] == 'u';
    return *at == '\\' && !is_unicode_escape;
}

/* Returns the end of a URL within a text, without trailing punctuation. */
static const char *find_url_end(const char *url, const char *end)
{
    const char *at = url;
    while (at < end && !is_url_delimiter(at, end))
        at++;
    const bool is_bracketed = memchr(url, '[', (size_t)(at - url)) != NULL;
    const char *punctuation = is_bracketed ? ").,:;'>" : ").,:;'>]";
    while (at > url && strchr(punctuation, at[-1]) != NULL && !ends_with_mark(url, at))
        at--;
    return at;
}

size_t redact_text(const char *text, size_t len, char *ret, size_t size)
{
    /* An enode URL is not redacted: it holds only a public key, which operators need to see. */
    static const char peer[] = "enode" SCHEME_END;
    struct out out = {ret, size, 0};
    const char *at = text, *end = text + len;
    for (const char *url; (url = memmem(at, (size_t)(end - at), SCHEME_END, SCHEME_END_LEN)) != NULL;) {
        url += SCHEME_END_LEN;
        put(&out, at, url);
        at = url;
        if ((size_t)(url - text) >= strlen(peer) && memcmp(url - strlen(peer), peer, strlen(peer)) == 0)
            continue;
        at = find_url_end(url, end);
        put_url(&out, url, at);
    }
    put(&out, at, end);
    return out.len;
}
