/* The list of members that --raft.initial-members and --raft.optional-members configure. */
#ifndef OC_SHARED_CONFIG_MEMBER_LIST_H
#define OC_SHARED_CONFIG_MEMBER_LIST_H

#include "shared/proto/chain_facts.h"
#include "shared/proto/messages_common.h"

#include <stdbool.h>
#include <string.h>

struct listed_member {
    char name[SERVER_ID_SIZE];
    char address[SERVER_ADDR_SIZE]; /* The consensus address, as host:port. */
};

/* The first `initial_count` entries of `members` are the initial members, sorted by name. The optional members
 * follow. */
struct member_list {
    uint32_t count, initial_count;
    struct listed_member members[CLUSTER_SERVERS_MAX];
};

/* Returns the member called `name`, or NULL if the list has no such member. */
static inline const struct listed_member *member_list_find(const struct member_list *list, const char *name)
{
    for (unsigned i = 0; i < list->count; i++)
        if (strcmp(list->members[i].name, name) == 0)
            return &list->members[i];
    return NULL;
}

static inline bool member_list_is_optional(const struct member_list *list, const char *name)
{
    const struct listed_member *listed = member_list_find(list, name);
    return listed != NULL && listed >= list->members + list->initial_count;
}

#endif
