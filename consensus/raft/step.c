/* Feeds an event to libraft (a "step"), and executes the update that libraft returns. The order matters. The term and
 * vote become durable first (section 3.8 of the Raft dissertation). Entries and snapshots are then queued for the disk
 * while the messages are sent, so that a leader writes in parallel with its followers (section 10.2.1). Committed
 * entries are applied last, because applying a configuration steps libraft again. */
#include "consensus/raft/driver_internal.h"
#include "shared/base/err.h"
#include "shared/base/invariant.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static struct entry *take_entry(struct driver *d, const struct raft_entry *re)
{
    if (re->batch == d->step_batch) {
        struct entry *e = d->step_entry;
        d->step_entry = NULL;
        return e;
    }
    /* An entry that the driver did not pass in is the no-op that libraft creates at the start of a leader's term. */
    struct entry *e = entry_new((enum entry_type)re->type, re->term, re->buf.len);
    if (e != NULL)
        memcpy(entry_payload(e), re->buf.base, re->buf.len);
    return e;
}

static void handle_entries(struct driver *d, const struct raft_update *u)
{
    uint64_t index = u->entries.index;
    driver_note_entries_queued(d, index);
    if (index <= d->log.last) {
        logcache_truncate(&d->log, index);
        d->io.truncate(d->io.ctx, index);
    }
    for (unsigned i = 0; i < u->entries.n; i++, index++) {
        struct entry *e = take_entry(d, &u->entries.batch[i]);
        if (e == NULL || logcache_append(&d->log, e) != 0) {
            entry_unref(e);
            driver_fail(d, -ENOMEM, "out of memory for the log");
            break;
        }
        (void)entry_crc(e); /* Cache the checksum now, before the disk thread and this thread both need it. */
        d->io.append(d->io.ctx, index, e);
    }
    raft_free(u->entries.batch[0].batch);
}

static void handle_install(struct driver *d, struct raft_update *u)
{
    struct snapshot *s = d->step_snapshot;
    d->step_snapshot = NULL;
    raft_free(u->snapshot.chunk.base);
    raft_configuration_close(&u->snapshot.metadata.configuration);
    driver_install_snapshot(d, s);
}

static void note_applied(struct driver *d, struct entry *e)
{
    struct membership m;
    if (driver_is_leader(d) && entry_term(e) == raft_current_term(&d->raft))
        d->ready_term = entry_term(e);
    if (entry_term(e) == raft_current_term(&d->raft))
        driver_note_term_committed(d);
    if (entry_type(e) != ENTRY_CHANGE)
        return;
    if (configuration_from_entry(e, &m) != 0) {
        driver_fail(d, OC_ECORRUPT, "a configuration in the log cannot be read");
        return;
    }
    m.index = d->applied;
    d->committed = m;
    driver_confirm_membership(d, &m);
}

static void apply_committed(struct driver *d)
{
    if (d->applying)
        return;
    d->applying = true;
    while (!d->failed && d->applied < raft_commit_index(&d->raft)) {
        struct entry *e = logcache_get(&d->log, d->applied + 1);
        if (e == NULL) /* The entry is part of a snapshot that is still being installed. */
            break;
        entry_ref(e);
        d->applied++;
        driver_count_applied_bytes(d, entry_len(e));
        int rc = d->io.apply(d->io.ctx, d->applied, entry_term(e), e);
        if (rc != 0)
            driver_fail(d, rc, "an entry of the log cannot be applied");
        else
            note_applied(d, e);
        entry_unref(e);
    }
    d->applying = false;
}

static void handle_update(struct driver *d, struct raft_update *u)
{
    unsigned flags = u->flags;
    bool saved = true;
    if ((flags & ((RAFT_UPDATE_CURRENT_TERM) | (RAFT_UPDATE_VOTED_FOR))) != 0 || d->relaxed_vote.unsaved) {
        int rc = driver_save_term_vote(d);
        if (rc != 0) {
            driver_fail(d, rc, "term and vote could not be saved");
            saved = false;
        }
    }
    bool has_entries = (flags & (RAFT_UPDATE_ENTRIES)) != 0;
    driver_refresh_membership(d, has_entries && u->entries.batch[0].type == RAFT_CHANGE);
    if (has_entries) {
        if (saved)
            handle_entries(d, u);
        else
            raft_free(u->entries.batch[0].batch);
    }
    if ((flags & (RAFT_UPDATE_SNAPSHOT)) != 0)
        handle_install(d, u);
    if (d->failed)
        return;
    bool became_leader = (flags & (RAFT_UPDATE_STATE)) != 0 && driver_is_leader(d);
    driver_note_state(d, became_leader);
    driver_update_lease(d);
    driver_update_catch_up(d);
    if ((flags & (RAFT_UPDATE_MESSAGES)) != 0)
        driver_send_messages(d, u->messages.batch, u->messages.n);
    if ((flags & (RAFT_UPDATE_COMMIT_INDEX)) != 0)
        apply_committed(d);
    /* Applying an entry answers its commit call, which must not wait while the entry is encrypted for the replicas. */
    driver_send_withheld(d);
    /* A new leader must commit an entry of its own term before it can commit earlier entries or know the commit index
     * (sections 3.6.2 and 6.4 of the Raft dissertation). libraft adds such an entry only if the log has uncommitted
     * entries, so otherwise add a barrier (a no-op entry) here. */
    if (became_leader && !has_entries && driver_is_leader(d) && !d->failed && driver_submit_barrier(d) == -ENOMEM)
        driver_fail(d, -ENOMEM, "out of memory for a barrier");
}

int driver_step(struct driver *d, struct raft_event *event)
{
    struct raft_update update = {0};
    event->time = d->now_ms;
    event->capacity = 0;
    int rv = raft_step(&d->raft, event, &update);
    if (rv != 0)
        return rv;
    const uint64_t commit_index = raft_commit_index(&d->raft);
    INVARIANT(commit_index >= d->commit_index, "the commit index never falls", LOG_U("before", d->commit_index),
              LOG_U("commit_index", commit_index));
    d->commit_index = commit_index;
    handle_update(d, &update);
    return 0;
}

void driver_step_or_fail(struct driver *d, struct raft_event *event, const char *what)
{
    char why[TEXT_SIZE];
    int rv = driver_step(d, event);
    if (rv == 0)
        return;
    snprintf(why, sizeof why, "the raft core refused a step (%s): %s", what, raft_strerror(rv));
    driver_fail(d, rv == RAFT_NOMEM ? -ENOMEM : OC_ECORRUPT, why);
}

void driver_entries_durable(struct driver *d, uint64_t now_ms, uint64_t index)
{
    struct raft_event event = {.type = RAFT_PERSISTED_ENTRIES};
    if (!driver_enter(d, now_ms) || d->snapshot.installing != NULL)
        return;
    if (index > d->log.last)
        index = d->log.last;
    if (index <= d->raft.last_stored)
        return;
    driver_note_entries_written(d, index);
    event.persisted_entries.index = index;
    driver_step_or_fail(d, &event, "entries durable");
    driver_note_durable(d, driver_term_of(d, index), index);
    driver_leave(d);
}
