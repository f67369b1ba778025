/* What the conductor does next, or the reason why it waits: a pure function of the situation and the time.
 *
 * The eight (leader, healthy, active) cases of the Go op-conductor keep their meaning: a follower that sequences is
 * stopped, a leader that does not sequence is started, an unhealthy leader hands over. Unlike there, it hands over only
 * to a better voter (failover.h). */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_DECIDE_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_DECIDE_H

#include "supervisor/conductor/decide/failover.h"

#define DECIDE_NEVER UINT64_MAX

/* What this node is meant to do. */
enum decide_order {
    ORDER_SEQUENCE, /* when it leads */
    ORDER_PAUSE,    /* paused or stopped */
    ORDER_SHUT_DOWN,
    ORDER_HALT,  /* only of a leader: it stops its sequencer, also one that an operator has started */
    ORDER_DRAIN, /* it starts no sequencer. One that runs goes on until another node can take over */
    ORDER_COUNT
};

enum decide_permit {
    NO_PERMIT,
    PERMIT_EARNED, /* op-node was seen on the consensus head in this term */
    PERMIT_GIVEN,  /* consensus has been told */
    DECIDE_PERMIT_COUNT
};

enum decide_action {
    DECIDE_NOTHING,
    DECIDE_START,    /* bring op-node to the consensus head, then start its sequencer */
    DECIDE_ADOPT,    /* the same for a sequencer that already runs */
    DECIDE_STOP,     /* also cancels a start */
    DECIDE_TRANSFER, /* stop the sequencer if it runs, then transfer leadership to the target */
    DECIDE_PERMIT,   /* grant the permit that op-node has earned */
    DECIDE_RESTART,  /* start the sequencer on op-node's own head: see WAY_OWN_HEAD */
    DECIDE_ACTION_COUNT
};

struct decide_input {
    uint64_t now_ns;
    enum standing standing;
    uint64_t standing_since_ns;
    enum decide_order order;
    enum sequencer_state sequencer;
    enum wait_reason step; /* see struct doing */
    bool may_command;
    enum course_way way;
    bool must_stop; /* each further block of this leader's sequencer would do harm */
    enum decide_permit permit;
    struct wait start, stop;  /* what a start or an adoption must wait for, and a stop */
    struct wait block;        /* what a running sequencer waits for, and when that may change */
    struct failover failover; /* only of a leader */
};

struct decide_output {
    enum decide_action action;
    const char *why;  /* for the log; "" with DECIDE_NOTHING */
    struct wait wait; /* with DECIDE_NOTHING. until_ns: when to decide again without an event, or DECIDE_NEVER */
};

struct decide_output decide_next(const struct decide_input *in);

/* ---- decide_input.c ---- */

struct decide_input decide_gather_input(const struct situation *s, const struct assessment *a);

#endif
