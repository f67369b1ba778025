/* The newest commits that rpcd answered, for the plot on the status page. */
#ifndef OC_RPCD_STATUS_COMMIT_HISTORY_H
#define OC_RPCD_STATUS_COMMIT_HISTORY_H

#include "rpcd/status/text_buffer.h"

#include <stdbool.h>
#include <stdint.h>

#define COMMIT_HISTORY_MAX 300

struct answered_commit {
    uint64_t number;  /* of the block */
    uint64_t wall_ms; /* when rpcd answered */
    uint64_t took_us; /* from the first byte to the answer */
    bool ok;
};

struct commit_history {
    uint64_t count; /* of all commits since rpcd started */
    struct answered_commit commits[COMMIT_HISTORY_MAX];
};

void commit_history_add(struct commit_history *h, uint64_t number, uint64_t wall_ms, uint64_t took_us, bool ok);
/* Writes [[block number, wall_ms, took_us, ok], …], oldest first. With `since`: only the commits after that many, and
 * each begins with its sequence, which counts from 1. */
void commit_history_put_json(const struct commit_history *h, const uint64_t *since, struct text *out);

#endif
