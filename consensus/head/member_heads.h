/* The unsafe heads that the members' op-nodes report, and what they mean for the head of consensus. Pure. */
#ifndef OC_CONSENSUS_HEAD_MEMBER_HEADS_H
#define OC_CONSENSUS_HEAD_MEMBER_HEADS_H

#include "consensus/head/chain.h"
#include "consensus/head/given_up_blocks.h"

struct member_head {
    bool is_self;
    bool voter;
    bool is_placeholder; /* an initial member that has never started */
    bool has_told;       /* its head is known, however old the report is */
    bool reported;       /* and the report is recent */
    bool is_down;        /* its op-node does not answer */
    struct block_id head;
    bool refuses;              /* its op-node does not take the next block */
    struct block_id went_back; /* see msg_self_record; all zero: it did not */
    struct block_id safe_head; /* all zero: not known */
};

struct member_heads {
    unsigned count; /* all configured members, this one included */
    struct member_head of[CLUSTER_SERVERS_MAX];
};

/* Whether a member reports this block as its head. */
bool member_heads_have(const struct member_heads *m, const struct block_id *block);

/* The hash of the block `bad_block` does not match its contents. Finds its parent, which is the head to go back to.
 * False unless the chain has the block, and all voters' op-nodes are known not to have it. */
bool member_heads_find_parent_of_bad(const struct member_heads *m, const struct chain *chain,
                                     const struct block_id *bad_block, struct block_id *ret_parent);

/* Finds the head that a majority of the voters report, if consensus must adopt it. There are two such cases:
 * - It is above the chain's head: under an override, the chain went on without consensus.
 * - It is at the same height, and no voter's op-node has the chain's head. op-node gave up on that block before it was
 *   committed, and cannot be made to replace a block by another one of the same height.
 * False if there is no such head, if consensus gave it up before, or if the chain has no head yet: the first head needs
 * all members or an operator. */
bool member_heads_find_adoptable(const struct member_heads *m, const struct chain *chain,
                                 const struct given_up_blocks *given_up, struct block_id *ret_head);

/* Finds the head of a majority of the voters whose op-nodes do not take the next block of the chain. */
bool member_heads_find_refusing(const struct member_heads *m, const struct chain *chain, struct block_id *ret_head);

/* If the op-nodes of all voters lack more blocks than the chain keeps, finds the highest of their heads. */
bool member_heads_find_far_behind(const struct member_heads *m, const struct chain *chain, struct block_id *ret_head);

/* Whether a voter's op-node is not above the chain's head, and so can build on it. If an operator went back to an older
 * block, the cluster then stays there. */
bool member_heads_can_go_on(const struct member_heads *m, const struct chain *chain);

#endif
