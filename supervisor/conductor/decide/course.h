/* What to do with an op-node that is not simply on the chain of consensus. Pure.
 *
 * Nothing here serves to find out whether L1 has reorganised by resetting op-node, and no time decides which blocks
 * stay. Times only decide who tries next. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_COURSE_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_COURSE_H

#include "shared/proto/message_bodies.h"

/* A leader whose op-node went back waits this long for evidence. Then another node may go on from the old head. */
#define COURSE_HOLD_NS UINT64_C(3000000000)
/* op-node asks for L1's head every 12 s, and then resets. After this time, one that went back without proof gets the
 * blocks again, and a leader that has not left blocks that must go gives way. */
#define COURSE_NOTICE_NS UINT64_C(30000000000)

enum course_way {
    WAY_JOIN,     /* give op-node the blocks that it lacks */
    WAY_WAIT,     /* give it none, and start nothing */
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
    bool is_outdated;     /* see place_is_outdated */
    bool has_new_l1_head; /* since its sequencer was last started on its own head */
};

struct course {
    enum course_way way;
    enum ready_reason reason; /* READY_OK, READY_COMPARING or READY_OTHER_BRANCH */
    bool must_reset;          /* L1 has no place for op-node's head */
};

struct course course_choose(const struct course_input *in);

#endif
