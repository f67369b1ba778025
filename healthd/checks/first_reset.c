#include "healthd/checks/first_reset.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

static bool has_newer_block(const struct first_reset *r, const struct node_status *s, bool is_sequencing,
                            uint64_t block_time_ms)
{
    /* A chain that is catching up has old timestamps, but its sequencer gets no block except by building it. */
    if (is_sequencing && hash_is_known(r->queued_head.hash) && s->unsafe_head.number > r->queued_head.number)
        return true;
    /* A block can be sealed one block time early, and the sequencer can pause as long before it queues a reset. */
    const uint64_t margin_s = (2 * block_time_ms + LIMIT_CLOCK_SKEW_MS) / 1000;
    return r->queued_wall_s != 0 && s->unsafe_timestamp > r->queued_wall_s + margin_s;
}

void first_reset_note_status(struct first_reset *r, const struct node_status *s, bool is_sequencing,
                             uint64_t block_time_ms, struct first_reset_time time)
{
    const bool is_timing = r->began_ns != 0 && r->ended_ns == 0;
    if (!hash_is_known(s->safe_head.hash)) {
        if (!is_timing)
            *r = (struct first_reset){.began_ns = time.now_ns, .calls = r->calls_since_status};
    } else if (is_timing) {
        r->ended_ns = time.now_ns;
        r->queued_wall_s = time.wall_s;
    } else if (has_newer_block(r, s, is_sequencing, block_time_ms)) {
        r->is_over = true;
    }
    r->calls_since_status = 0;
}

void first_reset_note_calls(struct first_reset *r, unsigned count, const struct block_id *head,
                            struct first_reset_time time)
{
    r->queued_wall_s = time.wall_s;
    r->queued_head = *head;
    r->calls_since_status += count;
    if (time.now_ns < first_reset_end_ns(r)) {
        r->calls += count;
        return;
    }
    const uint64_t pause_ms = limit_backoff_ms(++r->late_calls, LIMIT_ADMIN_PAUSE_FIRST_MS, LIMIT_ADMIN_PAUSE_MAX_MS);
    r->next_call_ns = time.now_ns + pause_ms * MS_NS;
}

void first_reset_allow_call(struct first_reset *r)
{
    r->next_call_ns = 0;
}

uint64_t first_reset_end_ns(const struct first_reset *r)
{
    if (r->is_over || r->began_ns == 0)
        return 0;
    if (r->ended_ns == 0)
        return UINT64_MAX;
    /* Ending the wait too early costs further resets, so each one gets a quarter more time than the first took. The cap
     * applies if the client has spent hours waiting for its execution client to sync. */
    const uint64_t each_ns = min_u64((r->ended_ns - r->began_ns) / 4 * 5, LIMIT_FIRST_RESET_MAX_MS * MS_NS);
    return r->ended_ns + min_u64(each_ns * (1 + r->calls), LIMIT_FIRST_RESET_MAX_MS * MS_NS);
}

bool first_reset_permits_call(const struct first_reset *r, uint64_t now_ns)
{
    return r->is_over || now_ns >= max_u64(first_reset_end_ns(r), r->next_call_ns);
}
