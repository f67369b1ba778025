/* Decides whether the execution client has lost blocks that op-node has. This module does no I/O. "el" stands for the
 * execution client.
 *
 * A round reads both heads concurrently, so either may be the older one. If op-node's status takes 600 ms on a chain
 * with 200 ms blocks, a healthy execution client seems three blocks behind. One round can therefore only raise a
 * suspicion. Rounds overlap too, so a round is compared only with one that had ended before it began.
 *
 * A loss is confirmed if the execution client lacks a block that op-node had in that earlier round, which no slow call
 * explains. An L1 reorg could, because both heads fall in it, but not at the same moment. So neither head may have
 * fallen since that round. A fast chain can hide the fall by building new blocks, so the execution client must also
 * have stood still, or have lacked such a block in the earlier round too. */
#ifndef OC_HEALTHD_CHECKS_LOST_BLOCKS_H
#define OC_HEALTHD_CHECKS_LOST_BLOCKS_H

#include <stdbool.h>
#include <stdint.h>

enum block_loss {
    LOSS_NONE,
    LOSS_SUSPECTED, /* The execution client seems to lack blocks, and only a later round can tell. */
    LOSS_CONFIRMED,
};

/* The heads that one round has read. */
struct heads_sample {
    uint64_t begun_ns, ended_ns;
    uint64_t node_number;
    uint64_t el_number; /* UINT64_MAX if unknown. */
    bool is_exact;      /* op-node never reports a block before its execution client has it. */
};

/* What the rounds up to and including `sample` show. It is all zero before the first round. */
struct lost_blocks {
    struct heads_sample sample;
    uint64_t el_highest;         /* The execution client's highest head. It is lowered only if op-node rewinds too. */
    uint64_t unchanged_since_ns; /* When either of the two heads last changed. */
    bool lacks_earlier_block;    /* The execution client lacked a block that op-node had in the earlier round. */
    enum block_loss loss;
    bool
        is_new_suspicion; /* The suspicion is not just the earlier round's lag again, so it deserves a round at once. */
};

/* Judges a round. `earlier` must be the state from when that round began. */
struct lost_blocks lost_blocks_judge(const struct lost_blocks *earlier, const struct heads_sample *sample);
/* Stores the result of a round in `newest`, unless that is from a round which began later. */
void lost_blocks_keep_newest(struct lost_blocks *newest, const struct lost_blocks *result);

#endif
