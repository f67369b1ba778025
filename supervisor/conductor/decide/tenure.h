/* What a node remembers of its own terms as leader. Each node judges only itself, and reports the result. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_TENURE_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_TENURE_H

#include "supervisor/conductor/decide/assessment.h"

/* The current term, while this node leads. */
struct term {
    bool has_started;                       /* the sequencer has run */
    uint64_t from_ns;                       /* see struct assessment */
    uint64_t grace_ns;                      /* a recovery that makes progress may continue until then */
    uint64_t recovering_ns;                 /* the last time with ACTIVITY_RECOVERING */
    uint64_t building_ns;                   /* since when it has worked on the next block without an outage */
    uint64_t conditions;                    /* at the last decision */
    enum eligibility health;                /* likewise */
    uint64_t inherited_timeouts;            /* of earlier leaders, for the current block */
    struct deadline_state if_replaced;      /* the deadline that a successor would inherit */
    unsigned outranked;                     /* the criteria by which another voter is better */
    uint64_t outranked_ns[CRITERION_COUNT]; /* since when */
    unsigned transfer_criteria;             /* the criteria behind the automatic transfer in progress */
    unsigned failed_transfers;
    uint64_t urgent_retry_ns, planned_retry_ns;
    uint32_t failed_targets; /* bits by position in the membership */
};

struct tenure {
    struct term term;
    unsigned failures; /* consecutive terms that ended in a failover */
    uint64_t failed_ns;
    enum eligibility failed_as; /* its health when it failed in the current stall; ELIGIBILITY_UNREPORTED: it has not */
    uint64_t retry_ns;          /* the end of its backoff */
    uint64_t step_down_ns;      /* it does not step down again before then */
    uint64_t leaving_until_ns;  /* see COND_LEAVING */
    uint64_t suspected_term;    /* see struct failover_report */
    uint64_t leader_term;       /* the Raft term that `criteria` last saw */
    struct {
        unsigned transfers; /* planned transfers of this node that have not cured the fault for long */
        uint64_t faulty_ns; /* when the leader, whichever node that was, last had the fault or changed */
    } criteria[CRITERION_COUNT];
};

/* Events that extend a leader's deadlines, or end a penalty. */
enum tenure_event {
    TENURE_STARTED,       /* the sequencer runs for the first time in this term */
    TENURE_SUSPENDED,     /* this process did not run, so it cannot know what happened */
    TENURE_CHOSEN,        /* an operator resumed this node, or transferred leadership to it */
    TENURE_HEAD_REPLACED, /* consensus discarded blocks, or adopted a head */
    TENURE_REPAIRED,      /* op-node restarted or recovered */
    TENURE_RETRY,         /* an operator may have fixed a fault that no health check shows */
    TENURE_PROGRESSED,    /* a long recovery took a step */
};

void tenure_begin(struct tenure *t, uint64_t now_ns);
void tenure_end(struct tenure *t, uint64_t now_ns);
void tenure_note(struct tenure *t, enum tenure_event event, uint64_t now_ns);
/* Call this after each assessment. outranked: see struct failover. */
void tenure_update(struct tenure *t, const struct facts *f, const struct assessment *a, unsigned outranked);
/* position: of the target in the membership; CLUSTER_SERVERS_MAX if unknown. */
void tenure_note_failed_transfer(struct tenure *t, unsigned position, uint64_t now_ns);
/* This node gave up leadership without a sequencer to take over. */
void tenure_note_step_down(struct tenure *t, uint64_t now_ns);

/* COND_HELD_DOWN and COND_BACKOFF, if they apply to a node in that health. */
uint64_t tenure_penalty(const struct tenure *t, enum eligibility health, uint64_t now_ns);

#endif
