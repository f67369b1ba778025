/* The callbacks through which the Raft driver and the peer layer reach the storage, the state machine and the rest of
 * the consensus worker. */
#include "consensus/wiring/node.h"

#include "consensus/core/leader_view.h"
#include "consensus/entries/feature_level.h"
#include "consensus/formation/manual_bootstrap.h"
#include "consensus/rewind/move_head.h"
#include "consensus/rewind/report_move.h"
#include "consensus/state/state_snapshot.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"

#include <errno.h>
#include <string.h>

#define REJECTION_LOG_PERIOD_MS 10000
/* Byte limits for the Raft log from feature level 3 on. At that level snapshots omit most payloads, which a follower
 * fetches from its peers after it installs a snapshot. Snapshots are therefore cheap, so they are taken more often and
 * less of the log is held in memory. */
#define RETENTION_SNAPSHOT_THRESHOLD_BYTES ((uint64_t)16 << 20)
#define RETENTION_TRAILING_BYTES ((uint64_t)16 << 20)
/* The limit on freed entry buffers that are held for reuse. It covers the entries that one snapshot removes from the
 * log, including their padding. */
#define RETENTION_SPARE_BYTES ((size_t)22 << 20)

static int io_save_term_vote(void *ctx, uint64_t term, uint64_t voted_for)
{
    struct node *n = ctx;
    const uint64_t began_ms = clock_mono_ms();
    int rc = storage_save_term_vote(n->core.storage, term, voted_for);
    driver_note_vote_written(n->core.driver, clock_mono_ms() - began_ms);
    return rc;
}

static void io_adopt_copy(void *ctx)
{
    struct node *n = ctx;
    storage_adopt_copy(n->core.storage);
    core_mark_dirty(&n->core);
    LOG_INFO("The copied Raft storage is no longer restricted");
}

/* A server without a cluster ID joins the first cluster that sends it an entry or a snapshot. The ID is stored first,
 * because two clusters may be adding the server, and Raft could not tell their entries apart. Returns false if storing
 * the ID failed, in which case the data must not be stored either. */
static bool join_sender_cluster(struct node *n)
{
    uint8_t id[CLUSTER_ID_BYTES];
    if (identity_has_cluster(storage_identity(n->core.storage)->cluster_id) ||
        !peers_get_sender_cluster(n->core.peers, id))
        return true;
    int rc = storage_set_cluster_id(n->core.storage, id);
    if (rc != 0) {
        LOG_CRIT("Cannot store the cluster id", LOG_S("dir", n->core.config.storage_dir), LOG_E(rc));
        core_exit(&n->core, WORKER_EXIT_TRY_LATER);
        return false;
    }
    peers_set_cluster_id(n->core.peers, id, true);
    LOG_INFO("Joined a cluster");
    return true;
}

/* Migrates the storage to the format that data of this feature level needs. Returns false if the migration failed, in
 * which case the data must not be stored. */
static bool enter_level(struct node *n, unsigned level)
{
    int rc = storage_enter_level(n->core.storage, level);
    if (rc == 0)
        return true;
    LOG_CRIT("Cannot migrate the raft storage to a newer format", LOG_S("dir", n->core.config.storage_dir),
             LOG_U("level", level), LOG_E(rc));
    core_exit(&n->core, WORKER_EXIT_TRY_LATER);
    return false;
}

/* The worker exits only after the current loop iteration. Anything that it stored behind a dropped entry until then
 * would leave a gap in the log, which the next start takes for damage. */
static bool may_store(struct node *n, unsigned level)
{
    return !n->core.is_exiting && join_sender_cluster(n) && enter_level(n, level);
}

static void io_append(void *ctx, uint64_t index, struct entry *e)
{
    struct node *n = ctx;
    core_note_logged_entry(&n->core, e);
    if (may_store(n, proposal_entry_level(e)))
        storage_append(n->core.storage, index, e);
}

static void io_truncate(void *ctx, uint64_t from_index)
{
    struct node *n = ctx;
    storage_truncate(n->core.storage, from_index);
}

static void io_save_snapshot(void *ctx, struct snapshot *s, uint64_t keep_from, bool install)
{
    struct node *n = ctx;
    if (may_store(n, state_snapshot_level(s)))
        storage_save_snapshot(n->core.storage, s, keep_from, install);
}

static void io_send(void *ctx, uint64_t peer_id, const struct wire_msg *msg)
{
    struct node *n = ctx;
    peers_send(n->core.peers, peer_id, msg);
}

static bool is_member(const struct node *n)
{
    return identity_find_id(core_view(&n->core).committed_membership, n->core.raft_id) != NULL;
}

/* Whether applying the entry should produce a log message and an event. Entries that are applied again after a restart,
 * or that precede this server's membership, are old and are applied silently. */
static bool is_live_entry(const struct node *n, uint64_t index)
{
    return index > n->core.startup_last_index && is_member(n);
}

/* Whether the entry may be one that all members stored, and none applied before it stopped. The leader that commits it
 * appends an entry of its own term, so this holds after one restart only. */
static bool was_in_flight(const struct node *n, uint64_t index, uint64_t term)
{
    return index == n->core.startup_last_index && term != core_view(&n->core).term && is_member(n);
}

static enum head_source find_head_source(const struct node *n, bool is_rewind, uint64_t index, uint64_t term)
{
    if (is_rewind || state_head_payload(n->core.state) == NULL)
        return HEAD_SOURCE_MOVE;
    const struct driver_view view = core_view(&n->core);
    if (term == view.term && view.state == RAFT_ROLE_LEADER)
        return HEAD_SOURCE_OWN;
    return term == view.term && index > n->core.startup_last_index ? HEAD_SOURCE_LEADER : HEAD_SOURCE_OLD;
}

static enum proposal_result apply_proposal(struct node *n, uint64_t index, uint64_t term, struct entry *e)
{
    const struct block_id *head = state_head(n->core.state);
    const struct block_id before = head != NULL ? *head : (struct block_id){0};
    const enum halt_kind halt = (enum halt_kind)state_orders(n->core.state)->halt.kind;
    const bool was_superseded = halt_is_of_superseded_cluster(&state_orders(n->core.state)->halt);
    struct move_report move;
    struct leader_view view;
    const bool is_rewind = report_move_prepare(&n->core, e, &move);
    const bool is_reported = move.is_move && (is_live_entry(n, index) || was_in_flight(n, index, term));
    if (is_reported) {
        move.event.log_index = index;
        move.event.is_past = !is_live_entry(n, index);
        fork_search_begin(&n->rewind.fork_search, state_block_index(n->core.state), &move.event, move.last_acknowledged,
                          clock_mono_ms());
    }
    enum proposal_result result = state_apply(n->core.state, index, e);
    if (result == PROPOSAL_ORDERS_ONLY && is_live_entry(n, index)) {
        halt_superseded_on_orders(&n->core, &n->superseded, was_superseded);
        orders_report_applied(&n->core, index, halt);
    }
    if (result != PROPOSAL_ACCEPTED || block_id_equal(&before, state_head(n->core.state)))
        return result;
    const uint64_t now_ms = clock_mono_ms();
    core_note_head_changed(&n->core, now_ms);
    core_note_head_source(&n->core, find_head_source(n, is_rewind, index, term), index, term);
    if (!is_rewind && state_head_payload(n->core.state) != NULL && term != n->core.built_term) {
        n->core.built_term = term;
        n->core.built_first = state_head(n->core.state)->number;
    }
    acknowledgements_note_head(&n->commits.acknowledgements, index, term);
    if (is_live_entry(n, index)) {
        advice_note_new_head(&n->rewind, before.number);
        halt_superseded_on_head(&n->core, &n->superseded, is_rewind);
    }
    /* The shared page shows where op-node's head lies relative to the committed chain (head_position). That position is
     * recomputed now, so that the page never pairs the new consensus head with an outdated position. For example,
     * op-node can receive a replacement block by gossip before this node applies it, and then counts as diverged. If
     * this node were elected next, it would still treat its op-node as diverged. */
    const bool is_off_chain =
        n->rewind.head_position == POSITION_DIVERGED || n->rewind.head_position == POSITION_ON_DISCARDED;
    if ((is_rewind || is_off_chain) && is_live_entry(n, index)) {
        leader_view_build(&n->core, &view);
        move_head_assess(&n->core, &n->rewind, &view, now_ms);
    }
    if (is_reported)
        report_move_applied(&n->core, &n->rewind, &move.event);
    else if (!hash_is_known(before.hash) && state_head_payload(n->core.state) == NULL && is_live_entry(n, index))
        report_move_applied(&n->core, &n->rewind,
                            &(struct msg_head_event){.kind = HEAD_ADVANCED,
                                                     .term = core_view(&n->core).term,
                                                     .block = *state_head(n->core.state)});
    return result;
}

static int io_apply(void *ctx, uint64_t index, uint64_t term, struct entry *e)
{
    struct node *n = ctx;
    uint64_t quorum_ns = clock_mono_ns();
    enum proposal_result result =
        entry_type(e) == ENTRY_COMMAND ? apply_proposal(n, index, term, e) : PROPOSAL_ACCEPTED;
    acknowledgements_note_entry(&n->commits.acknowledgements, term, driver_is_commit_barrier(e));
    /* An inconsistency is only logged. Every member applies the same entry, so an abort here would crash the whole
     * cluster. */
    if (result == PROPOSAL_INVALID || !state_is_consistent(n->core.state)) {
        n->mismatches_total++;
        LOG_ERROR(result == PROPOSAL_INVALID ? "A log entry is invalid: this node and every other member ignore it"
                                             : "The payload window and the block index have different heads",
                  LOG_U("index", index), LOG_U("term", term));
    }
    if (result == PROPOSAL_TOO_NEW) {
        /* The entry comes from a newer release. Skipping it would make this node's state differ from that of the
         * members that apply it. */
        LOG_CRIT("This version does not understand a log entry: install the version that the other members run",
                 LOG_U("index", index));
        return OC_EVERSION;
    }
    if (retained_is_on_disk(&n->core)) {
        driver_limit_log(n->core.driver, RETENTION_SNAPSHOT_THRESHOLD_BYTES, RETENTION_TRAILING_BYTES);
        entry_limit_spare_bytes(RETENTION_SPARE_BYTES);
    }
    core_mark_dirty(&n->core);
    log_wait_on_applied(&n->core, index, term, result, quorum_ns);
    return 0;
}

static int io_restore(void *ctx, const struct snapshot *s)
{
    struct node *n = ctx;
    core_mark_dirty(&n->core);
    core_reset_head_time(&n->core, clock_mono_ms());
    acknowledgements_note_head(&n->commits.acknowledgements, 0, 0);
    retained_reset(&n->backfill.retained);
    const int rc = state_snapshot_restore(n->core.state, s);
    if (rc == 0)
        core_note_head_source(&n->core, HEAD_SOURCE_OLD, s->index, s->term);
    return rc;
}

/* Logs that data from a peer was rejected. The log is rate-limited, because the sender keeps retrying. */
static void warn_rejected(struct node *n, const char *what, int rc)
{
    uint64_t now = clock_mono_ms();
    if (n->rejection_logged_ms && now - n->rejection_logged_ms < REJECTION_LOG_PERIOD_MS)
        return;
    n->rejection_logged_ms = now;
    if (rc == OC_EVERSION)
        LOG_ERROR("This version does not understand what another conductor sends, so this node stays behind: install "
                  "the version that the other members run",
                  LOG_S("what", what));
    else
        LOG_WARN("Refused invalid data from another conductor", LOG_S("what", what), LOG_E(rc));
}

static int io_check_command(void *ctx, struct entry *command)
{
    int rc = proposal_check(entry_payload(command), entry_len(command));
    if (rc != 0)
        warn_rejected(ctx, "an entry", rc);
    return rc;
}

static int io_check_snapshot(void *ctx, const struct snapshot *s)
{
    struct node *n = ctx;
    int rc = state_snapshot_check(n->core.state, s);
    if (rc != 0)
        warn_rejected(n, "a snapshot", rc);
    return rc;
}

static int io_take_snapshot(void *ctx, struct snapshot *s)
{
    struct node *n = ctx;
    return state_snapshot_save(n->core.state, s);
}

static void io_changed(void *ctx)
{
    struct node *n = ctx;
    core_mark_dirty(&n->core);
    /* When a leader gives up its lease, its shared page must show that the lease has ended before the peers are told.
     * Otherwise this node could still act as leader while another node is elected. */
    if (driver_lease_end_ms(n->core.driver) < n->publisher.lease_end_ms)
        publish_page(n);
}

static void io_failed(void *ctx, int rc, const char *why)
{
    struct node *n = ctx;
    if (rc == OC_EVERSION) { /* A log entry needs a newer release, so a restart would not help. */
        LOG_CRIT("Consensus stops", LOG_S("reason", why), LOG_E(rc));
        core_exit(&n->core, WORKER_EXIT_CONFIG);
        return;
    }
    LOG_CRIT("Consensus stops and will be restarted", LOG_S("reason", why), LOG_E(rc));
    core_exit(&n->core, rc == OC_EDISK || rc == -EIO || rc == -ENOSPC ? WORKER_EXIT_TRY_LATER : WORKER_EXIT_INTERNAL);
}

struct driver_io node_driver_io(struct node *n)
{
    return (struct driver_io){
        .ctx = n,
        .save_term_vote = io_save_term_vote,
        .append = io_append,
        .truncate = io_truncate,
        .save_snapshot = io_save_snapshot,
        .send = io_send,
        .apply = io_apply,
        .restore = io_restore,
        .take_snapshot = io_take_snapshot,
        .changed = io_changed,
        .failed = io_failed,
        .check_command = io_check_command,
        .check_snapshot = io_check_snapshot,
        .adopt_copy = io_adopt_copy,
    };
}

static int on_peer_receive(void *ctx, uint64_t from_id, struct wire_msg *msg)
{
    struct node *n = ctx;
    return driver_receive(n->core.driver, clock_mono_ms(), from_id, msg);
}

static void on_peer_connected(void *ctx, uint64_t id)
{
    struct node *n = ctx;
    core_mark_dirty(&n->core); /* The peer's hello may have supplied the cluster ID. */
    driver_set_peer_replica(n->core.driver, id, peers_announced_replica(n->core.peers, id));
    driver_peer_connected(n->core.driver, clock_mono_ms(), id);
}

static void on_peer_gone(void *ctx, uint64_t id)
{
    struct node *n = ctx;
    core_mark_dirty(&n->core); /* Otherwise the shared page shows the peer as connected until its next refresh. */
    driver_peer_gone(n->core.driver, clock_mono_ms(), id);
}

static void on_peer_added_elsewhere(void *ctx)
{
    struct node *n = ctx;
    manual_bootstrap_discard_cluster(&n->core);
}

static void on_peer_progress(void *ctx, uint64_t id)
{
    struct node *n = ctx;
    driver_peer_progress(n->core.driver, clock_mono_ms(), id);
}

static void on_peer_block_requested(void *ctx, uint64_t from_id, const struct block_id *block)
{
    struct node *n = ctx;
    serve_on_block_request(&n->core, &n->backfill, from_id, block);
}

static void on_peer_run_requested(void *ctx, uint64_t from_id, const struct run_request *request)
{
    struct node *n = ctx;
    serve_on_run_request(&n->core, &n->backfill, from_id, request);
}

static int on_peer_block_received(void *ctx, uint64_t from_id, uint64_t number, struct entry *e)
{
    struct node *n = ctx;
    int rc = fetch_on_payload(&n->core, &n->backfill, from_id, number, e, clock_mono_ns());
    if (rc != 0)
        warn_rejected(ctx, "a retained payload", rc);
    return rc;
}

static void on_peer_in_other_cluster(void *ctx, const struct frame_hello *hello)
{
    struct node *n = ctx;
    halt_superseded_on_hello(&n->core, &n->superseded, hello);
}

struct peers_events node_peers_events(struct node *n)
{
    return (struct peers_events){
        .ctx = n,
        .receive = on_peer_receive,
        .connected = on_peer_connected,
        .gone = on_peer_gone,
        .added_elsewhere = on_peer_added_elsewhere,
        .progress = on_peer_progress,
        .block_requested = on_peer_block_requested,
        .run_requested = on_peer_run_requested,
        .block_received = on_peer_block_received,
        .other_cluster = on_peer_in_other_cluster,
    };
}
