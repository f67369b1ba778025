#include "consensus/halt/watch_outside_heads.h"

#include "consensus/core/core.h"
#include "consensus/core/leader_view.h"
#include "consensus/entries/identity.h"
#include "consensus/rewind/rewind.h"
#include "consensus/shadow/switch_control.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"

static void remember_head(const struct core *core, const struct outside_head *head, struct outside_input *in)
{
    const struct membership *all = core_membership(core);
    const struct member *owner = outside_head_shows_sequencer(head) ? identity_find_name(all, head->member) : NULL;
    if (owner != NULL)
        in->remembered[owner - all->members] = head->block;
}

static void collect_reports(const struct core *core, const struct outside_watch *watch, struct outside_input *in)
{
    const struct member_reports *members = in->heads->members;
    const uint64_t leader_id = core_view(core).leader_id, now_ms = clock_mono_ms();
    for (unsigned i = 0; i < members->count; i++) {
        struct msg_status_report report;
        uint64_t age_ms;
        const bool is_self = members->of[i].is_self;
        if (!peers_get_status_report(core->peers, members->of[i].id, now_ms, &report, &age_ms))
            continue;
        in->accepted[i] = is_self ? watch->accepted : report.outside.accepted;
        /* A paused conductor leaves its sequencer running when it ends. */
        if (report.sequencing != 0 && (members->of[i].is_recent || report.paused != 0))
            in->is_any_sequencing = true;
        remember_head(core, &report.outside.head, in);
        /* This node's own report only repeats its history. */
        if (report.paused != 0 || (report.outside.was_paused != 0 && !is_self))
            member_set_add(&in->paused, i);
        if (members->of[i].id != leader_id)
            continue;
        in->acknowledged_number = report.sequencing != 0 ? report.acknowledged.number : 0;
        if (report.paused != 0)
            in->is_interrupted = true;
    }
}

/* An operator who forces a head has chosen it over the higher ones. */
static bool has_forced_head(struct outside_watch *watch, const struct block_id *head)
{
    const struct rewind *rewind = watch->rewind;
    if (rewind->adopt_request.is_forced == 0 || rewind->adopt_request_ns == watch->seen_request_ns ||
        !block_id_equal(&rewind->adopt_request.head, head))
        return false;
    watch->seen_request_ns = rewind->adopt_request_ns;
    return true;
}

static struct outside_head find_head(const struct core *core, struct outside_watch *watch)
{
    struct leader_view v;
    struct orders scratch;
    unsigned member = 0;
    leader_view_build(core, &v);
    /* The first block has its own checks (accept_or_reject_commit.c). */
    if (block_index_head(v.chain.block_index) == NULL || !v.chain.has_head ||
        shadow_find_state(core, watch->shadow, NULL).mode != SHADOW_OFF)
        return (struct outside_head){0};
    /* Until a rewind is applied, the index does not know that its blocks are discarded. They would pass for blocks from
     * outside, and a halt would record a successor for good. */
    if (v.chain.head.number < block_index_head(v.chain.block_index)->number)
        return watch->head;
    const struct head_input heads = {
        .block_index = v.chain.block_index, .members = &v.members, .ages = &watch->rewind->ages};
    struct outside_input in = {.heads = &heads,
                               .consensus_number = v.chain.head.number,
                               .is_interrupted = core_find_newest_orders(core, &scratch)->halt.kind != HALT_NONE,
                               .commits_first = watch->commits_first};
    collect_reports(core, watch, &in);
    struct outside_head head = outside_head_find(&in, &watch->history, &member);
    if (has_forced_head(watch, &v.chain.head)) {
        watch->accepted = outside_head_accept_loss(&head);
        return (struct outside_head){0};
    }
    if (outside_head_exists(&head))
        core_server_name(core, v.members.of[member].id, head.member);
    return head;
}

void outside_watch_review(struct core *core, struct outside_watch *watch)
{
    const struct outside_head before = watch->head;
    watch->head = find_head(core, watch);
    if (!core_view(core).leader_ready || memcmp(&before, &watch->head, sizeof before) == 0)
        return;
    core_mark_dirty(core);
    if (!outside_head_shows_sequencer(&before) && outside_head_shows_sequencer(&watch->head))
        LOG_WARN("A member has blocks from outside the cluster, so no sequencer starts below them",
                 LOG_S("member", watch->head.member), LOG_U("number", watch->head.block.number),
                 LOG_U("consensus_head", watch->head.consensus_number));
}

static bool was_paused(const struct core *core, const struct outside_history *history)
{
    for (const struct watched_head *w = history->of; w < history->of + CLUSTER_SERVERS_MAX; w++)
        if (w->member_id == core->raft_id)
            return w->was_paused;
    return false;
}

void outside_watch_on_status_report(struct core *core, struct outside_watch *watch, struct msg_status_report *report)
{
    const struct accepted_loss *by_resume = &report->outside.accepted;
    const struct block_id *head = state_head(core->state);
    watch->commits_first = report->commits_first != 0;
    if (by_resume->consensus_number > watch->accepted.consensus_number || by_resume->number > watch->accepted.number)
        watch->accepted = *by_resume;
    /* A rewind could otherwise bring an old decision back into force. */
    if (head != NULL && head->number > watch->accepted.consensus_number &&
        !accepted_loss_is_current(&watch->accepted, head->number))
        watch->accepted = (struct accepted_loss){0};
    report->outside = (struct outside_report){
        .head = watch->head, .accepted = watch->accepted, .was_paused = was_paused(core, &watch->history)};
}

struct outside_head outside_watch_find_published(const struct core *core, const struct outside_watch *watch)
{
    const struct driver_view view = core_view(core);
    struct msg_status_report leader;
    uint64_t age_ms;
    if (view.leader_ready)
        return watch->head;
    if (view.leader_id != 0 && peers_get_status_report(core->peers, view.leader_id, clock_mono_ms(), &leader, &age_ms))
        return leader.outside.head;
    return (struct outside_head){0};
}
