/* The rounds of failover. docs/reference/failover.md states the rule for operators:
 *
 *   While users get no timely blocks, each eligible voter gets one attempt in turn. If none helps, the voter that did
 *   best leads for a backoff, and then a new round begins.
 *
 * The order of the attempts and the choice of the best voter need no code here. Each voter reports how its attempt
 * failed (failover_attempt.h), and that result is part of its rank. A leader that fails is therefore outranked by each
 * voter that has not tried yet, and then by one that did better. This file decides when a round ends, which makes all
 * members forget their results:
 *
 *   1. An attempt has helped. The next round, if there ever is one, starts again with the shortest backoff.
 *   2. The backoff is over. It counts the time for which a voter leads although its attempt has failed, and the
 *      time by which the attempts exceed LIMIT_ROUND_ATTEMPTS_MS.
 *
 * A round is only a number (struct round_id), which members exchange in their status reports. The newest one wins. Any
 * member may raise it. In particular, each voter whose attempt has failed times the backoff itself, so its result
 * expires even if the leader restarts, changes again and again, or runs a release without rounds. Rounds are not in the
 * Raft log, and members may briefly disagree. That is safe, because rounds only decide who leads. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_FAILOVER_ROUND_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_FAILOVER_ROUND_H

#include "supervisor/conductor/observe/facts.h"

/* This node's observations of the current round. */
struct round {
    uint64_t number;       /* The round that `waited_ns` belongs to. */
    uint64_t waited_ns;    /* How much of the backoff has passed. */
    uint64_t updated_ns;   /* When round_update() was last called. */
    uint64_t steady_ns;    /* The value of this field of struct progress at that call. */
    bool has_unpublished;  /* An attempt in this round has published nothing. */
    bool is_under_way;     /* A voter's attempt has failed in this round. */
    bool is_attempting;    /* There is a leader, and its attempt has not failed. */
    uint64_t attempted_ns; /* How long that has been so in this round, up to LIMIT_ROUND_ATTEMPTS_MS. */
};

enum round_outcome {
    ROUND_CONTINUES,
    ROUND_HELPED, /* Users get timely blocks. This is also the outcome of each block on a healthy chain. */
    ROUND_FAILED, /* The backoff is over. */
};

struct round_step {
    enum round_outcome outcome;
    struct round_id next; /* The round that the cluster is in from now on. */
};

/* Advances the backoff, and returns whether the round has ended. `own` is the result of this node's attempt. */
struct round_step round_update(struct round *r, const struct facts *f, enum attempt_result own);

/* Returns whether a leader that loses leadership without a block has failed an attempt. That must hold in a long stall
 * even before any result. Leaders that wait for proof of an L1 reorg, or that cannot commit their first entry, are gone
 * before any deadline. No round would begin, and they would take turns forever. */
bool round_is_outage(const struct round *r, const struct facts *f);

#endif
