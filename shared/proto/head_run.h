/* How and when the consensus head has changed. Only consensus knows whether a block was committed just now or long ago,
 * and the supervisor may miss any number of changes between two looks at the shared page. The page therefore lists the
 * newest changes, with punctual blocks joined into runs. They serve only to measure stalls. */
#ifndef OC_SHARED_PROTO_HEAD_RUN_H
#define OC_SHARED_PROTO_HEAD_RUN_H

#include "shared/proto/chain_facts.h"

#define HEAD_RUNS_MAX 8

enum head_source {
    HEAD_SOURCE_NONE,
    HEAD_SOURCE_OWN,    /* This node has committed the blocks as the leader. */
    HEAD_SOURCE_LEADER, /* The current leader has. If this node was behind, that leader's report has the true time. */
    HEAD_SOURCE_OLD,    /* The blocks come from an earlier term, the stored log or a snapshot, at an unknown delay. */
    HEAD_SOURCE_MOVE,   /* A rewind or an adoption, which is a run by itself. */
};

/* Consecutive changes of one source and term, none of which came much later than a block time after the previous. */
struct head_run {
    uint64_t source;                  /* An enum head_source. */
    uint64_t term;                    /* The term of the log entries. */
    uint64_t first_index, last_index; /* Their indexes. */
    /* When they were applied, in CLOCK_MONOTONIC. For the stored log, that is when consensus started. */
    uint64_t first_ms, last_ms;
    uint64_t first_timestamp, last_timestamp; /* The blocks' timestamps, or 0 if unknown. */
    uint64_t first_number;
    struct block_id last;
};

/* The oldest run comes first, and unused ones at the beginning are all zero. */
struct head_runs {
    struct head_run at[HEAD_RUNS_MAX];
};

/* Adds a run of one change. */
static inline void head_runs_add(struct head_runs *runs, const struct head_run *change, uint64_t block_time_ms)
{
    struct head_run *newest = &runs->at[HEAD_RUNS_MAX - 1];
    /* A conductor that has just started only assumes a block time. Timestamps have whole seconds. */
    const uint64_t step_s = change->first_timestamp - newest->last_timestamp;
    if (step_s < block_time_ms / 1000)
        block_time_ms = step_s != 0 ? step_s * 1000 : 500;
    const bool is_punctual =
        change->source == HEAD_SOURCE_OLD || change->first_ms <= newest->last_ms + 3 * block_time_ms / 2;
    if (change->source == HEAD_SOURCE_MOVE || change->source != newest->source || change->term != newest->term ||
        !is_punctual) {
        memmove(runs->at, runs->at + 1, sizeof runs->at - sizeof runs->at[0]);
        *newest = *change;
        return;
    }
    newest->last_index = change->last_index;
    newest->last_ms = change->last_ms;
    newest->last_timestamp = change->last_timestamp;
    newest->last = change->last;
}

#endif
