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

/* Which methods the Go op-conductor has, and which commands are open to a remote caller without a token
 * (remote_callers.h). The number says how many parameters such a caller may pass. A new command or parameter is
 * therefore closed until it is listed here. Our own open commands do less than Go's conductor_stop and
 * conductor_removeServer. */
#define GO(count)                                                                                                      \
    {                                                                                                                  \
        .is_from_go = true, .is_open = true, .open_params = (count)                                                    \
    }
#define OURS(count)                                                                                                    \
    {                                                                                                                  \
        .is_open = true, .open_params = (count)                                                                        \
    }
static const struct {
    bool is_from_go, is_open;
    unsigned open_params;
} exposure[METHOD_COUNT] = {
    [METHOD_LEADER] = GO(0),
    [METHOD_LEADER_WITH_ID] = GO(0),
    [METHOD_LEADER_OVERRIDDEN] = GO(0),
    [METHOD_ACTIVE] = GO(0),
    [METHOD_PAUSED] = GO(0),
    [METHOD_STOPPED] = GO(0),
    [METHOD_SEQUENCER_HEALTHY] = GO(0),
    [METHOD_CLUSTER_MEMBERSHIP] = GO(0),
    [METHOD_HEALTH_STATUS] = GO(0),
    [METHOD_RPC_MODULES] = GO(0),
    [METHOD_OVERRIDE_LEADER] = GO(1),
    [METHOD_PAUSE] = GO(0),
    [METHOD_RESUME] = GO(0),
    [METHOD_STOP] = GO(0),
    [METHOD_TRANSFER_LEADER] = GO(1),
    [METHOD_TRANSFER_LEADER_TO] = GO(3),
    [METHOD_ADD_VOTER] = GO(3),
    [METHOD_ADD_NONVOTER] = GO(3),
    [METHOD_REMOVE_SERVER] = GO(2),
    [METHOD_COMMIT] = GO(1),
    [METHOD_DRAIN] = OURS(1),
    [METHOD_UNDRAIN] = OURS(1),
    [METHOD_DEMOTE_VOTER] = OURS(2),
    [METHOD_RELOAD] = OURS(0),
};
#undef GO
#undef OURS

bool method_is_from_go(const struct method *m)
{
    return m->kind == KIND_PROXY || exposure[m->id].is_from_go;
}

int method_count_open_params(const struct method *m)
{
    if (m->kind == KIND_PROXY || m->access == ACCESS_READ)
        return METHOD_PARAMS_MAX;
    return exposure[m->id].is_open ? (int)exposure[m->id].open_params : -1;
}
