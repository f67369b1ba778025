/* Parses flag values. The go_ functions do so as Go's flag package does. The functions have no side effects. */
#ifndef OC_SUPERVISOR_CONFIG_PARSE_VALUES_H
#define OC_SUPERVISOR_CONFIG_PARSE_VALUES_H

#include <stdbool.h>
#include <stdint.h>

/* Parses a duration such as "300ms", "1.5h", "2h45m" or "0" like Go's time.ParseDuration, but rejects negative values.
 * Fractions of a nanosecond are dropped. Returns 0, OC_ESYNTAX or OC_ERANGE (more than 2^63-1 ns). */
int go_parse_duration(const char *text, uint64_t *ret_ns);

/* Parses a number like Go's strconv.ParseUint(text, 0, 64): decimal, or with the prefix 0x, 0o, 0 or 0b, and with
 * optional `_` between digits. Returns 0, OC_ESYNTAX or OC_ERANGE. */
int go_parse_u64(const char *text, uint64_t *ret_value);

/* Parses a boolean like Go's strconv.ParseBool, which accepts 1, t, T, TRUE, true, True, 0, f, F, FALSE, false and
 * False. Returns 0 or OC_ESYNTAX. */
int go_parse_bool(const char *text, bool *ret_value);

/* Parses a size: a number of bytes as go_parse_u64 does, or a decimal number with a unit, such as "8GiB", "8 GiB",
 * "8Gi" or "1.5 GB". "8G" is ambiguous, and therefore a syntax error. Returns 0, OC_ESYNTAX or OC_ERANGE. */
int parse_size(const char *text, uint64_t *ret_bytes);

#endif
