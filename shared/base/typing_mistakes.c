#include "shared/base/typing_mistakes.h"

#include "shared/base/control_char.h"
#include "shared/base/host_port.h"
#include "shared/base/url.h"
#include "shared/base/utf8.h"

#include <arpa/inet.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"
#define UPPER_CASE "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define LETTERS UPPER_CASE "abcdefghijklmnopqrstuvwxyz"
#define HOST_SIZE 256

#define INVISIBLE "has an invisible character, such as a no-break space or a byte order mark (BOM): type it again"
#define CURLY_QUOTE "has a typographic quote, which counts as a part of the value: remove it, or use an ASCII quote"
#define LONG_DASH "has a Unicode dash, perhaps pasted from a web page: replace it with ASCII"
#define PLACEHOLDER "seems to have a placeholder: replace it with the real value"

static bool is_one_of(char c, const char *characters)
{
    return c != '\0' && strchr(characters, c) != NULL;
}

/* ---- characters ---- */

static const char *find_mistake_in_character(int32_t code)
{
    static const struct {
        int32_t first, last;
        const char *mistake;
    } ranges[] = {
        {-1, -1, "is not UTF-8: type it again"},
        {'\r', '\r', "has a carriage return, probably from a file with Windows line ends: remove it"},
        {'\n', '\n', "has a line break: remove it"},
        {0x00a0, 0x00a0, INVISIBLE},
        {0x00ad, 0x00ad, INVISIBLE},
        {0x2000, 0x200f, INVISIBLE},
        {0x202f, 0x202f, INVISIBLE},
        {0x2060, 0x2060, INVISIBLE},
        {0x3000, 0x3000, INVISIBLE},
        {0xfeff, 0xfeff, INVISIBLE},
        {0x00ab, 0x00ab, CURLY_QUOTE},
        {0x00bb, 0x00bb, CURLY_QUOTE},
        {0x2018, 0x201f, CURLY_QUOTE},
        {0x2010, 0x2015, LONG_DASH},
        {0x2212, 0x2212, LONG_DASH},
        {0x2026, 0x2026, PLACEHOLDER},
        {0xff01, 0xff5e, "has a full-width character: replace it with ASCII"},
    };
    for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++)
        if (code >= ranges[i].first && code <= ranges[i].last)
            return ranges[i].mistake;
    return NULL;
}

static const char *find_mistake_in_characters(const char *text)
{
    for (size_t left = strlen(text); left > 0;) {
        int32_t code;
        const size_t len = utf8_decode(text, left, &code);
        const char *mistake = find_mistake_in_character(code);
        if (mistake != NULL)
            return mistake;
        if (code != '\t' && control_char_length(text, left) > 0)
            return INVISIBLE;
        text += len;
        left -= len;
    }
    return NULL;
}

/* ---- what a shell or a template should have replaced ---- */

/* Returns whether `at` is in the user name or password of the URL `text`. */
static bool is_in_credentials(const char *text, const char *at)
{
    const char *authority = strstr(text, "://");
    if (authority == NULL)
        return false;
    authority += strlen("://");
    const char *end = memrchr(authority, '@', strcspn(authority, "/?#"));
    return end != NULL && at >= authority && at < end;
}

static bool has_shell_expansion(const char *text)
{
    for (const char *at = text; (at = strchr(at, '$')) != NULL; at++) {
        if (is_one_of(at[1], "{("))
            return true;
        /* A password may well have a dollar sign, so there only a whole $NAME counts. */
        const size_t name_len = strspn(at + 1, UPPER_CASE "_" DIGITS);
        if (!is_in_credentials(text, at)) {
            if (is_one_of(at[1], LETTERS "_"))
                return true;
        } else if (name_len > 0 && is_one_of(at[-1], ":/") && is_one_of(at[1 + name_len], ":@")) {
            return true;
        }
    }
    return strchr(text, '`') != strrchr(text, '`');
}

static bool has_placeholder(const char *text)
{
    /* The words count only in these spellings, because your-chain and exchangemeta are plausible names. */
    static const char *const marks[] = {"{{",           "YOUR_",    "YOUR-",     "your-api-key",
                                        "your_api_key", "CHANGEME", "CHANGE_ME", "REPLACE_ME"};
    const char *dots = strstr(text, "...");
    if (dots != NULL && !is_in_credentials(text, dots))
        return true;
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        if (strstr(text, marks[i]) != NULL)
            return true;
    for (const char *at = text; (at = strpbrk(at, "<{")) != NULL; at++) {
        const size_t len = strspn(at + 1, LETTERS DIGITS "_-. ");
        if (len > 0 && at[1 + len] == (*at == '<' ? '>' : '}'))
            return true;
    }
    return false;
}

static const char *find_unreplaced_text(const char *text)
{
    if (*text == '~')
        return "begins with ~, which is not expanded here: write the full path";
    if (has_shell_expansion(text))
        return "has a shell variable or command, which is not expanded here: write its value instead";
    return has_placeholder(text) ? PLACEHOLDER : NULL;
}

/* Finds systemd's %H or %i, and Windows' %NAME%. In a URL or an IPv6 address, '%' has a meaning of its own. */
static const char *find_specifier(const char *text)
{
    const char *at = strchr(text, '%');
    if (at == NULL || !is_one_of(at[1], LETTERS) || strchr(text, ':') != NULL)
        return NULL;
    return "has a specifier such as %H, which is not expanded here: write its value instead";
}

/* ---- the ends of a value ---- */

static const char *find_mistake_at_ends(const char *text)
{
    const char first = text[0], last = text[strlen(text) - 1];
    if (is_one_of(first, " \t") || is_one_of(last, " \t"))
        return "begins or ends with whitespace, which counts as a part of the value: remove it";
    if (is_one_of(first, "\"'`") || is_one_of(last, "\"'`"))
        return "begins or ends with a quote, which counts as a part of the value: remove it";
    if (is_one_of(last, ",;"))
        return "ends with a comma or a semicolon, which counts as a part of the value: remove it";
    if (first == '=')
        return "begins with '=', which counts as a part of the value: remove it";
    if (first == '-' && text[1] == '-')
        return "has taken the next flag as its value: give it a value";
    if (strstr(text, " --") != NULL || strstr(text, "OP_CONDUCTOR_") != NULL)
        return "continues into the next setting: separate the two";
    return NULL;
}

/* ---- the kinds of values ---- */

static const char *find_mistake_in_number(const char *text)
{
    /* Below 8, the octal and the decimal reading agree. */
    const char *digits = text + strspn(text, "0");
    const bool is_decimal = digits[strspn(digits, DIGITS)] == '\0';
    if (digits > text && is_decimal && (strlen(digits) > 1 || *digits >= '8'))
        return "has a leading zero, which makes it an octal number: remove the zero";
    return NULL;
}

static const char *find_mistake_in_host(const char *text)
{
    char host[HOST_SIZE];
    struct in6_addr unused;
    const size_t len = strlen(text);
    const bool has_brackets = text[0] == '[' && text[len - 1] == ']';
    snprintf(host, sizeof host, "%.*s", (int)(has_brackets ? len - 2 : len), has_brackets ? text + 1 : text);
    if (strchr(host, '/') != NULL)
        return "must not have a scheme, a path or a prefix length";
    if (strchr(host, ':') != strrchr(host, ':')) {
        host[strcspn(host, "%")] = '\0';
        return inet_pton(AF_INET6, host, &unused) == 1 ? NULL : "has an invalid IPv6 address";
    }
    /* A resolver reads 010.0.0.1 as 8.0.0.1, and 10.0.1 as 10.0.0.1. */
    if (host[strspn(host, DIGITS ".")] == '\0' && inet_pton(AF_INET, host, &unused) != 1)
        return "has an invalid IPv4 address: write four numbers from 0 to 255, without leading zeros";
    if (host[strspn(host, LETTERS DIGITS ".-_:")] != '\0')
        return "has a character that no host name has";
    return NULL;
}

static const char *find_mistake_in_address(const char *text)
{
    char host[HOST_SIZE];
    uint16_t port;
    if (strchr(text, '/') != NULL)
        return "has a scheme or a path: give only the host and the port";
    if (host_port_split(text, host, sizeof host, &port) != NULL)
        return "needs a host and a port from 1 to 65535, with brackets around an IPv6 address";
    return find_mistake_in_host(host);
}

static const char *find_mistake_in_path(const char *text)
{
    if (strstr(text, "://") != NULL || strncasecmp(text, "file:", 5) == 0 || strncasecmp(text, "unix:", 5) == 0)
        return "is a URL: give only the path";
    if (strchr(text, '\\') != NULL)
        return "has a backslash, which counts as a part of the name: separate directories with '/'";
    return NULL;
}

static const char *find_mistake_in_endpoint(const char *text)
{
    const char *rest = strstr(text, "://");
    if (strncasecmp(text, "http//", 6) == 0 || strncasecmp(text, "https//", 7) == 0)
        return "has no colon after its scheme";
    if (rest == NULL)
        return NULL;
    rest += strlen("://");
    if (strncmp(rest + strspn(rest, LETTERS), "://", strlen("://")) == 0)
        return "has two schemes: remove one";
    if (*rest == '/')
        return "has no host after its scheme (for a socket, give only the path)";
    if (strstr(rest, ",http") != NULL || strstr(rest, ",ws") != NULL)
        return "is a list, which counts as one URL: give only one";
    if (strstr(rest, "&amp;") != NULL || strchr(rest, '\\') != NULL)
        return "has an escape from HTML or from a shell, which counts as a part of the URL: remove it";
    const char *path = rest + strcspn(rest, "/?#"), *at = strchr(path, '@');
    if (strncmp(path, "/:", 2) == 0)
        return "has a slash before its port, which makes the port a part of the path: remove the slash";
    if (*path == '/' && at != NULL && strchr(at, ':') != NULL)
        return "seems to have a slash in its password, which ends the host name: write %2F";
    const struct url_server server = url_find_server(text);
    if (server.port != 0 && server.host[0] != '\0')
        return find_mistake_in_host(server.host);
    return "has no valid host and port (put an IPv6 address in brackets; in a password, write %40 for @ and %2F for /)";
}

static const char *find_mistake_of_kind(enum typed_kind kind, const char *text)
{
    switch (kind) {
    case TYPED_NUMBER:
        return find_mistake_in_number(text);
    case TYPED_PATH:
        return find_mistake_in_path(text);
    case TYPED_HOST:
        return find_mistake_in_host(text);
    case TYPED_ADDRESS:
        return find_mistake_in_address(text);
    case TYPED_ENDPOINT:
        return find_mistake_in_endpoint(text);
    default:
        return NULL;
    }
}

const char *typing_find_mistake(enum typed_kind kind, const char *text)
{
    const char *mistake = find_mistake_in_characters(text);
    if (mistake == NULL)
        mistake = find_unreplaced_text(text);
    if (mistake != NULL || kind == TYPED_TEXT || *text == '\0')
        return mistake;
    mistake = find_mistake_at_ends(text);
    if (mistake == NULL)
        mistake = find_specifier(text);
    return mistake != NULL ? mistake : find_mistake_of_kind(kind, text);
}
