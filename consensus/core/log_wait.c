#include "consensus/core/log_wait.h"

#include "shared/base/err.h"

void log_wait_start(struct log_wait **waits, struct log_wait *w)
{
    while (*waits != NULL)
        waits = &(*waits)->next;
    w->next = NULL;
    w->is_waiting = true;
    *waits = w;
}

void log_wait_cancel(struct log_wait **waits, struct log_wait *w)
{
    while (*waits != NULL && *waits != w)
        waits = &(*waits)->next;
    if (*waits != NULL)
        *waits = w->next;
    w->is_waiting = false;
}

static void end(struct log_wait **waits, struct log_wait *w, int rc)
{
    log_wait_cancel(waits, w);
    w->done(w->ctx, w, rc);
}

void log_wait_on_applied(struct log_wait **waits, uint64_t index, uint64_t term, enum proposal_result result,
                         uint64_t quorum_ns)
{
    for (struct log_wait *w = *waits, *next; w != NULL; w = next) {
        next = w->next;
        if (w->index != index)
            continue;
        w->result = result;
        w->quorum_ns = quorum_ns;
        end(waits, w, w->term == term ? 0 : OC_ELOST);
    }
}

void log_wait_on_view(struct log_wait **waits, const struct driver_view *view)
{
    for (struct log_wait *w = *waits, *next; w != NULL; w = next) {
        next = w->next;
        if (view->state != RAFT_ROLE_LEADER || view->term != w->term)
            end(waits, w, view->state == RAFT_ROLE_STOPPED ? OC_ESHUTDOWN : OC_ELOST);
    }
}

void log_wait_tick(struct log_wait **waits, uint64_t now_ns)
{
    for (struct log_wait *w = *waits, *next; w != NULL; w = next) {
        next = w->next;
        if (now_ns >= w->deadline_ns)
            end(waits, w, OC_EDEADLINE);
    }
}

uint64_t log_wait_deadline_ns(const struct log_wait *waits)
{
    uint64_t deadline = UINT64_MAX;
    for (; waits != NULL; waits = waits->next)
        if (waits->deadline_ns < deadline)
            deadline = waits->deadline_ns;
    return deadline;
}
