/* L1 of the simulated world: a tree of blocks. One branch is canonical, and the checks go by it. The hosts see L1 only
 * through their sources, which may be late, stuck or on another branch. */
#ifndef OC_TESTS_SIMULATION_L1_H
#define OC_TESTS_SIMULATION_L1_H

#include <stdbool.h>
#include <stdint.h>

#define L1_REORG_MAX 12
#define L1_NONE UINT32_MAX
#define L1_CHAIN_ID 900

struct world;

struct l1_block {
    uint32_t parent;
    uint32_t skip;    /* a distant ancestor, which keeps searches fast in long runs */
    uint32_t batched; /* the newest L2 block whose batch is in this block or below */
    uint64_t number;
    uint64_t time_ms; /* wall clock */
};

/* The canonical head from that time on. */
struct l1_moment {
    uint64_t at_ms;
    uint32_t head;
};

/* Blocks are known by their number in the table, which is also in their hash. */
struct l1 {
    struct l1_block *blocks;
    struct l1_moment *moments;
    uint32_t count, moment_count;
    uint32_t head, finalized;
    uint32_t former_head; /* before the last reorg; 0: none */
    uint32_t fork_head;   /* of a branch that grows, and is never canonical */
    uint64_t fork_until_ms;
    bool is_stable;         /* no reorgs in this run */
    unsigned confirmations; /* that an L1 block needs before a sequencer builds on it */
    uint64_t block_time_ms, next_ms;
    uint64_t batches_from_ms;       /* until then the batcher is away */
    uint32_t replaced, replacement; /* L2 blocks; 0: none */
};

/* An L1 node, or a provider. */
struct l1_source {
    uint64_t delay_ms; /* after which it has a new block */
    /* For a time it falls behind by up to lag_ms. NEVER: it hangs. */
    uint64_t lag_ms, lag_from_ms, lag_until_ms;
    uint64_t fork_until_ms;
    uint32_t fork_stuck_on;     /* it gets no further on the fork than this block; 0: it follows the fork */
    uint64_t balanced_until_ms; /* some answers come from a node that is one block late */
};

/* Needs the table of L2 blocks. */
void l1_init(struct world *w);
void l1_free(struct world *w);
/* Call it at next_ms. */
void l1_step(struct world *w);
/* So many of the newest blocks are replaced, by a branch that is `longer` blocks longer. */
void l1_reorg(struct world *w, uint64_t depth, unsigned longer);
/* The branch that the last reorg left becomes canonical again. False: it cannot. */
bool l1_return(struct world *w);
/* Another branch begins so far below the head, and grows until then. */
void l1_fork(struct world *w, uint64_t depth, uint64_t until_ms);
/* That L2 block turns out to be invalid, although L1 has not reorganised: whoever reads its batch gets another block
 * instead. Once a run. */
void l1_replace_block(struct world *w, uint32_t block);
/* So long after it was built, a good block's batch is in L1 at the latest. */
uint64_t l1_batch_ms(const struct world *w);
void l1_hash(uint32_t block, uint8_t ret[32]);
/* The head by which a source answers this one request. */
uint32_t l1_source_head(struct world *w, const struct l1_source *s);
void l1_source_lag(struct world *w, struct l1_source *s, uint64_t lag_ms, uint64_t until_ms);

/* The questions below are about the branch that ends in `head`. */

/* Its block with that number, at most the head's. */
uint32_t l1_at(const struct world *w, uint32_t head, uint64_t number);
bool l1_has(const struct world *w, uint32_t head, uint32_t block);
/* It has another block in place of that L2 block's origin, or derives another L2 block. */
bool l1_contradicts(const struct world *w, uint32_t head, uint32_t block);

#endif
