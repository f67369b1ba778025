/* Appends new entries to the log while this server is the leader. */
#include "consensus/raft/driver_internal.h"
#include "shared/base/err.h"

#include <errno.h>
#include <string.h>

/* The limits on entries that are waiting for this server's own disk. Beyond them, proposals are rejected. */
#define BACKLOG_ENTRIES_MAX 256
#define BACKLOG_BYTES_MAX ((size_t)128 << 20)

int driver_enter_as_leader(struct driver *d, uint64_t now_ms)
{
    if (!driver_enter(d, now_ms))
        return OC_ESHUTDOWN;
    if (!driver_is_leader(d))
        return OC_ENOTLEADER;
    return raft_transferee(&d->raft) != 0 ? OC_ETRANSFER : 0;
}

/* Returns OC_EFULL if too much is waiting for the leader's own disk. The followers can commit without the leader
 * (section 10.2.1 of the Raft dissertation), so the queue of a hung disk would otherwise grow without limit. */
static int check_backlog(const struct driver *d, const struct entry *e)
{
    size_t bytes = entry_len(e);
    if (d->log.last - d->raft.last_stored >= BACKLOG_ENTRIES_MAX)
        return OC_EFULL;
    for (uint64_t i = d->raft.last_stored + 1; i <= d->log.last; i++) {
        const struct entry *queued = logcache_get(&d->log, i);
        bytes += queued != NULL ? entry_len(queued) : 0;
    }
    return bytes > BACKLOG_BYTES_MAX ? OC_EFULL : 0;
}

int driver_propose(struct driver *d, uint64_t now_ms, struct entry *e, uint64_t *ret_index, uint64_t *ret_term)
{
    int rc = driver_enter_as_leader(d, now_ms);
    if (rc == 0)
        rc = check_backlog(d, e);
    if (rc == 0)
        rc = driver_submit(d, e, ret_index, ret_term);
    driver_leave(d);
    return rc;
}

/* A barrier's first byte is its version. Each barrier has the lowest version that describes it
 * (docs/internals/formats.md). */
enum { BARRIER_VERSION_ANY, BARRIER_VERSION_WITHOUT_COMMIT };

static struct entry *barrier_new(uint8_t version)
{
    struct entry *e = entry_new(ENTRY_BARRIER, 0, BARRIER_BYTES);
    if (e != NULL) {
        memset(entry_payload(e), 0, BARRIER_BYTES);
        entry_payload(e)[0] = version;
    }
    return e;
}

bool driver_is_commit_barrier(struct entry *e)
{
    return entry_type(e) == ENTRY_BARRIER &&
           (entry_len(e) == 0 || entry_payload(e)[0] != BARRIER_VERSION_WITHOUT_COMMIT);
}

static int propose_barrier(struct driver *d, uint64_t now_ms, struct entry *e, uint64_t *ret_index, uint64_t *ret_term)
{
    int rc = e == NULL ? -ENOMEM : driver_propose(d, now_ms, e, ret_index, ret_term);
    if (rc != 0)
        entry_unref(e);
    return rc;
}

int driver_barrier(struct driver *d, uint64_t now_ms, uint64_t *ret_index, uint64_t *ret_term)
{
    return propose_barrier(d, now_ms, barrier_new(BARRIER_VERSION_WITHOUT_COMMIT), ret_index, ret_term);
}

int driver_commit_barrier(struct driver *d, uint64_t now_ms, uint64_t *ret_index, uint64_t *ret_term)
{
    return propose_barrier(d, now_ms, barrier_new(BARRIER_VERSION_ANY), ret_index, ret_term);
}

int driver_submit_own(struct driver *d, struct entry *e)
{
    uint64_t index, term;
    int rc = e == NULL ? -ENOMEM : driver_submit(d, e, &index, &term);
    if (rc != 0)
        entry_unref(e);
    return rc;
}

int driver_submit_barrier(struct driver *d)
{
    return driver_submit_own(d, barrier_new(BARRIER_VERSION_WITHOUT_COMMIT));
}

static int submit_error(int raft_code)
{
    switch (raft_code) {
    case RAFT_NOTLEADER:
        return OC_ENOTLEADER;
    case RAFT_CANTCHANGE:
        return OC_ECHANGING;
    case RAFT_NOMEM:
        return -ENOMEM;
    default:
        return OC_ERANGE;
    }
}

int driver_submit(struct driver *d, struct entry *e, uint64_t *ret_index, uint64_t *ret_term)
{
    struct raft_event event = {.type = RAFT_SUBMIT};
    uint64_t term = raft_current_term(&d->raft);
    uint64_t index = d->log.last + 1;
    void *batch = raft_malloc(8);
    if (batch == NULL)
        return -ENOMEM;
    entry_set_term(e, term);
    struct raft_entry re = {.term = term,
                            .type = (enum raft_entry_type)entry_type(e),
                            .buf = {entry_payload(e), entry_len(e)},
                            .batch = batch};
    event.submit.entries = &re;
    event.submit.n = 1;
    d->step_entry = entry_ref(e);
    d->step_batch = batch;
    int rv = driver_step(d, &event);
    entry_unref(d->step_entry); /* The pointer is NULL if the step moved the entry into the log. */
    d->step_entry = NULL;
    d->step_batch = NULL;
    if (rv != 0) {
        raft_free(batch);
        return submit_error(rv);
    }
    entry_unref(e); /* Release the caller's reference. The log holds its own. */
    *ret_index = index;
    *ret_term = term;
    return 0;
}
