/* The one ranking of nodes as leaders. Every node ranks itself and the others by it, from the same records: a leader to
 * find a transfer target, and a follower to know whether it goes first in an election. Pure.
 *
 * It only compares. So a fault that all nodes share changes nothing. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_RANKING_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_RANKING_H

#include "shared/shm/page_contents.h"

#include <stdbool.h>
#include <stdint.h>

/* What nodes are compared by, most important first. */
enum criterion {
    CRITERION_ELIGIBILITY, /* see enum eligibility */
    CRITERION_PUBLISHING,  /* its blocks did not reach the followers over P2P */
    CRITERION_CHECKS,      /* how many health checks fail that are not named below */
    CRITERION_HEAD,        /* it is current or catching up, or it is behind, or on other blocks */
    CRITERION_L1,          /* its L1 head is far behind that of another voter */
    CRITERION_SAFE,        /* its safe head is old, and that of another voter is higher and not old */
    CRITERION_BUILDER,     /* healthy, partial, unhealthy */
    CRITERION_DISK,        /* too slow for the election timeout */
    CRITERION_COUNT
};

#define CRITERION_BIT(criterion) (1U << (criterion))

/* Whether op-node is on blocks that consensus does not have. */
enum divergence { DIVERGENCE_NONE, DIVERGENCE_BRANCH, DIVERGENCE_AHEAD };

struct rank {
    enum eligibility eligibility;
    uint64_t faults[CRITERION_COUNT]; /* lower is better */
    enum divergence divergence;
    /* These choose among equals, but are no reason to hand over: */
    bool is_deriving;     /* after a restart, op-node follows the head but builds nothing until it has reread L1 */
    uint64_t clock_error; /* in multiples of LIMIT_FUTURE_MS, which is more than the age of a report */
    unsigned failures;
    uint64_t priority;
    uint64_t distance; /* of its head from that of consensus */
};

/* What ranks are measured against. */
struct rank_baseline {
    const struct page_consensus *page;
    uint64_t ahead_of;          /* the head, or UINT64_MAX on a follower, where gossip may be faster than consensus */
    unsigned sequencers;        /* the number of candidates that may be able to build */
    uint64_t l1_timestamp;      /* the newest of any voter */
    uint64_t current_l1;        /* likewise */
    uint64_t safe_number;       /* likewise */
    uint64_t fresh_safe_number; /* of any voter that does not find it old */
    uint64_t wall_ms;           /* the median of the members' clocks */
    uint64_t disk_max_ms;
    uint64_t min_safe_head; /* an op-node with a lower safe head builds nothing (safe_lag.h) */
};

/* Whether it is a voter that could take over leadership now. */
bool rank_is_reachable(const struct page_server *s);
/* Whether it is also neither paused nor drained. */
bool rank_is_candidate(const struct page_server *s);
struct rank_baseline rank_baseline_of(const struct page_consensus *page, bool leads,
                                      const struct base_intervals *intervals);
struct rank rank_of(const struct msg_status_report *report, const struct rank_baseline *baseline);
/* The criteria on which `a` is better, as bits. 0: it is no better on the whole. Flaws count only between nodes that
 * are fully able: among the others, they do not tell who would build. */
unsigned rank_outranks(const struct rank *a, const struct rank *b);

/* Whom a search leaves out. */
struct rank_filter {
    const char *self_id, *other_id; /* other_id may be empty */
    enum divergence tolerated;
    uint32_t failed_targets; /* transfers to them have failed, so they come last among the equally able */
};

/* The best voter that is heard, and may be able to build. NULL: there is none. */
const struct page_server *rank_find_best(const struct rank_baseline *baseline, const struct rank_filter *filter,
                                         struct rank *ret_rank);

#endif
