/* A ring buffer of the latest commits that rpcd has answered, for the latency plot on the status page. */
#ifndef OC_RPCD_STATUS_COMMIT_HISTORY_H
#define OC_RPCD_STATUS_COMMIT_HISTORY_H

#include "rpcd/status/text_buffer.h"

#include <stdbool.h>
#include <stdint.h>

#define COMMIT_HISTORY_MAX 300

struct answered_commit {
    uint64_t number;  /* The block's number. */
    uint64_t wall_ms; /* When rpcd answered the commit. */
    uint64_t took_us; /* The time from the request's first byte to the answer. */
    bool ok;
};

struct commit_history {
    uint64_t count; /* The number of commits answered since rpcd started. */
    struct answered_commit commits[COMMIT_HISTORY_MAX];
};

void commit_history_add(struct commit_history *h, uint64_t number, uint64_t wall_ms, uint64_t took_us, bool ok);
/* Writes the commits as [[block number, wall_ms, took_us, ok], …], oldest first. If `since` is not NULL, each row
 * begins with the commit's sequence number, which counts from 1, and only the commits after *since are written. */
void commit_history_put_json(const struct commit_history *h, const uint64_t *since, struct text *out);

#endif
