/* Measures a member's log lag: how long ago the oldest entry that it lacks was committed. The lag is a time and not a
 * number of entries, because it says how long a commit would wait if the quorum came to depend on that member. Entries
 * are committed by a quorum, so a quorum never lags.
 *
 * Every server notes when it learns of commits, by its own monotonic clock, so a new leader knows at once how far each
 * member lags. A server learns of a commit no earlier than it happens, so the result is never too high. */
#ifndef OC_CONSENSUS_RULES_LOG_LAG_H
#define OC_CONSENSUS_RULES_LOG_LAG_H

#include <stdint.h>

#define COMMIT_TIMES_MAX 256

/* Samples of the commit index, oldest first. Older samples are further apart, so that they reach back to the start of
 * the process. Initialize it with zeros. */
struct commit_times {
    struct commit_time {
        uint64_t index, at_ms;
    } samples[COMMIT_TIMES_MAX];
    unsigned count;
};

/* Notes the commit index. Call it several times a second. */
void log_lag_note_commit(struct commit_times *t, uint64_t commit_index, uint64_t now_ms);
/* Returns the log lag of a member that has the entries up to stored_index, or 0 if it lacks no committed entry. */
uint64_t log_lag_find_ms(const struct commit_times *t, uint64_t stored_index, uint64_t now_ms);

#endif
