/* Takes snapshots of the state machine, and installs the snapshots that a leader sends (section 5.1 of the Raft
 * dissertation).
 *
 * A snapshot is due after a number of applied entries or bytes, after an interval, or when the log on disk is damaged.
 * It contains the applied state, the index and term of the last applied entry, and the configuration that was committed
 * at that index. It is written in the background, and the log is compacted only once the snapshot is durable. A failed
 * write therefore loses nothing, and is retried with backoff. Some trailing entries stay in the log, so that a follower
 * that is only slightly behind does not need a snapshot.
 *
 * A follower that needs compacted entries gets a snapshot instead. Unlike in section 5.1, the leader sends a new
 * snapshot of its in-memory state (send.c), and the chunks are reassembled before they reach the driver. The follower
 * drops its whole log from memory, and abandons any snapshot of its own that it is still writing. It then writes the
 * leader's snapshot, and removes the log from disk afterwards. Only when both are durable does it restore the state
 * machine and acknowledge the snapshot. A failure to write or restore the leader's snapshot stops the driver.
 */
#include "consensus/raft/driver_internal.h"

#include <errno.h>

/* The bounds of the exponential backoff after a snapshot has failed. */
#define BACKOFF_MIN_MS 1000
#define BACKOFF_MAX_MS 60000

/* ---- startup and shutdown ---- */

void driver_start_snapshots(struct driver *d)
{
    d->snapshot.began_ms = d->now_ms;
}

int driver_restore_recovered_snapshot(struct driver *d, const struct snapshot *s)
{
    int rc = d->io.restore(d->io.ctx, s);
    if (rc != 0)
        return rc;
    d->snapshot.index = s->index;
    d->snapshot.term = s->term;
    d->applied = s->index;
    d->committed = s->membership;
    return 0;
}

void driver_close_snapshots(struct driver *d)
{
    snapshot_unref(d->snapshot.taking);
    snapshot_unref(d->snapshot.installing);
}

/* ---- starting a write ---- */

void driver_count_applied_bytes(struct driver *d, size_t bytes)
{
    d->snapshot.applied_bytes += bytes;
}

/* Returns how many entries up to and including `index` stay in the log for slow followers after a snapshot. */
static unsigned count_trailing(const struct driver *d, uint64_t index)
{
    unsigned n = 0;
    size_t bytes = 0;
    for (uint64_t i = index; i >= d->log.first && n < d->options.trailing_entries; i--, n++) {
        bytes += entry_len(logcache_get(&d->log, i));
        if (bytes > d->options.trailing_bytes)
            break;
    }
    return n;
}

void driver_limit_log(struct driver *d, uint64_t threshold_bytes, uint64_t trailing_bytes)
{
    if (threshold_bytes < d->options.snapshot_threshold_bytes)
        d->options.snapshot_threshold_bytes = threshold_bytes;
    if (trailing_bytes < d->options.trailing_bytes)
        d->options.trailing_bytes = trailing_bytes;
}

void driver_log_damaged(struct driver *d, uint64_t now_ms)
{
    if (!driver_enter(d, now_ms))
        return;
    /* Only blocks are verified, so the damage may extend to other entries unnoticed. */
    d->snapshot.damaged_index = d->log.last;
    driver_leave(d);
}

static bool is_due(const struct driver *d)
{
    uint64_t since = d->snapshot.index;
    if (d->failed || !d->started || d->snapshot.taking != NULL || d->snapshot.installing != NULL || d->applied <= since)
        return false;
    /* A snapshot at index 1 is avoided, because libraft would never send it to a server with an empty log. */
    if (d->applied == 1)
        return false;
    if (d->snapshot.backoff_ms > 0)
        return d->now_ms - d->snapshot.began_ms >= d->snapshot.backoff_ms;
    return since < d->snapshot.damaged_index || d->applied - since >= d->options.snapshot_threshold ||
           d->snapshot.applied_bytes >= d->options.snapshot_threshold_bytes ||
           (d->options.snapshot_interval_ms > 0 && d->now_ms - d->snapshot.began_ms >= d->options.snapshot_interval_ms);
}

/* Postpones the next snapshot after a failure. Waiting is safe, because the log is not compacted in the meantime. */
static void back_off(struct driver *d)
{
    uint64_t ms = d->snapshot.backoff_ms > 0 ? 2 * d->snapshot.backoff_ms : BACKOFF_MIN_MS;
    d->snapshot.backoff_ms = ms < BACKOFF_MAX_MS ? ms : BACKOFF_MAX_MS;
    d->snapshot.began_ms = d->now_ms;
}

struct snapshot *driver_snapshot_now(struct driver *d)
{
    struct snapshot *s = snapshot_new();
    if (s == NULL || d->io.take_snapshot(d->io.ctx, s) != 0) {
        snapshot_unref(s);
        return NULL;
    }
    s->index = d->applied;
    s->term = driver_term_of(d, d->applied);
    s->membership = d->committed;
    return s;
}

void driver_maybe_snapshot(struct driver *d)
{
    if (!is_due(d) || logcache_get(&d->log, d->applied) == NULL || d->committed.count == 0)
        return;
    struct snapshot *s = driver_snapshot_now(d);
    if (s == NULL) {
        back_off(d);
        return;
    }
    d->snapshot.taking = s;
    d->snapshot.taking_trailing = count_trailing(d, s->index);
    d->snapshot.began_ms = d->now_ms;
    d->snapshot.applied_bytes = 0;
    d->io.save_snapshot(d->io.ctx, s, s->index - d->snapshot.taking_trailing + 1, false);
}

void driver_install_snapshot(struct driver *d, struct snapshot *s)
{
    /* The leader's snapshot supersedes a snapshot of this server's own state that is still being written. */
    snapshot_unref(d->snapshot.taking);
    d->snapshot.taking = NULL;
    driver_note_install_queued(d);
    d->snapshot.installing = s;
    logcache_reset(&d->log, s->index + 1);
    d->io.save_snapshot(d->io.ctx, s, s->index + 1, true);
}

/* ---- completing a write ---- */

bool driver_describe_snapshot(struct driver *d, const struct snapshot *s, struct raft_snapshot_metadata *ret_metadata)
{
    ret_metadata->index = s->index;
    ret_metadata->term = s->term;
    ret_metadata->configuration_index = s->membership.index;
    if (driver_configuration_from(&s->membership, &ret_metadata->configuration) == 0)
        return true;
    driver_fail(d, -ENOMEM, "out of memory for a snapshot");
    return false;
}

static void note_snapshot(struct driver *d, const struct snapshot *s)
{
    d->snapshot.index = s->index;
    d->snapshot.term = s->term;
    d->snapshot.backoff_ms = 0;
}

static void finish_taking(struct driver *d, const struct snapshot *s)
{
    struct raft_event event = {.type = RAFT_SNAPSHOT};
    if (!driver_describe_snapshot(d, s, &event.snapshot.metadata))
        return;
    event.snapshot.trailing = d->snapshot.taking_trailing;
    note_snapshot(d, s);
    driver_step_or_fail(d, &event, "snapshot taken");
    logcache_drop_below(&d->log, d->raft.trail.offset + 1);
}

static void finish_installing(struct driver *d, const struct snapshot *s)
{
    struct raft_event event = {.type = RAFT_PERSISTED_SNAPSHOT};
    int rc = d->io.restore(d->io.ctx, s);
    if (rc != 0) {
        driver_fail(d, rc, "the leader's snapshot cannot be restored");
        return;
    }
    if (!driver_describe_snapshot(d, s, &event.persisted_snapshot.metadata))
        return;
    event.persisted_snapshot.last = true;
    d->applied = s->index;
    d->committed = s->membership;
    d->snapshot.applied_bytes = 0;
    d->snapshot.began_ms = d->now_ms;
    note_snapshot(d, s);
    driver_step_or_fail(d, &event, "snapshot installed");
    driver_note_durable(d, s->term, s->index);
}

/* Completes the installation of the leader's snapshot, or compacts the log after a snapshot of this server's own state.
 * If `s` is neither of those pending snapshots, a snapshot from the leader has superseded it, and it is ignored. */
void driver_snapshot_durable(struct driver *d, uint64_t now_ms, struct snapshot *s)
{
    if (driver_enter(d, now_ms) && s == d->snapshot.installing) {
        finish_installing(d, s);
        snapshot_unref(d->snapshot.installing);
        d->snapshot.installing = NULL;
    } else if (!d->failed && s == d->snapshot.taking) {
        finish_taking(d, s);
        snapshot_unref(d->snapshot.taking);
        d->snapshot.taking = NULL;
    }
    driver_leave(d);
    snapshot_unref(s);
}

void driver_snapshot_failed(struct driver *d, uint64_t now_ms, struct snapshot *s)
{
    if (driver_enter(d, now_ms) && s == d->snapshot.taking) {
        snapshot_unref(d->snapshot.taking);
        d->snapshot.taking = NULL;
        back_off(d);
    }
    snapshot_unref(s);
}
