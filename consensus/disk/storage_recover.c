/* Recovers the storage at startup: reads the newest snapshot and the log, checks that they fit together, and detects a
 * lost log tail.
 *
 * Raft assumes that a durable entry is never lost (dissertation section 3.8). A server that forgets entries which it
 * has acknowledged could vote for a candidate that lacks them, and so lose committed blocks (section 3.6). We deviate
 * by letting a server run after one kind of loss, that of its newest entries:
 *
 * 1. The disk thread saves the position of the last entry in the `end` file, soon after each write.
 * 2. segment_recovery.c drops bad records at the end of the log. If they lie beyond `end` and the file has its full
 *    size, they are a torn write. Such a write was never acknowledged, so nothing is lost.
 * 3. If the log ends before `end`, or a segment was cut short, the log has lost its tail. The former last term and
 *    index are saved in the `meta` file, because later writes overwrite `end` with the shortened log's position.
 *    They survive restarts until the log has regained its former end, or until storage_accept_lost_tail.
 * 4. The Raft driver gets that position. The server then does not lead, and votes only for candidates that have the
 *    lost entries (raft/lost_log_tail.c). Normally the leader simply sends the entries again.
 *
 * Damage to an entry that the snapshot covers is no loss, because the snapshot has the entry's effect. It is
 * skipped from storage format 3 on, in which a running server can notice such damage and take a snapshot.
 *
 * Any other loss is an error, and the server does not start:
 *   - The newest snapshot is damaged, or a record that it does not cover is damaged before the last batch.
 *   - Entries are missing between the snapshot and the log, or a server that had a log has neither.
 *   - The stored term is older than the log, so the server may have forgotten a vote.
 *   - The lost tail included the newest configuration, so the server would count quorums among the wrong members.
 *
 * One loss can go unnoticed. `end` is saved about 10 ms after a single entry, but up to 1 s later under load and 10 s
 * later on a slow disk. If the process dies in that time and the entry is then damaged or zeroed, it looks like a torn
 * write. */
#include "consensus/disk/inode_file.h"
#include "consensus/disk/snapshot_file.h"
#include "consensus/disk/storage_internal.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

/* How many entries before the snapshot are loaded into memory at startup, for followers that lag slightly. */
enum { RECOVER_TRAILING = 64 };
/* The lower number of entries before the snapshot that are loaded from storage format 3 on. In earlier formats, the
 * snapshot contains the window's payloads, and the loaded entries share that memory. From format 3 on, the snapshot has
 * no payloads, so each entry needs its own memory. Such a snapshot is also small, so it is cheap to send to a lagging
 * follower instead of the entries. */
enum { RECOVER_TRAILING_WITH_RETENTION = 8 };

static bool has_same_data(struct entry *a, struct entry *b)
{
    return entry_len(a) == entry_len(b) && entry_crc(a) == entry_crc(b) &&
           memcmp(entry_payload(a), entry_payload(b), entry_len(b)) == 0;
}

/* A snapshot consists of parts, which can be copies of log entries. If one of them equals the log entry `e`, this
 * returns that part instead of `e`, so that the data is in memory only once. A part without a term gets the entry's
 * term. Consumes the reference to `e`, and returns a reference. */
static struct entry *share_with_snapshot(const struct snapshot *snapshot, struct entry *e)
{
    for (unsigned i = 0; entry_type(e) == ENTRY_COMMAND && i < snapshot->part_count; i++) {
        struct entry *part = snapshot->parts[i];
        const bool has_other_term = entry_term(part) != 0 && entry_term(part) != entry_term(e);
        if (has_other_term || !has_same_data(part, e))
            continue;
        entry_set_term(part, entry_term(e));
        entry_unref(e);
        return entry_ref(part);
    }
    return e;
}

static void drop_entries(struct storage *s)
{
    for (size_t i = 0; i < s->entry_count; i++)
        entry_unref(s->entries[i]);
    s->entry_count = 0;
}

static int collect_entry(void *ctx, uint64_t index, struct entry *e)
{
    struct storage *s = ctx;
    char what[TEXT_SIZE];
    if (index < s->keep_from) {
        entry_unref(e);
        return 0;
    }
    if (s->is_too_new != NULL && s->is_too_new(e, what)) {
        entry_unref(e);
        return storage_report_too_new(s, "the log", "entry %" PRIu64 " %s", index, what);
    }
    if (s->snapshot != NULL && index <= s->snapshot->index)
        e = share_with_snapshot(s->snapshot, e);
    /* Raft needs a log without gaps, so it begins after the last damaged entry that the snapshot covers. */
    if (index != s->first_index + s->entry_count)
        drop_entries(s);
    struct entry **entries = array_grow(s->entries, s->entry_count, sizeof(struct entry *));
    if (entries == NULL) {
        entry_unref(e);
        return -ENOMEM;
    }
    s->entries = entries;
    if (s->entry_count == 0)
        s->first_index = index;
    s->entries[s->entry_count++] = e;
    return 0;
}

/* Returns true if the loaded entries belong to another history than the snapshot. If the entry at the snapshot's index
 * was damaged, only a lower term of the next entry can show that. Outdated entries of a higher term then stay until the
 * leader overwrites them. That is safe, because the log ends where it did before the snapshot arrived, and the server
 * has not acknowledged that snapshot. */
static bool contradicts_snapshot(const struct storage *s, const struct snapshot *snapshot)
{
    if (snapshot == NULL || s->entry_count == 0)
        return false;
    if (s->first_index > snapshot->index)
        return entry_term(s->entries[0]) < snapshot->term;
    const uint64_t position = snapshot->index - s->first_index;
    return position < s->entry_count && entry_term(s->entries[position]) != snapshot->term;
}

/* Checks that the log continues the snapshot, and refuses a gap between them. If the log ends before the snapshot or
 * contradicts it, the server stopped while it was installing a snapshot from the leader, or the last entries that
 * the snapshot covers are damaged. The outdated log is then removed, but its payloads are retained. */
static int reconcile_with_snapshot(struct storage *s, const struct snapshot *snapshot,
                                   const struct segments_loaded *loaded)
{
    uint64_t covered = snapshot != NULL ? snapshot->index : 0;
    bool is_empty = loaded->first > loaded->last;
    if (!is_empty && loaded->first > covered + 1)
        return storage_report(s, OC_ECORRUPT, "%s: entries %" PRIu64 " to %" PRIu64 " are missing: a log file is gone",
                              s->dir, covered + 1, loaded->first - 1);
    if (is_empty && covered == 0 && s->identity.has_log)
        return storage_report(s, OC_ECORRUPT, "%s: the log is gone, although this server took part in a cluster",
                              s->dir);
    /* The server may have crashed after storing a cluster ID, but before its first entry. That cluster may no longer
     * exist, and its ID would make this server reject the candidates of a new cluster. */
    if (is_empty && covered == 0)
        memset(s->identity.id.cluster_id, 0, CLUSTER_ID_BYTES);
    if (is_empty && s->segments.count == 0)
        return 0;
    /* An empty segment is usable only if its first index directly follows the snapshot, or is 1 without a snapshot. */
    if (is_empty && s->segments.next == covered + 1)
        return 0;
    if (!is_empty && loaded->last >= covered && !contradicts_snapshot(s, snapshot))
        return 0;
    drop_entries(s);
    int rc = segments_drop_all(&s->segments, s->identity.version >= IDENTITY_VERSION_RETENTION);
    return rc != 0 ? storage_report(s, rc, "%s: cannot remove an outdated log: %s", s->dir, err_text(rc)) : 0;
}

static void raise_end(struct meta *m, uint64_t term, uint64_t index)
{
    if (!log_is_behind(m->end_term, m->end_index, term, index))
        return;
    m->end_term = term;
    m->end_index = index;
}

/* Saves the log's former last term and index in the `meta` file if the log is now shorter, and erases them once the log
 * has reached that position again. Sets *ret_is_new_loss if this start found a loss that was not yet recorded. */
static int record_lost_tail(struct storage *s, const struct segments_loaded *loaded, uint64_t last_term,
                            uint64_t last_index, bool *ret_is_new_loss)
{
    struct meta *m = &s->meta;
    uint64_t term = m->end_term, index = m->end_index;
    /* The `end` file records the log's last position soon after each completed write. An invalid record beyond that
     * position is therefore assumed to come from a write that never completed, and that Raft never took for durable. */
    bool is_unfinished = !loaded->is_cut_short && s->end.end_index > 0 && loaded->lost_tail_index > s->end.end_index;

    /* Storage format 1 did not record where the log ended (migrate.c). If a segment from that format was cut short, any
     * number of entries may be missing. */
    const bool is_end_unrecorded = s->end.file_term != 0 && s->end.end_index == 0;
    if (loaded->is_cut_short && loaded->lost_tail_index > 0 && is_end_unrecorded)
        raise_end(m, m->term, LOG_END_UNKNOWN);
    raise_end(m, s->end.end_term, s->end.end_index);
    if (!is_unfinished && loaded->lost_tail_term > 0)
        raise_end(m, loaded->lost_tail_term, loaded->lost_tail_index);
    else if (!is_unfinished && loaded->lost_tail_index > s->end.end_index)
        /* The lost record's term is unknown, so assume the highest possible one: the current term. */
        raise_end(m, m->term, loaded->lost_tail_index);
    if (!log_is_behind(last_term, last_index, m->end_term, m->end_index))
        m->end_term = m->end_index = 0;
    *ret_is_new_loss = m->end_index > 0 && log_is_behind(term, index, m->end_term, m->end_index);
    int rc = m->end_term != term || m->end_index != index ? meta_save(m) : 0;
    if (rc != 0 || s->segments.count > 0 || s->end.file_term == 0)
        return rc;
    /* All segments are gone, and any loss is recorded in the `meta` file. Update the `end` file, so that the next start
     * does not expect a segment. */
    s->end.file_term = 0;
    s->end.end_term = last_term;
    s->end.end_index = last_index;
    return meta_save(&s->end);
}

/* Refuses a log whose lost tail included the newest configuration. With an older configuration, this server might elect
 * itself while the current members have another leader. A server without any configuration cannot campaign, so it may
 * start. */
static int check_configuration(struct storage *s, const struct snapshot *snapshot)
{
    uint64_t newest = snapshot != NULL ? snapshot->membership.index : 0;
    for (size_t i = 0; i < s->entry_count; i++)
        if (entry_type(s->entries[i]) == ENTRY_CHANGE && s->first_index + i > newest)
            newest = s->first_index + i;
    if (s->meta.end_index > 0 && newest > 0 && s->end.configuration_index > newest)
        return storage_report(
            s, OC_ECORRUPT,
            "%s: the log tail is lost, including the newest configuration of the cluster (entry %" PRIu64 ")", s->dir,
            s->end.configuration_index);
    s->end.configuration_index = newest;
    return 0;
}

static void describe_loss(const struct storage *s, const struct segments_loaded *loaded, uint64_t last_index)
{
    const bool is_torn =
        loaded->lost_tail_index > 0 && !loaded->is_cut_short && s->meta.end_index <= loaded->lost_tail_index;
    if (is_torn && loaded->lost_tail_index > last_index + 1)
        storage_report(s, 0, "%s/%s: entries %" PRIu64 " to %" PRIu64 " were not written completely and are dropped",
                       s->dir, loaded->torn_file, last_index + 1, loaded->lost_tail_index);
    else if (is_torn)
        storage_report(s, 0, "%s/%s: entry %" PRIu64 " was not written completely and is dropped", s->dir,
                       loaded->torn_file, loaded->lost_tail_index);
    else if (s->meta.end_index == LOG_END_UNKNOWN)
        storage_report(s, 0,
                       "%s: the log ends at entry %" PRIu64
                       ", and a log file is cut short or missing. Format 1 does not say whether it had later entries",
                       s->dir, last_index);
    else if (s->meta.end_index > 0)
        storage_report(s, 0,
                       "%s: the log ends at entry %" PRIu64 " but used to reach %" PRIu64
                       ": a log file was changed, cut short or deleted",
                       s->dir, last_index, s->meta.end_index);
}

static int read_snapshot(struct storage *s, struct snapshot **ret_snapshot)
{
    uint64_t index, bytes;
    char name[NUMBERED_NAME_SIZE], what[TEXT_SIZE];
    *ret_snapshot = NULL;
    int rc = snapshot_file_newest(s->dir_fd, &index, &bytes);
    if (rc != 0)
        return storage_report(s, rc, "cannot list %s: %s", s->dir, err_text(rc));
    if (index == 0)
        return 0;
    disk_file_name(index, SNAPSHOT_SUFFIX, name);
    rc = snapshot_file_read(s->dir_fd, index, ret_snapshot);
    if (rc == OC_EVERSION)
        return storage_report_too_new(s, name, "the file has version %u, and this release reads up to %d",
                                      snapshot_file_version(s->dir_fd, index), SNAPSHOT_FILE_VERSION);
    if (rc != 0)
        return storage_report(s, rc, "%s/%s: %s", s->dir, name, err_text(rc));
    for (unsigned i = 0; s->is_too_new != NULL && i < (*ret_snapshot)->part_count; i++)
        if (s->is_too_new((*ret_snapshot)->parts[i], what))
            return storage_report_too_new(s, name, "part %u %s", i, what);
    return 0;
}

/* Loads the log's entries, and then removes leftover temporary files. They are removed last, so that the storage stays
 * untouched if reading shows that a later release wrote it. */
static int read_log(struct storage *s, const struct snapshot *snapshot, struct segments_loaded *ret_loaded)
{
    char why[STORAGE_TEXT_SIZE] = "";
    s->snapshot = snapshot;
    int rc = segments_load(&s->segments, collect_entry, s, ret_loaded, why, sizeof why);
    s->snapshot = NULL;
    if (rc == OC_EVERSION)
        return s->text[0] != '\0' ? rc : storage_report_too_new(s, "the log", "%s", why);
    if (rc != 0)
        return storage_report(s, rc, "%s: %s", s->dir, why);
    rc = disk_file_remove_temporary(s->dir_fd);
    return rc != 0 ? storage_report(s, rc, "cannot remove temporary files in %s: %s", s->dir, err_text(rc)) : 0;
}

int storage_recover(struct storage *s, struct driver_recovered *ret, char ret_text[STORAGE_TEXT_SIZE])
{
    struct segments_loaded loaded;
    struct snapshot *snapshot = NULL;
    bool is_new_loss;
    ret_text[0] = 0;
    s->text = ret_text;
    int rc = read_snapshot(s, &snapshot);
    if (rc != 0)
        goto fail;
    uint64_t covered = snapshot != NULL ? snapshot->index : 0;
    bool has_retention = s->identity.version >= IDENTITY_VERSION_RETENTION;
    uint64_t trailing = has_retention ? RECOVER_TRAILING_WITH_RETENTION : RECOVER_TRAILING;
    s->keep_from = covered > trailing ? covered - trailing : 1;
    s->segments.skip_below = has_retention ? s->keep_from : 0;
    s->segments.covered = has_retention ? covered : 0;
    rc = read_log(s, snapshot, &loaded);
    /* If the `end` file says that a segment existed, and none is left, treat the log as cut off right after the
     * snapshot. */
    if (rc == 0 && s->segments.count == 0 && s->end.file_term != 0) {
        loaded.is_cut_short = true;
        loaded.lost_tail_index = covered + 1;
    }
    if (rc == 0)
        rc = reconcile_with_snapshot(s, snapshot, &loaded);
    if (rc != 0)
        goto fail;

    uint64_t last_term = snapshot != NULL ? snapshot->term : 0, last_index = covered;
    if (s->entry_count > 0) {
        last_term = entry_term(s->entries[s->entry_count - 1]);
        last_index = s->first_index + s->entry_count - 1;
    }
    uint64_t newest_term = max_u64(last_term, s->end.end_term);
    if (newest_term > s->meta.term) {
        rc = storage_report(s, OC_ECORRUPT, "%s/%s is older than the log: its term %" PRIu64 " is below %" PRIu64,
                            s->dir, META_FILE, s->meta.term, newest_term);
        goto fail;
    }
    rc = record_lost_tail(s, &loaded, last_term, last_index, &is_new_loss);
    if (rc != 0) {
        storage_report(s, rc, "%s: cannot record what the log has lost: %s", s->dir, err_text(rc));
        goto fail;
    }
    rc = check_configuration(s, snapshot);
    if (rc != 0)
        goto fail;
    if (is_new_loss || loaded.lost_tail_index > covered)
        describe_loss(s, &loaded, last_index);
    *ret = (struct driver_recovered){.term = s->meta.term,
                                     .voted_for = s->meta.voted_for,
                                     .snapshot = snapshot,
                                     .first_index = s->entry_count > 0 ? s->first_index : covered + 1,
                                     .entries = s->entries,
                                     .entry_count = (unsigned)s->entry_count,
                                     .lost_tail_term = s->meta.end_term,
                                     .lost_tail_index = s->meta.end_index,
                                     .is_copy = inode_file_shows_copy(s->dir_fd, s->identity.id.uuid)};
    s->holds_log = s->entry_count > 0 || snapshot != NULL;
    s->entry_count = 0; /* The caller now owns the references to the entries. */
    return 0;
fail:
    drop_entries(s);
    snapshot_unref(snapshot);
    return rc;
}
