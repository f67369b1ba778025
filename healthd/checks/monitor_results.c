/* Turns the responses of a finished round into op-node's health report. monitor.h describes the kinds of round. */
#include "healthd/checks/monitor_internal.h"

#include "healthd/checks/forks.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <string.h>

#define LONG_CALL_TIMEOUT_MS 30000
/* The execution client counts as gone after this many failed checks in a row. */
#define EL_SILENT_CHECKS 2

static struct first_reset_time time_at(uint64_t now_ns)
{
    return (struct first_reset_time){.now_ns = now_ns, .wall_s = clock_wall_ms() / 1000};
}

void monitor_note_admin_calls(struct monitor *m, unsigned count, uint64_t now_ns)
{
    first_reset_note_calls(&m->first_reset, count, &m->page.last.unsafe_head, time_at(now_ns));
}

static void watch_first_reset(struct monitor *m, const struct node_status *s, uint64_t now_ns)
{
    struct msg_health *h = &m->page.last;
    first_reset_note_status(&m->first_reset, s, h->sequencer_active == NODE_YES, h->block_time_ms, time_at(now_ns));
    const bool is_under_way = now_ns < first_reset_end_ns(&m->first_reset);
    if (!client_has(h->client.kind, QUIRK_RESTARTS_RESET) || !is_under_way || h->client.is_in_first_reset != 0)
        return;
    /* An unmanaged client may have restarted between two checks, so the earlier answers are void. */
    h->client.is_in_first_reset = 1;
    h->sequencer_active = h->conductor_enabled = NODE_DONT_KNOW;
}

/* Forgets the first reset and the admin calls of a client that has exited. If a command has read a status or finished
 * during the round, it may already have reached the next client. The next round then decides. */
static void forget_exited_client(struct monitor *m, const struct round_facts *f)
{
    if (f->node_gone < f->node_calls || m->has_answered || m->round_generation != m->active_generation)
        return;
    m->first_reset = (struct first_reset){0};
    m->page.last.client.is_in_first_reset = 0;
}

static void apply_l1_outlook(struct monitor *m, const struct node_status *s)
{
    struct client_outlook *outlook = &m->page.last.outlook;
    outlook->derived_origin = s->derived_origin;
    if (s->l1_head.number == 0)
        return;
    l1_block_time_note(&m->l1_block_time, s->l1_head.number, s->l1_timestamp);
    outlook->l1_number = s->l1_head.number;
    outlook->l1_timestamp = s->l1_timestamp;
    outlook->l1_block_ms = m->l1_block_time.block_ms;
}

void monitor_apply_status(struct monitor *m, const struct node_status *given, uint64_t now_ns)
{
    struct msg_health *h = &m->page.last;
    struct node_status filled = *given;
    const struct node_status *s = &filled;
    client_watch_note_answer(&m->client, now_ns, &h->client);
    client_watch_note_status(&m->client, given, now_ns, &h->client);
    watch_first_reset(m, given, now_ns);
    client_watch_fill_status(&h->client, &m->el_latest, m->el_timestamp, &filled);
    /* A client with this quirk rewinds whenever it receives an old block. Set may_have_lost_blocks, so that its rewinds
     * do not count as evidence of an L1 reorg. */
    if (client_has(h->client.kind, QUIRK_ACCEPTS_ANY_BLOCK))
        m->facts.may_have_lost_blocks = true;
    if (!block_id_equal(&h->unsafe_head, &s->unsafe_head))
        m->head_moved_ns = now_ns;
    m->status_stored_ns = now_ns;
    m->may_have_restarted = false;
    h->node_reachable = 1;
    h->node_gone = 0;
    h->unsafe_head = s->unsafe_head;
    h->unsafe_timestamp = s->unsafe_timestamp;
    h->unsafe_origin = s->unsafe_origin;
    h->safe_head = s->safe_head;
    h->local_safe_head = s->local_safe_head;
    h->pending_safe_number = s->derived_number;
    if (s->l1_head.number != 0)
        h->l1_head = s->l1_head;
    h->derived_l1 = s->derived_l1.number;
    h->l1_timestamp = s->l1_timestamp;
    node_facts_note_status(&m->facts, s, h);
    h->safe_timestamp = s->safe_timestamp;
    apply_l1_outlook(m, s);
}

static void apply_sequencer_state(struct monitor *m, const struct round_facts *f, uint64_t now_ns)
{
    if (f->admin_calls == 0 && f->node_answered) /* The round was not allowed to ask, so the last answer stands. */
        return;
    if (f->admin_calls > 0 && f->node_gone < f->node_calls)
        monitor_note_admin_calls(m, f->admin_calls, now_ns);
    /* The supervisor's commands to op-node run concurrently with the rounds. If one has finished during this round, it
     * may have started or stopped the sequencer after the round asked. In that case, discard the answer and ask
     * again. */
    if (m->round_generation == m->active_generation)
        m->page.last.sequencer_active = f->active;
    else
        m->light_wanted = true;
}

/* Returns true once the execution client has failed to answer EL_SILENT_CHECKS full checks in a row. One failure is not
 * enough, because a connection can break for other reasons. Timeouts do not count while op-node's head advances, or
 * while the client answers slowly (execution_client_hang.h). An
 * execution client that has never responded is never reported as gone, because an operator who does not need its RPC
 * may have configured a dummy address. */
static bool el_is_gone(struct monitor *m, const struct round_facts *f, uint64_t now_ns)
{
    const uint64_t alive_ns = max_u64(max_u64(m->head_moved_ns, m->el_answered_ns), m->el_watch.answer_ns);
    bool is_slow = f->el_timeouts > 0 && now_ns < alive_ns + LIMIT_CLIENT_MS * MS_NS;
    if (f->el_answered) {
        m->el_seen = true;
        m->el_answered_ns = m->round_begun_ns;
    }
    if (!m->el_seen || f->el_unanswered < ROUND_EL_CALLS || is_slow) {
        m->el_silent_checks = 0;
        return false;
    }
    if (m->el_silent_checks < EL_SILENT_CHECKS)
        m->el_silent_checks++;
    if (m->el_silent_checks < EL_SILENT_CHECKS)
        m->full_wanted = true;
    return m->el_silent_checks == EL_SILENT_CHECKS;
}

static bool el_missed_round(const struct monitor *m, const struct round_facts *f)
{
    return m->el_seen && !f->el_answered;
}

/* Returns op-node's head for the comparison with the execution client's. */
static uint64_t find_node_number(const struct monitor *m, const struct round_facts *f)
{
    if (f->check.sync.ok)
        return f->status.unsafe_head.number;
    return f->node_answered ? m->page.last.unsafe_head.number : 0;
}

/* Judges whether the execution client has lost blocks. `earlier` is m->lost from when the round began. */
static struct lost_blocks judge_loss(struct monitor *m, const struct round_facts *f, const struct lost_blocks *earlier,
                                     uint64_t begun_ns, uint64_t now_ns)
{
    const struct heads_sample sample = {.begun_ns = begun_ns,
                                        .ended_ns = now_ns,
                                        .node_number = find_node_number(m, f),
                                        .el_number = f->el_number,
                                        .is_exact = client_has(m->page.last.client.kind, QUIRK_ACCEPTS_ANY_BLOCK)};
    struct lost_blocks result = m->lost;
    result.is_new_suspicion = false;
    /* Skip a status without a head. It means that op-node is resetting, perhaps because the execution client lost
     * blocks. */
    if (!f->check.sync.ok || !node_status_is_blank(&f->status)) {
        result = lost_blocks_judge(earlier, &sample);
        lost_blocks_keep_newest(&m->lost, &result);
    }
    if (result.loss != LOSS_NONE || m->lost.loss != LOSS_NONE || el_missed_round(m, f))
        m->facts.may_have_lost_blocks = true;
    return result;
}

static void apply_rules(struct monitor *m, const struct rollup_rules *rules)
{
    struct msg_health *h = &m->page.last;
    const struct hard_fork unknown = forks_find_unknown(rules, clock_wall_ms() / 1000);
    if (unknown.time_s != 0 && unknown.time_s != h->client.unknown_fork.time_s)
        LOG_WARN("op-node's rollup config has a hard fork that this release does not know: see conductorctl doctor",
                 LOG_S("fork", unknown.name), LOG_U("activation_time", unknown.time_s));
    h->client.unknown_fork = unknown;
    /* Both clients usually get a new fork together, so the execution client's last answer may be outdated. */
    if (memcmp(&h->outlook.rules, rules, sizeof *rules) != 0)
        schedule_watch_hurry(&m->schedule);
    h->outlook.rules = *rules;
}

static void apply_identity(struct monitor *m, const struct round_facts *f, uint64_t now_ns)
{
    if (f->identity_answers < ROUND_IDENTITY_CALLS)
        return;
    /* If a call that identifies the consensus client has failed, the detected kind may be wrong. Use it only if no kind
     * is known yet. */
    const bool may_replace_kind = !f->is_kind_uncertain || m->page.last.client.kind == CLIENT_AUTO;
    if (m->config->node_kind == CLIENT_AUTO && may_replace_kind)
        m->page.last.client.kind = client_kind_detect(f->user_agent, f->version);
    if (!f->is_kind_uncertain || f->version[0] != '\0') {
        memcpy(m->page.last.versions.consensus, f->version, sizeof f->version);
        client_versions_sanitize(&m->page.last.versions);
    }
    /* The kind is needed even without a status, because base-consensus has none while L1 is unreachable, and every
     * admin call would meanwhile queue another reset. */
    if (!f->check.sync.ok)
        return;
    if (f->is_supernode && m->page.last.client.is_supernode == 0)
        LOG_WARN("--node.rpc names a chain of op-supernode, which is not supported as a sequencer. Run op-node with "
                 "--l2.follow.source instead");
    m->page.last.client.is_supernode = f->is_supernode;
    m->page.last.is_identified = 1;
    /* An op-node of another chain must not get commands only because optimism_rollupConfig fails once. */
    const bool is_same_node = f->node_id != 0 && f->node_id == m->page.last.facts.node_id;
    if (chain_id_is_known(&f->chain) || !is_same_node)
        m->page.last.facts.chain = f->chain;
    m->page.last.facts.node_id = f->node_id;
    m->page.last.block_time_ms = f->block_time_ms;
    if (rollup_rules_are_known(&f->rules) || !is_same_node)
        apply_rules(m, &f->rules);
    m->next_identity_ns = f->is_kind_uncertain ? 0 : now_ns + MONITOR_IDENTITY_MS * MS_NS;
}

#define HEALTHY_LOG_PERIOD_MS UINT64_C(30000)

/* Alerts that were written for the Go op-conductor use this line as a heartbeat, so it is repeated although nothing has
 * changed. The supervisor logs the failed checks (health_log.h). */
static void log_success(struct monitor *m, bool is_healthy, uint64_t now_ns)
{
    const bool is_due = now_ns >= m->next_healthy_log_ns;
    if (!is_healthy) {
        m->next_healthy_log_ns = 0;
        return;
    }
    if (is_due)
        m->next_healthy_log_ns = now_ns + HEALTHY_LOG_PERIOD_MS * MS_NS;
    LOG_AT(is_due ? LOG_INFO : LOG_DEBUG, "sequencer is healthy", LOG_U("unsafe", m->page.last.unsafe_head.number));
}

static void apply_full_round(struct monitor *m, const struct round_facts *f, uint64_t now_ns)
{
    const struct lost_blocks lost = judge_loss(m, f, &m->lost_before_round, m->round_begun_ns, now_ns);
    const bool el_lacks = lost.loss == LOSS_CONFIRMED;
    struct msg_health *h = &m->page.last;
    struct check_facts facts = f->check;
    struct check_result v;
    facts.wall_s = saturating_sub(clock_wall_ms(), (now_ns - m->round_begun_ns) / MS_NS) / 1000;
    facts.wall_distrusted = m->clock_distrusted;
    facts.el_gone = el_is_gone(m, f, now_ns);
    facts.el_lost = f->el_syncing != NODE_YES && el_lacks;
    facts.hang_ms = f->node_timeouts == f->node_calls ? h->client.silent_ms : 0;
    facts.is_wedged = h->client.fault == CLIENT_FAULT_WEDGED;
    /* op-node's status had no head, so use the health report's timestamps, which client_watch_fill_status may have
     * taken from the execution client. */
    if (f->check.sync.ok && node_status_is_blank(&f->status)) {
        facts.unsafe_timestamp = h->unsafe_timestamp;
        facts.safe_timestamp = h->safe_timestamp;
    }
    /* If the execution client is newly suspected of having lost blocks, run another full check immediately to confirm
     * or refute that. */
    if (lost.is_new_suspicion)
        m->full_wanted = true;
    facts.head_unchanged_s = saturating_sub(m->round_begun_ns, m->head_moved_ns) / (1000 * MS_NS);
    facts.block_ms = h->block_time_ms;
    facts.is_at_genesis = h->unsafe_head.number == 0;
    check_evaluate(m->config, &facts, &m->tolerance, &v);
    log_success(m, v.reason == HEALTH_OK, now_ns);
    h->healthy = v.reason == HEALTH_OK;
    h->reason = v.reason;
    h->failing = v.failing;
    memcpy(h->text, v.text, sizeof h->text);
    h->node_reachable = f->check.sync.ok;
    /* op-node counts as gone if every call of the round found its connection refused or broken, unless op-node has
     * meanwhile answered a status call for one of the supervisor's commands. */
    h->node_gone = f->node_gone == f->node_calls && !m->has_answered;
    if (m->has_answered && !f->check.sync.ok)
        m->full_wanted = true;
    if (f->admin_calls > 0 || !f->node_answered)
        h->conductor_enabled = f->enabled;
    if (f->admin_calls > 0 && now_ns >= first_reset_end_ns(&m->first_reset))
        h->client.is_in_first_reset = 0;
    h->el_syncing = f->el_syncing;
    h->el_times_out = f->el_timeouts > 0;
    if (f->el_head.number != 0)
        h->el_head = f->el_head;
    if (hash_is_known(f->el_head.hash))
        m->el_head_s = f->el_timestamp;
    h->peer_count = f->check.peer_count;
    if (f->gas_limit != 0)
        h->client.gas_limit = f->gas_limit;
    client_watch_note_el(&m->client, f->el_number, el_lacks, now_ns, &h->client);
    /* A client with this quirk has no safe head until it has finished execution-layer sync, and cannot sequence until
     * then. Report it as syncing. */
    if (client_has(h->client.kind, QUIRK_SYNCS_FIRST) && f->check.sync.ok && node_status_lacks_safe_head(&f->status))
        h->el_syncing = NODE_YES;
    if (v.reason == HEALTH_OK)
        m->page.checks_ok_total++;
    else
        m->page.checks_failed_total[v.reason]++;
}

static void on_long_call_answer(void *ctx, const struct rpc_answer *a)
{
    struct monitor *m = ctx;
    m->long_call = NULL;
    if (a->http_status != 0)
        client_watch_note_answer(&m->client, clock_mono_ns(), &m->page.last.client);
}

/* Tracks how long op-node has been unresponsive. Only an unanswered full check adds to that time, because it calls
 * several methods. If optimism_syncStatus alone goes unanswered, op-node may just be waiting for L1. */
static void track_responsiveness(struct monitor *m, enum round_kind kind, const struct round_facts *f, uint64_t now_ns)
{
    const bool asks_boost = m->config->boost_enabled || m->config->boost_next_enabled;
    const uint64_t longest_ms = max_u64(m->round_timeout_ms, asks_boost ? m->config->boost_timeout_ms : 0);
    const struct unanswered_check check = {.begun_ns = m->round_begun_ns,
                                           .timeout_ms = longest_ms,
                                           .is_evidence = f->node_gone + f->node_timeouts == f->node_calls};
    if (f->node_answered)
        client_watch_note_answer(&m->client, now_ns, &m->page.last.client);
    else if (kind == ROUND_FULL)
        client_watch_note_silence(&m->client, &check, now_ns, &m->page.last.client);
    /* An overloaded op-node may answer every call, but only after the round has timed out. One extra call with a long
     * timeout distinguishes such overload from a hang. */
    if (!f->node_answered && f->node_timeouts > 0 && m->long_call == NULL)
        m->long_call = rpc_start(m->outbound, m->config->node_rpc, "optimism_version", "[]", LONG_CALL_TIMEOUT_MS,
                                 on_long_call_answer, m);
}

/* Schedules an early full check, with backoff, while this node has a fault that keeps it from being ready. Only a full
 * check can clear such a fault, and some operators set a --healthcheck.interval of minutes. */
static void plan_recheck(struct monitor *m, uint64_t now_ns)
{
    const struct msg_health *h = &m->page.last;
    const bool is_faultless = h->healthy && h->is_identified && h->el_syncing != NODE_YES &&
                              (h->conductor_enabled == NODE_YES || m->config->is_replica != 0) &&
                              h->client.fault == CLIENT_FAULT_NONE && h->client.needs_from == 0;
    m->rechecks = is_faultless ? 0 : m->rechecks + 1;
    const uint64_t pause_ms = limit_backoff_ms(m->rechecks, LIMIT_RECHECK_FIRST_MS, LIMIT_RECHECK_MAX_MS);
    if (!is_faultless)
        m->next_full_ns = min_u64(m->next_full_ns, now_ns + pause_ms * MS_NS);
}

/* Returns whether a sequencing op-node has derived blocks since the last published status, but has built none. The
 * supervisor needs two such statuses before the progress deadline (supervisor/conductor/observe/derivation.h). */
static bool may_be_busy_deriving(const struct msg_health *h, const struct round_facts *f)
{
    return f->check.sync.ok && h->sequencer_active == NODE_YES && f->status.derived_number > h->pending_safe_number &&
           block_id_equal(&f->status.unsafe_head, &h->unsafe_head);
}

void monitor_on_round(void *ctx, enum round_kind kind, const struct round_facts *f)
{
    struct monitor *m = ctx;
    struct msg_health *h = &m->page.last;
    uint64_t now_ns = clock_mono_ns();
    bool was_reachable = h->node_reachable != 0;
    const bool lacked_status = !was_reachable || m->may_have_restarted;
    bool fast = now_ns < m->fast_until_ns;
    m->round = NULL;
    m->next_light_ns = now_ns + (may_be_busy_deriving(h, f) ? MONITOR_DERIVING_MS : MONITOR_LIGHT_MS) * MS_NS;
    m->next_probe_ns = now_ns + (fast ? MONITOR_PROBE_FAST_MS : MONITOR_PROBE_SLOW_MS) * MS_NS;
    /* Record how long optimism_syncStatus took, because that duration extends the next timeout. Record a failed call
     * only if op-node is known to be slow and has answered another call. Otherwise op-node may be hanging. */
    const bool is_alive = f->admin_calls > 0 ? f->active != NODE_DONT_KNOW : f->node_answered;
    const bool is_slow_but_alive = client_has(h->client.kind, QUIRK_SLOW_STATUS) && is_alive;
    if (f->check.sync.ok || is_slow_but_alive)
        m->client.status_ms = f->status_ms;
    if (f->check.sync.ok && f->active != NODE_DONT_KNOW)
        m->client.status_extra_ms = saturating_sub(f->status_ms, f->active_ms);
    h->client.status_ms = client_watch_is_slow(&m->client, &h->client) ? m->client.status_ms : 0;
    m->el_latest = f->el_head;
    m->el_timestamp = f->el_timestamp;
    track_responsiveness(m, kind, f, now_ns);
    apply_identity(m, f, now_ns);
    /* Skip the round's status if a newer one was read for one of the supervisor's commands. */
    if (f->check.sync.ok && !m->has_answered)
        monitor_apply_status(m, &f->status, now_ns);
    if (f->check.sync.ok) {
        h->status_ns = m->round_begun_ns;
        if (block_id_equal(&h->unsafe_head, &f->status.unsafe_head)) {
            h->facts.ancestor = f->ancestor;
            memcpy(h->ancestor_parent, f->ancestor_parent, HASH_SIZE);
        }
    } else { /* op-node gave no status, so it may be restarting. Its execution client may lose blocks meanwhile. */
        m->facts.may_have_lost_blocks = true;
        monitor_invalidate_identity(m);
    }
    forget_exited_client(m, f);
    if (kind != ROUND_PROBE)
        apply_sequencer_state(m, f, now_ns);
    if (kind == ROUND_FULL) {
        apply_full_round(m, f, now_ns);
        plan_recheck(m, now_ns);
        if (f->admin_calls == 0 && f->check.sync.ok && lacked_status) /* The next round may be allowed to ask. */
            m->full_wanted = true;
        empty_blocks_watch_note_check(&m->empty, f, now_ns);
        schedule_watch_note_check(&m->schedule, hash_is_known(f->el_head.hash), now_ns);
        monitor_emit(m, true, now_ns);
        return;
    }
    /* op-node has started or stopped responding. Only a full check can change the node's health, so request one. */
    if (f->check.sync.ok != was_reachable)
        m->full_wanted = true;
    if (kind == ROUND_LIGHT || f->check.sync.ok) {
        h->node_reachable = f->check.sync.ok;
        monitor_emit(m, false, now_ns);
    }
}

static bool may_show_reorg(const struct monitor *m, const struct node_status *s)
{
    if (node_status_is_blank(s))
        return false;
    const bool has_rewound = s->unsafe_head.number < m->facts.head.number;
    const bool has_new_l1_head = s->l1_head.number != 0 && !block_id_equal(&s->l1_head, &m->page.last.l1_head);
    return has_rewound || has_new_l1_head;
}

void monitor_on_liveness_round(void *ctx, enum round_kind kind, const struct round_facts *f)
{
    struct monitor *m = ctx;
    struct msg_health *h = &m->page.last;
    const uint64_t now_ns = clock_mono_ns();
    const enum block_loss loss = judge_loss(m, f, &m->lost_before_liveness, m->liveness_begun_ns, now_ns).loss;
    const bool is_el_faulty = loss == LOSS_CONFIRMED || el_missed_round(m, f);
    const bool has_answered = kind == ROUND_PING ? f->node_answered : f->check.sync.ok;
    const bool has_stopped_answering = !has_answered && h->node_reachable != 0;
    m->liveness_round = NULL;
    if (f->node_answered)
        client_watch_note_answer(&m->client, now_ns, &h->client);
    if (f->check.sync.ok)
        m->client.status_ms = f->status_ms;
    /* If op-node has rewound or has a new L1 head, the consensus worker may need that as evidence of an L1 reorg.
     * Request a light round, which reads the status again and publishes it. */
    if (f->check.sync.ok && may_show_reorg(m, &f->status))
        m->light_wanted = true;
    if (may_be_busy_deriving(h, f))
        m->light_wanted = true;
    if (loss == LOSS_SUSPECTED)
        m->next_liveness_ns = 0; /* Start the next round immediately, to confirm the suspected loss of blocks. */
    const bool is_new_el_fault = is_el_faulty && !m->was_el_faulty;
    if (has_stopped_answering || is_new_el_fault)
        m->full_wanted = true;
    m->was_el_faulty = is_el_faulty;
    if (!has_stopped_answering)
        return;
    h->node_reachable = 0;
    monitor_emit(m, false, now_ns);
}
