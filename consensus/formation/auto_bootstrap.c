#include "consensus/formation/auto_bootstrap.h"

#include "shared/base/crc32c.h"

#include <stdio.h>

/* Before a mere majority of the initial members forms a cluster, it waits this long for the rest, which may be about to
 * start and may belong to an existing cluster. A sole initial member waits equally long, in case an existing cluster is
 * trying to reach it. */
#define MISSING_MEMBERS_WAIT_MS 3000

uint64_t bootstrap_list_id(const struct member_list *list)
{
    uint32_t crc = 0;
    for (unsigned i = 0; i < list->initial_count; i++) {
        crc = crc32c(crc, list->members[i].name, strlen(list->members[i].name) + 1);
        crc = crc32c(crc, list->members[i].address, strlen(list->members[i].address) + 1);
    }
    return (uint64_t)list->initial_count << 32 | crc;
}

static bool is_majority(const struct bootstrap_view *v, unsigned count)
{
    return count > v->list->initial_count / 2;
}

/* Whether the server `s` can take part in forming the cluster. Its storage must be empty. It must also have the same
 * --raft.initial-members as this server, because majorities of different lists need not overlap. */
static bool can_take_part(const struct bootstrap_view *v, const struct probe_result *s)
{
    return s->kind == PROBED_EMPTY && s->announced.list_id == v->self->announced.list_id;
}

/* Whether a cluster may already exist, because an initial or optional member has one or has not been probed yet. A
 * server that was once seen with blocks still counts after it becomes unreachable. */
static bool may_have_cluster(const struct bootstrap_view *v, struct reason *ret_why)
{
    bool has_unprobed = false;
    for (unsigned i = 0; i < v->list->count; i++) {
        const struct probe_result *s = v->probed[i];
        if (s->kind == PROBED_UNKNOWN)
            has_unprobed = true;
        if (s->kind == PROBED_MEMBER || s->kind == PROBED_ALONE || s->announced.height > 0) {
            reason_set(ret_why, REASON_AWAITING_JOIN, "it waits until the leader of %s's cluster adds it",
                       v->list->members[i].name);
            return true;
        }
    }
    reason_set(ret_why, REASON_DISCOVERING, "it looks for the other members");
    return has_unprobed;
}

/* Returns the Raft ID of the server that should bootstrap the cluster, or 0 if there is none yet. That server is the
 * first initial member that sees a majority of the initial members with empty storage. Another server shows that it
 * sees such a majority by announcing a choice of its own (bootstrap_node_id). The loop runs backwards, so that the
 * first such member is assigned last. */
uint64_t bootstrap_choose_node(const struct bootstrap_view *v, struct reason *ret_why)
{
    unsigned participants = 0;
    uint64_t node_id = 0;
    if (may_have_cluster(v, ret_why))
        return 0;
    for (unsigned i = v->list->initial_count; i-- > 0;) {
        const struct probe_result *s = v->probed[i];
        if (!can_take_part(v, s)) {
            reason_set(ret_why, REASON_TOO_FEW_MEMBERS, "too few initial members are there. %.60s: %.150s",
                       v->list->members[i].name,
                       s->kind == PROBED_ABSENT ? s->problem : "its --raft.initial-members differs");
            continue;
        }
        participants++;
        if (s == v->self || s->announced.bootstrap_node_id != 0)
            node_id = s->raft_id;
    }
    if (!is_majority(v, participants))
        return 0;
    reason_set(ret_why, REASON_AWAITING_BOOTSTRAP,
               "it waits until a majority of the initial members agrees to form a cluster");
    return node_id;
}

bool bootstrap_is_due(const struct bootstrap_view *v, uint64_t chosen_ms, uint64_t now_ms)
{
    unsigned supporters = 0;
    for (unsigned i = 0; i < v->list->initial_count; i++)
        if (can_take_part(v, v->probed[i]) && v->probed[i]->announced.bootstrap_node_id == v->self->raft_id)
            supporters++;
    if (v->self->announced.bootstrap_node_id != v->self->raft_id)
        return false;
    if (supporters == v->list->initial_count && supporters > 1)
        return true;
    return is_majority(v, supporters) && now_ms >= chosen_ms + MISSING_MEMBERS_WAIT_MS;
}

void bootstrap_make_membership(const struct bootstrap_view *v, struct membership *ret)
{
    *ret = (struct membership){.count = v->list->initial_count};
    for (unsigned i = 0; i < ret->count; i++) {
        const struct listed_member *listed = &v->list->members[i];
        struct member *m = &ret->members[i];
        m->role = MEMBER_VOTER;
        m->id = can_take_part(v, v->probed[i]) ? v->probed[i]->raft_id : identity_placeholder_id(listed->name);
        (void)identity_format_address(listed->name, listed->address, m->address, sizeof m->address);
    }
}

static bool is_in_cluster_of(const struct probe_result *s, const struct probe_result *other)
{
    return s->kind == PROBED_MEMBER && identity_is_same_cluster(s->cluster_id, other->cluster_id);
}

bool bootstrap_has_lost_quorum(const struct bootstrap_view *v, const struct membership *m)
{
    unsigned voters = configuration_count_voters(m), left = voters;
    for (unsigned i = 0; i < v->list->count; i++) {
        const struct probe_result *s = v->probed[i];
        const struct member *named = identity_find_name(m, v->list->members[i].name);
        if (s == v->self || named == NULL || named->role != MEMBER_VOTER || is_in_cluster_of(s, v->self))
            continue;
        const bool is_in_other_cluster = s->kind == PROBED_MEMBER;
        const bool has_new_storage = s->kind == PROBED_EMPTY && s->raft_id != named->id;
        if (is_in_other_cluster || has_new_storage)
            left--;
    }
    return left <= voters / 2;
}

/* Only a log without blocks may be discarded automatically. A log with blocks may hold the only copy of an acknowledged
 * block. Even if another cluster has more blocks, that does not prove that it continues the same chain. */
static bool may_discard_log(const struct bootstrap_view *v)
{
    return v->self->announced.height == 0;
}

bool bootstrap_was_redundant(const struct bootstrap_view *v)
{
    bool has_cluster_with_blocks = false;
    for (unsigned i = 0; i < v->list->count; i++) {
        const struct probe_result *s = v->probed[i];
        if (s->kind == PROBED_UNKNOWN || (s->announced.height > 0 && is_in_cluster_of(s, v->self)))
            return false;
        if (s->kind == PROBED_MEMBER && s->announced.height > 0)
            has_cluster_with_blocks = true;
    }
    return may_discard_log(v) && has_cluster_with_blocks;
}

bool bootstrap_must_discard_cluster(const struct bootstrap_view *v, const struct membership *m)
{
    return may_discard_log(v) && bootstrap_has_lost_quorum(v, m);
}
