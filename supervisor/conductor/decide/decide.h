/* Decides the conductor's next action, or the reason to wait. The decision is a function of its input alone, and has no
 * side effects.
 *
 * The eight (leader, healthy, active) cases of the Go op-conductor keep their meaning: a follower's sequencer is
 * stopped, a leader's sequencer is started, and an unhealthy leader transfers leadership. Unlike in the Go
 * op-conductor, a leader transfers only to a voter that ranks higher (see failover.h).
 *
 * A leader can also accept a sequencer that is already running: it checks that op-node is on the consensus head, and
 * grants the commit permit without restarting the sequencer. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_DECIDE_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_DECIDE_H

#include "supervisor/conductor/decide/failover.h"

#define DECIDE_NEVER UINT64_MAX

/* The mode in which operators' commands have put this node. */
enum decide_mode {
    MODE_SEQUENCE, /* The normal mode: this node sequences whenever it leads. */
    MODE_MANUAL,   /* The conductor is paused or stopped, so it neither starts nor stops the sequencer. */
    MODE_SHUT_DOWN,
    MODE_HALT,  /* This node leads during an ordered halt. It stops its sequencer, even one that an operator started. */
    MODE_DRAIN, /* This node starts no sequencer. A running one continues until another node can take over. */
    MODE_REPLICA, /* This node leads although it is a replica. It stops any sequencer, and transfers leadership. */
    MODE_COUNT
};

enum permit_status {
    PERMIT_STATUS_NONE,
    PERMIT_STATUS_GRANTABLE, /* A health check in this term found op-node sequencing on the consensus head. */
    PERMIT_STATUS_HELD,      /* The commit permit has been sent to consensus. */
    PERMIT_STATUS_COUNT
};

enum decide_action {
    DECIDE_NOTHING,
    DECIDE_START,          /* Replay blocks until op-node is on the consensus head, then start its sequencer. */
    DECIDE_ACCEPT_RUNNING, /* Accept a sequencer that is already running, after replaying any blocks that it lacks. */
    DECIDE_STOP,           /* Stop the sequencer, and cancel a start that is in progress. */
    DECIDE_TRANSFER,       /* Stop the sequencer if it runs, then transfer leadership to the failover target. */
    DECIDE_PERMIT,         /* Grant the commit permit (see sequencer/commit_permit.h). */
    DECIDE_START_ON_OWN_HEAD, /* Start the sequencer on op-node's own head, to make op-node check L1 again. */
    DECIDE_ACTION_COUNT
};

struct decide_input {
    uint64_t now_ns;
    enum leadership leadership;
    uint64_t leadership_since_ns;
    enum decide_mode mode;
    enum sequencer_state sequencer;
    enum wait_reason step; /* What the sequencer operation in progress waits for, or WAIT_NONE if there is none. */
    bool may_command;
    enum recovery_method recovery;
    bool must_stop;          /* This leader's sequencer must be stopped, because each further block would do harm. */
    bool lacks_recover_mode; /* The sequencer must be started again in recover mode (sequencer/recover_mode.h). */
    enum permit_status permit;
    /* `start` says what to wait for before starting the sequencer or accepting one that already runs. `stop` says what
     * to wait for before stopping it. */
    struct wait start, stop;
    struct wait block;        /* The wait reason while the sequencer runs, and the deadline for its next block. */
    struct failover failover; /* Whether and when to transfer leadership. It is set only on a leader. */
};

struct decide_output {
    enum decide_action action;
    const char *why; /* The reason for the log, or "" with DECIDE_NOTHING. */
    /* For DECIDE_NOTHING, this holds the wait reason, and the time of the next decision if no input arrives earlier (or
     * DECIDE_NEVER). */
    struct wait wait;
};

struct decide_output decide_next(const struct decide_input *in);

/* ---- decide_input.c ---- */

struct decide_input decide_gather_input(const struct situation *s, const struct assessment *a);

#endif
