/* Compares the members' rollup configs, and finds out who is ready for the next hard fork, for the status and the
 * metrics. A member takes part if its status report is recent, and its op-node follows the cluster's chain and has told
 * its config. All functions are pure. */
#ifndef OC_RPCD_STATUS_FORK_OUTLOOK_H
#define OC_RPCD_STATUS_FORK_OUTLOOK_H

#include "shared/shm/page_contents.h"

#define ROLLUP_DIFFERENCES_MAX 8

/* A fork or another field for which the members have different values. */
struct rollup_difference {
    const char *fork;        /* The fork's name, which points into the page, or NULL for another field. */
    enum rollup_field field; /* Valid without `fork`. */
    /* From when some sequencers apply the fork and others do not. It is FORK_NEVER for another field, if only replicas
     * differ, and for a fork that all sequencers have activated by now, although at different times. */
    uint64_t deadline_s;
};

struct rollup_differences {
    unsigned count;
    struct rollup_difference of[ROLLUP_DIFFERENCES_MAX]; /* The earliest deadline comes first. */
};

/* Returns the member's rules, or NULL if it does not take part. */
const struct rollup_rules *fork_outlook_rules(const struct page_consensus *c, const struct page_server *member);
void fork_outlook_find_differences(const struct page_consensus *c, uint64_t now_s, struct rollup_differences *ret);
/* Returns the next fork that any member's op-node schedules, or NULL. The result points into the page. */
const struct hard_fork *fork_outlook_next(const struct page_consensus *c, uint64_t now_s);
/* Returns the newest fork that is active, or NULL. */
const struct hard_fork *fork_outlook_last(const struct page_consensus *c, uint64_t now_s);
enum fork_readiness fork_outlook_readiness(const struct page_consensus *c, const struct page_server *member,
                                           const struct hard_fork *next);

#endif
