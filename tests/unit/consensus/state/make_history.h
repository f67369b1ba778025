/* Block indexes for tests. Blocks are those of make_block. Every fourth block begins an epoch, so block 100 is the
 * first one on the L1 block 25. Fork 1 is the one that consensus has, on L1 too. */
#ifndef OC_TESTS_MAKE_HISTORY_H
#define OC_TESTS_MAKE_HISTORY_H

#include "tests/unit/consensus/state/make_record.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define EPOCH_BLOCKS 4

#define assert_block(got, want) assert_true(block_id_equal(&(struct block_id[]){got}[0], &(struct block_id[]){want}[0]))

struct block_id make_l1_block(uint64_t number, uint64_t fork);

/* It also knows the hash of the first block's parent. The caller frees it. */
struct block_index *make_history(uint64_t first, unsigned count);
/* Adds the blocks from `first` to `last` of that fork. They build on the same fork of L1. */
void history_extend(struct block_index *r, uint64_t first, uint64_t last, uint64_t fork);
/* Moves the head without a commit. */
void history_move(struct block_index *r, struct block_id head, enum rewind_reason reason);
void history_name(struct block_index *r, const struct chain_id *id);
void history_enter_level_5(struct block_index *r);
/* Adopts a descendant of fork 1. */
void history_adopt(struct block_index *r, uint64_t number);

#endif
