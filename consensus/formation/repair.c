#include "consensus/formation/repair.h"

/* Only optional members are removed automatically. Even an optional member stays if --raft.replace-voter-after may have
 * promoted it in place of a failed initial member. That initial member stays a non-voter even when it returns, so
 * removing its replacement would leave the cluster a voter short. */
bool repair_may_remove(const struct repair_input *in)
{
    unsigned non_voters = 0;
    for (unsigned i = 0; i < in->membership->count; i++)
        if (in->membership->members[i].role == MEMBER_NON_VOTER)
            non_voters++;
    const bool is_needed = in->membership->count - non_voters <= in->list->initial_count;
    const bool may_be_replacement = in->replaces_voters && non_voters > 0 && is_needed;
    return member_list_is_optional(in->list, in->name) && !may_be_replacement;
}

enum repair repair_choose(const struct repair_input *in, uint64_t now_ms)
{
    const struct member *m = identity_find_name(in->membership, in->name);
    const struct probe_result *s = in->probed;
    const bool is_optional = member_list_is_optional(in->list, in->name);
    const bool is_new = s != NULL && (s->kind == PROBED_EMPTY || s->kind == PROBED_ALONE);
    const bool is_of_this_cluster =
        s != NULL && s->kind == PROBED_MEMBER && identity_is_same_cluster(s->cluster_id, in->cluster_id);
    /* A server outside the configuration is added if it has no Raft log, if it is alone in a cluster without blocks, or
     * if it is an optional member that was in this cluster before. An initial member that still has its log was removed
     * by an operator, and stays out. A server without --raft.initial-members has not asked to join. */
    if (m == NULL) {
        const bool may_join = is_new || (is_of_this_cluster && is_optional);
        return may_join && s->announced.list_id != 0 ? REPAIR_JOIN : REPAIR_NONE;
    }
    if (in->is_connected && m->role == MEMBER_SPARE)
        return in->is_replica ? REPAIR_KEEP_REPLICA : REPAIR_PROMOTE;
    if (is_new && identity_is_placeholder(m))
        return REPAIR_JOIN;
    if ((is_new || is_of_this_cluster) && s->raft_id != m->id && !in->is_connected)
        return in->auto_rejoin ? REPAIR_REJOIN : REPAIR_NONE;
    const bool is_gone = !in->is_connected && (in->has_stopped || now_ms >= in->contact_ms + REPAIR_LEAVE_MS);
    /* A non-voter is never removed: it does not count towards the quorum, and it would rejoin as a voter. */
    return is_gone && m->role != MEMBER_NON_VOTER && repair_may_remove(in) ? REPAIR_LEAVE : REPAIR_NONE;
}
