#include "consensus/halt/halt_and_drain_orders.h"

#include "consensus/core/core.h"
#include "consensus/entries/feature_level.h"
#include "consensus/entries/identity.h"
#include "consensus/halt/refuse_unsafe_orders.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/time_limits.h"
#include "shared/proto/reason_codes.h"

#include <stdio.h>
#include <string.h>

_Static_assert(REPLICA_LEVEL == LEVEL_REPLICAS, "the options are checked against the level of the log entry");

static int check_ready_leader(const struct core *core)
{
    int rc = core_check_leader(core);
    return rc == 0 && !core_view(core).leader_ready ? OC_ETRANSFER : rc;
}

/* ---- operator commands ---- */

static bool is_batcher(const char *name)
{
    return strcmp(name, BATCHER_DRAIN_NAME) == 0;
}

/* Makes room in the list of drained names, if that list is full, by deleting the name of a former member. Removing a
 * member from the cluster does not delete its name from the list. */
static void free_drain_slot(const struct core *core, struct orders *orders)
{
    char *former = NULL;
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++) {
        if (orders->drained[i][0] == '\0')
            return;
        if (!is_batcher(orders->drained[i]) && identity_find_name(core_membership(core), orders->drained[i]) == NULL)
            former = orders->drained[i];
    }
    if (former != NULL)
        memset(former, 0, SERVER_ID_SIZE);
}

/* Returns whether a halt would have no effect on the chain. During a hand-back it still has one, and cancels it. */
static bool is_go_in_charge(const struct core *core, const struct shadow *shadow)
{
    return shadow_find_state(core, shadow, NULL).mode != SHADOW_OFF &&
           core_find_newest_orders(core, &(struct orders){0})->control.phase != CONTROL_HANDING_BACK;
}

/* A plain halt never lifts the withholding of an earlier one, which may be meant for an exploit. */
static enum order_effect apply_halt(const struct msg_order *m, struct orders *orders)
{
    const bool was_posting = orders->halt.kind < HALT_PAUSED || orders_post_blocks(orders);
    const bool is_posting = m->withholding == WITHHOLDING_UNCHANGED ? was_posting : m->withholding == WITHHOLDING_OFF;
    const enum order_effect effect = orders_apply(orders, &m->order, clock_wall_ms());
    if (effect == ORDER_APPLIED && is_posting)
        orders_begin_posting(orders);
    if (effect == ORDER_REDUNDANT && is_posting != was_posting && orders_set_posting(orders, is_posting))
        return ORDER_APPLIED;
    return effect;
}

static enum order_effect change_orders(const struct core *core, const struct halt_state *halts,
                                       const struct msg_order *m, struct orders *orders, const char **ret_problem)
{
    const struct order_command *command = &m->order;
    if (command->verb == ORDER_VERB_TAKE_OVER || command->verb == ORDER_VERB_HAND_BACK)
        return shadow_begin_switch(core, halts->shadow, m, orders, ret_problem);
    if (command->verb != ORDER_VERB_HALT)
        return orders_apply(orders, command, clock_wall_ms());
    if (is_go_in_charge(core, halts->shadow))
        *ret_problem = SHADOW_HALT_TEXT;
    else if (m->withholding == WITHHOLDING_OFF && orders->halt.kind == HALT_ORDERED &&
             orders_have_successor(core, halts, orders))
        *ret_problem = "another sequencer has continued the chain, so op-batcher must load its blocks there. This "
                       "cluster stays halted";
    else
        return apply_halt(m, orders);
    return ORDER_INVALID;
}

/* Applies an operator's command to `orders`, and proposes the result. Even a command that changes nothing cannot be
 * answered immediately: the entry that already made the change may be uncommitted, and this node may no longer be the
 * leader. For such a command, a Raft barrier is proposed, and the reply waits for it. */
static int apply_command(struct core *core, struct halt_state *halts, struct msg_order *m, struct orders *orders,
                         struct log_wait *w, char ret_text[TEXT_SIZE])
{
    const struct order_command *command = &m->order;
    const bool is_drain = command->verb == ORDER_VERB_DRAIN;
    /* A drain needs a current member. An undrain also accepts the name of a drained member that has since been
     * removed. */
    const bool needs_member =
        is_drain || (command->verb == ORDER_VERB_UNDRAIN && !orders_is_drained(orders, command->text));
    if (needs_member && !is_batcher(command->text) &&
        identity_find_name(core_membership(core), command->text) == NULL) {
        snprintf(ret_text, TEXT_SIZE, "no member is called %.128s", command->text);
        return OC_EUNKNOWN;
    }
    char loss[TEXT_SIZE];
    outside_watch_review(core, &halts->outside);
    const bool has_loss = orders_find_loss(core, halts, m, orders, loss);
    if (has_loss && m->is_forced == 0) {
        memcpy(ret_text, loss, TEXT_SIZE);
        return OC_ECONFLICT;
    }
    const bool gives_up_blocks = has_loss && command->verb == ORDER_VERB_END_HALT;
    if (gives_up_blocks)
        snprintf(m->order.text, sizeof m->order.text, "forced, although another sequencer had continued the chain");
    if (is_drain)
        free_drain_slot(core, orders);
    const char *problem = "";
    const enum order_effect effect = change_orders(core, halts, m, orders, &problem);
    if (effect == ORDER_REDUNDANT)
        return driver_barrier(core->driver, clock_mono_ms(), &w->index, &w->term);
    if (effect != ORDER_APPLIED) {
        snprintf(ret_text, TEXT_SIZE, "%s", problem);
        return problem[0] != '\0' ? OC_ECONFLICT : OC_ERANGE;
    }
    int rc = core_propose_orders(core, orders, &w->index, &w->term);
    /* Blocks that a quorum has are adopted first, so they need not be lost. */
    if (rc == 0 && gives_up_blocks && halts->outside.head.has_quorum == 0) {
        halts->outside.accepted = outside_head_accept_loss(&halts->outside.head);
        outside_watch_review(core, &halts->outside);
    }
    if (rc == OC_EVERSION)
        core_explain_level(core, proposal_kind_level(proposal_kind_of_orders(orders)), ret_text);
    return rc;
}

static void finish(struct core *core, struct log_wait *w, int rc)
{
    if (rc != 0) {
        core_reply(core, w->request_id, OC_EUNCONFIRMED, "no quorum has confirmed the request. " UNCONFIRMED_TEXT);
        return;
    }
    core_reply(core, w->request_id, 0, NULL);
}

void orders_request(struct core *core, struct halt_state *halts, const struct chan_msg *msg)
{
    struct msg_order m = *(const struct msg_order *)msg->body;
    struct orders scratch, orders = *core_find_newest_orders(core, &scratch);
    struct log_wait *w = halts->waits;
    char text[TEXT_SIZE] = "";
    m.order.by[sizeof m.order.by - 1] = m.order.text[sizeof m.order.text - 1] = '\0';
    while (w < halts->waits + ORDERS_IN_FLIGHT_MAX && w->is_waiting)
        w++;
    int rc = w < halts->waits + ORDERS_IN_FLIGHT_MAX ? check_ready_leader(core) : OC_EFULL;
    if (rc == 0) {
        *w = (struct log_wait){.request_id = msg->request_id, .deadline_ns = m.deadline_mono_ns, .done = finish};
        rc = apply_command(core, halts, &m, &orders, w, text);
    }
    if (rc == 0)
        log_wait_start(core, w);
    else
        core_reply(core, msg->request_id, rc, text);
}

void orders_drop_callers(struct core *core, struct halt_state *halts)
{
    for (unsigned i = 0; i < ORDERS_IN_FLIGHT_MAX; i++)
        log_wait_cancel(core, &halts->waits[i]);
}

/* ---- halt by pausing ---- */

static void collect_reports(const struct core *core, struct pause_input *ret)
{
    const struct membership *all = core_membership(core);
    const struct block_id *head = state_head(core->state);
    const struct driver_view view = core_view(core);
    *ret = (struct pause_input){.count = all->count,
                                .now_ms = clock_mono_ms(),
                                .term = view.term,
                                .leader_id = view.leader_id,
                                .has_head = head != NULL,
                                .head_number = head != NULL ? head->number : 0};
    for (unsigned i = 0; i < all->count; i++) {
        struct pause_report *m = &ret->members[i];
        struct msg_status_report report;
        uint64_t age_ms;
        m->id = all->members[i].id;
        m->is_voter = all->members[i].role == MEMBER_VOTER;
        if (!peers_get_status_report(core->peers, m->id, ret->now_ms, &report, &age_ms))
            continue;
        m->is_recent = age_ms <= LIMIT_REPORT_AGE_MS;
        m->received_ms = ret->now_ms - age_ms;
        m->pause_state = (enum pause_state)report.pause_state;
        m->resumed_halt_serial = report.resumed_halt_serial;
        if (m->id != view.leader_id)
            continue;
        ret->is_paused = m->pause_state == PAUSE_STATE_PAUSED;
        ret->is_sequencing = report.sequencing != 0;
        ret->saw_both_steps = report.saw_halt_by_pausing != 0;
    }
}

/* Applies the start or end of a halt by pausing to `orders`. Returns whether they changed. */
static bool apply_halt_decision(const struct core *core, const struct pause_input *c, const struct halt_decision *v,
                                struct orders *orders)
{
    const struct member *members = core_membership(core)->members;
    const bool is_new = orders->halt.kind == HALT_NONE;
    struct order_command command = {.verb = v->verb};
    char name[SERVER_ID_SIZE];
    if (v->verb == ORDER_VERB_END_HALT) {
        core_server_name(core, members[v->member].id, name);
        snprintf(command.by, sizeof command.by, "%s %.100s", v->was_resumed ? "a resume on" : "the unpaused voter",
                 name);
    } else {
        snprintf(command.text, sizeof command.text, "the members were paused, and then the sequencer stopped");
    }
    if (orders_apply(orders, &command, clock_wall_ms()) != ORDER_APPLIED)
        return false;
    /* A new halt lists the members that had not been resumed when it was written. If one of them is resumed while the
     * entry is being replicated, it later finds its ID in this list. It thus knows that the resume came after the halt,
     * and has the leader end the halt. */
    for (unsigned i = 0, listed = 0; i < c->count && is_new; i++)
        if (c->members[i].pause_state == PAUSE_STATE_PAUSED || c->members[i].pause_state == PAUSE_STATE_INITIAL)
            orders->unresumed_ids[listed++] = members[i].id;
    if (v->verb == ORDER_VERB_HALT_BY_PAUSING)
        orders_begin_posting(orders);
    return true;
}

/* Prepares the cluster's first orders entry, which is empty, and returns whether that entry is needed. Once it is
 * applied, the cluster's feature level cannot fall below LEVEL_ORDERS, which a halt requires. Without the entry, the
 * feature level would depend on what each member has announced, and an unreachable member could prevent a halt just
 * when an operator needs one. */
static bool prepare_first_orders(const struct core *core, struct orders *orders)
{
    return block_index_level(state_block_index(core->state)) >= LEVEL_RETAINED_PAYLOADS &&
           orders_apply(orders, &(struct order_command){.verb = ORDER_VERB_NOOP}, 0) == ORDER_APPLIED;
}

/* Brings the orders' list of replicas up to date, and returns whether that has changed them. */
static bool update_replicas(const struct core *core, struct orders *orders)
{
    const struct membership *all = core_membership(core);
    struct orders wanted = {0};
    unsigned count = 0;
    for (const struct member *m = all->members; m < all->members + all->count; m++)
        if (core_is_replica(core, m->id))
            core_server_name(core, m->id, wanted.replicas[count++]);
    return core_level(core) >= LEVEL_REPLICAS && orders_set_replicas(orders, &wanted);
}

void orders_review_reports(struct core *core, struct halt_state *halts)
{
    struct orders scratch;
    struct pause_input c;
    uint64_t index, term;
    collect_reports(core, &c);
    if (check_ready_leader(core) != 0) {
        halt_by_pausing_observe(&c, &halts->pauses);
        return;
    }
    struct orders orders = *core_find_newest_orders(core, &scratch);
    const struct halt_decision decision = halt_by_pausing_decide(&c, &orders.halt, &halts->pauses);
    /* Pausing a shadowing cluster halts nothing, even if Go happens to stop the sequencer afterwards. */
    const bool may_halt =
        core_level(core) >= LEVEL_ORDERS && shadow_find_state(core, halts->shadow, NULL).mode == SHADOW_OFF;
    bool has_changed = false;
    if (may_halt && decision.verb != ORDER_VERB_NOOP)
        has_changed = apply_halt_decision(core, &c, &decision, &orders);
    else if (may_halt)
        has_changed = prepare_first_orders(core, &orders);
    if (has_changed || orders_record_successor(core, halts, &orders) || update_replicas(core, &orders))
        (void)core_propose_orders(core, &orders, &index, &term);
}

/* ---- publishing ---- */

/* After a restart, no entry is applied until a leader announces the commit index. Until this node has applied the log
 * that it started with, the orders are therefore read from the unapplied entries. */
static const struct orders *find_published_orders(const struct core *core, struct orders *ret_scratch)
{
    const bool is_behind = core_view(core).applied_index < core->startup_last_index;
    return is_behind ? core_find_newest_orders(core, ret_scratch) : state_orders(core->state);
}

struct halt orders_find_published_halt(const struct core *core)
{
    struct orders scratch;
    const struct orders *known = find_published_orders(core, &scratch);
    return known->halt.kind != HALT_PREPARED ? known->halt : (struct halt){0};
}

bool orders_withhold_blocks(const struct core *core, const struct halt_state *halts)
{
    struct orders scratch;
    const struct orders *known = find_published_orders(core, &scratch);
    return known->halt.kind >= HALT_PAUSED && (!orders_post_blocks(known) || orders_have_successor(core, halts, known));
}

bool orders_stop_batcher(const struct core *core)
{
    struct orders scratch;
    return orders_is_drained(find_published_orders(core, &scratch), BATCHER_DRAIN_NAME);
}

void orders_report_applied(struct core *core, uint64_t index, enum halt_kind before)
{
    static const char *const texts[ORDER_VERB_COUNT] = {
        [ORDER_VERB_HALT] = "The chain is halted: no commit is accepted until conductorctl resume",
        [ORDER_VERB_HALT_BY_PAUSING] = "The chain is halted: every member counts as paused until one is resumed",
        [ORDER_VERB_END_HALT] = "The halt has ended",
        [ORDER_VERB_DRAIN] = "A member is drained",
        [ORDER_VERB_UNDRAIN] = "A member is no longer drained",
        [ORDER_VERB_TAKE_OVER] = "A takeover from the Go op-conductor begins",
        [ORDER_VERB_HAND_BACK] = "A hand-back to the Go op-conductor begins",
        [ORDER_VERB_IN_CHARGE] = "This cluster is in charge instead of the Go op-conductor",
        [ORDER_VERB_GO_IN_CHARGE] = "The Go op-conductor is in charge, and this cluster shadows it",
    };
    const struct order_command *command = &state_orders(core->state)->last;
    const char *text = texts[command->verb];
    if (text == NULL || (command->verb == ORDER_VERB_END_HALT && before == HALT_PREPARED))
        return;
    if (command->verb == ORDER_VERB_HALT && halt_is_of_superseded_cluster(&state_orders(core->state)->halt))
        text = "The chain is halted, because another cluster has superseded this one. Do not resume it";
    const bool names_member = command->verb == ORDER_VERB_DRAIN || command->verb == ORDER_VERB_UNDRAIN;
    if (names_member && is_batcher(command->text))
        text = command->verb == ORDER_VERB_DRAIN ? "op-batcher is stopped until conductorctl batcher start"
                                                 : "op-batcher may run again";
    LOG_ALWAYS(LOG_WARN, text, LOG_S(names_member ? "member" : "reason", command->text), LOG_S("by", command->by));
    const struct block_id *head = state_head(core->state);
    const struct msg_order_applied applied = {index, head != NULL ? *head : (struct block_id){0}, *command};
    core_send_supervisor(core, MSG_ORDER_APPLIED, 0, &applied, -1);
}
