/* Finds the records of a period that are missing. Only the member that leads records a stall or a hole, so a period
 * without lines proves nothing unless the records of each sequencer are there, from its first block to its last. */
#ifndef OC_RPCD_HISTORY_COVERAGE_H
#define OC_RPCD_HISTORY_COVERAGE_H

#include "rpcd/history/merge.h"
#include "rpcd/history/present.h"

/* The members, and as many former members. */
#define COVERAGE_MISSING_MAX (2 * CLUSTER_SERVERS_MAX)

struct history_period {
    uint64_t since_ms, until_ms;
};

struct missing_records {
    const char *node;
    const char *why;    /* The rest of a sentence that begins with the member's name. */
    uint64_t before_ms; /* The records are missing only before this time, or 0. */
};

struct coverage {
    uint64_t begin_ms; /* The beginning of the period, or of the oldest records if that is later. */
    bool lacks_records;
    bool has_run_unseen;      /* The chain ran in the period before this cluster took it over. */
    bool has_had_old_release; /* All members ran 0.6.0, which recorded only the sequencers. */
    bool has_had_go;          /* The Go op-conductor was in charge. */
    struct missing_records missing[COVERAGE_MISSING_MAX];
    unsigned missing_count;
};

void coverage_find(const struct merged_history *h, const struct history_present *present, struct history_period period,
                   struct coverage *ret);

#endif
