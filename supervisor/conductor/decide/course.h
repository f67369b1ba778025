/* What to do with an op-node that is not simply on the chain of consensus. Pure.
 *
 * Nothing here serves to find out whether L1 has reorganised by resetting op-node, and no time decides which blocks
 * stay. Times only decide who tries next. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_COURSE_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_COURSE_H

#include "supervisor/conductor/observe/facts.h"

enum course_way {
    WAY_JOIN,   /* give op-node the blocks that it lacks */
    WAY_REJOIN, /* the same, but stop its sequencer first: if they are dead, it would drop each before its status shows
                   it */
    WAY_WAIT,   /* give it none, and start nothing */
    WAY_OWN_HEAD, /* start its sequencer anew where it stands: so it shows its origin, or leaves dead blocks */
    WAY_COUNT
};

struct course_input {
    uint64_t now_ns;
    enum placement placement;
    uint64_t placed_ns; /* since when, or since when this node leads if that is later */
    uint64_t went_back_ns;
    bool leads;
    bool sequences;
    bool has_gone_back;   /* it stands where it went back to */
    bool is_outdated;     /* see place_is_outdated */
    bool has_new_l1_head; /* since its sequencer was last started on its own head */
    bool is_alone_ahead;  /* with one block whose commit has not succeeded, and that gossip has brought to nobody */
    bool is_off_the_head; /* above it, on blocks that do not build on it */
    bool is_safe_above;   /* it calls a block safe that it would have to leave */
    uint32_t client_kind;
};

struct course {
    enum course_way way;
    enum ready_reason reason; /* READY_OK, READY_COMPARING or READY_OTHER_BRANCH */
    bool must_reset;          /* L1 has no place for op-node's head */
    bool may_go_back;         /* posts can take op-node off its blocks: to the last good one if they are doomed */
    bool must_stop;           /* its sequencer would never leave them by itself */
};

struct course course_choose(const struct course_input *in);
struct course course_of(const struct facts *f);

static inline bool course_gives_blocks(enum course_way way)
{
    return way == WAY_JOIN || way == WAY_REJOIN;
}

#endif
