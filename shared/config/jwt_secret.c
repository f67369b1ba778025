#include "shared/config/jwt_secret.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/redact.h"
#include "shared/payload/hex.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* This limit is enough for two secrets and plenty of white space. */
#define FILE_MAX_BYTES 512
#define UTF8_BOM "\xef\xbb\xbf"
#define SECRET_DIGITS ((size_t)2 * JWT_SECRET_BYTES)

/* Parses up to `max` secrets, and returns their number or OC_ESYNTAX. No separator is required between two secrets.
 * Releases up to 0.2.0 wrote the file without a final newline, so a secret that an operator appends to such a file
 * directly follows the first one. */
static int parse(const char *text, size_t len, uint8_t (*ret)[JWT_SECRET_BYTES], int max)
{
    int count = 0;
    for (size_t at = 0; at < len;) {
        if (isspace((unsigned char)text[at])) {
            at++;
            continue;
        }
        if (len - at > 2 && text[at] == '0' && (text[at + 1] | 0x20) == 'x')
            at += 2;
        if (count == max || len - at < SECRET_DIGITS || hex_decode(text + at, SECRET_DIGITS, ret[count++]) < 0)
            return OC_ESYNTAX;
        at += SECRET_DIGITS;
    }
    return count > 0 ? count : OC_ESYNTAX;
}

static const char *choose_advice(const char *text, size_t len, bool is_own)
{
    if (memchr(text, '#', len) != NULL)
        return "remove the comment";
    for (size_t i = 0; i < len; i++) {
        if (text[i] == '"' || text[i] == '\'')
            return "remove the quotes";
        if (!isprint((unsigned char)text[i]) && !isspace((unsigned char)text[i]))
            return "save it as UTF-8, and remove the characters that are not ASCII, which may be invisible";
    }
    return is_own ? "make it with: openssl rand -hex 32" : "use the execution client's JWT secret file";
}

/* The clients also read the Engine API's secret, and would no longer start if their file changed its owner. */
static const char *advise_on_access(bool is_own)
{
    return is_own ? "; it must belong to " CONDUCTOR_USER_TEXT
                  : "; leave the clients' file as it is, and use a copy that belongs to " CONDUCTOR_USER_TEXT;
}

static int read_secrets(const char *path, uint8_t (*ret)[JWT_SECRET_BYTES], int max, char *error, size_t error_size)
{
    char text[FILE_MAX_BYTES];
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC); /* O_NONBLOCK avoids blocking if the path is a pipe. */
    ssize_t len = fd < 0 ? -1 : read(fd, text, sizeof text);
    if (len >= (ssize_t)strlen(UTF8_BOM) && memcmp(text, UTF8_BOM, strlen(UTF8_BOM)) == 0)
        memset(text, ' ', strlen(UTF8_BOM));
    int rc = len < 0 ? -errno : parse(text, (size_t)len, ret, max);
    const char *advice = len < 0 ? "" : choose_advice(text, (size_t)len, max > 1);
    fd_close(&fd);
    explicit_bzero(text, sizeof text);
    const char *shown = REDACTED(SECRET_OR_PATH, path);
    if (rc == OC_ESYNTAX)
        snprintf(error, error_size, "%.300s must contain 64 hex digits%s; %s", shown,
                 max > 1 ? ", or two such lines" : "", advice);
    else if (rc < 0)
        snprintf(error, error_size, "cannot read %.300s: %s%s", shown, err_text(rc),
                 rc == -EACCES ? advise_on_access(max > 1) : "");
    return rc;
}

int jwt_secret_read(const char *path, uint8_t ret[JWT_SECRET_BYTES], char *error, size_t error_size)
{
    int rc = read_secrets(path, (uint8_t(*)[JWT_SECRET_BYTES])ret, 1, error, error_size);
    return rc < 0 ? rc : 0;
}

int jwt_secrets_read(const char *path, uint8_t ret[JWT_SECRETS_MAX][JWT_SECRET_BYTES], char *error, size_t error_size)
{
    return read_secrets(path, ret, JWT_SECRETS_MAX, error, error_size);
}
