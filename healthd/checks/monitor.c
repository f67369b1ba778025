/* Schedules the rounds of calls that make up the health checks (monitor.h), and applies the updates that the rest of
 * healthd passes to the monitor. monitor_results.c evaluates the finished rounds. */
#include "healthd/checks/monitor_internal.h"

#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"
#include "shared/proto/go_health_labels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROBE_TIMEOUT_MS 1000
#define FULL_TIMEOUT_MIN_MS 2000
#define FULL_TIMEOUT_MAX_MS 10000

void monitor_invalidate_identity(struct monitor *m)
{
    m->may_have_restarted = true;
    m->next_identity_ns = 0;
    m->page.last.is_identified = 0;
    client_watch_note_possible_restart(&m->client);
}

void monitor_emit(struct monitor *m, bool full, uint64_t now_ns)
{
    struct msg_health *h = &m->page.last;
    if (h->sequencer_active == NODE_NO)
        empty_blocks_reset(&m->empty.blocks);
    h->empty_blocks = empty_blocks_count(&m->empty.blocks);
    h->client.txpool = m->empty.txpool;
    h->outlook.execution = execution_forks_compare(&h->outlook.rules, &m->schedule.schedule, m->el_head_s);
    memcpy(h->versions.execution, m->schedule.version, sizeof h->versions.execution);
    h->client.may_restart_reset = client_has(h->client.kind, QUIRK_RESTARTS_RESET) && !m->first_reset.is_over;
    h->el_silent_since_ns = h->sequencer_active == NODE_YES ? el_watch_silent_since_ns(&m->el_watch, now_ns) : 0;
    h->is_full_check = full;
    h->sequence++;
    h->checked_mono_ns = now_ns;
    m->health(m->ctx, &m->page);
}

/* Publishes the last health result again, with new observations of L1 or the execution client. No health check has run,
 * so checked_mono_ns stays as it is. */
static void emit_facts(struct monitor *m)
{
    m->page.last.is_full_check = 0;
    m->page.last.sequence++;
    m->health(m->ctx, &m->page);
}

struct monitor *monitor_new(struct outbound *h, const struct config_healthd *config, uint64_t now_ns,
                            monitor_health_fn health, void *ctx)
{
    struct monitor *m = calloc(1, sizeof *m);
    if (m == NULL)
        return NULL;
    m->outbound = h;
    m->config = config;
    m->health = health;
    m->ctx = ctx;
    m->empty = (struct empty_blocks_watch){.outbound = h, .config = config};
    m->el_watch = (struct el_watch){.outbound = h, .config = config};
    m->schedule = (struct schedule_watch){.outbound = h, .config = config};
    /* The node does not count as unhealthy before its first check. */
    m->page.last = (struct msg_health){
        .healthy = 1,
        .reason = HEALTH_UNKNOWN,
        .conductor_enabled = NODE_DONT_KNOW,
        .sequencer_active = NODE_DONT_KNOW,
        .el_syncing = NODE_DONT_KNOW,
        .client = {.kind = config->node_kind, .has_engine = config->engine_rpc[0] != '\0'},
    };
    m->page.safe_interval_ms = config->safe_interval_ms;
    m->next_full_ns = now_ns + config->interval_ms * MS_NS;
    m->fast_until_ns = now_ns + MONITOR_PROBE_FAST_FOR_MS * MS_NS;
    m->head_moved_ns = now_ns;
    return m;
}

void monitor_free(struct monitor *m)
{
    if (m == NULL)
        return;
    round_cancel(m->round);
    round_cancel(m->liveness_round);
    empty_blocks_watch_cancel(&m->empty);
    schedule_watch_cancel(&m->schedule);
    (void)el_watch_tick(&m->el_watch, EL_WATCH_OFF, 0);
    rpc_cancel(m->long_call);
    free(m);
}

const struct page_health *monitor_page(const struct monitor *m)
{
    return &m->page;
}

void monitor_set_clock(struct monitor *m, bool is_trusted)
{
    m->clock_distrusted = !is_trusted;
    m->full_wanted = true;
}

void monitor_note_settings(struct monitor *m)
{
    m->page.safe_interval_ms = m->config->safe_interval_ms;
    monitor_request_check(m);
}

void monitor_request_check(struct monitor *m)
{
    first_reset_allow_call(&m->first_reset);
    m->full_wanted = true;
}

void monitor_note_connection_lost(struct monitor *m, uint64_t now_ns)
{
    if (m->node_down || now_ns < m->next_loss_ns)
        return;
    m->next_loss_ns = now_ns + MONITOR_LOSS_EVERY_MS * MS_NS;
    monitor_invalidate_identity(m);
    m->full_wanted = true;
}

/* Returns the timeout for the calls of a full check. The last health result expires after two check intervals, so the
 * timeout is one interval, which detects a hanging op-node before then. It is at least FULL_TIMEOUT_MIN_MS, and at most
 * the Go op-conductor's timeout. */
static uint64_t full_timeout_ms(const struct monitor *m)
{
    if (m->config->interval_ms < FULL_TIMEOUT_MIN_MS)
        return FULL_TIMEOUT_MIN_MS;
    return min_u64(m->config->interval_ms, FULL_TIMEOUT_MAX_MS);
}

static bool may_ask_sequencer(const struct monitor *m, enum round_kind kind, uint64_t now_ns)
{
    const struct msg_health *h = &m->page.last;
    if (kind == ROUND_PROBE)
        return false;
    /* A client that looks as if it were in its first reset gets no admin call from the round that identifies it. */
    const bool may_be_harmed = h->client.kind == CLIENT_AUTO
                                   ? hash_is_known(h->unsafe_head.hash) && !hash_is_known(h->safe_head.hash)
                                   : client_has(h->client.kind, QUIRK_RESTARTS_RESET);
    if (!may_be_harmed)
        return true;
    /* Only a status shows whether the client has just started, and its admin API is up a second before it has one. */
    if (h->node_reachable == 0 || m->may_have_restarted)
        return false;
    if (first_reset_permits_call(&m->first_reset, now_ns))
        return true;
    /* The node cannot act without these answers, so they are worth one more reset. */
    const bool lacks_full_answers = h->conductor_enabled == NODE_DONT_KNOW || h->client.is_in_first_reset != 0;
    const bool is_needed = h->sequencer_active == NODE_DONT_KNOW || (kind == ROUND_FULL && lacks_full_answers);
    return is_needed && now_ns >= first_reset_end_ns(&m->first_reset);
}

static void start_round(struct monitor *m, enum round_kind kind, uint64_t now_ns)
{
    uint64_t timeout_ms = client_watch_timeout_ms(&m->client, &m->page.last.client,
                                                  kind == ROUND_FULL ? full_timeout_ms(m) : PROBE_TIMEOUT_MS);
    m->round_generation = m->active_generation;
    m->has_answered = false;
    m->round_begun_ns = now_ns;
    m->lost_before_round = m->lost;
    m->round_timeout_ms = timeout_ms;
    if (kind == ROUND_FULL) {
        m->full_wanted = false;
        m->next_full_ns = now_ns + m->config->interval_ms * MS_NS;
    }
    if (kind != ROUND_PROBE)
        m->light_wanted = false;
    m->round = round_start(m->outbound, m->config, kind, timeout_ms, monitor_on_round, m);
    if (m->round == NULL) {
        m->next_light_ns = m->next_probe_ns = now_ns + MONITOR_LIGHT_MS * MS_NS;
        LOG_ERROR("health check could not be started: out of memory");
        return;
    }
    if (m->page.last.node_reachable != 0 && !m->may_have_restarted && hash_is_known(m->page.last.unsafe_head.hash))
        round_note_earlier_head(m->round, m->page.last.unsafe_head.number);
    if (may_ask_sequencer(m, kind, now_ns))
        round_ask_sequencer(m->round, timeout_ms);
    if (kind == ROUND_FULL && now_ns >= m->next_identity_ns)
        round_ask_identity(m->round, timeout_ms);
    if (kind != ROUND_FULL && m->client.blank_ns != 0)
        round_ask_el_head(m->round);
    if (kind != ROUND_PROBE && m->facts.query.ancestor_number != 0)
        round_ask_ancestor(m->round, m->facts.query.ancestor_number);
}

static uint64_t tick_liveness(struct monitor *m, uint64_t now_ns)
{
    if (m->liveness_round != NULL || m->node_down || m->page.last.sequencer_active != NODE_YES)
        return UINT64_MAX;
    if (now_ns < m->next_liveness_ns)
        return m->next_liveness_ns;
    m->next_liveness_ns = now_ns + MONITOR_LIVENESS_MS * MS_NS;
    m->liveness_begun_ns = now_ns;
    m->lost_before_liveness = m->lost;
    enum round_kind kind = client_watch_is_slow(&m->client, &m->page.last.client) ? ROUND_PING : ROUND_LIVENESS;
    m->liveness_round = round_start(m->outbound, m->config, kind, PROBE_TIMEOUT_MS, monitor_on_liveness_round, m);
    return m->liveness_round != NULL ? UINT64_MAX : m->next_liveness_ns;
}

static uint64_t tick_checks(struct monitor *m, uint64_t now_ns)
{
    bool reachable = m->page.last.node_reachable != 0;
    if (m->node_down && m->full_wanted) {
        m->full_wanted = false; /* op-node has exited, so publish the last result again without a check. */
        monitor_emit(m, true, now_ns);
    }
    if (m->round != NULL || m->node_down)
        return UINT64_MAX;
    /* Only a full check that asks the client can end its first reset, and none asks while the client is unreachable. */
    if (reachable && m->page.last.client.is_in_first_reset != 0)
        m->next_full_ns = min_u64(m->next_full_ns, first_reset_end_ns(&m->first_reset));
    if (m->full_wanted || now_ns >= m->next_full_ns)
        start_round(m, ROUND_FULL, now_ns);
    else if (reachable && (m->light_wanted || now_ns >= m->next_light_ns))
        start_round(m, ROUND_LIGHT, now_ns);
    else if (!reachable && now_ns >= m->next_probe_ns)
        start_round(m, ROUND_PROBE, now_ns);
    if (m->round != NULL)
        return UINT64_MAX;
    uint64_t next = reachable ? m->next_light_ns : m->next_probe_ns;
    return min_u64(m->next_full_ns, next);
}

static enum el_watch_mode choose_el_watch(const struct monitor *m)
{
    if (!m->el_seen)
        return EL_WATCH_OFF;
    if (m->page.last.sequencer_active == NODE_YES)
        return EL_WATCH_NUMBER;
    return m->page.last.el_times_out != 0 ? EL_WATCH_BLOCK : EL_WATCH_OFF;
}

static uint64_t tick_el_watch(struct monitor *m, uint64_t now_ns)
{
    struct msg_health *h = &m->page.last;
    const uint64_t due_ns = el_watch_tick(&m->el_watch, choose_el_watch(m), now_ns);
    /* A slow answer must reach the supervisor before the deadline that the silence has set there. */
    if (h->el_silent_since_ns != 0 && h->el_silent_since_ns != m->el_watch.since_ns) {
        h->el_silent_since_ns = 0;
        emit_facts(m);
    }
    return due_ns;
}

uint64_t monitor_tick(struct monitor *m, uint64_t now_ns)
{
    uint64_t checks_ns = tick_checks(m, now_ns), liveness_ns = tick_liveness(m, now_ns);
    return min_u64(min_u64(checks_ns, liveness_ns), tick_el_watch(m, now_ns));
}

void monitor_node_event(struct monitor *m, bool up, uint32_t incarnation, uint64_t now_ns)
{
    struct msg_health *h = &m->page.last;
    round_cancel(m->round);
    round_cancel(m->liveness_round);
    m->round = m->liveness_round = NULL;
    m->node_down = !up;
    m->active_generation++;
    m->full_wanted = false;
    m->light_wanted = false;
    m->facts.may_have_lost_blocks = true;
    monitor_invalidate_identity(m);
    m->client.blank_ns = m->client.el_lacks_ns = 0;
    m->rechecks = 0;
    m->first_reset = (struct first_reset){0};
    h->client.is_in_first_reset = 0;
    /* Reset the time for which op-node has been silent, because it refers to the previous op-node process. */
    client_watch_note_answer(&m->client, now_ns, &h->client);
    h->client.fault = CLIENT_FAULT_NONE;
    h->client.needs_from = 0;
    h->node_incarnation = incarnation;
    h->node_reachable = 0;
    h->node_gone = !up;
    h->conductor_enabled = NODE_DONT_KNOW;
    h->sequencer_active = up ? NODE_DONT_KNOW : NODE_NO;
    if (up) {
        m->fast_until_ns = now_ns + MONITOR_PROBE_FAST_FOR_MS * MS_NS;
        m->next_probe_ns = now_ns;
        m->next_full_ns = now_ns + m->config->interval_ms * MS_NS;
        m->head_moved_ns = now_ns;
        return;
    }
    h->healthy = 0;
    h->reason = HEALTH_NODE_UNREACHABLE;
    h->failing = HEALTH_BIT(HEALTH_NODE_UNREACHABLE);
    snprintf(h->text, sizeof h->text, "%s: op-node has exited", health_reason_text(HEALTH_NODE_UNREACHABLE));
    monitor_emit(m, true, now_ns);
}

void monitor_set_query(struct monitor *m, const struct msg_evidence_query *query)
{
    const struct l1_view before = m->page.last.facts.node_l1;
    if (query->ancestor_number != 0 && query->ancestor_number != m->facts.query.ancestor_number)
        m->light_wanted = true;
    node_facts_set_query(&m->facts, query, &m->page.last);
    if (memcmp(&before, &m->page.last.facts.node_l1, sizeof before) != 0)
        emit_facts(m);
}

void monitor_note_endpoint(struct monitor *m, enum l1_endpoint state, uint64_t chain_id, const struct l1_view *view,
                           const struct endpoint_report *report)
{
    m->page.last.facts.endpoint_state = state;
    m->page.last.facts.endpoint_id = chain_id;
    m->page.last.facts.endpoint = *view;
    m->page.last.endpoint = *report;
    emit_facts(m);
}

void monitor_set_engine(struct monitor *m, enum engine_state state)
{
    m->page.last.client.engine = state;
}

void monitor_note_posted(struct monitor *m, const struct block_id *block)
{
    node_facts_note_posted(&m->facts, block);
}

void monitor_note_invalid(struct monitor *m, const struct block_id *block)
{
    m->page.last.facts.invalid = *block;
}

void monitor_note_result(struct monitor *m, const struct msg_node_result *result, uint64_t now_ns)
{
    const bool calls_sequencer = result->verb != NODE_CMD_FOLLOW && result->verb != NODE_CMD_ACCEPT_RUNNING;
    if (calls_sequencer && result->rc != NODE_UNREACHABLE)
        monitor_note_admin_calls(m, 1, now_ns);
    client_watch_note_result(result, &m->page.last.client);
    /* Only a full check shows which blocks the execution client lacks. Request one if a replay has supplied some of the
     * blocks that were known to be missing, or has newly found that blocks are missing. */
    const bool is_gap_known = m->page.last.client.needs_from != 0;
    if (is_gap_known && result->posted_count > 0)
        m->full_wanted = true;
    if (!is_gap_known && result->rc == NODE_GAP)
        m->full_wanted = true;
}

void monitor_set_wedged(struct monitor *m, bool is_wedged)
{
    struct client_report *r = &m->page.last.client;
    if (is_wedged == (r->fault == CLIENT_FAULT_WEDGED))
        return;
    r->fault = is_wedged ? CLIENT_FAULT_WEDGED : CLIENT_FAULT_NONE;
    m->full_wanted = true;
}

void monitor_note_status(struct monitor *m, const struct node_status *status, uint64_t asked_ns, uint64_t now_ns)
{
    /* A round's status has overtaken this one, so the lower head may just be the older one. If op-node has rewound, the
     * next round shows that. */
    if (asked_ns < m->status_stored_ns && status->unsafe_head.number < m->page.last.unsafe_head.number) {
        m->light_wanted = true;
        return;
    }
    if (m->page.last.node_reachable == 0)
        m->full_wanted = true;
    m->has_answered = true;
    monitor_apply_status(m, status, now_ns);
}

void monitor_note_command(struct monitor *m, enum node_tristate active, bool may_have_changed, uint64_t now_ns)
{
    m->active_generation++;
    if (active != NODE_DONT_KNOW || may_have_changed)
        m->page.last.sequencer_active = active;
    m->light_wanted = true;
    monitor_emit(m, false, now_ns);
}
