/* A member's name may contain characters that cannot be shown safely, such as a left-to-right mark, and bytes that JSON
 * cannot carry. conductorctl therefore works with masked names, in which each of those is a '?', and rpcd accepts a
 * masked name in place of the real one. An operator can thus also type the name that the status shows. */
#ifndef OC_RPCD_STATUS_READER_MEMBER_NAME_H
#define OC_RPCD_STATUS_READER_MEMBER_NAME_H

#include <stdbool.h>

void member_name_mask(char *name);
/* Returns whether masking `name` gives `shown`. */
bool member_name_is_shown_as(const char *name, const char *shown);

#endif
