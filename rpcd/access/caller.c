#include "rpcd/access/caller.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define VIA_NAME_MAX_BYTES 63

static bool is_name_char(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || strchr("._-@", c) != NULL;
}

void caller_describe(const char *claim, const char *origin, char ret[WHO_SIZE])
{
    char name[CALLER_CLAIM_MAX_BYTES + 1];
    size_t len = claim != NULL ? strnlen(claim, CALLER_CLAIM_MAX_BYTES) : 0;
    for (size_t i = 0; i < len; i++)
        name[i] = is_name_char(claim[i]) ? claim[i] : '_';
    name[len] = '\0';
    if (len > 0)
        snprintf(ret, WHO_SIZE, "%s (%.90s)", name, origin);
    else
        snprintf(ret, WHO_SIZE, "%s", origin);
}

void caller_describe_via(const char *who, const char *member, char ret[WHO_SIZE])
{
    static const char VIA[] = " via ";
    const size_t name_len = strnlen(member, VIA_NAME_MAX_BYTES);
    const size_t len = strnlen(who, WHO_SIZE - sizeof VIA - name_len);
    for (size_t i = 0; i < len; i++)
        ret[i] = who[i] >= ' ' && who[i] <= '~' ? who[i] : '_';
    snprintf(ret + len, WHO_SIZE - len, "%s%.*s", VIA, (int)name_len, member);
}

void caller_copy_command(const char *claim, char ret[COMMAND_SIZE])
{
    const size_t len = claim != NULL ? strnlen(claim, COMMAND_SIZE - 1) : 0;
    for (size_t i = 0; i < len; i++)
        ret[i] = isalnum((unsigned char)claim[i]) || strchr("-. ", claim[i]) != NULL ? claim[i] : '_';
    ret[len] = '\0';
}
