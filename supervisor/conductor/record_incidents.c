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

/* Returns the age of the consensus head's timestamp, or 0 if it is unknown. op-node may be a few blocks behind. */
static int64_t find_head_age_ms(const struct facts *f, uint64_t block_time_ms)
{
    const struct msg_health *h = &f->node.health;
    const uint64_t head = f->cluster.view.head.number;
    if (h->unsafe_head.number == 0 || h->unsafe_head.number > head || h->unsafe_timestamp == 0)
        return 0;
    const uint64_t head_ms = h->unsafe_timestamp * 1000 + (head - h->unsafe_head.number) * block_time_ms;
    return (int64_t)min_u64(saturating_sub(facts_cluster_wall_ms(f), head_ms), LIMIT_BLOCK_AGE_MS);
}

/* A witness has no op-node to tell it the block time, and assumes a long one. */
static uint64_t find_block_time_ms(const struct facts *f)
{
    return f->opts->raft_witness ? LIMIT_NO_BLOCK_MS / 2 : facts_intervals(f).block_ms;
}

/* Unlike in facts_is_halted(), HALT_PREPARED does not count: all members are paused, but the sequencer still runs, so
 * users expect blocks. */
static bool is_halted(const struct facts *f)
{
    return f->controls.orders.halt > HALT_PREPARED || f->cluster.view.halt.kind > HALT_PREPARED ||
           pause_watch_sees_halt(&f->pause_watch) || facts_is_shadowing(f);
}

static struct stall_input gather_input(const struct conductor *c)
{
    const struct facts *f = &c->facts;
    const struct known_cluster *k = &f->cluster;
    const struct msg_status_report *leader = find_report(c, k->last.leader_id);
    const uint64_t block_time_ms = find_block_time_ms(f), changed_ms = k->view.head_changed_ms;
    const bool is_paused = cluster_is_led_here(k) ? facts_is_paused(f) : leader->paused != 0;
    const uint64_t pause_state = cluster_is_led_here(k) ? facts_pause_state(f) : leader->pause_state;
    /* The role and the count of commits come from the same copy of the consensus page as the head, because they decide
     * who built that head. */
    return (struct stall_input){
        .now_ms = now_ms(f),
        .block_time_ms = (int64_t)block_time_ms,
        .is_consensus_up = k->is_up,
        .head = k->view.head_valid ? k->view.head : c->incidents.stall.gap.head,
        .head_changed_ms = changed_ms != 0 && changed_ms <= f->now_ns / MS_NS ? (int64_t)changed_ms : now_ms(f),
        .head_age_ms = find_head_age_ms(f, block_time_ms),
        .term = k->view.term,
        .commits = k->view_valid ? k->view.commits_total : c->incidents.stall.commits,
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

static void record_stall(struct conductor *c, const struct stall_result *result)
{
    static const char *const subjects[] = {
        [STALL_CONTINUES] = "ongoing", [STALL_ENDED_BY_BLOCK] = "ended", [STALL_ENDED_BY_HALT] = "halted"};
    const struct gap *gap = &result->gap;
    char cause[CAUSE_TEXT_SIZE], text[CAUSE_TEXT_SIZE + 32];
    cause_describe(&gap->cause, cause);
    const bool adds_quorum = gap->lacked_quorum && gap->cause.election != ELECTION_NO_QUORUM;
    snprintf(text, sizeof text, "%s%s", cause, adds_quorum ? ", and no quorum was reachable" : "");

    struct event_record r = event_record_make(RECORDED_STALL, subjects[result->news], text);
    event_copy_text(r.detail, sizeof r.detail, gap->lacked_quorum ? "quorum_lost" : cause_name(&gap->cause));
    r.code = gap->basis == STALL_BASIS_TIMESTAMP;
    r.head = gap->head;
    r.duration_us = (uint64_t)result->length_ms * 1000;
    events_put(c, &r);

    const struct log_attr length = LOG_I("ms", result->length_ms), head = LOG_U("after_block", gap->head.number);
    if (result->news == STALL_CONTINUES) {
        LOG_WARN("No block is being committed", length, head, LOG_S("cause", text));
        return;
    }
    LOG_WARN("A stall has ended", length, head, LOG_S("cause", text),
             LOG_S("ended_by", result->news == STALL_ENDED_BY_HALT ? "halt" : "block"));
}

void incidents_record(struct conductor *c)
{
    const struct facts *f = &c->facts;
    const struct known_cluster *k = &f->cluster;
    struct stall *stall = &c->incidents.stall;
    const struct stall_input in = gather_input(c);
    for (const struct page_server *s = NULL; (s = cluster_next_reporting(k, s)) != NULL;) {
        const struct gap other = read_report(f, s);
        stall_merge(stall, &in, &other);
    }
    const struct stall_result result = stall_update(stall, &in);
    if (result.news != STALL_NO_NEWS && result.news != STALL_REPEATED)
        record_stall(c, &result);
    if (result.news != STALL_NO_NEWS && result.news != STALL_CONTINUES) {
        c->status.last_stall_us = (uint64_t)result.length_ms * 1000;
        page_histogram_add_stall(&c->status.stalls, c->status.last_stall_us);
    }
    c->status.is_stalled = stall_is_ongoing(stall, &in);
    c->status.stalled_since_ms = c->status.is_stalled != 0 ? stall->gap.since_ms : 0;
    if (cluster_is_led_here(k) && strcmp(c->incidents.last_leader, k->self_id) != 0)
        c->incidents.follows_failure = cause_is_failure(&in.election);
    if (cluster_is_led_here(k) || cluster_is_led_elsewhere(k))
        memcpy(c->incidents.last_leader, k->last.leader_id, sizeof c->incidents.last_leader);
}
