#include "rpcd/rpc/method_table.h"

#include <string.h>

static const struct method methods[METHOD_COUNT] = {
#define X(id, name, params, kind, access, handler) {METHOD_##id, name, params, kind, ACCESS_##access},
    METHOD_LIST(X)
#undef X
};

const struct method *method_find(const char *name)
{
    for (size_t i = 0; i < METHOD_COUNT; i++)
        if (strcmp(methods[i].name, name) == 0)
            return &methods[i];
    return NULL;
}

const struct method *method_get(enum method_id id)
{
    return &methods[id];
}

/* Blocks are too large, and op-node's output is only for the admin socket. */
bool method_is_passable(const struct method *m)
{
    return m->kind != KIND_PROXY && m->id != METHOD_COMMIT && m->id != METHOD_LATEST_PAYLOAD &&
           m->id != METHOD_DISCARDED_PAYLOAD && m->id != METHOD_NODE_LOGS && m->id != METHOD_ON_MEMBER;
}
