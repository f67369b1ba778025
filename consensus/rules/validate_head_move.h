/* The one judge of every move of the head that is not a commit. Pure: it reads the record of the chain and what the
 * members report, and no clock. So silence, a timeout or a lower head can prove nothing.
 *
 * Acknowledged blocks go only if a majority of the configured voters gives the same positive evidence (enum
 * evidence_kind), or if an operator says so. l1_evidence.h has the rules for a reorg of L1. A verdict only permits a
 * move: consensus/rewind/move_head.c chooses the moment. tests/model checks these rules. */
#ifndef OC_CONSENSUS_RULES_VALIDATE_HEAD_MOVE_H
#define OC_CONSENSUS_RULES_VALIDATE_HEAD_MOVE_H

#include "consensus/rules/member_reports.h"

/* A block that this node's sequencer has built since op-node went back, in place of an acknowledged one. */
struct rebuilt_block {
    struct block_id parent, origin; /* all zero: there is none */
    bool is_repeated;               /* op-node had gone back to that parent on an earlier L1 head, too */
};

struct head_input {
    const struct block_index *block_index;
    const struct member_reports *members;
    struct rebuilt_block rebuilt;
    /* The head has not changed for longer than op-node needs to notice a reorg. This is no evidence. It only says that
     * an op-node on blocks that were given up is not merely late. */
    bool is_long_stall;
    uint64_t stall_l1; /* the highest L1 head of any op-node when the chain had stalled; 0: it has not */
    const struct block_id *requested_head; /* the head that an operator asks for; NULL: nobody asks */
    bool is_forced;                        /* the operator knows that blocks may go */
};

struct head_verdict {
    struct evidence evidence; /* EVIDENCE_NONE: the head stays */
    enum rewind_reason reason;
    struct block_id head; /* the new one */
    bool keeps_history;   /* see struct proposal */
    member_set attesting_voters;
    /* Somebody has a newer L1 block than the witnesses: they are about to get it too, or they hang on an orphan. For an
     * order that is refused: the ancestry of its block is not known yet. */
    bool must_wait;
    int rc; /* why an operator's order is refused */
    char text[TEXT_SIZE];
};

/* EVIDENCE_REFUSED is no proof: act on it only with --raft.drop-refused-blocks. */
void validate_head_move(const struct head_input *c, struct head_verdict *ret_verdict);

/* Whether the verdict says that L1 has no place for some blocks. Then op-nodes leave them by themselves. */
bool head_verdict_is_by_l1(const struct head_verdict *v);

#endif
