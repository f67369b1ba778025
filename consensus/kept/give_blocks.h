/* Answers the members that ask for kept blocks (fetch_blocks.h). */
#ifndef OC_CONSENSUS_KEPT_GIVE_BLOCKS_H
#define OC_CONSENSUS_KEPT_GIVE_BLOCKS_H

#include "consensus/disk/keeper.h"

#define GIVE_WISHES_MAX 32

struct node;

/* The questions that wait for the disk, oldest first. */
struct block_wishes {
    unsigned count;
    struct {
        uint64_t member_id;
        struct block_id block;
    } list[GIVE_WISHES_MAX];
};

void give_take_wish(struct node *n, uint64_t from_id, const struct block_id *block);
void give_take_read(struct node *n, const struct storage_block *read);

#endif
