#include "consensus/core/log_wait.h"

#include "consensus/core/core.h"
#include "shared/base/err.h"

void log_wait_start(struct core *core, struct log_wait *w)
{
    struct log_wait **link = &core->waits;
    while (*link != NULL)
        link = &(*link)->next;
    w->next = NULL;
    w->is_waiting = true;
    *link = w;
}

void log_wait_cancel(struct core *core, struct log_wait *w)
{
    struct log_wait **link = &core->waits;
    while (*link != NULL && *link != w)
        link = &(*link)->next;
    if (*link != NULL)
        *link = w->next;
    w->is_waiting = false;
}

static void end(struct core *core, struct log_wait *w, int rc)
{
    log_wait_cancel(core, w);
    w->done(core, w, rc);
}

/* Returns whether this node will never apply the awaited entry, now that it has applied another one. Either a snapshot
 * has skipped the entry, or the committed log has reached a later term without it.
 *
 * Waiting for the entry's own index would not do. A leader appends entries 10 and 11, and loses both in an election.
 * Entry 10 is then the first of the new term, and there is no entry 11 until a sequencer commits a block. If this node
 * has won the election, that sequencer is the caller that is waiting here. */
static bool is_passed_over(const struct log_wait *w, uint64_t index, uint64_t term)
{
    return index > w->index || term > w->term;
}

void log_wait_on_applied(struct core *core, uint64_t index, uint64_t term, enum proposal_result result,
                         uint64_t quorum_ns)
{
    for (struct log_wait *w = core->waits, *next; w != NULL; w = next) {
        next = w->next;
        if (w->index == index) {
            w->result = result;
            w->quorum_ns = quorum_ns;
            end(core, w, w->term == term ? 0 : OC_ELOST);
        } else if (w->outlives_term && is_passed_over(w, index, term)) {
            end(core, w, OC_ELOST);
        }
    }
}

void log_wait_on_view(struct core *core, const struct driver_view *view)
{
    for (struct log_wait *w = core->waits, *next; w != NULL; w = next) {
        next = w->next;
        const bool has_term_ended = view->state != RAFT_ROLE_LEADER || view->term != w->term;
        if (view->state == RAFT_ROLE_STOPPED)
            end(core, w, OC_ESHUTDOWN);
        else if (has_term_ended && !w->outlives_term)
            end(core, w, OC_ELOST);
    }
}

void log_wait_tick(struct core *core, uint64_t now_ns)
{
    for (struct log_wait *w = core->waits, *next; w != NULL; w = next) {
        next = w->next;
        if (now_ns >= w->deadline_ns)
            end(core, w, OC_EDEADLINE);
    }
}

uint64_t log_wait_deadline_ns(const struct core *core)
{
    uint64_t deadline = UINT64_MAX;
    for (const struct log_wait *w = core->waits; w != NULL; w = w->next)
        if (w->deadline_ns < deadline)
            deadline = w->deadline_ns;
    return deadline;
}
