/* Implements member.h. */
#include "rpcd/fields/member.h"

#include <string.h>

bool member_is_consensus_down(const cJSON *status)
{
    return strcmp(field_text(status, "role"), "unknown") == 0;
}

const char *member_explain_no_leader(const cJSON *status)
{
    if (member_is_consensus_down(status))
        return "knows neither members nor leader while its consensus process is down";
    if (cJSON_GetArraySize(field_get(status, "servers")) == 0)
        return "is not in a cluster yet";
    return field_text(field_get(status, "leader"), "id")[0] == '\0' ? "knows no leader" : NULL;
}

const cJSON *member_find(const cJSON *status, const char *id)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, field_get(status, "servers"))
    {
        if (strcmp(field_text(member, "id"), id) == 0)
            return member;
    }
    return NULL;
}

bool member_is_self(const cJSON *status, const cJSON *member)
{
    return strcmp(field_text(status, "node"), field_text(member, "id")) == 0;
}

bool member_is_voter(const cJSON *member)
{
    return member != NULL && field_number(member, "suffrage") == 0;
}

const char *member_suffrage(const cJSON *member)
{
    static const char *const names[] = {"voter", "standby", "joining"};
    uint64_t suffrage = field_number(member, "suffrage");
    return suffrage < sizeof names / sizeof names[0] ? names[suffrage] : "unknown";
}

const char *member_reason(const cJSON *member)
{
    return field_text(field_get(member, "record"), "ready_reason");
}

uint64_t member_head(const cJSON *member)
{
    return field_number(field_get(field_get(member, "record"), "unsafe_head"), "number");
}

const cJSON *member_find_op_node(const cJSON *status)
{
    const cJSON *child;
    cJSON_ArrayForEach(child, field_get(status, "children"))
    {
        if (strcmp(field_text(child, "name"), "op-node") == 0)
            return child;
    }
    return NULL;
}

int member_column_width(const cJSON *status, const char *key, int least)
{
    const cJSON *member;
    int width = least;
    cJSON_ArrayForEach(member, field_get(status, "servers"))
    {
        int len = (int)strlen(field_text(member, key));
        if (len > width)
            width = len;
    }
    return width;
}
