/* Shared by the files of the op-node model. */
#ifndef OC_TESTS_SIMULATION_OPNODE_INTERNAL_H
#define OC_TESTS_SIMULATION_OPNODE_INTERNAL_H

#include "tests/conductor_simulator/world.h"

/* Its sequencer is an actor of its own. op-node has one event loop for everything. */
static inline bool opnode_has_actor(const struct opnode *o)
{
    return o->host->world->like->admin_in_commit != ADMIN_IS_ANSWERED;
}

/* opnode.c */
const struct sim_block *opnode_head(const struct opnode *o);
/* The block becomes this node's head, whatever the head was before. */
void opnode_adopt(struct opnode *o, uint32_t block);
/* The same, but its execution client stays where it is. */
void opnode_set_head(struct opnode *o, uint32_t block);
/* Executes a child of the head, and adopts it. If the block is heavy, the engine does nothing else meanwhile. */
void opnode_import(struct opnode *o, uint32_t block);
bool opnode_is_next_heavy(const struct opnode *o);
/* Its engine has built, inserted or derived a block. */
void opnode_note_work(struct opnode *o);

/* opnode_sequencer.c */
/* Its sequencer waits for the conductor. */
bool opnode_is_committing(const struct opnode *o);
/* Gives the try under way up, and makes another one. */
void opnode_repeat_commit(struct opnode *o);
/* Answers that request for a start with success. */
void opnode_activate(struct opnode *o, uint64_t id);
/* Forgets the block that it builds, and plans the next one if it is active. */
void opnode_schedule(struct opnode *o);
/* op-node's ForkchoiceUpdateEvent, which also comes when the head stays. */
void opnode_note_forkchoice(struct opnode *o);
void opnode_step_sequencer(struct opnode *o);
void opnode_ask_start(struct opnode *o, uint64_t id, uint32_t block);
/* conductor_leader was asked; now the sequencer may start. */
void opnode_start_as_leader(struct opnode *o);
void opnode_ask_stop(struct opnode *o, uint64_t id);

/* opnode_actor.c */
void opnode_call_actor(struct opnode *o, struct admin_call call);
/* A commit has ended. */
void opnode_resume_actor(struct opnode *o);

/* opnode_insert.c */
void opnode_step_inserting(struct opnode *o);

/* opnode_foreign.c */
void opnode_answer_as_foreign(struct opnode *o, uint64_t id, const char *method);

/* opnode_gossip.c */
/* Blocks can go from one to the other, unless the link is cut. */
bool opnode_are_peers(const struct opnode *a, const struct opnode *b);
/* The op-node of that host serves the chain up to that block. */
bool opnode_is_served(const struct opnode *o, unsigned other, uint32_t block);
void opnode_hear(struct opnode *o, uint32_t block, uint64_t at_ms);
void opnode_take_heard(struct opnode *o);
void opnode_step_following(struct opnode *o);

/* opnode_derive.c */
/* From its cache, else from its source. L1_NONE: not found. */
uint32_t opnode_l1_block(struct opnode *o, uint64_t number);
void opnode_poll_l1(struct opnode *o);
bool opnode_is_resetting(const struct opnode *o);
void opnode_begin_reset(struct opnode *o, const char *why);
/* Begins anew from what its execution client has. */
void opnode_reset_at_start(struct opnode *o);
void opnode_step_derivation(struct opnode *o);

#endif
