/* Keeps keys out of error messages. A mistake on the command line can make a URL the value of any flag, and every
 * message quotes the value that it refuses. */
#include "supervisor/config/options_internal.h"

#include <stdio.h>
#include <string.h>

#define SECRET_MIN_DIGITS 32

/* Whether this is only a host and a port. A key stands in a password, a path or a query. */
static bool is_only_server(const char *text, size_t len)
{
    const char *port = NULL;
    for (const char *c = text; c < text + len; c++) {
        if (strchr("/@?#", *c) != NULL)
            return false;
        if (*c == ':' || *c == ']')
            port = *c == ':' ? c + 1 : NULL;
    }
    return port == NULL || port + strspn(port, "0123456789.,") >= text + len; /* else a password that was cut short */
}

void options_hide_keys(const char *message, char *ret, size_t size)
{
    bool is_quoted = false;
    size_t used = 0;
    for (const char *at = message; *at != '\0' && used + 1 < size;) {
        const bool is_url = at - message >= 3 && memcmp(at - 3, "://", 3) == 0;
        const size_t len = is_url ? strcspn(at, is_quoted ? "\"" : " ") : 0;
        if (is_only_server(at, len)) {
            is_quoted ^= *at == '"';
            ret[used++] = *at++;
            continue;
        }
        snprintf(ret + used, size - used, HIDDEN);
        used += strlen(ret + used);
        at += len;
    }
    ret[used] = '\0';
}

void options_hide_values(const char *message, char *ret, size_t size)
{
    size_t used = 0;
    for (const char *at = message; *at != '\0' && used + 1 < size;) {
        const size_t digits = strspn(at, "0123456789abcdefABCDEF");
        if (*at != '"' && digits < SECRET_MIN_DIGITS) {
            ret[used++] = *at++;
            continue;
        }
        snprintf(ret + used, size - used, HIDDEN);
        used += strlen(ret + used);
        at = *at == '"' ? strrchr(at, '"') + 1 : at + digits; /* the value may have quotes of its own */
    }
    ret[used] = '\0';
}

const char *options_hide_stray_key(const char *argument)
{
    const bool is_file = *argument == '/' || *argument == '.';
    return !is_file && strpbrk(argument, "/@?") != NULL ? HIDDEN : argument;
}
