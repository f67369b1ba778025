/* Appends to a message in a fixed buffer that already holds a string. Text that does not fit is truncated. */
#ifndef OC_RPCD_STATUS_READER_PHRASE_H
#define OC_RPCD_STATUS_READER_PHRASE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

__attribute__((format(printf, 3, 4))) void phrase_add(char *buf, size_t size, const char *format, ...);
/* Adds an item to a list such as "a, b". */
void phrase_list(char *buf, size_t size, const char *separator, const char *item);
/* Adds a Unix time. It is in UTC, because the status page and conductorctl may run in different time zones. */
void phrase_add_time(char *buf, size_t size, uint64_t time_s);
/* Adds a duration in its two largest units, such as "6 d 23 h". */
void phrase_add_duration(char *buf, size_t size, uint64_t seconds);
/* Adds the length of a gap between two blocks, such as "2.3 s" or "about 4 min 10 s". */
void phrase_add_gap(char *buf, size_t size, uint64_t ms, bool is_estimated);
/* Adds "block 5" or "blocks 5 to 8". If `last` is 0, the range has no known end. */
void phrase_add_blocks(char *buf, size_t size, uint64_t first, uint64_t last);

#endif
