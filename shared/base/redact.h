/* Redacts secrets from logs, messages and command output. Every value that an operator has entered must pass through
 * redact_value, and all output of other programs through redact_text. The functions are pure. */
#ifndef OC_SHARED_BASE_REDACT_H
#define OC_SHARED_BASE_REDACT_H

#include <stdbool.h>
#include <stddef.h>

#define REDACTION_MARK "(hidden)"

enum secrecy {
    /* A value that should hold no secret, but may after a typing or quoting mistake. It is shown up to the first
     * position at which a secret may begin. */
    SECRET_BY_MISTAKE,
    /* A URL. Only the scheme, host and port are shown, because providers put API keys in all other parts. */
    SECRET_IN_URL,
    /* The path of a secret file. It is shown only if it looks like a file name, because operators sometimes paste the
     * secret itself. */
    SECRET_OR_PATH,
    SECRET_ALWAYS,
};

/* Writes the redacted form of `value` to `ret`, and returns `ret`. An empty value stays empty. */
const char *redact_value(enum secrecy secrecy, const char *value, char *ret, size_t size);

#define REDACTED_SIZE 256
/* Calls redact_value with a temporary buffer, for use as a printf or log argument. The result is valid until the end of
 * the enclosing block. */
#define REDACTED(secrecy, value) redact_value((secrecy), (value), (char[REDACTED_SIZE]){""}, REDACTED_SIZE)

/* Returns whether the value starts like a path ("/", "./" or "../") or ends with a short file extension. */
bool redact_looks_like_path(const char *value);

#define REDACT_TEXT_SIZE(len) (3 * (size_t)(len) + 1)
/* Copies `len` bytes of text to `ret`, and redacts all but the scheme, host and port of each URL in the text. Valid
 * JSON stays valid. Appends a NUL, and returns the length without the NUL. The output is never truncated if `size` is
 * at least REDACT_TEXT_SIZE(len). */
size_t redact_text(const char *text, size_t len, char *ret, size_t size);

#endif
