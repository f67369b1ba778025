/* What the conductor should do next: a pure function of its state and the time. conductor.c carries it out.
 *
 * The eight (leader, healthy, active) cases of the Go op-conductor keep their meaning: a follower that sequences is
 * stopped, a healthy leader that does not sequence is started, an unhealthy leader hands over. Unlike there, a leader
 * hands over only when a voter may be able to sequence, handovers are rate-limited, and every wait has a deadline.
 */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_DECIDE_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_DECIDE_H

#include "shared/proto/message_bodies.h"
#include "supervisor/conductor/decide/choose_target.h"
#include "supervisor/conductor/decide/course.h"
#include "supervisor/conductor/sequencer/sequencer_states.h"

#include <stdbool.h>
#include <stdint.h>

#define DECIDE_NEVER UINT64_MAX

/* After a node gave leadership away without an operator's request, it does not count as ready for this long. If it wins
 * leadership again, it keeps it for the rest of this time, unless a block was committed in between. */
#define DECIDE_HOLD_DOWN_NS UINT64_C(5000000000)
/* How long a new leader waits for its first health check. */
#define DECIDE_FIRST_CHECK_NS UINT64_C(3000000000)
/* How long a leader's sequencer may keep running after its consensus worker ended, while no other leader is known. */
#define DECIDE_REJOIN_NS UINT64_C(2000000000)
/* When no voter is ready, an unhealthy leader keeps leadership if the head has moved within this time. */
#define DECIDE_PROGRESS_NS UINT64_C(10000000000)
/* How long after a start or an adoption bad health is ignored; at least two health checks. The first checks still see
 * the old head. This does not excuse an op-node or an execution client that is gone or hangs. */
#define DECIDE_GRACE_NS UINT64_C(2000000000)
/* A new leader whose start has failed hands over to a ready voter after this time. A leader that an operator chose gets
 * this time to start even if it is not ready. */
#define DECIDE_START_BUDGET_NS UINT64_C(2000000000)
/* After this many failed starts, a leader hands over even to a voter that may not be ready. */
#define DECIDE_START_FAILURES 3

/* If op-node does not reach the consensus head, and the head has not moved for this long, another voter gets
 * leadership. This is longer than consensus waits before it adopts a head that a majority reports. */
#define DECIDE_STRANDED_NS UINT64_C(12000000000)

/* This node's view of who leads. */
enum decide_standing {
    STANDING_OUTSIDER, /* nobody is known to lead, and this node has not led */
    STANDING_FOLLOWER, /* another node leads */
    STANDING_DEPOSED,  /* this node led last, and nobody is known to lead now */
    STANDING_CUT_OFF,  /* as DEPOSED, but only because its consensus worker ended */
    STANDING_LEADER,
    STANDING_NAMED, /* leads because an operator transferred leadership to this node */
    STANDING_COUNT
};

/* What this node is meant to do. */
enum decide_order {
    ORDER_SEQUENCE,    /* when it leads */
    ORDER_PAUSE,       /* paused or stopped */
    ORDER_NEW_CLUSTER, /* paused or stopped in a new cluster that no other node has led */
    ORDER_SHUT_DOWN,
    ORDER_COUNT
};

/* What can make this node ready again. */
enum decide_remedy {
    REMEDY_TIME,  /* it is slow or behind, and may recover */
    REMEDY_START, /* only its head is old, and consensus has the missing blocks */
    REMEDY_NONE,  /* op-node or its execution client is gone or hangs, or rpcd is down or keeps crashing */
    REMEDY_COUNT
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
    enum decide_standing standing;
    uint64_t standing_since_ns; /* when this node last won or lost leadership */
    enum decide_order order;
    bool healthd_up; /* and op-node is ours. Else it gets no commands */
    enum course_way way;
    /* Never "paused" or "stopped" (see `order`). READY_NODE_DOWN although `sequencer` is not DOWN: no answer. */
    enum ready_reason reason;
    enum decide_remedy remedy;
    enum sequencer_state sequencer;
    enum sequencer_work work;
    uint64_t work_deadline_ns;
    enum decide_permit permit;
    uint64_t not_before_ns[DECIDE_ACTION_COUNT]; /* the earliest time of each action */
    unsigned start_failures;                     /* in a row, in this term */
    bool is_ahead;                               /* at the last start, op-node was above the consensus head */
    uint64_t grace_until_ns;                     /* see DECIDE_GRACE_NS */
    uint64_t progress_ns;   /* when the consensus head last moved, leadership was won or the sequencer started */
    uint64_t head_moved_ns; /* when the consensus head last moved */
    uint64_t node_moved_ns; /* when op-node's own head last rose */
    enum choose_class target;
    bool is_target_ahead; /* of the consensus head */
};

struct decide_output {
    enum decide_action action;
    const char *why;  /* for the log; "" with DECIDE_NOTHING */
    uint64_t wake_ns; /* when to decide again without an event; DECIDE_NEVER: not at all */
};

struct decide_output decide_next(const struct decide_input *in);

/* The delay before the next try: 100 ms after the first failure, doubled with each further one, at most `max_ms`. */
uint64_t decide_backoff_ms(unsigned failures, uint64_t max_ms);

#endif
