/* Recovery: reads the snapshot and the log, fits them together, and finds out what is missing. */
#include "consensus/disk/snapshot_file.h"
#include "consensus/disk/storage_internal.h"
#include "shared/base/err.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

/* Entries up to the snapshot that stay in memory after a start, for slow followers. */
enum { RECOVER_TRAILING = 64 };
/* The same from format 3 on. There they are no parts of the snapshot, and to send a snapshot instead is cheap. */
enum { RECOVER_TRAILING_WITH_RETENTION = 8 };

/* A snapshot's parts are log entries. If e is one of them, both share one copy in memory. A part that has no term yet
 * gets e's. Takes over the reference to e and returns one. */
static struct entry *share_with_snapshot(const struct snapshot *snapshot, struct entry *e)
{
    for (unsigned i = 0; entry_type(e) == ENTRY_COMMAND && i < snapshot->part_count; i++) {
        struct entry *part = snapshot->parts[i];
        if ((entry_term(part) != 0 && entry_term(part) != entry_term(e)) || entry_len(part) != entry_len(e) ||
            entry_crc(part) != entry_crc(e) || memcmp(entry_payload(part), entry_payload(e), entry_len(e)) != 0)
            continue;
        entry_set_term(part, entry_term(e));
        entry_unref(e);
        return entry_ref(part);
    }
    return e;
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

static void drop_entries(struct storage *s)
{
    for (size_t i = 0; i < s->entry_count; i++)
        entry_unref(s->entries[i]);
    s->entry_count = 0;
}

/* Refuses a gap between snapshot and log. If the log ends before the snapshot or contradicts it, the snapshot came from
 * a leader and was about to replace the log. Then this removes the log. */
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
    /* It may have crashed between joining a cluster and its first entry. That cluster may be gone, and the id would
     * shut the candidates of the next one out. */
    if (is_empty && covered == 0)
        memset(s->identity.id.cluster_id, 0, CLUSTER_ID_BYTES);
    if (is_empty && s->segments.count == 0)
        return 0;
    bool differs = snapshot != NULL && covered >= s->first_index && covered - s->first_index < s->entry_count &&
                   entry_term(s->entries[covered - s->first_index]) != snapshot->term;
    /* An empty log must continue right behind the snapshot, or at the first entry. */
    if (is_empty ? s->segments.next == covered + 1 : loaded->last >= covered && !differs)
        return 0;
    drop_entries(s);
    int rc = segments_drop_all(&s->segments);
    return rc != 0 ? storage_report(s, rc, "%s: cannot remove an outdated log: %s", s->dir, err_text(rc)) : 0;
}

static void raise_end(struct meta *m, uint64_t term, uint64_t index)
{
    if (!log_is_behind(m->end_term, m->end_index, term, index))
        return;
    m->end_term = term;
    m->end_index = index;
}

/* Remembers how long the log was, until it is that long again. *ret_is_new_loss: the loss was not known before. */
static int record_lost_tail(struct storage *s, const struct segments_loaded *loaded, uint64_t last_term,
                            uint64_t last_index, bool *ret_is_new_loss)
{
    struct meta *m = &s->meta;
    uint64_t term = m->end_term, index = m->end_index;
    /* `end` is saved soon after a write. So a torn record behind it was never complete, and its write was never
     * reported. */
    bool is_unfinished = !loaded->is_cut_short && s->end.end_index > 0 && loaded->lost_tail_index > s->end.end_index;

    /* Format 1 does not say where the log ended (migrate.c), so a cut may have taken any number of entries. */
    if (loaded->is_cut_short && loaded->lost_tail_index > 0 && s->end.file_term != 0 && s->end.end_index == 0)
        raise_end(m, m->term, LOG_END_UNKNOWN);
    raise_end(m, s->end.end_term, s->end.end_index);
    if (!is_unfinished && loaded->lost_tail_term > 0)
        raise_end(m, loaded->lost_tail_term, loaded->lost_tail_index);
    else if (!is_unfinished && loaded->lost_tail_index > s->end.end_index)
        raise_end(m, m->term, loaded->lost_tail_index); /* its real term is unknown, but not newer */
    if (!log_is_behind(last_term, last_index, m->end_term, m->end_index))
        m->end_term = m->end_index = 0;
    *ret_is_new_loss = m->end_index > 0 && log_is_behind(term, index, m->end_term, m->end_index);
    int rc = m->end_term != term || m->end_index != index ? meta_save(m) : 0;
    if (rc != 0 || s->segments.count > 0 || s->end.file_term == 0)
        return rc;
    s->end.file_term = 0; /* the log continues without its old files */
    s->end.end_term = last_term;
    s->end.end_index = last_index;
    return meta_save(&s->end);
}

/* Refuses a log that has lost its newest configuration: by an older one this server might elect itself, beside the
 * current members. A server without any configuration cannot do that. */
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

/* Temporary files go only when all was read, so that the storage of a later release stays as it is. */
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
    rc = read_log(s, snapshot, &loaded);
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
    uint64_t newest_term = last_term > s->end.end_term ? last_term : s->end.end_term;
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
    if (is_new_loss || loaded.lost_tail_index > 0)
        describe_loss(s, &loaded, last_index);
    *ret = (struct driver_recovered){.term = s->meta.term,
                                     .voted_for = s->meta.voted_for,
                                     .snapshot = snapshot,
                                     .first_index = s->entry_count > 0 ? s->first_index : covered + 1,
                                     .entries = s->entries,
                                     .entry_count = (unsigned)s->entry_count,
                                     .lost_tail_term = s->meta.end_term,
                                     .lost_tail_index = s->meta.end_index};
    s->holds_log = s->entry_count > 0 || snapshot != NULL;
    s->entry_count = 0; /* the caller has the references now */
    return 0;
fail:
    drop_entries(s);
    snapshot_unref(snapshot);
    return rc;
}
