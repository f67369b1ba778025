#include "rpcd/metrics/node_metrics.h"

#include "rpcd/metrics/batcher_metrics.h"
#include "rpcd/metrics/histogram.h"
#include "rpcd/metrics/outlook_metrics.h"
#include "rpcd/status/flashblocks.h"
#include "rpcd/status/heads.h"
#include "rpcd/status_reader/status_names.h"
#include "shared/base/clock.h"
#include "shared/base/time_limits.h"
#include "shared/proto/go_health_labels.h"
#include "shared/proto/reason_codes.h"
#include "shared/proto/wait_reason.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void metrics_put_head(struct text *out, const char *name, const char *type, const char *help)
{
    text_put(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void put_value(struct text *out, const char *name, const char *type, const char *help, double value)
{
    metrics_put_head(out, name, type, help);
    text_put(out, "%s %.15g\n", name, value);
}

void metrics_put_gauge(struct text *out, const char *name, const char *help, uint64_t value)
{
    metrics_put_head(out, name, "gauge", help);
    text_put(out, "%s %" PRIu64 "\n", name, value);
}

static void put_counter(struct text *out, const char *name, const char *help, uint64_t value)
{
    metrics_put_head(out, name, "counter", help);
    text_put(out, "%s %" PRIu64 "\n", name, value);
}

static void put_health(struct text *out, const struct page_health *h)
{
    uint64_t unhealthy = 0;
    const char *name = "op_conductor_healthchecks_count";
    metrics_put_head(out, name, "counter", "Number of healthchecks.");
    if (h->checks_ok_total > 0)
        text_put(out, "%s{error=\"\",success=\"true\"} %" PRIu64 "\n", name, h->checks_ok_total);
    /* Several failure reasons share the label "sequencer is not healthy", so their counts are summed into one
     * series. */
    for (unsigned i = 0; i < sizeof h->checks_failed_total / sizeof h->checks_failed_total[0]; i++) {
        const char *text = health_reason_text((enum health_reason)i);
        if (strcmp(text, health_reason_text(HEALTH_UNSAFE_LAG)) == 0)
            unhealthy += h->checks_failed_total[i];
        else if (h->checks_failed_total[i] > 0)
            text_put(out, "%s{error=\"%s\",success=\"false\"} %" PRIu64 "\n", name, text, h->checks_failed_total[i]);
    }
    if (unhealthy > 0)
        text_put(out, "%s{error=\"%s\",success=\"false\"} %" PRIu64 "\n", name, health_reason_text(HEALTH_UNSAFE_LAG),
                 unhealthy);
}

static void put_node(struct text *out, const struct page_health *page)
{
    const struct msg_health *h = &page->last;
    uint64_t wall_s = clock_wall_ns() / 1000000000;
    uint64_t lag_s = h->unsafe_timestamp != 0 && wall_s > h->unsafe_timestamp ? wall_s - h->unsafe_timestamp : 0;
    metrics_put_gauge(out, "op_conductor_node_reachable", "1 while op-node answers.", h->node_reachable);
    metrics_put_gauge(out, "op_conductor_node_unsafe_head_number", "Number of op-node's unsafe head.",
                      h->unsafe_head.number);
    metrics_put_gauge(out, "op_conductor_node_unsafe_lag_seconds", "Age of op-node's unsafe head; 0 while it has none.",
                      lag_s);
    metrics_put_gauge(out, "op_conductor_node_safe_head_number", "Number of op-node's safe head.", h->safe_head.number);
    metrics_put_gauge(out, "op_conductor_node_safe_lag_seconds",
                      "How much older op-node's safe head is than its unsafe head.", heads_safe_lag_s(h));
    metrics_put_gauge(out, "op_conductor_node_safe_interval_seconds", "Value of --healthcheck.safe-interval.",
                      page->safe_interval_ms / 1000);
    metrics_put_gauge(out, "op_conductor_node_l1_lag_seconds", "Age of the newest L1 block that op-node knows.",
                      heads_l1_lag_s(h, wall_s));
    metrics_put_gauge(out, "op_conductor_node_peers", "Peers of op-node at the last check.", h->peer_count);
}

static void put_pair(struct text *out, const char *name, const char *help, uint64_t when_true, uint64_t when_false)
{
    metrics_put_head(out, name, "counter", help);
    text_put(out, "%s{success=\"true\"} %" PRIu64 "\n%s{success=\"false\"} %" PRIu64 "\n", name, when_true, name,
             when_false);
}

static void put_page_histogram(struct text *out, const struct page_histogram *page, const char *name, const char *help)
{
    const struct histogram h = histogram_from_page(page);
    metrics_put_head(out, name, "histogram", help);
    histogram_put(&h, &buckets_of_calls, out, name, "");
}

static void put_supervisor(struct text *out, const struct page_supervisor *p)
{
    static const char *const words[] = {"false", "true"};
    put_pair(out, "op_conductor_leader_transfers_count",
             "Leadership transfers that the conductor initiated automatically.", p->transfers_ok_total,
             p->transfers_failed_total);
    put_pair(out, "op_conductor_requested_transfers_total",
             "Leadership transfers requested by an operator, or caused by a stop.", p->requested_transfers_ok_total,
             p->requested_transfers_failed_total);
    metrics_put_gauge(
        out, "op_conductor_node_below_safe_mark_seconds",
        "How long op-node's safe head has stayed below the safe mark without rising; 0 if less than 30 s.",
        p->below_safe_mark_s);
    put_counter(out, "op_conductor_failovers_total", "Unplanned changes of leader. Each is counted by one member.",
                p->failovers_total);
    put_pair(out, "op_conductor_sequencer_starts_count",
             "Sequencer starts; success is false if the sequencer was already running.", p->starts_ok_total,
             p->starts_already_total);
    put_pair(out, "op_conductor_sequencer_stops_count",
             "Sequencer stops; success is false if the sequencer was already stopped.", p->stops_ok_total,
             p->stops_already_total);
    metrics_put_head(out, "op_conductor_state_changes_count", "counter", "Number of state changes.");
    /* Bits 0, 1 and 2 of the index stand for active, healthy and leader. */
    for (unsigned i = 0; i < 8; i++)
        if (p->state_changes_total[i] > 0)
            text_put(out, "op_conductor_state_changes_count{active=\"%s\",healthy=\"%s\",leader=\"%s\"} %" PRIu64 "\n",
                     words[i & 1], words[i >> 1 & 1], words[i >> 2], p->state_changes_total[i]);
    metrics_put_gauge(out, "op_conductor_paused", "1 while this conductor is paused.", p->paused);
    metrics_put_gauge(out, "op_conductor_stopped", "1 after conductor_stop.", p->stopped);
    metrics_put_gauge(out, "op_conductor_leader_overridden",
                      "1 while conductor_overrideLeader is in effect on this node.", p->overridden);
    metrics_put_gauge(out, "op_conductor_healthy", "1 if the last health check passed.", p->healthy);
    metrics_put_gauge(out, "op_conductor_sequencing", "1 while op-node's sequencer is known to run.",
                      p->active == NODE_YES);
    metrics_put_head(out, "op_conductor_waits_for", "gauge",
                     "1 for the condition that this node is waiting for, or for the reason nothing.");
    for (uint64_t reason = 0; reason < WAIT_REASON_COUNT; reason++)
        text_put(out, "op_conductor_waits_for{reason=\"%s\"} %d\n", wait_reason_texts(reason)->name,
                 reason == p->wait_reason);
    put_value(
        out, "op_conductor_last_handover_seconds", "gauge",
        "Time from gaining leadership to starting the sequencer when this node last took over; 0 if it never has.",
        (double)p->last_takeover_us / 1e6);
    put_page_histogram(out, &p->takeovers, "op_conductor_handover_duration_seconds",
                       "Time from gaining leadership to starting the sequencer.");
    put_page_histogram(out, &p->loop_times, "op_conductor_loop_execution_time",
                       "Duration of a control loop iteration in seconds, including the wait for events.");
    metrics_put_gauge(out, "op_conductor_log_queued_bytes",
                      "Log output that is buffered until standard output is read.", p->log_queued_bytes);
    put_counter(out, "op_conductor_log_lines_dropped_total",
                "Log lines dropped because standard output was not read in time.", p->log_dropped_total);
}

static void put_stalls(struct text *out, const struct page_supervisor *p)
{
    static const char name[] = "op_conductor_stall_duration_seconds";
    const struct histogram stalls = histogram_from_page(&p->stalls);
    put_value(out, "op_conductor_current_stall_seconds", "gauge",
              "Time since the last block while this node sees a stall; otherwise 0.", (double)status_stall_ms(p) / 1e3);
    put_value(out, "op_conductor_last_stall_seconds", "gauge",
              "Length of the last stall that this node ended; 0 if there was none.", (double)p->last_stall_us / 1e6);
    metrics_put_head(out, name, "histogram", "Length of stalls. Each is counted by the member that ended it.");
    histogram_put(&stalls, &buckets_of_stalls, out, name, "");
    put_counter(out, "op_conductor_holes_total",
                "Runs of committed blocks that no follower received by gossip. Each is counted by one leader.",
                p->holes_total);
}

/* Reads a worker's CPU and memory usage. Returns false if the worker is not running. */
static bool read_usage(const struct status *status, const struct page_supervisor *p, unsigned child,
                       struct process_usage *ret)
{
    static const enum proc_role roles[] = {
        [CHILD_CONSENSUS] = ROLE_CONSENSUS, [CHILD_HEALTHD] = ROLE_HEALTHD, [CHILD_RELAY] = ROLE_RELAY};
    if (child == CHILD_RPCD)
        return process_usage_read(0, ret) == 0;
    return p->children[child].pid != 0 && status_read_usage(status, roles[child], p->children[child].incarnation, ret);
}

static void put_per_child(struct text *out, const struct page_supervisor *p, const char *name, const char *type,
                          const char *help, const uint32_t values[CHILD_COUNT])
{
    metrics_put_head(out, name, type, help);
    for (unsigned i = 0; i < CHILD_COUNT; i++)
        if (status_has_child(p, i))
            text_put(out, "%s{worker=\"%s\"} %u\n", name, status_child_name(i), values[i]);
}

static void put_children(const struct status *status, struct text *out, const struct page_supervisor *p)
{
    uint32_t restarts[CHILD_COUNT], failures[CHILD_COUNT], is_up[CHILD_COUNT];
    for (unsigned i = 0; i < CHILD_COUNT; i++) {
        restarts[i] = p->children[i].restarts;
        failures[i] = p->children[i].failures;
        is_up[i] = p->children[i].state == LIFE_RUNNING;
    }
    put_per_child(out, p, "op_conductor_worker_restarts_total", "counter", "Restarts of a process of this node.",
                  restarts);
    put_per_child(out, p, "op_conductor_worker_failures_total", "counter",
                  "Failed starts of the process, and exits that no operator requested.", failures);
    put_per_child(out, p, "op_conductor_worker_up", "gauge", "1 while the process runs.", is_up);
    metrics_put_gauge(out, "op_conductor_node_stopped", "1 while an operator has stopped the managed op-node.",
                      p->children[CHILD_NODE].is_stopped != 0 && p->shutting_down == 0);
    metrics_put_head(out, "op_conductor_worker_resident_memory_bytes", "gauge", "Resident memory of the process.");
    for (unsigned i = 0; i < CHILD_COUNT; i++) {
        struct process_usage usage = {.resident_bytes = p->children[i].resident_bytes};
        const bool is_known = i == CHILD_NODE ? usage.resident_bytes != 0 : read_usage(status, p, i, &usage);
        if (is_known)
            text_put(out, "op_conductor_worker_resident_memory_bytes{worker=\"%s\"} %" PRIu64 "\n",
                     status_child_name(i), usage.resident_bytes);
    }
}

static void put_connection_attempts(struct text *out, const struct page_relay *r)
{
    static const char name[] = "op_conductor_rollup_boost_connection_attempts_count";
    metrics_put_head(out, name, "counter", "Attempts to connect to the source of the flashblocks.");
    for (int is_ok = 0; is_ok <= 1 && r->source[0] != '\0'; is_ok++) {
        text_put(out, "%s{source=", name);
        text_add_json(out, r->source); /* Prometheus labels use the same escapes as JSON strings. */
        text_put(out, ",success=\"%s\"} %" PRIu64 "\n", is_ok ? "true" : "false",
                 is_ok ? r->dials_ok_total : r->dials_failed_total);
    }
}

/* Writes the metrics of the flashblocks relay. If no relay is configured, all values are 0. */
static void put_flashblocks(const struct status *status, struct text *out, const struct page_supervisor *p)
{
    struct page_relay r;
    status_read_relay(status, p, &r);
    put_connection_attempts(out, &r);
    metrics_put_gauge(out, "op_conductor_websocket_clients_connected", "Connected flashblocks clients.",
                      r.client_count);
    put_counter(out, "op_conductor_flashblocks_forwarded_total", "Flashblocks that this node forwarded as leader.",
                r.forwarded_total);
    put_counter(out, "op_conductor_flashblocks_discarded_total", "Flashblocks that this node discarded as follower.",
                r.discarded_total);
    put_counter(out, "op_conductor_flashblocks_slow_clients_total",
                "Flashblocks clients that were disconnected for reading too slowly.", r.slow_clients_total);
    metrics_put_gauge(out, "op_conductor_flashblocks_source_down", "1 while the relay is not connected to its source.",
                      status_has_child(p, CHILD_RELAY) && r.is_connected == 0);
    put_value(out, "op_conductor_flashblocks_silence_seconds", "gauge",
              "Time since the last flashblock from the source, or since the relay started.",
              (double)flashblocks_silence_ms(&r, clock_mono_ms()) / 1e3);
}

static void put_server(struct text *out, const char *name, const struct page_server *s, double value)
{
    text_put(out, "%s{server=", name);
    text_add_json(out, s->id); /* Prometheus labels use the same escapes as JSON strings. */
    text_put(out, "} %.15g\n", value);
}

static void put_raft(struct text *out, const struct page_consensus *p)
{
    metrics_put_gauge(out, "op_conductor_leader", "1 while this node is the leader and has applied its Raft log.",
                      p->leader_ready);
    metrics_put_gauge(out, "op_conductor_raft_term", "Raft term.", p->term);
    metrics_put_gauge(out, "op_conductor_raft_commit_index", "Raft commit index.", p->commit_index);
    metrics_put_gauge(out, "op_conductor_raft_applied_index", "Last applied Raft index.", p->applied_index);
    metrics_put_gauge(out, "op_conductor_raft_last_index", "Last Raft index.", p->last_index);
    metrics_put_gauge(out, "op_conductor_raft_first_index", "First Raft index in the log.", p->first_index);
    metrics_put_gauge(out, "op_conductor_raft_snapshot_index", "Raft index of the newest snapshot.", p->snapshot_index);
    metrics_put_gauge(out, "op_conductor_raft_durable_index", "Last Raft index on this node's disk.", p->durable_index);
    put_counter(out, "op_conductor_rewinds_total",
                "Rewinds that discarded acknowledged blocks (unsafe reorgs), for example after an L1 reorg.",
                p->rewinds_total);
    put_counter(out, "op_conductor_rewound_blocks_total", "Acknowledged blocks that rewinds discarded.",
                p->rewound_blocks_total);
    put_counter(out, "op_conductor_raft_elections_total", "Elections that this node started.", p->elections_total);
    metrics_put_gauge(out, "op_conductor_raft_disk_bytes", "Disk usage of the Raft log and snapshots.", p->disk_bytes);
    metrics_put_gauge(out, "op_conductor_certificate_expiry_timestamp_seconds",
                      "Expiry time of the mTLS certificate; 0 without mTLS.", p->certificate_expires_s);
    metrics_put_gauge(out, "op_conductor_certificate_renewal_timestamp_seconds",
                      "Time at which the mTLS certificate or its CA is due for renewal; 0 without mTLS.",
                      p->certificate_renewal_s);
    put_counter(out, "op_conductor_tls_refused_total",
                "Connections from other conductors that were rejected because of mTLS.", p->tls_refused_total);
    metrics_put_gauge(out, "op_conductor_window_payloads", "Payloads in the replicated window.", p->window_count);
    metrics_put_gauge(out, "op_conductor_window_bytes", "Bytes of the replicated window.", p->window_bytes);
    metrics_put_gauge(out, "op_conductor_unsafe_head_number", "Number of the consensus head; 0 when there is none.",
                      p->head_valid != 0 ? p->head.number : 0);
    put_counter(out, "op_conductor_commits_total", "Commits that succeeded, since consensus started.",
                p->commits_total);
    metrics_put_gauge(out, "op_conductor_refused_block_number",
                      "Lowest committed block that a quorum of op-nodes rejects; 0 if there is none.",
                      p->refused.number);
    uint64_t forked = 0;
    for (uint64_t i = 0; i < p->server_count; i++)
        if (heads_are_forked(p, &p->servers[i]) && !page_server_only_follows(&p->servers[i]))
            forked++;
    metrics_put_gauge(out, "op_conductor_forked_members",
                      "Members, other than replicas, whose op-node is on a different branch from the leader's.",
                      forked);
    metrics_put_head(out, "op_conductor_peer_contact_age_seconds", "gauge",
                     "Time since the last message from a member.");
    for (uint64_t i = 0; i < p->server_count; i++)
        if (p->servers[i].contact_age_ms != UINT64_MAX)
            put_server(out, "op_conductor_peer_contact_age_seconds", &p->servers[i],
                       (double)p->servers[i].contact_age_ms / 1e3);
    metrics_put_head(out, "op_conductor_peer_queued_bytes", "gauge", "Bytes queued for sending to a member.");
    for (uint64_t i = 0; i < p->server_count; i++)
        put_server(out, "op_conductor_peer_queued_bytes", &p->servers[i], (double)p->servers[i].queued_bytes);
}

static void put_log_lag(struct text *out, const struct page_consensus *p, const char *own_id)
{
    uint64_t own_ms = 0;
    metrics_put_head(out, "op_conductor_peer_log_lag_seconds", "gauge",
                     "Time since the oldest entry that a member lacks was committed, according to the leader.");
    for (const struct page_server *s = p->servers; s < p->servers + p->server_count; s++) {
        put_server(out, "op_conductor_peer_log_lag_seconds", s, (double)s->replication.lag_ms / 1e3);
        if (strcmp(s->id, own_id) == 0)
            own_ms = s->replication.lag_ms;
    }
    put_value(out, "op_conductor_log_lag_seconds", "gauge",
              "Time since the oldest entry that this node lacks was committed, according to the leader.",
              (double)own_ms / 1e3);
}

static void put_copies(struct text *out, const struct page_consensus *p, const char *own_id)
{
    metrics_put_gauge(out, "op_conductor_kept_below_quorum_blocks",
                      "Unsafe blocks whose payloads fewer than a quorum of voters have.", p->copies.scarce.count);
    metrics_put_gauge(out, "op_conductor_kept_awaited_blocks",
                      "Payloads of unsafe blocks that this node must fetch before maintenance goes on.",
                      strcmp(p->awaited_member, own_id) == 0 ? p->copies.awaited.count : 0);
}

static void put_chain(struct text *out, const struct page_consensus *p)
{
    metrics_put_gauge(out, "op_conductor_kept_blocks", "Payloads that this node retains for replay to op-node.",
                      p->retained_count);
    metrics_put_gauge(out, "op_conductor_kept_bytes", "Total size of the retained payloads.", p->retained_bytes);
    metrics_put_gauge(out, "op_conductor_kept_limit_bytes",
                      "Retention cap: --raft.keep-bytes, or less if disk space is low.", p->retained_limit_bytes);
    metrics_put_gauge(
        out, "op_conductor_kept_capped",
        "1 while payloads that are not yet safe have been evicted by the retention cap or the full block index.",
        p->retained_is_capped != 0);
    metrics_put_gauge(out, "op_conductor_unproven_reorg",
                      "1 while the chain is stalled because no quorum can confirm an L1 reorg.",
                      p->recovery.state == RECOVERY_UNPROVEN);
    metrics_put_gauge(out, "op_conductor_node_on_orphaned_blocks",
                      "1 while op-node is on committed blocks that a confirmed L1 reorg has orphaned.",
                      hash_is_known(p->last_good.hash));
    put_counter(out, "op_conductor_kept_damaged_total",
                "Retained payloads or files that were found damaged or missing.", p->retained_damaged_total);
    metrics_put_gauge(out, "op_conductor_safe_mark_number", "Highest block that a quorum has reported as safe.",
                      p->marks.safe);
    put_counter(out, "op_conductor_state_mismatches_total",
                "Log entries that were invalid, or left the replicated state inconsistent.", p->mismatches_total);
}

static const struct page_server no_member = {.suffrage = SUFFRAGE_NONVOTER, .report_age_ms = UINT64_MAX};

static const struct page_server *find_member(const struct page_consensus *p, const char *id)
{
    for (const struct page_server *s = p->servers; s < p->servers + p->server_count; s++)
        if (strcmp(s->id, id) == 0)
            return s;
    return &no_member;
}

/* Returns the member named `id` if its status report is recent, and otherwise `no_member`. */
static const struct page_server *find_reporting(const struct page_consensus *p, const char *id)
{
    const struct page_server *s = find_member(p, id);
    return s->report_age_ms <= LIMIT_UNREACHABLE_MS ? s : &no_member;
}

static void put_role(struct text *out, const struct page_consensus *p, const struct page_supervisor *supervisor,
                     const char *own_id)
{
    const struct page_server *self = find_member(p, own_id), *leader = find_reporting(p, p->leader_id);
    const bool is_following = leader != &no_member && leader != self;
    metrics_put_gauge(out, "op_conductor_ready", "1 while this node is a voter that is ready to sequence.",
                      supervisor->ready_reason == READY_OK && self->suffrage == SUFFRAGE_VOTER);
    metrics_put_gauge(out, "op_conductor_replica", "1 if this node is a replica.", supervisor->is_replica != 0);
    metrics_put_gauge(out, "op_conductor_following",
                      "1 while this node follows a leader and receives its status reports.", is_following);
    metrics_put_gauge(out, "op_conductor_following_sequencer", "1 while this node follows a leader that is sequencing.",
                      is_following && leader->report.sequencing != 0);
    metrics_put_gauge(out, "op_conductor_removed", "1 while this node knows that it was removed from the cluster.",
                      p->non_member_reason == REASON_REMOVED);
}

static void put_orders(struct text *out, const struct page_consensus *p, const char *own_id)
{
    metrics_put_gauge(out, "op_conductor_halted", "1 while the chain is halted.", p->halt.kind != HALT_NONE);
    metrics_put_gauge(out, "op_conductor_superseded",
                      "1 while the chain is halted because another cluster has superseded this one.",
                      halt_is_of_superseded_cluster(&p->halt));
    metrics_put_gauge(out, "op_conductor_other_cluster",
                      "1 while another cluster of this chain answers at a member's address.",
                      p->other_cluster.height != 0);
    metrics_put_gauge(out, "op_conductor_drained", "1 while this node is drained.",
                      find_member(p, own_id)->is_drained != 0);
    metrics_put_head(out, "op_conductor_peer_drained", "gauge", "1 while a member is drained.");
    for (uint64_t i = 0; i < p->server_count; i++)
        put_server(out, "op_conductor_peer_drained", &p->servers[i], p->servers[i].is_drained != 0);
}

static void put_shadow(struct text *out, const struct status *status)
{
    metrics_put_gauge(out, "op_conductor_shadowing", "1 while the Go op-conductor is in charge.",
                      status_read_shadow(status).mode != SHADOW_OFF);
    put_pair(out, "op_conductor_forwarded_commits_total",
             "Commits forwarded to the Go op-conductor; success is false if this release could not read them.",
             status->shadow.report.read_total, status->shadow.report.unreadable_total);
}

/* Writes the metrics of this node's L1 endpoint. Its state comes from this node's own entry in the list of members, so
 * the state is unknown while this node is not a member. */
static void put_l1_endpoint(struct text *out, const struct page_consensus *p, const char *own_id)
{
    const struct page_server *self = find_member(p, own_id);
    const bool is_known = self->report_age_ms != UINT64_MAX;
    const struct endpoint_lag lag = heads_endpoint_lag(p, self);
    metrics_put_head(out, "op_conductor_l1_endpoint", "gauge", "1 for the state of this node's L1 endpoint.");
    for (uint64_t state = 0; state < L1_ENDPOINT_COUNT; state++)
        text_put(out, "op_conductor_l1_endpoint{state=\"%s\"} %d\n", status_name_of(NAMES_OF_ENDPOINT, state),
                 is_known && self->report.facts.endpoint_state == state);
    metrics_put_gauge(out, "op_conductor_l1_endpoint_lag_blocks",
                      "Blocks by which --l1.rpc is behind the newest L1 block that any member knows.", lag.blocks);
    metrics_put_gauge(out, "op_conductor_l1_endpoint_lag_seconds",
                      "Seconds by which --l1.rpc is behind the newest L1 block that any member knows.", lag.seconds);
}

static void put_failover(struct text *out, const struct page_consensus *p, const struct page_supervisor *supervisor,
                         const char *own_id)
{
    const struct page_server *self = find_reporting(p, own_id), *leader = find_reporting(p, p->leader_id);
    const bool is_sequencing = leader->report.sequencing != 0;
    put_value(out, "op_conductor_progress_deadline_seconds", "gauge",
              "Time that a leader currently has to commit its next block.",
              (double)supervisor->progress_deadline_ms / 1e3);
    metrics_put_gauge(out, "op_conductor_progress_timeouts",
                      "Leaders that were replaced for being late with the current block.", heads_timeouts(p, self));
    metrics_put_gauge(out, "op_conductor_blocks_not_published",
                      "1 while no follower receives the leader's blocks by gossip.",
                      is_sequencing && heads_gossip(p, leader) == GOSSIP_MISSING);
    metrics_put_gauge(out, "op_conductor_gossip_missing",
                      "1 while this node is a follower that receives blocks only through replay.",
                      self != leader && heads_gossip(p, self) == GOSSIP_MISSING);
    metrics_put_gauge(out, "op_conductor_publishing_suspected",
                      "1 while this node is suspected of not publishing its blocks as leader.",
                      self->report.has_published_nothing != 0);
    metrics_put_gauge(out, "op_conductor_empty_blocks",
                      "Consecutive empty blocks of the leader, if its transaction pool has grown meanwhile.",
                      is_sequencing ? leader->report.failover.empty_blocks : 0);
    put_counter(out, "op_conductor_replayed_blocks_total",
                "Blocks that this node replayed to its op-node as a follower.", supervisor->replayed_blocks_total);
    put_counter(out, "op_conductor_future_blocks_rejected_total",
                "Commits rejected for a timestamp ahead of a quorum's clocks.", p->future_blocks_total);
}

/* Writes Prometheus's standard process metrics, summed over the supervisor and the workers. op-node is not included. */
static void put_process(const struct status *status, struct text *out, const struct page_supervisor *p,
                        struct metrics_cpu *cpu)
{
    struct process_usage sum = {0}, one;
    (void)status_read_usage(status, ROLE_SUPERVISOR, 0, &sum);
    for (unsigned i = 0; i < CHILD_NODE; i++) {
        if (p->children[i].incarnation != cpu->incarnation[i]) {
            cpu->ended_us += cpu->us[i];
            cpu->incarnation[i] = p->children[i].incarnation;
            cpu->us[i] = 0;
        }
        if (read_usage(status, p, i, &one)) {
            cpu->us[i] = one.cpu_us;
            sum.resident_bytes += one.resident_bytes;
            sum.virtual_bytes += one.virtual_bytes;
            sum.open_fds += one.open_fds;
            sum.max_fds += one.max_fds;
        }
        sum.cpu_us += cpu->us[i];
    }
    put_value(out, "process_cpu_seconds_total", "counter", "Total user and system CPU time spent in seconds.",
              (double)(sum.cpu_us + cpu->ended_us) / 1e6);
    metrics_put_gauge(out, "process_resident_memory_bytes", "Resident memory size in bytes.", sum.resident_bytes);
    metrics_put_gauge(out, "process_virtual_memory_bytes", "Virtual memory size in bytes.", sum.virtual_bytes);
    metrics_put_head(out, "process_virtual_memory_max_bytes", "gauge",
                     "Maximum amount of virtual memory available in bytes; -1: no limit.");
    text_put(out, "process_virtual_memory_max_bytes -1\n");
    metrics_put_gauge(out, "process_open_fds", "Number of open file descriptors.", sum.open_fds);
    metrics_put_gauge(out, "process_max_fds", "Maximum number of open file descriptors.", sum.max_fds);
    put_value(out, "process_start_time_seconds", "gauge", "Start time of the process since unix epoch in seconds.",
              (double)sum.start_ms / 1e3);
}

void metrics_put_pages(const struct status *status, struct metrics_cpu *cpu, struct text *out)
{
    struct page_consensus consensus;
    struct page_health health;
    struct page_supervisor supervisor;
    /* A stale consensus page still provides useful numbers, but its leadership fields are cleared, because they may no
     * longer be true. Missing pages read as zeros. */
    bool is_fresh = status_read_consensus(status, &consensus);
    if (!is_fresh && status_read_consensus_any_age(status, &consensus)) {
        consensus.leader_ready = 0;
        consensus.leader_id[0] = '\0';
    }
    (void)status_read_health(status, &health);
    (void)status_read_supervisor(status, &supervisor);
    put_health(out, &health);
    put_node(out, &health);
    put_supervisor(out, &supervisor);
    put_stalls(out, &supervisor);
    put_children(status, out, &supervisor);
    put_flashblocks(status, out, &supervisor);
    put_raft(out, &consensus);
    put_log_lag(out, &consensus, status->config->server_id);
    put_chain(out, &consensus);
    put_copies(out, &consensus, status->config->server_id);
    put_counter(out, "op_conductor_commits_failed_total", "Commits that failed, since rpcd started.",
                status->failed_commits.count);
    put_role(out, &consensus, &supervisor, status->config->server_id);
    put_orders(out, &consensus, status->config->server_id);
    put_shadow(out, status);
    put_l1_endpoint(out, &consensus, status->config->server_id);
    put_failover(out, &consensus, &supervisor, status->config->server_id);
    metrics_put_versions(out, &health.last.versions);
    metrics_put_outlook(out, &consensus, &find_member(&consensus, status->config->server_id)->report.outlook,
                        clock_wall_ms() / 1000);
    metrics_put_batcher(out, &consensus, find_member(&consensus, status->config->server_id));
    metrics_put_gauge(out, "op_conductor_rpc_certificate_expiry_timestamp_seconds",
                      "Expiry time of the certificate of the RPC port; 0 without TLS.",
                      status->rpc_certificate_expires_s);
    metrics_put_gauge(out, "op_conductor_rpc_certificate_renewal_timestamp_seconds",
                      "Time at which the certificate of the RPC port is due for renewal; 0 without TLS.",
                      status->rpc_certificate_renewal_s);
    metrics_put_gauge(out, "op_conductor_certificates_refused",
                      "1 if the certificate files have changed and cannot be used, so that a restart would fail.",
                      supervisor.certificates_refused);
    put_process(status, out, &supervisor, cpu);
}
