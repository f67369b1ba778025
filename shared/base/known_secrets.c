#include "shared/base/known_secrets.h"

#include "shared/base/redact.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define HEX_DIGITS "0123456789abcdefABCDEF"
#define KEY_CHARACTERS "ghijklmnopqrstuvwxyzGHIJKLMNOPQRSTUVWXYZ_-" HEX_DIGITS
/* A private key or JWT secret has 64 hex digits, or a few more or fewer if it was mistyped. The range excludes Ethereum
 * addresses (40 digits) and the public keys of peers (128 digits). */
#define KEY_DIGITS_MIN 56
#define KEY_DIGITS_MAX 72
/* The minimum lengths of an API key in a URL, and of a password or another value that is named as a secret. Shorter
 * strings are not treated as secrets, because redacting them would also overwrite harmless words. */
#define URL_KEY_MIN_CHARS 20
#define NAMED_MIN_CHARS 12

void known_secrets_add(struct known_secrets *k, const char *text, size_t len)
{
    for (unsigned i = 0; i < k->count; i++)
        if (k->all[i].len == len && memcmp(k->all[i].text, text, len) == 0)
            return;
    if (len > 0 && k->count < KNOWN_SECRETS_MAX)
        k->all[k->count++] = (struct known_secret){text, len};
}

static void add_runs(struct known_secrets *k, const char *at, const char *characters, size_t min, size_t max)
{
    while (*(at += strcspn(at, characters)) != '\0') {
        const size_t len = strspn(at, characters);
        if (len >= min && len <= max)
            known_secrets_add(k, at, len);
        at += len;
    }
}

static bool name_contains(const char *entry, const char *word)
{
    char name[128];
    snprintf(name, sizeof name, "%.*s", (int)strcspn(entry, "= "), entry);
    return strcasestr(name, word) != NULL;
}

static bool names_a_secret(const char *entry)
{
    static const char *const words[] = {"key", "secret", "password", "token", "header", "mnemonic"};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
        if (name_contains(entry, words[i]))
            return true;
    return false;
}

static const char *skip_scheme(const char *url)
{
    const char *end = strstr(url, "://");
    return end != NULL ? end + strlen("://") : url;
}

static void find_in_path(struct known_secrets *k, const char *url)
{
    url = skip_scheme(url);
    add_runs(k, url + strcspn(url, "/?"), KEY_CHARACTERS, URL_KEY_MIN_CHARS, strlen(url));
}

static void find_password(struct known_secrets *k, const char *url)
{
    url = skip_scheme(url);
    const char *user_end = strrchr(url, '@');
    const char *colon = user_end != NULL ? memchr(url, ':', (size_t)(user_end - url)) : NULL;
    if (colon != NULL && user_end - colon > NAMED_MIN_CHARS)
        known_secrets_add(k, colon + 1, (size_t)(user_end - colon - 1));
}

void known_secrets_find_in_url(struct known_secrets *k, const char *url)
{
    find_password(k, url);
    find_in_path(k, url);
}

static void find_in_value(struct known_secrets *k, const char *name, const char *value)
{
    const bool has_scheme = strstr(value, "://") != NULL;
    if (*value == '/' || *value == '.' || strncmp(value, "enode:", strlen("enode:")) == 0)
        return;
    if (!has_scheme && !redact_looks_like_path(value) && names_a_secret(name) && strlen(value) >= NAMED_MIN_CHARS)
        known_secrets_add(k, value, strlen(value));
    find_password(k, value);
    /* A dot before the first slash suggests a URL whose scheme was left out. */
    if (has_scheme || value[strcspn(value, "./")] == '.')
        find_in_path(k, value);
}

void known_secrets_find(struct known_secrets *k, char *const entries[])
{
    for (const char *flag = ""; entries != NULL && *entries != NULL; entries++) {
        const char *entry = *entries, *separator = strpbrk(entry, *entry == '-' ? "= " : "=");
        const bool is_value = *entry != '-' && (*flag != '\0' || separator == NULL);
        const char *name = is_value ? flag : entry;
        /* A run of hex digits with the length of a private key counts as a secret under any flag or variable name, even
         * a misspelt one, because op-node logs every argument that it cannot parse. Names that contain "hash" are
         * exempt, since a hash has the same length but is public. */
        if (!name_contains(name, "hash"))
            add_runs(k, entry, HEX_DIGITS, KEY_DIGITS_MIN, KEY_DIGITS_MAX);
        if (is_value || separator != NULL)
            find_in_value(k, name, is_value ? entry : separator + 1);
        flag = *entry == '-' && separator == NULL ? entry : "";
    }
}

void known_secrets_redact(const struct known_secrets *k, char *line, size_t len)
{
    const char *end = line + len;
    for (const struct known_secret *s = k->all; s < k->all + k->count; s++) {
        for (char *at = line; (at = memmem(at, (size_t)(end - at), s->text, s->len)) != NULL; at += s->len) {
            /* A newline at the end of the secret is preserved, so that the log line stays terminated. */
            const bool ends_line = at[s->len - 1] == '\n';
            memset(at, 'x', ends_line ? s->len - 1 : s->len);
        }
    }
}
