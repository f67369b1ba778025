#include "consensus/formation/repair.h"

static bool is_optional(const struct repair_input *in)
{
    const struct listed_member *listed = member_list_find(in->list, in->name);
    return listed != NULL && listed >= in->list->members + in->list->initial_count;
}

enum repair repair_choose(const struct repair_input *in, uint64_t now_ms)
{
    const struct member *m = identity_find_name(in->membership, in->name);
    const struct sighting *s = in->seen;
    const bool is_new = s != NULL && (s->kind == SIGHTING_EMPTY || s->kind == SIGHTING_ALONE);
    const bool was_ours =
        s != NULL && s->kind == SIGHTING_MEMBER && identity_is_same_cluster(s->cluster_id, in->cluster_id);
    /* An initial member that still has its log was removed by an operator. A server without a list has not asked. */
    if (m == NULL)
        return (is_new || (was_ours && is_optional(in))) && s->told.list_id != 0 ? REPAIR_JOIN : REPAIR_NONE;
    if (in->is_connected && m->role == MEMBER_SPARE)
        return REPAIR_PROMOTE;
    if (is_new && identity_is_placeholder(m))
        return REPAIR_JOIN;
    if ((is_new || was_ours) && s->raft_id != m->id && !in->is_connected)
        return in->auto_rejoin ? REPAIR_REJOIN : REPAIR_NONE;
    return is_optional(in) && !in->is_connected && now_ms >= in->heard_ms + REPAIR_LEAVE_MS ? REPAIR_LEAVE
                                                                                            : REPAIR_NONE;
}
