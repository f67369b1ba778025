/* op-node may go back to an older block although consensus has newer ones: because L1 has reorganised, or because its
 * execution client lost them. Consensus tells these apart (consensus/head/l1_reorg.h). It needs to know where the
 * op-nodes of the members went back to. So each member remembers that for a minute, and tells the others.
 *
 * If the leader's op-node went back, the leader waits for this decision. It says so (READY_COMPARING), and the other
 * members make their op-nodes compare their blocks with L1. If consensus says that no other member can tell, its own
 * op-node gets the blocks back and compares them.
 *
 * The leader's op-node must also compare if it did not go back, but L1 has reorganised or another member's did, or if
 * its blocks keep the same L1 origin although L1 grows: a sequencer that builds on a lost L1 block cannot move on to
 * the next one. */
#ifndef OC_SUPERVISOR_CONDUCTOR_SEQUENCER_LEFT_BLOCKS_H
#define OC_SUPERVISOR_CONDUCTOR_SEQUENCER_LEFT_BLOCKS_H

#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stdint.h>

struct conductor;

enum left_state {
    LEFT_NOTHING,
    LEFT_SUSPECT, /* op-node has all blocks, but L1 may have lost them: op-node must compare */
    LEFT_BLOCKS,  /* op-node went back */
    LEFT_FOR_L1,  /* op-node had all blocks, compared them with L1, and went back */
    LEFT_ALONE,   /* other op-nodes keep the blocks: another node must lead */
    LEFT_STATE_COUNT
};

enum left_event {
    LEFT_SUSPECTED,
    LEFT_WENT_BACK,
    LEFT_COMPARED_KEPT,
    LEFT_COMPARED_BACK,
    LEFT_SETTLED,  /* consensus gave the blocks up, or op-node is another process now */
    LEFT_DENIED,   /* consensus did not give the blocks up in time */
    LEFT_EXPIRED,  /* that was long ago */
    LEFT_UNCLEAR,  /* no other op-node can tell whether L1 still has the blocks */
    LEFT_OUTVOTED, /* this op-node keeps blocks that most others refuse or have left */
    LEFT_EVENT_COUNT
};

struct left_blocks {
    enum left_state state;
    uint64_t since_ns;
    struct block_id had;        /* the newest block that op-node had before it went back */
    struct block_id stands;     /* where op-node went back to */
    bool is_sure;               /* it did so on purpose: its client had not lost the blocks */
    bool has_them_again;        /* then it can compare them again */
    struct block_id rewound_to; /* the head after consensus last gave blocks up */
    bool was_given_up;          /* consensus had given the blocks up before op-node left them */
    uint64_t unclear_until_ns;  /* op-node went back, and healthd asks its client whether it lost blocks */
    uint64_t next_compare_ns;   /* not before this time, if op-node did not go back */
    uint64_t l1_breaks;         /* see msg_health */
    struct block_id heard;      /* where another member's op-node went back to, when that last made this one compare */
    uint64_t settled_ns;        /* when consensus last gave blocks up, or op-node became another process */
    uint64_t excused_ns;        /* until then, an old head is no reason to hand over: the chain is being rebuilt */
    uint64_t old_head_age_s;    /* at the last health check */
    uint64_t old_timestamp;     /* of op-node's head at the last check; 0: it had none */
    struct block_id origin;     /* the L1 origin of op-node's head … */
    uint64_t origin_distance;   /* … and how many L1 blocks were above it when it last changed */
};

enum left_state left_next(enum left_state state, enum left_event event);

void left_on_event(struct conductor *c, enum left_event event);
/* op-node's head is lower than before. Whether op-node left blocks on purpose is not known yet. */
void left_note_lower_head(struct conductor *c);
/* op-node went back from `had` to `stands`. is_sure: not because its execution client lost blocks. */
void left_note_back(struct conductor *c, const struct block_id *had, const struct block_id *stands, bool is_sure);
/* Consensus gave blocks up. */
void left_on_rewound(struct conductor *c, const struct msg_head_event *m);
/* Whether a follower's op-node went back to where consensus has just gone. The leader may have built on since. */
bool left_follows_rewind(const struct conductor *c, const struct block_id *stands);
void left_on_unclear(struct conductor *c, const struct msg_left_blocks *m);
/* The result of a start or an adoption that made op-node compare. */
void left_on_compared(struct conductor *c, const struct msg_node_result *res);
void left_on_health(struct conductor *c, const struct msg_health *h);
/* Tells consensus where op-node stands, and handles deadlines. Call it at least every 200 ms. */
void left_on_time(struct conductor *c);

/* Whether op-node must compare its blocks with L1 when it has the consensus head. */
bool left_must_compare(const struct conductor *c);
/* Until when not to start or adopt the sequencer, because consensus must decide first; 0: no wait. */
uint64_t left_start_waits_ns(const struct conductor *c);
/* Whether this node leads, and the other members should make their op-nodes compare. */
bool left_asks_others(const struct conductor *c);
/* Where op-node went back to in the last minute; all zero: it did not. */
struct block_id left_went_back(const struct conductor *c);
/* Whether an old head is excused, because the chain is being rebuilt. */
bool left_excuses_old_head(const struct conductor *c);

#endif
