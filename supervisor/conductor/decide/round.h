/* The rounds of failover. docs/reference/failover.md states the rule for operators:
 *
 *   While users get no timely blocks, each eligible voter gets one attempt, the best-ranked first. If none helps, the
 *   voter that did best leads for a backoff, and then a new round begins.
 *
 * The order of the attempts and the choice of the best voter need no code here. Each voter reports how its attempt
 * failed (attempt.h), and that result is part of its rank. A leader that fails is therefore outranked by each voter
 * that has not tried yet, and then by one that did better. This file decides when a round ends, which makes all members
 * forget their results:
 *
 *   1. An attempt has helped. The next round, if there ever is one, starts again with the shortest backoff.
 *   2. The backoff is over. It counts the time for which a voter leads although its attempt has failed.
 *   3. The attempts have taken so long that a voter which has failed is due for its next one.
 *
 * A round is only a number (struct round_id), which members exchange in their status reports. The newest one wins. Any
 * member may raise it. In particular, each voter whose attempt has failed times the backoff itself, so its result
 * expires even if the leader restarts, changes again and again, or runs a release without rounds. Rounds are not in the
 * Raft log, and members may briefly disagree. That is safe, because rounds only decide who leads. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_ROUND_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_ROUND_H

#include "supervisor/conductor/decide/ranking.h"
#include "supervisor/conductor/observe/facts.h"

/* This node's observations of the current round. */
struct round {
    uint64_t number;              /* The round that `waited_ns` belongs to. */
    uint64_t waited_ns;           /* How much of the backoff has passed. */
    uint64_t slow_waited_ns;      /* The value of `waited_ns` when the leader's result was last ATTEMPT_SLOW. */
    uint64_t updated_ns;          /* When round_update() was last called. */
    uint64_t steady_ns, block_ns; /* The values of these fields of struct progress at that call. */
    bool has_unpublished;         /* An attempt in this round has published nothing. */
    bool has_stall;               /* An attempt in this round has stalled, or ended even worse. */
    bool has_changed;             /* This follower has changed visibly since its attempt published nothing. */
    bool is_under_way;            /* A voter's attempt has failed in this round. */
    bool is_attempting;           /* There is a leader, and its attempt has not failed. */
    uint64_t attempted_ns;        /* How long that has been so in this round. */
    uint64_t own_failure_ns;      /* How long this round had lasted when this node's attempt failed. */
    /* How long this round had lasted at the last block that was young enough for gossip. */
    uint64_t fresh_block_ns;
    /* Since when another voter has been ready for an attempt that a repair has earned it, or 0 if none is. */
    uint64_t repaired_ns;
};

enum round_outcome {
    ROUND_CONTINUES,
    ROUND_HELPED, /* Users get timely blocks. This is also the outcome of each block on a healthy chain. */
    ROUND_FAILED, /* The backoff is over. */
};

struct round_step {
    enum round_outcome outcome;
    struct round_id next; /* The round that the cluster is in from now on. */
    /* A block has just been committed, the head is not stale, and a follower receives the blocks, if any could.
     * The round can go on all the same, as on a chain that is only beginning to fall behind. */
    bool has_timely_block;
    /* With ROUND_HELPED: whether a follower receives the leader's blocks, and whether the chain still catches up. */
    bool is_received, is_head_stale;
};

/* Advances the backoff, and returns whether the round has ended. `own` is the result of this node's attempt. */
struct round_step round_update(struct round *r, const struct facts *f, enum attempt_result own);

/* Notes that this node passes the check of its safe head again. That is no repair, because a late batch has this effect
 * on all nodes, again and again. But it is a visible change, so a round that rests on this follower's word may end. */
void round_note_fresh_safe_head(struct round *r, const struct facts *f, enum attempt_result own);

/* Returns the time from which a repaired voter may interrupt the leader's attempt, or UINT64_MAX if no such voter is
 * ready. That is not at once, for this reason: a slow block makes a follower fail a health check, the follower finishes
 * importing it and so seems repaired, and the leader finishes a moment later. */
static inline uint64_t round_repaired_turn_ns(const struct round *r)
{
    return r->repaired_ns != 0 ? r->repaired_ns + LIMIT_REPAIRED_WAIT_MS * MS_NS : UINT64_MAX;
}

/* Returns whether a leader that loses leadership without a block has failed an attempt. That must hold in a long stall
 * even before any result. Leaders that wait for proof of an L1 reorg, or that cannot commit their first entry, are gone
 * before any deadline. No round would begin, and they would take turns forever. */
bool round_is_outage(const struct round *r, const struct facts *f);

/* Returns whether the other members' reports show a failed attempt in this outage. */
bool round_has_failed_attempts(const struct facts *f);

/* Returns the backoff after attempts whose best result was `result`. `last_ms` is the previous backoff, or 0. */
uint64_t round_next_backoff_ms(uint64_t last_ms, enum attempt_result result);

#endif
