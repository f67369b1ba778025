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
enum decide_mode {
    MODE_SEQUENCE, /* when it leads */
    MODE_MANUAL,   /* paused or stopped */
    MODE_SHUT_DOWN,
    MODE_HALT,  /* only of a leader: it stops its sequencer, also one that an operator has started */
    MODE_DRAIN, /* it starts no sequencer. One that runs goes on until another node can take over */
    MODE_COUNT
};

enum permit_status {
    PERMIT_STATUS_NONE,
    PERMIT_STATUS_GRANTABLE, /* op-node was seen on the consensus head in this term */
    PERMIT_STATUS_HELD,      /* consensus has been told */
    PERMIT_STATUS_COUNT
};

enum decide_action {
    DECIDE_NOTHING,
    DECIDE_START,             /* bring op-node to the consensus head, then start its sequencer */
    DECIDE_ADOPT,             /* the same for a sequencer that already runs */
    DECIDE_STOP,              /* also cancels a start */
    DECIDE_TRANSFER,          /* stop the sequencer if it runs, then transfer leadership to the target */
    DECIDE_PERMIT,            /* grant the permit that op-node has earned */
    DECIDE_START_ON_OWN_HEAD, /* start the sequencer on op-node's own head: see RECOVER_BY_OWN_HEAD_START */
    DECIDE_ACTION_COUNT
};

struct decide_input {
    uint64_t now_ns;
    enum leadership leadership;
    uint64_t leadership_since_ns;
    enum decide_mode mode;
    enum sequencer_state sequencer;
    enum wait_reason step; /* see struct doing */
    bool may_command;
    enum recovery_method recovery;
    bool must_stop; /* each further block of this leader's sequencer would do harm */
    enum permit_status permit;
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
