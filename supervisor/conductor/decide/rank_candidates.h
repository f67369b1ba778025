/* Ranks nodes by their suitability as leader. Every node ranks itself and the others with these functions, from the
 * same status reports. A leader uses the ranks to find a transfer target (failover.h), and a follower to decide whether
 * it campaigns early or late (status_report.c). The functions have no side effects.
 *
 * A rank has three parts. The first is the node's degree of eligibility (enum eligibility), such as "cannot sequence",
 * "may be able to sequence after a delay" or "full". The table in conditions.c determines it. The second is the result
 * of its attempt in the current round (failover_round.h). The third is a list of lesser faults in order of importance
 * (enum criterion), such as failing health checks, a lagging L1 or a slow disk.
 *
 * rank_outranks() decides whether a transfer is justified:
 *   1. The node with the higher degree of eligibility wins, except that a failed attempt never displaces a leader
 *      which may still succeed in its own.
 *   2. If either node's attempt has failed, the better result wins. No result is the best one.
 *   3. Otherwise, between two nodes with full eligibility, the most important criterion on which they differ decides,
 *      unless the healthier node has failed more recently in this outage.
 *
 * rank_find_best() chooses the target. It considers the reachable voters that are neither paused, drained nor
 * ineligible, and sorts them by:
 *   1. the degree of eligibility;
 *   2. whether a transfer to the voter has just failed, or it reaches no quorum, and then whether its log lags;
 *   3. the highest unsafe head, only while the cluster has no consensus head;
 *   4. the result of its attempt in this round;
 *   5. the oldest turn in this outage, where none is the oldest;
 *   6. the lesser faults;
 *   7. as tie-breakers: a correct clock, derivation that has caught up, fewer failures as leader, --raft.priority, the
 *      distance of the unsafe head from the consensus head, and finally the name.
 *
 * Ranks are only ever compared with each other, so a lesser fault that all nodes share changes nothing. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_RANK_CANDIDATES_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_RANK_CANDIDATES_H

#include "shared/base/time_limits.h"
#include "supervisor/conductor/observe/cluster.h"

#include <stdbool.h>
#include <stdint.h>

/* The criteria by which voters are ranked, most important first. Each comment names the fault that lowers the rank. */
enum criterion {
    CRITERION_ELIGIBILITY, /* The node's eligibility is lower. */
    CRITERION_ATTEMPT,     /* The node's attempt in the current round has a worse result. */
    CRITERION_CHECKS,      /* More health checks fail, apart from those that the criteria below cover. */
    CRITERION_HEAD,        /* The unsafe head is stale and lags the consensus head or, worse, has diverged. */
    CRITERION_L1,          /* The node's L1 head is far behind that of another voter. */
    CRITERION_SAFE,        /* The safe head is stale, and another voter has a higher one that is not stale. */
    CRITERION_BUILDER,     /* rollup-boost is partially healthy or, worse, unhealthy. */
    CRITERION_DISK,        /* The node's disk is too slow for the election timeout. */
    CRITERION_COUNT
};

#define CRITERION_BIT(criterion) (1U << (criterion))

/* Whether a node's op-node is on blocks outside the committed chain: on another branch, or above the consensus head. */
enum divergence { DIVERGENCE_NONE, DIVERGENCE_BRANCH, DIVERGENCE_AHEAD };

struct rank {
    enum eligibility eligibility;
    enum eligibility without_hold_down; /* What `eligibility` will be when the round has ended. */
    uint64_t faults[CRITERION_COUNT];   /* The severity of the node's fault on each criterion, or 0 for no fault. */
    enum divergence divergence;
    uint64_t attempt_term, pace_ms; /* See struct attempt_report. */
    /* The remaining fields break ties between transfer targets, but never justify a transfer. */
    bool is_deriving; /* op-node is rereading L1 after a restart. It follows the head but cannot build yet. */
    /* The distance of the node's clock from the members' median clock, divided by LIMIT_FUTURE_MS and rounded down. The
     * node's time comes from its status report, so even a correct clock seems behind by the report's age. That age is
     * always below LIMIT_FUTURE_MS, so a correct clock gives 0. */
    uint64_t clock_error;
    unsigned failures; /* The number of the node's consecutive terms that ended in a failover. */
    uint64_t priority;
    uint64_t distance; /* The number of blocks between op-node's unsafe head and the consensus head. */
};

/* The cluster-wide values with which each node's status report is compared. A "possible sequencer" is a voter that
 * passes rank_is_candidate() and reports an eligibility above ELIGIBILITY_NONE. */
struct rank_baseline {
    const struct page_consensus *page;
    /* A voter whose unsafe head is above this block number counts as diverged. When this node leads, the number is that
     * of the consensus head. Otherwise it is UINT64_MAX, because gossip can deliver a block before a follower learns of
     * its commit. */
    uint64_t ahead_of;
    uint64_t round;             /* The number of the current round. Results from earlier rounds no longer count. */
    uint32_t spent_voters;      /* See cluster_list_spent_voters(). */
    bool is_unpublished;        /* This node leads, and no follower receives its blocks over P2P. */
    bool is_stalled;            /* This node leads, and its attempt has ended without a block. */
    uint64_t unsafe_number;     /* The highest unsafe head of any possible sequencer. */
    uint64_t l1_timestamp;      /* The timestamp of the newest L1 head of any possible sequencer. */
    uint64_t current_l1;        /* The highest L1 block that any possible sequencer's derivation has reached. */
    uint64_t safe_number;       /* The highest safe head of any possible sequencer. */
    uint64_t fresh_safe_number; /* The highest safe head of the possible sequencers whose safe head is not stale. */
    uint64_t wall_ms;           /* The median of the members' clocks. */
    uint64_t disk_max_ms;
    uint64_t min_safe_head; /* An op-node with a lower safe head is at --sequencer.max-safe-lag, and builds nothing. */
};

/* Returns whether `s` is a reachable voter with a current status report. If this node leads, `s` must also have
 * answered one of this node's Raft messages in the current term. */
bool rank_is_reachable(const struct page_server *s);
/* Returns whether `s` passes rank_is_reachable() and is neither paused nor drained. */
bool rank_is_candidate(const struct page_server *s);
/* Returns the other members that do not pass rank_is_reachable(), as bits by position in the membership. */
uint32_t rank_unreachable_members(const struct known_cluster *k);
/* Returns whether only another voter reaches a possible sequencer that has made no attempt in this round. */
bool rank_has_untried_voter_out_of_reach(const struct known_cluster *k);
struct rank_baseline rank_baseline_of(const struct page_consensus *page, bool leads,
                                      const struct base_intervals *intervals);
struct rank rank_of(const struct msg_status_report *report, const struct rank_baseline *baseline);
/* If `a` outranks `b`, returns the CRITERION_BIT()s on which `a` is better. Otherwise returns 0. The lesser
 * faults count only if both nodes are fully eligible. Between less eligible nodes, those criteria do not show
 * which node is more likely to be able to build a block. */
unsigned rank_outranks(const struct rank *a, const struct rank *b);
/* Returns whether both nodes await an attempt, and that of `a` comes first because `b` has failed more recently. That
 * justifies no transfer, but it goes before --raft.priority in an election. */
bool rank_has_earlier_turn(const struct rank *a, const struct rank *b);

/* The voters that rank_find_best() skips or ranks lower. */
struct rank_filter {
    const char *self_id, *other_id; /* The names of the voters to skip. other_id may be "". */
    enum divergence tolerated;      /* Voters whose divergence comes later in the enum than this one are skipped. */
    /* The voters to which a transfer has failed, as bits by position in the membership. They come last among equally
     * eligible voters. */
    uint32_t failed_targets;
    /* If this is not NULL, voters that do not outrank it are skipped, and so are those that reach no quorum. */
    const struct rank *to_outrank;
};

/* Returns the best reachable voter that might be able to build, and stores its rank in `ret_rank`. If there is none,
 * this returns NULL and stores an all-zero rank, which outranks no node. */
const struct page_server *rank_find_best(const struct rank_baseline *baseline, const struct rank_filter *filter,
                                         struct rank *ret_rank);

#endif
