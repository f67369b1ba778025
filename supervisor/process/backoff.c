/* Computes restart delays and decides which exits are final. */
#include "supervisor/process/backoff.h"

#include "shared/worker/worker.h"

uint64_t backoff_on_exit(struct backoff *b, bool was_ready, uint64_t ran_ms, uint64_t cap_ms, uint32_t jitter)
{
    uint64_t delay_ms = BACKOFF_FIRST_MS;
    if (was_ready) {
        b->was_ever_ready = true;
        if (ran_ms >= (b->stable_ms != 0 ? b->stable_ms : BACKOFF_STABLE_MS))
            b->exits = 0;
    } else if (b->failed_starts < UINT32_MAX) {
        b->failed_starts++;
    }
    if (b->exits < UINT32_MAX)
        b->exits++;
    if (was_ready && b->exits == 1)
        return 0;
    uint32_t doublings = was_ready ? b->exits - 2 : b->exits - 1;
    for (uint32_t i = 0; i < doublings && delay_ms < cap_ms; i++)
        delay_ms *= 2;
    delay_ms += delay_ms / 4 * (jitter % 1024) / 1024;
    return delay_ms < cap_ms ? delay_ms : cap_ms;
}

bool backoff_is_final(const struct backoff *b, bool is_worker, int exec_err, int code, int sig)
{
    /* A failed exec is retried if the program has run before, because an upgrade may be replacing the executable at
     * this moment. */
    if (exec_err != 0)
        return !b->was_ever_ready;
    if (!is_worker)
        return false;
    if (sig == 0 &&
        (code == WORKER_EXIT_PERMISSION || code == WORKER_EXIT_CONFIG || code == WORKER_EXIT_BUILD_MISMATCH))
        return true;
    return !b->was_ever_ready && b->failed_starts >= BACKOFF_START_TRIES;
}
