#include "shared/base/pem_text.h"

#include <stdbool.h>
#include <string.h>

#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define BEGIN "-----BEGIN "
#define NO_BEGIN "has a PEM block without a BEGIN line, which is not read: paste all of it"

struct line {
    const char *at;
    size_t len;
};

static bool has(struct line line, const char *word)
{
    return memmem(line.at, line.len, word, strlen(word)) != NULL;
}

static bool starts_with(struct line line, const char *word)
{
    return line.len >= strlen(word) && memcmp(line.at, word, strlen(word)) == 0;
}

static struct line skip(struct line line, size_t len)
{
    return (struct line){line.at + len, line.len - len};
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

static struct line trim(struct line line)
{
    while (line.len > 0 && is_blank(line.at[0]))
        line = skip(line, 1);
    while (line.len > 0 && is_blank(line.at[line.len - 1]))
        line.len--;
    return line;
}

static const char *find_mistake_in_begin(struct line line)
{
    const struct line trimmed = trim(line);
    if (trimmed.at != line.at)
        return "has an indented PEM block, which is not read: remove the indentation";
    if (has(line, "END ") || has(line, "\\n"))
        return "has a PEM block whose line breaks are missing or are not LF or CRLF: restore them";
    if (!starts_with(line, BEGIN) || memcmp(trimmed.at + trimmed.len - 5, "-----", 5) != 0)
        return "has a PEM block that is not read: its BEGIN line must be plain ASCII, with five dashes at each end";
    if (has(line, "TRUSTED CERTIFICATE") || has(line, "CERTIFICATE REQUEST") || has(line, "PKCS7"))
        return "has a PEM block that is not read, because it is not a plain CERTIFICATE: convert it with openssl";
    return NULL;
}

static bool has_marker(struct line line, const char *marker)
{
    return has(line, marker) && (has(line, "CERTIFICATE") || has(line, "PRIVATE KEY") || has(line, "PKCS7"));
}

const char *pem_text_find_mistake(const char *text, size_t len)
{
    bool is_in_block = false;
    /* OpenSSL skips a byte order mark only where it starts to look for a block. */
    bool allows_byte_order_mark = true;
    if (memchr(text, '\0', len) != NULL)
        return "has binary or UTF-16 data, which is not read: save it as PEM in ASCII";
    for (const char *end = text + len; text < end;) {
        const char *newline = memchr(text, '\n', (size_t)(end - text));
        struct line line = {text, (size_t)((newline != NULL ? newline : end) - text)};
        text = newline != NULL ? newline + 1 : end;
        if (allows_byte_order_mark && starts_with(line, BYTE_ORDER_MARK))
            line = skip(line, strlen(BYTE_ORDER_MARK));
        allows_byte_order_mark = false;
        if (starts_with(trim(line), "#"))
            continue;
        if (has(line, "LS0tLS1CRUdJTi")) /* "-----BEGIN" in base64, as a Kubernetes secret shows it. */
            return "has PEM that is encoded in base64 once more, which is not read: decode it with base64 -d";
        if (has_marker(line, "BEGIN ") || has_marker(line, "-BEGIN")) {
            const char *mistake = find_mistake_in_begin(line);
            if (mistake != NULL)
                return mistake;
            if (is_in_block)
                return "has a PEM block without an END line, so the next block is not read: paste all of it";
            is_in_block = true;
        } else if (has_marker(line, "END ")) {
            if (!is_in_block)
                return NO_BEGIN;
            is_in_block = false;
            allows_byte_order_mark = true;
        } else if (starts_with(line, BEGIN) || starts_with(line, "-----END ")) {
            is_in_block = starts_with(line, BEGIN);                  /* A block of another kind, such as a CRL. */
        } else if (!is_in_block && starts_with(trim(line), "MII")) { /* Every certificate begins so in base64. */
            return NO_BEGIN;
        }
    }
    return NULL;
}
