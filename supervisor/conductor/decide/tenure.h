/* A node's record of its own terms as leader, from which its deadlines and penalties follow. Each node assesses only
 * itself, and sends the result in its status report. The functions change only struct tenure.
 *
 *   hold-down    A leader that missed its hard deadline, or whose starts or blocks were rejected, ranks lower until
 *                the stall ends or the node is repaired.
 *   backoff      For the first part of the hold-down, the node ranks lower still, so that other voters try first.
 *   repetitions  Each planned transfer that does not cure a fault doubles the failover delay for that criterion.
 *   suspicion    A leader whose blocks did not reach the followers over P2P ranks lower until gossip has worked for
 *                a while, its op-node restarts, or an operator chooses it.
 */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_TENURE_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_TENURE_H

#include "supervisor/conductor/decide/assessment.h"

/* The state of the current term. It is meaningful only while this node leads. */
struct term {
    bool has_started;                       /* The sequencer has run in this term. */
    uint64_t from_ns;                       /* The time from which the leader's deadlines count. */
    uint64_t grace_ns;                      /* Until this time, a leader that is catching up does not time out. */
    uint64_t recovering_ns;                 /* When op-node was last resetting or catching up (ACTIVITY_RECOVERING). */
    uint64_t building_ns;                   /* Since when op-node has been continuously building the next block. */
    uint64_t conditions;                    /* The set of conditions at the last decision. */
    enum eligibility health;                /* The eligibility that this node's health allowed at the last decision. */
    uint64_t inherited_timeouts;            /* The number of earlier leaders that timed out on the current block. */
    struct deadline_state if_replaced;      /* The state of the progress deadline that a successor would inherit. */
    unsigned outranked;                     /* The CRITERION_BIT()s on which another voter is better. */
    uint64_t outranked_ns[CRITERION_COUNT]; /* Since when another voter has been better on each criterion. */
    unsigned transfer_criteria; /* The CRITERION_BIT()s that caused the automatic transfer in progress, or 0. */
    unsigned failed_transfers;
    /* The ends of the backoffs after a failed transfer, for an immediate transfer and for a planned one. */
    uint64_t urgent_retry_ns, planned_retry_ns;
    uint32_t failed_targets; /* The voters to which a transfer has failed, as bits by position in the membership. */
};

struct tenure {
    struct term term;
    unsigned failures;  /* The number of this node's consecutive terms that ended in a failover. */
    uint64_t failed_ns; /* The time of this node's last failure as leader. */
    /* The eligibility that this node's health allowed when it failed in the current stall, or ELIGIBILITY_UNREPORTED if
     * the node is not held down. */
    enum eligibility failed_as;
    uint64_t retry_ns;         /* The end of the backoff that follows this node's last failure as leader. */
    uint64_t step_down_ns;     /* The earliest time at which this node may step down as leader again. */
    uint64_t leaving_until_ns; /* Until this time, the node reports itself as ineligible (COND_LEAVING). */
    /* The term in which this leader's blocks failed to reach the followers, or 0. */
    uint64_t suspected_term;
    uint64_t leader_term; /* The Raft term at the last update of `criteria`, to detect a change of leader. */
    struct {
        /* The number of this node's planned transfers for this criterion that have not cured the fault. It returns to 0
         * once a leader has been free of the fault for LIMIT_LASTING_FAULT_MS. */
        unsigned transfers;
        uint64_t faulty_ns; /* When leadership last changed, or any leader last had a fault on the criterion. */
    } criteria[CRITERION_COUNT];
};

/* Occurrences that extend a leader's deadlines, or end a penalty such as a hold-down (see the top of this file). */
enum tenure_event {
    TENURE_STARTED,       /* The sequencer is running for the first time in this term. */
    TENURE_SUSPENDED,     /* The supervisor was suspended, so the elapsed time says nothing about the sequencer. */
    TENURE_CHOSEN,        /* An operator resumed this node, or transferred leadership to it. */
    TENURE_HEAD_REPLACED, /* Consensus discarded blocks or adopted a head. */
    TENURE_REPAIRED,      /* op-node restarted or recovered. */
    TENURE_RETRY,         /* An operator called resume, and may have fixed a fault that no health check shows. */
    TENURE_PROGRESSED,    /* A long recovery, such as a replay of many blocks, has made progress. */
};

void tenure_begin(struct tenure *t, uint64_t now_ns);
void tenure_end(struct tenure *t, uint64_t now_ns);
void tenure_note(struct tenure *t, enum tenure_event event, uint64_t now_ns);
/* Updates the state of the current term and this node's penalties. Call this after each assess(). `outranked` has the
 * CRITERION_BIT()s on which another voter ranks higher. */
void tenure_update(struct tenure *t, const struct facts *f, const struct assessment *a, unsigned outranked);
/* Starts the backoff after a failed transfer. `position` is the target's index in the membership, or
 * CLUSTER_SERVERS_MAX if the target is unknown. */
void tenure_note_failed_transfer(struct tenure *t, unsigned position, uint64_t now_ns);
/* Notes that this node gave up leadership without handing it to a node that can sequence. It either stepped down, or
 * transferred to a voter that only passes leadership on. */
void tenure_note_step_down(struct tenure *t, uint64_t now_ns);

/* Returns those of COND_HELD_DOWN and COND_BACKOFF that apply now. `health` is the eligibility that the node's current
 * health allows. */
uint64_t tenure_penalty(const struct tenure *t, enum eligibility health, uint64_t now_ns);

#endif
