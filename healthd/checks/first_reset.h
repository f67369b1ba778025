/* Decides when a client with QUIRK_RESTARTS_RESET may be asked for its sequencer's state. This module does no I/O.
 *
 * After its start, base-consensus resets its engine twice, and each reset reads every block above the safe head. Its
 * sequencer builds nothing until the second reset has ended. An admin call before then makes the sequencer queue
 * another reset and wait for that one instead. If calls come more often than resets end, it never builds a block.
 *
 * No RPC reports the end of the wait, so it is first estimated and later proved:
 *
 * 1. The sync status has no safe head until the first reset has ended, which shows how long a reset takes. The reset is
 *    "under way" until the queued ones have had that time too. Meanwhile no health check makes an admin call, and the
 *    node is not ready. The queued ones include those of calls that came just before the first status without a safe
 *    head. For example, the leader's client restarts, and a retried stop reaches it before the next health check.
 * 2. The estimate may be too short, or healthd may have started too late to see step 1. Further calls therefore come
 *    at doubling intervals, so that resets of any length can end.
 * 3. The engine handles resets and blocks in order. Once it has imported a block that is newer than the last admin
 *    call, the wait is over, and admin calls are harmless. */
#ifndef OC_HEALTHD_CHECKS_FIRST_RESET_H
#define OC_HEALTHD_CHECKS_FIRST_RESET_H

#include "healthd/rpc/node_status.h"

/* All zero describes a client about which nothing is known. */
struct first_reset {
    bool is_over;
    uint64_t began_ns;   /* When a status first lacked a safe head, or 0 if none has. */
    uint64_t ended_ns;   /* When a status had a safe head again, or 0 if none has since. */
    unsigned calls;      /* The admin calls that were made while the reset was under way. */
    unsigned late_calls; /* The rounds of admin calls since then. */
    /* The admin calls since the last status. If the next one shows a new client, they count as `calls`. */
    unsigned calls_since_status;
    uint64_t next_call_ns;
    uint64_t queued_wall_s;      /* The last time at which the sequencer may have queued a reset. */
    struct block_id queued_head; /* The client's unsafe head at the last admin call, if known. */
};

struct first_reset_time {
    uint64_t now_ns, wall_s;
};

void first_reset_note_status(struct first_reset *r, const struct node_status *status, bool is_sequencing,
                             uint64_t block_time_ms, struct first_reset_time time);
/* Notes `count` concurrent admin calls that may have reached the client, whose unsafe head is `head`. */
void first_reset_note_calls(struct first_reset *r, unsigned count, const struct block_id *head,
                            struct first_reset_time time);
/* Allows one call before its interval has passed, because somebody needs to know the sequencer's state now. */
void first_reset_allow_call(struct first_reset *r);

/* Returns until when the reset is under way: 0 if it is over, or UINT64_MAX while there is no estimate. */
uint64_t first_reset_end_ns(const struct first_reset *r);
bool first_reset_permits_call(const struct first_reset *r, uint64_t now_ns);

#endif
