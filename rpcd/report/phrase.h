/* Appends to a message in a fixed buffer that already holds a string. Text that does not fit is truncated. */
#ifndef OC_RPCD_REPORT_PHRASE_H
#define OC_RPCD_REPORT_PHRASE_H

#include <stddef.h>

__attribute__((format(printf, 3, 4))) void phrase_add(char *buf, size_t size, const char *format, ...);
/* Adds an item to a list such as "a, b". */
void phrase_list(char *buf, size_t size, const char *separator, const char *item);

#endif
