/* Reads the time that --since names. */
#ifndef OC_RPCD_CONDUCTORCTL_SINCE_H
#define OC_RPCD_CONDUCTORCTL_SINCE_H

#include <stdbool.h>
#include <stdint.h>

/* Returns whether `text` is a bare number, which --since takes for a sequence number. */
bool since_is_sequence(const char *text);
/* Returns whether the text is an age, such as 1h30m. */
bool since_parse_age(const char *text, uint64_t *ret_s);
/* Converts an age such as "12h" or "1h30m", or a date such as "2027-01-05", "2027-01-05 14:30" or
 * "2027-01-05T14:30:00Z", to Unix milliseconds. A date without a time zone is in local time. Returns NULL, or the rest
 * of a sentence about "--since" that says what is wrong. */
const char *since_parse(const char *text, uint64_t now_ms, uint64_t *ret_ms);

#endif
