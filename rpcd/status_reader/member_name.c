#include "rpcd/status_reader/member_name.h"

#include "shared/base/control_char.h"
#include "shared/base/utf8.h"
#include "shared/proto/messages_common.h"

#include <stdio.h>
#include <string.h>

/* The JSON encoder writes this character in place of an invalid byte. */
#define REPLACEMENT_CHARACTER 0xfffd

void member_name_mask(char *name)
{
    const char *end = name + strlen(name);
    char *to = name;
    for (const char *at = name; at < end;) {
        int32_t code;
        const size_t len = utf8_decode(at, (size_t)(end - at), &code);
        if (code < 0 || code == REPLACEMENT_CHARACTER || control_char_length(at, len) > 0) {
            *to++ = '?';
        } else {
            memmove(to, at, len);
            to += len;
        }
        at += len;
    }
    *to = '\0';
}

bool member_name_is_shown_as(const char *name, const char *shown)
{
    char masked[SERVER_ID_SIZE];
    if (snprintf(masked, sizeof masked, "%s", name) >= (int)sizeof masked)
        return strcmp(name, shown) == 0;
    member_name_mask(masked);
    return strcmp(masked, shown) == 0;
}
