/* What to do with an op-node that is not simply on the chain of consensus. Pure.
 *
 * Nothing here serves to find out whether L1 has reorganised by resetting op-node, and no time decides which blocks
 * stay. Times only decide who tries next. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_RECOVERY_ACTION_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_RECOVERY_ACTION_H

#include "supervisor/conductor/observe/facts.h"

enum recovery_method {
    RECOVER_BY_REPLAY,          /* give op-node the blocks that it lacks */
    RECOVER_BY_STOP_AND_REPLAY, /* the same, but stop its sequencer first: if they are dead, it would drop each before
                   its status shows it */
    RECOVER_BY_WAITING,         /* give it none, and start nothing */
    RECOVER_BY_OWN_HEAD_START,  /* start its sequencer anew where it stands: so it shows its origin, or leaves dead
                                   blocks */
    RECOVER_BY_COUNT
};

struct recovery_action_input {
    uint64_t now_ns;
    enum head_position position;
    uint64_t position_since_ns; /* since when, or since when this node leads if that is later */
    uint64_t rewound_ns;
    bool leads;
    bool sequences;
    bool is_at_rewind_target; /* it stands where it went back to */
    bool is_rewind_outdated;  /* see position_is_rewind_outdated */
    bool has_new_l1_head;     /* since its sequencer was last started on its own head */
    bool is_alone_ahead;      /* with one block whose commit has not succeeded, and that gossip has brought to nobody */
    bool is_ahead_on_other_branch; /* above it, on blocks that do not build on it */
    bool would_rewind_safe_head;   /* it calls a block safe that it would have to leave */
    uint32_t client_kind;
};

struct recovery_action {
    enum recovery_method method;
    enum ready_reason reason; /* READY_OK, READY_AWAITS_EVIDENCE or READY_OTHER_BRANCH */
    bool must_reset;          /* L1 has no place for op-node's head */
    bool may_rewind;          /* posts can take op-node off its blocks: to the last good one if they are doomed */
    bool must_stop;           /* its sequencer would never leave them by itself */
};

struct recovery_action recovery_action_choose(const struct recovery_action_input *in);
struct recovery_action recovery_action_of(const struct facts *f);

static inline bool recovery_method_replays(enum recovery_method method)
{
    return method == RECOVER_BY_REPLAY || method == RECOVER_BY_STOP_AND_REPLAY;
}

#endif
