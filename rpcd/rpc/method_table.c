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

/* conductor_onMember forwards every method except these: proxied methods, methods that carry blocks (which are too
 * large), conductor_nodeLogs (which is only for the admin socket), and conductor_onMember itself. */
bool method_is_forwardable(const struct method *m)
{
    return m->kind != KIND_PROXY && m->id != METHOD_COMMIT && m->id != METHOD_LATEST_PAYLOAD &&
           m->id != METHOD_DISCARDED_PAYLOAD && m->id != METHOD_NODE_LOGS && m->id != METHOD_ON_MEMBER;
}

bool method_is_from_go(const struct method *m)
{
    static const bool is_from_go[METHOD_COUNT] = {
        [METHOD_LEADER] = true,
        [METHOD_LEADER_WITH_ID] = true,
        [METHOD_LEADER_OVERRIDDEN] = true,
        [METHOD_ACTIVE] = true,
        [METHOD_PAUSED] = true,
        [METHOD_STOPPED] = true,
        [METHOD_SEQUENCER_HEALTHY] = true,
        [METHOD_CLUSTER_MEMBERSHIP] = true,
        [METHOD_HEALTH_STATUS] = true,
        [METHOD_RPC_MODULES] = true,
        [METHOD_OVERRIDE_LEADER] = true,
        [METHOD_PAUSE] = true,
        [METHOD_RESUME] = true,
        [METHOD_STOP] = true,
        [METHOD_TRANSFER_LEADER] = true,
        [METHOD_TRANSFER_LEADER_TO] = true,
        [METHOD_ADD_VOTER] = true,
        [METHOD_ADD_NONVOTER] = true,
        [METHOD_REMOVE_SERVER] = true,
        [METHOD_COMMIT] = true,
    };
    return m->kind == KIND_PROXY || is_from_go[m->id];
}
