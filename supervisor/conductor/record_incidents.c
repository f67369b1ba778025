#include "supervisor/conductor/record_incidents.h"

#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "supervisor/conductor/conductor_internal.h"

#include <stdio.h>
#include <string.h>

static int64_t now_ms(const struct facts *f)
{
    return (int64_t)(f->now_ns / MS_NS);
}

/* ---- causes ---- */

/* Returns a member's newest status report. This node's own entry in the consensus page lags behind. */
static const struct msg_status_report *find_report(const struct conductor *c, const char *id)
{
    const struct known_cluster *k = &c->facts.cluster;
    return strcmp(id, k->self_id) == 0 ? &c->published.status_report : &cluster_member_or_blank(k, id)->report;
}

struct cause incidents_find_election_cause(const struct conductor *c)
{
    const uint64_t election = c->facts.cluster.last.election_cause;
    struct cause cause = {.election =
                              election < ELECTION_CAUSE_COUNT ? (enum election_cause)election : ELECTION_UNKNOWN};
    memcpy(cause.leader, c->incidents.last_leader, sizeof cause.leader);
    if (cause.election == ELECTION_TRANSFER || cause.election == ELECTION_STEP_DOWN)
        cause.state = find_report(c, cause.leader)->incident.transfer;
    return cause;
}

void incidents_note_refusal(struct conductor *c, uint64_t refusal)
{
    c->incidents.refusal = refusal < COMMIT_REFUSAL_COUNT ? (enum commit_refusal)refusal : COMMIT_REFUSAL_NONE;
    c->incidents.refused_ms = now_ms(&c->facts);
}

/* Returns why the leader has turned a commit away since the last block, or all zero. */
static struct leader_state find_refusal(const struct conductor *c, const struct incident_report *leader)
{
    const struct incidents *own = &c->incidents;
    if (cluster_is_led_here(&c->facts.cluster) && own->refused_ms > own->stall.changed_ms)
        return (struct leader_state){LEADER_REFUSES_COMMITS, own->refusal};
    const bool is_reported = cluster_is_led_elsewhere(&c->facts.cluster) &&
                             leader->state.reason == LEADER_REFUSES_COMMITS &&
                             block_id_equal(&leader->head, &own->stall.gap.head);
    return is_reported ? leader->state : (struct leader_state){0};
}

static struct cause find_leader_fault(const struct conductor *c)
{
    const struct facts *f = &c->facts;
    const struct msg_status_report *report = find_report(c, f->cluster.last.leader_id);
    struct cause cause = {.state = cause_find_fault(report)};
    memcpy(cause.leader, f->cluster.last.leader_id, sizeof cause.leader);
    const bool is_at_safe_lag =
        hash_is_known(report->safe_head.hash) && report->safe_head.number < facts_min_safe_head(f);
    if (cause.state.reason == LEADER_REASON_NONE && is_at_safe_lag)
        cause.state.reason = LEADER_AT_SAFE_LAG;
    if (cause.state.reason == LEADER_REASON_NONE)
        cause.state = find_refusal(c, &report->incident);
    return cause;
}

/* Without a fault, the result of the leader's attempt may explain a stall. That the attempt has stalled adds nothing,
 * and unpublished blocks cause no stall. */
static struct cause find_stall_cause(const struct conductor *c)
{
    const struct attempt_report *attempt = &find_report(c, c->facts.cluster.last.leader_id)->attempt;
    const enum attempt_result result = attempt_report_result(attempt, c->facts.round.number);
    struct cause cause = find_leader_fault(c);
    if (cause.state.reason == LEADER_REASON_NONE && (result == ATTEMPT_SLOW || result == ATTEMPT_REJECTED))
        cause.state.reason = cause_of_attempt(result);
    /* A follower's op-node goes on deriving while the leader's hangs, so only the leader can tell. */
    if (cause.state.reason == LEADER_REASON_NONE && cluster_is_led_here(&c->facts.cluster) &&
        c->facts.progress.derived_ns > c->facts.progress.block_ns)
        cause.state.reason = LEADER_DERIVING;
    return cause;
}

static struct leader_state find_transfer_reason(const struct conductor *c)
{
    const uint32_t verb = c->sequencer.operation.transfer.admin_verb;
    if (c->sequencer.step < STEP_LAST_BLOCK)
        return (struct leader_state){0};
    if (verb == ADMIN_STOP || c->facts.controls.is_shutting_down)
        return (struct leader_state){.reason = LEADER_STOPS};
    if (verb == ADMIN_NODE_STOP || verb == ADMIN_NODE_RESTART)
        return (struct leader_state){.reason = LEADER_STOPS_OP_NODE};
    if (verb != 0)
        return (struct leader_state){.reason = LEADER_REQUESTED};

    /* The first reason stays, because a managed op-node that has crashed runs again before the transfer ends. */
    if (c->incidents.transfer.reason != LEADER_REASON_NONE)
        return c->incidents.transfer;
    const struct leader_state fault = find_leader_fault(c).state;
    if (fault.reason != LEADER_REASON_NONE)
        return fault;
    const enum leader_reason failure = cause_of_attempt(c->assessment.result);
    if (failure != LEADER_REASON_NONE)
        return (struct leader_state){.reason = failure};
    return (struct leader_state){.reason = assessment_has(&c->assessment, COND(LATE)) ? LEADER_LATE : LEADER_OUTRANKED};
}

/* ---- the input of incident/stall.h ---- */

/* A node that has just started reaches nobody at first, so it must have been without a leader for a while. */
static bool lacks_quorum(const struct facts *f)
{
    const struct known_cluster *k = &f->cluster;
    unsigned voters = 0, reachable = 0;
    if (saturating_sub(f->now_ns, k->leaderless_ns) < LIMIT_RESPONSE_MS * MS_NS)
        return false;
    for (const struct page_server *s = k->view.servers; s < k->view.servers + k->view.server_count; s++) {
        if (s->suffrage != SUFFRAGE_VOTER)
            continue;
        voters++;
        if (s->is_connected != 0 && s->contact_age_ms <= LIMIT_UNREACHABLE_MS)
            reachable++;
    }
    return voters > 0 && 2 * reachable <= voters;
}

/* The timestamps of the committed blocks stand in until op-node has shown the block time, as after a restart. A witness
 * has only those, and assumes a long block time until then. */
static uint64_t find_block_time_ms(const struct conductor *c)
{
    const struct facts *f = &c->facts;
    const uint64_t logged_ms = c->incidents.block_time.ms;
    const uint64_t assumed_ms = f->opts->raft_witness ? LIMIT_NO_BLOCK_MS / 2 : facts_intervals(f).block_ms;
    return logged_ms == 0 || block_time_is_measured(&f->node.block_time) ? assumed_ms : logged_ms;
}

/* op-node's head may be a few blocks away from that block. */
uint64_t incidents_find_block_age_ms(const struct conductor *c, uint64_t number)
{
    const struct facts *f = &c->facts;
    const struct msg_health *h = &f->node.health;
    const uint64_t own = h->unsafe_head.number, block_time_ms = find_block_time_ms(c);
    if (own == 0 || own > f->cluster.view.head.number || h->unsafe_timestamp == 0)
        return 0;
    const uint64_t block_ms = h->unsafe_timestamp * 1000 + saturating_sub(number, own) * block_time_ms -
                              saturating_sub(own, number) * block_time_ms;
    return min_u64(saturating_sub(facts_cluster_wall_ms(f), block_ms), LIMIT_BLOCK_AGE_MS);
}

/* Unlike in facts_is_halted(), HALT_PREPARED does not count: all members are paused, but the sequencer still runs, so
 * users expect blocks. */
static bool is_halted(const struct facts *f)
{
    return f->controls.orders.halt > HALT_PREPARED || f->cluster.view.halt.kind > HALT_PREPARED ||
           pause_watch_sees_halt(&f->pause_watch) || facts_is_shadowing(f);
}

/* A majority outvotes one wrong clock. Of two clocks between which L1 cannot decide, the later one makes no stall look
 * shorter. */
static void read_clocks(const struct facts *f, struct stall_input *in)
{
    const uint64_t known_ms = clock_check_cluster_time_ms(&f->clock, f->now_ns), median_ms = facts_cluster_wall_ms(f);
    const bool has_peer = cluster_next_reporting(&f->cluster, NULL) != NULL;
    const bool is_alone = cluster_next_other(&f->cluster, NULL) == NULL;
    in->is_wall_confirmed = true;
    if (clock_check_knows_time(&f->clock)) {
        in->wall_ms = (int64_t)median_ms;
    } else if (known_ms != 0) {
        in->wall_ms = (int64_t)known_ms;
    } else {
        const uint64_t chosen_ms = has_peer ? clock_choose_by_l1(&f->cluster.view, f->wall_ms, median_ms) : 0;
        in->wall_ms = (int64_t)(chosen_ms != 0 ? chosen_ms : max_u64(f->wall_ms, median_ms));
        in->is_wall_confirmed = is_alone || chosen_ms != 0 || (has_peer && !f->clock.is_wrong);
    }
}

static struct stall_input gather_input(const struct conductor *c)
{
    const struct facts *f = &c->facts;
    const struct known_cluster *k = &f->cluster;
    const struct msg_status_report *leader = find_report(c, k->last.leader_id);
    const struct msg_health *h = &f->node.health;
    const bool is_paused = cluster_is_led_here(k) ? facts_is_paused(f) : leader->paused != 0;
    const uint64_t pause_state = cluster_is_led_here(k) ? facts_pause_state(f) : leader->pause_state;
    struct stall_input in = {
        .now_ms = now_ms(f),
        .block_time_ms = (int64_t)find_block_time_ms(c),
        .is_consensus_up = k->is_up,
        .node_number = h->node_reachable != 0 ? h->unsafe_head.number : 0,
        .node_timestamp = h->node_reachable != 0 ? h->unsafe_timestamp : 0,
        .node_ms = (int64_t)(h->status_ns / MS_NS),
        .term = k->view.term,
        .knows_leader = k->last.leader_id[0] != '\0',
        .is_elected = k->view.state == RAFT_ROLE_LEADER,
        .is_leader = k->view.leader_ready != 0 && cluster_is_led_here(k),
        .lacks_quorum = lacks_quorum(f),
        .is_halted = is_halted(f),
        .halt_notice_ms = is_paused ? (int64_t)limit_failover_delay_ms(&f->timing.intervals) : 0,
        .awaits_resume = is_paused && pause_state == PAUSE_STATE_INACTIVE,
        .election = incidents_find_election_cause(c),
        .leader = find_stall_cause(c),
    };
    read_clocks(f, &in);
    return in;
}

/* ---- the exchange with other members ---- */

static struct gap read_report(const struct facts *f, const struct page_server *s)
{
    const struct incident_report *r = &s->report.incident;
    const struct page_consensus *view = &f->cluster.view;
    struct gap gap = {
        .head = r->head,
        .since_ms = now_ms(f) - (int64_t)(min_u64(r->age_ms, LIMIT_BLOCK_AGE_MS) + s->report_age_ms),
        .basis = r->basis <= STALL_BASIS_SEEN ? (enum stall_basis)r->basis : STALL_BASIS_NONE,
        .follows_halt = r->follows_halt != 0,
        .lacked_quorum = r->lacked_quorum != 0,
        .cause = {.election = r->election < ELECTION_CAUSE_COUNT ? (enum election_cause)r->election : ELECTION_UNKNOWN,
                  .state = r->state},
    };
    if (r->leader > 0 && r->leader <= view->server_count)
        memcpy(gap.cause.leader, view->servers[r->leader - 1].id, sizeof gap.cause.leader);
    return gap;
}

struct incident_report incidents_make_report(struct conductor *c)
{
    const struct known_cluster *k = &c->facts.cluster;
    const struct gap *gap = &c->incidents.stall.gap;
    const struct page_server *leader = cluster_find_member(k, gap->cause.leader);
    if (cluster_is_led_here(k))
        c->incidents.transfer = find_transfer_reason(c);
    /* The others read the reason until they know the successor. If it stayed after that, and this supervisor hung, they
     * would give it for a later transfer too. */
    if (!cluster_is_led_elsewhere(k))
        c->incidents.following_since_ms = now_ms(&c->facts);
    else if (now_ms(&c->facts) > c->incidents.following_since_ms + (int64_t)LIMIT_RESPONSE_MS)
        c->incidents.transfer = (struct leader_state){0};
    return (struct incident_report){
        .basis = gap->basis,
        .follows_halt = gap->follows_halt,
        .lacked_quorum = gap->lacked_quorum,
        .election = gap->cause.election,
        .leader = leader != NULL ? (uint64_t)(leader - k->view.servers) + 1 : 0,
        .state = gap->cause.state,
        .transfer = c->incidents.transfer,
    };
}

void incidents_stamp_report(const struct conductor *c, struct incident_report *r)
{
    r->head = c->incidents.stall.gap.head;
    r->age_ms = (uint64_t)(now_ms(&c->facts) - c->incidents.stall.gap.since_ms);
}

/* ---- events, log lines and metrics ---- */

static void set_length(struct event_record *r, const struct facts *f, const struct gap *gap, int64_t length_ms)
{
    r->code = gap->basis == STALL_BASIS_TIMESTAMP ? STALL_LENGTH_ESTIMATED : STALL_LENGTH_SEEN;
    r->head = gap->head;
    if (length_ms <= 0)
        return;
    if (gap->is_unmeasured) {
        const size_t len = strlen(r->text);
        r->code = STALL_LENGTH_UNKNOWN;
        snprintf(r->text + len, sizeof r->text - len, ". The length is a guess, because no clock was confirmed");
    }
    r->duration_us = (uint64_t)length_ms * 1000;
    /* A supervisor that is suspended right after the gap notices its end much later. */
    r->wall_ms = f->wall_ms - (uint64_t)(now_ms(f) - gap->since_ms - length_ms);
}

static struct event_record make_gap_event(const struct facts *f, enum event_kind kind, const char *subject,
                                          const struct gap *gap, int64_t length_ms)
{
    char cause[CAUSE_TEXT_SIZE], text[CAUSE_TEXT_SIZE + 32];
    cause_describe(&gap->cause, cause);
    const bool adds_quorum = gap->lacked_quorum && gap->cause.election != ELECTION_NO_QUORUM;
    if (adds_quorum && strcmp(cause_name(&gap->cause), "unknown") == 0)
        snprintf(text, sizeof text, "no quorum was reachable");
    else
        snprintf(text, sizeof text, "%s%s", cause, adds_quorum ? ", and no quorum was reachable" : "");

    struct event_record r = event_record_make(kind, subject, text);
    event_copy_text(r.detail, sizeof r.detail, gap->lacked_quorum ? "quorum_lost" : cause_name(&gap->cause));
    set_length(&r, f, gap, length_ms);
    return r;
}

static void record_stall(struct conductor *c, const struct stall_result *result)
{
    static const char *const subjects[] = {[STALL_CONTINUES] = "ongoing",
                                           [STALL_ENDED_BY_BLOCK] = "ended",
                                           [STALL_REPEATED] = "repeated",
                                           [STALL_ENDED_BY_HALT] = "halted"};
    if (result->news == STALL_NO_NEWS)
        return;
    if (result->news != STALL_CONTINUES) {
        c->status.last_stall_us = (uint64_t)result->length_ms * 1000;
        page_histogram_add_stall(&c->status.stalls, c->status.last_stall_us);
    }
    struct event_record r =
        make_gap_event(&c->facts, RECORDED_STALL, subjects[result->news], &result->gap, result->length_ms);
    if (result->news != STALL_REPEATED || stall_series_add(&c->incidents.series, &r, (uint64_t)now_ms(&c->facts)))
        events_put(c, &r);
    if (result->news == STALL_REPEATED)
        return;

    const struct log_attr length = LOG_I("ms", result->length_ms), head = LOG_U("after_block", r.head.number);
    if (result->news == STALL_CONTINUES) {
        LOG_ALWAYS(LOG_WARN, "No block is being committed", length, head, LOG_S("cause", r.text));
        return;
    }
    LOG_ALWAYS(LOG_WARN, "A stall has ended", length, head, LOG_S("cause", r.text),
               LOG_S("ended_by", result->news == STALL_ENDED_BY_HALT ? "halt" : "block"));
}

/* A halt is no stall, and neither is the pause with which members can start. But if all members were down for an hour
 * before they started paused, users have waited for that hour, and no other record shows it. */
static void record_whole_gap(struct conductor *c)
{
    const struct stall *s = &c->incidents.stall;
    struct event_record r = event_record_make(RECORDED_STALL, "paused", "the members were paused or down");
    event_copy_text(r.detail, sizeof r.detail, "paused");
    set_length(&r, &c->facts, &s->whole, s->whole_length_ms);
    events_put(c, &r);
}

/* Call this when the first block that this node has built has just become the consensus head. */
static void record_change_of_sequencer(struct conductor *c, uint64_t first_number, bool ends_stall)
{
    const struct incidents *in = &c->incidents;
    struct gap gap = in->stall.ended;
    /* After a halt, the gap is counted only from the halt's end. */
    const bool is_measured = gap.basis != STALL_BASIS_NONE && gap.head.number != 0 && (ends_stall || !gap.follows_halt);
    /* A gap has no cause if it was short, or if the election lies before it, as when the leader changed in a halt. */
    if (gap.cause.election == ELECTION_UNKNOWN && gap.cause.state.reason == LEADER_REASON_NONE)
        gap.cause = in->elected;
    struct event_record r = make_gap_event(&c->facts, RECORDED_SEQUENCER, in->builder.previous.name, &gap,
                                           is_measured ? in->stall.ended_length_ms : 0);
    r.count = first_number;
    events_put(c, &r);

    const struct log_attr from = LOG_S("from", r.subject), to = LOG_S("to", in->builder.current.name),
                          cause = LOG_S("cause", r.text), length = LOG_U("gap_ms", r.duration_us / 1000),
                          first = LOG_U("first_block", r.count);
    if (cause_is_planned(&gap.cause))
        LOG_ALWAYS(LOG_INFO, "The sequencer has changed", from, to, cause, length, first);
    else
        LOG_ALWAYS(LOG_WARN, "The sequencer has changed", from, to, cause, length, first);
}

static void merge_reports(struct conductor *c, const struct stall_input *in)
{
    for (const struct page_server *s = NULL; (s = cluster_next_reporting(&c->facts.cluster, s)) != NULL;) {
        const struct gap other = read_report(&c->facts, s);
        stall_merge(&c->incidents.stall, in, &other);
    }
}

static void follow_run(struct conductor *c, const struct stall_input *in, const struct head_run *run)
{
    struct incidents *own = &c->incidents;
    const char *self = c->facts.cluster.self_id;
    /* Two blocks do not show the block time if they have one timestamp, or if a rewind lies between them. The default
     * must then hide no stall. */
    struct stall_input at_run = *in;
    const struct op_node *node = &c->facts.node;
    if (run->source == HEAD_SOURCE_OWN && own->block_time.ms + node->block_time.ms + node->health.block_time_ms == 0)
        at_run.block_time_ms = 1000;
    merge_reports(c, in);
    const struct stall_result result = stall_follow_run(&own->stall, &at_run, run);
    record_stall(c, &result);
    if (run->source != HEAD_SOURCE_MOVE &&
        builder_note_block(&own->builder, run->term, run->source == HEAD_SOURCE_OWN, self))
        record_change_of_sequencer(c, run->first_number, result.news != STALL_NO_NEWS);
    if (own->stall.whole_length_ms > 0)
        record_whole_gap(c);
}

static void follow_page(struct conductor *c, const struct page_consensus *page)
{
    struct incidents *own = &c->incidents;
    if (page->future_blocks_total > own->future_blocks_total)
        incidents_note_refusal(c, COMMIT_REFUSAL_FUTURE);
    own->future_blocks_total = page->future_blocks_total;
    /* Terms and indexes start again when the node joins another cluster. */
    if (page->head_valid && memcmp(own->cluster_id, page->cluster_id, sizeof own->cluster_id) != 0) {
        memcpy(own->cluster_id, page->cluster_id, sizeof own->cluster_id);
        own->stall.term = own->stall.index = 0;
    }
    builder_note_leader(&own->builder, page->term, page->leader_id);
    for (const struct head_run *run = page->head_runs.at; run < page->head_runs.at + HEAD_RUNS_MAX; run++) {
        if (!stall_is_news(&own->stall, run))
            continue;
        if (run->first_number > own->block_time.from_number)
            block_time_on_head(&own->block_time, run->first_number, run->first_timestamp);
        block_time_on_head(&own->block_time, run->last.number, run->last_timestamp);
    }
}

void incidents_record(struct conductor *c)
{
    const struct known_cluster *k = &c->facts.cluster;
    struct stall *stall = &c->incidents.stall;
    follow_page(c, &k->view);
    struct stall_input in = gather_input(c);
    if (cluster_is_led_here(k) && strcmp(c->incidents.last_leader, k->self_id) != 0)
        c->incidents.elected = in.election;
    for (const struct head_run *run = k->view.head_runs.at; run < k->view.head_runs.at + HEAD_RUNS_MAX; run++) {
        if (!stall_is_news(stall, run))
            continue;
        follow_run(c, &in, run);
        in.leader = find_stall_cause(c); /* A refusal explains only the gap in which it has happened. */
    }
    merge_reports(c, &in);
    const struct stall_result result = stall_update(stall, &in);
    record_stall(c, &result);
    struct event_record sum;
    if (stall_series_take_sum(&c->incidents.series, (uint64_t)in.now_ms, &sum))
        events_put(c, &sum);
    c->status.is_stalled = stall_is_ongoing(stall, &in);
    c->status.stalled_since_ms = c->status.is_stalled != 0 ? stall->gap.since_ms : 0;
    if (cluster_is_led_here(k) || cluster_is_led_elsewhere(k))
        memcpy(c->incidents.last_leader, k->last.leader_id, sizeof c->incidents.last_leader);
}
