#include "consensus/halt/refuse_unsafe_orders.h"

#include "consensus/core/core.h"
#include "consensus/core/replication.h"
#include "consensus/entries/identity.h"
#include "consensus/halt/halt_superseded.h"
#include "consensus/rewind/cost_request.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"

#include <inttypes.h>
#include <stdio.h>

/* ---- drains ---- */

struct voter_state {
    const char *failure; /* Why the voter does not help to commit blocks, or NULL if it does. */
    bool is_ready;       /* It sequences, or could take over. */
};

static struct voter_state assess_voter(const struct core *core, bool is_halted, uint64_t id)
{
    const uint64_t now_ms = clock_mono_ms();
    const enum member_fault fault =
        replication_find_fault(core, id, saturating_sub(now_ms, LIMIT_UNREACHABLE_MS), now_ms);
    struct msg_status_report report;
    uint64_t age_ms;
    if (fault != MEMBER_WORKS)
        return (struct voter_state){.failure = member_describe_fault(fault)};
    /* Its vote works, but nothing would tell if that changed during the maintenance. */
    if (!peers_get_status_report(core->peers, id, now_ms, &report, &age_ms) || age_ms > LIMIT_UNREACHABLE_MS)
        return (struct voter_state){.failure = "does not report its status"};
    /* A halt hides whether a voter is ready, and leaves no chain to stop. So does the pause of a new cluster, which
     * does not become a halt before there is a block. */
    if (is_halted || (report.paused != 0 && !core_has_blocks(core)))
        return (struct voter_state){.is_ready = report.reason != READY_WITNESS && !core_is_replica(core, id)};
    return (struct voter_state){.is_ready = report.reason == READY_OK || report.sequencing != 0};
}

/* A drain precedes maintenance, so its success must not suggest that a voter can be stopped while the quorum needs it.
 * A cluster of one or two voters never has one to spare, which its operator knows. */
static bool find_drain_loss(const struct core *core, const struct orders *orders, const char *name,
                            char ret_text[TEXT_SIZE])
{
    const struct membership *all = core_membership(core);
    const struct member *drained = identity_find_name(all, name);
    char failed[SERVER_ID_SIZE] = "";
    const char *failure = NULL;
    unsigned voters = 0, other_working = 0, other_ready = 0;
    bool is_working = false;
    if (drained == NULL || drained->role != MEMBER_VOTER)
        return false;
    for (const struct member *m = all->members; m < all->members + all->count; m++) {
        char own_name[SERVER_ID_SIZE];
        if (m->role != MEMBER_VOTER)
            continue;
        const struct voter_state state = assess_voter(core, orders->halt.kind >= HALT_PAUSED, m->id);
        core_server_name(core, m->id, own_name);
        voters++;
        if (m == drained) {
            is_working = state.failure == NULL;
        } else if (state.failure != NULL) {
            failure = state.failure;
            memcpy(failed, own_name, sizeof failed);
        } else {
            other_working++;
            if (state.is_ready && !orders_is_drained(orders, own_name))
                other_ready++;
        }
    }
    if (other_ready == 0 && !orders_is_drained(orders, name))
        snprintf(ret_text, TEXT_SIZE,
                 "no voter but %.64s is ready, so the chain would stop (see conductorctl status). To drain it anyway, "
                 "use --force",
                 name);
    else if (is_working && failure != NULL && other_working <= voters / 2)
        snprintf(ret_text, TEXT_SIZE,
                 "%.48s %s, so the chain would stop during the maintenance of %.48s. Repair or replace that voter "
                 "first. To drain anyway, use --force",
                 failed, failure, name);
    return ret_text[0] != '\0';
}

/* ---- removals ---- */

/* A dead member can always be removed, unless it is known to have blocks from outside the cluster. The cluster would
 * forget those with the member, and start below them. */
bool orders_find_removal_loss(const struct core *core, const struct halt_state *halts, const struct msg_member_op *op,
                              char ret_text[TEXT_SIZE])
{
    const struct outside_head *outside = &halts->outside.head;
    struct msg_cost req = {.operation = DISCARD_MEMBER};
    struct msg_cost_result estimate;
    const struct discard_cost *cost = &estimate.cost;
    ret_text[0] = '\0';
    if ((op->verb != MEMBER_REMOVE && op->verb != MEMBER_DEMOTE) || core_check_leader(core) != 0)
        return false;
    memcpy(req.member, op->id, sizeof req.member - 1);
    cost_find(core, halts->outside.rewind, &req, &estimate);
    if (estimate.rc != 0)
        return false;
    LOG_INFO("An operator asks to remove or demote a member", LOG_S("server", req.member), LOG_S("cost", cost->text));
    if (op->verb != MEMBER_REMOVE)
        return false;
    if (outside_head_exists(outside) && outside->has_quorum == 0 && strcmp(outside->member, req.member) == 0)
        outside_head_describe_refusal(outside, ret_text);
    else if (cost->bound == COST_EXACT && cost->count > 0)
        snprintf(ret_text, TEXT_SIZE,
                 "only %.64s has the acknowledged blocks %" PRIu64 " to %" PRIu64 ". Let another op-node catch up. To "
                 "give them up, use --force",
                 req.member, cost->first, cost->first + cost->count - 1);
    return ret_text[0] != '\0';
}

/* ---- halts ---- */

static bool is_superseded(const struct core *core, const struct halt_state *halts, const struct halt *halt)
{
    return halt_is_of_superseded_cluster(halt) || halt_superseded_find(core, halts->superseded) != NULL;
}

bool orders_have_successor(const struct core *core, const struct halt_state *halts, const struct orders *orders)
{
    const struct outside_head outside = outside_watch_find_published(core, &halts->outside);
    return orders_name_successor(orders) || is_superseded(core, halts, &orders->halt) ||
           (orders->halt.kind == HALT_ORDERED && outside_head_shows_sequencer(&outside));
}

bool orders_record_successor(const struct core *core, const struct halt_state *halts, struct orders *orders)
{
    static const struct order_command HALT = {.verb = ORDER_VERB_HALT,
                                              .text = "a sequencer outside this cluster has continued the chain"};
    const struct outside_history *history = &halts->outside.history;
    /* Any member's resume ends a halt by pausing, so it must become an ordered one. */
    if (orders->halt.kind == HALT_PAUSED && outside_history_shows_stranger(history))
        return orders_apply(orders, &HALT, clock_wall_ms()) == ORDER_APPLIED;
    if (orders->halt.kind != HALT_ORDERED || halt_is_of_superseded_cluster(&orders->halt))
        return false;
    return (history->built_number != 0 || halt_superseded_find(core, halts->superseded) != NULL) &&
           orders_set_successor(orders);
}

/* Blocks that appear during an ordered halt come from a sequencer that has replaced the cluster, so even their adoption
 * would put two sequencers on one chain. In a halt by pausing they come from an override, which a resume ends. */
static bool find_end_halt_loss(const struct core *core, const struct halt_state *halts, const struct orders *orders,
                               char ret_text[TEXT_SIZE])
{
    const struct halt *halt = &orders->halt;
    const struct outside_head *outside = &halts->outside.head;
    if (halt->kind == HALT_NONE)
        return false;
    if (is_superseded(core, halts, halt))
        snprintf(ret_text, TEXT_SIZE, SUPERSEDED_REFUSAL_TEXT);
    else if (outside_head_shows_sequencer(outside) && (halt->kind == HALT_ORDERED || outside->has_quorum == 0))
        outside_head_describe_refusal(outside, ret_text);
    else if (orders_name_successor(orders))
        snprintf(ret_text, TEXT_SIZE,
                 "a sequencer outside this cluster has continued the chain during this halt, so resuming can fork it. "
                 "If that sequencer has stopped for good, use --force");
    return ret_text[0] != '\0';
}

bool orders_find_loss(const struct core *core, const struct halt_state *halts, const struct msg_order *m,
                      const struct orders *orders, char ret_text[TEXT_SIZE])
{
    ret_text[0] = '\0';
    if (m->order.verb == ORDER_VERB_DRAIN && strcmp(m->order.text, BATCHER_DRAIN_NAME) != 0)
        return find_drain_loss(core, orders, m->order.text, ret_text);
    return m->order.verb == ORDER_VERB_END_HALT && find_end_halt_loss(core, halts, orders, ret_text);
}
