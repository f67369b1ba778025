/* Keeps secrets out of what we print. Every value that a person has typed goes through redact_value, and every text of
 * another program through redact_text. Pure. */
#ifndef OC_SHARED_BASE_REDACT_H
#define OC_SHARED_BASE_REDACT_H

#include <stdbool.h>
#include <stddef.h>

#define REDACTION_MARK "(hidden)"

enum secrecy {
    SECRET_BY_MISTAKE, /* not secret, but a slip can put anything there: ends where a key may begin */
    SECRET_IN_URL,     /* only scheme, host and port show: providers put keys in all other parts */
    SECRET_OR_PATH,    /* shows only if it looks like the name of a file: people paste the secret itself */
    SECRET_ALWAYS,
};

/* Writes what may be shown of a value, and returns `ret`. "" stays "". */
const char *redact_value(enum secrecy secrecy, const char *value, char *ret, size_t size);

/* The same for a message. The result lives until the end of the block. */
#define REDACTED_SIZE 256
#define REDACTED(secrecy, value) redact_value((secrecy), (value), (char[REDACTED_SIZE]){""}, REDACTED_SIZE)

/* Whether a value begins like a path, or ends like the name of a file. */
bool redact_looks_like_path(const char *value);

/* Copies `len` bytes, with each URL as SECRET_IN_URL. Valid JSON stays valid. Returns the length before the NUL that it
 * adds. Nothing is cut if `size` is at least REDACT_TEXT_SIZE(len). */
#define REDACT_TEXT_SIZE(len) (3 * (size_t)(len) + 1)
size_t redact_text(const char *text, size_t len, char *ret, size_t size);

#endif
