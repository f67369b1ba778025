/* A chain of L1 blocks that is computed, not stored (see l1.h). */
#include "tests/op_node_simulator/l1.h"

#include "shared/base/err.h"
#include "tests/op_node_simulator/blake2b.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* The file has one number for each change: the first block that a reorg replaced, or this one. */
#define RETURN_MARK UINT64_MAX

static bool can_change(const struct l1 *l, uint64_t change)
{
    return change == RETURN_MARK ? l->n_reorgs > 0 : l->n_reorgs < L1_REORGS_MAX;
}

static void apply_change(struct l1 *l, uint64_t change)
{
    l->n_changes++;
    if (change == RETURN_MARK)
        l->n_reorgs--;
    else
        l->reorgs[l->n_reorgs++] = change;
}

static int keep_change(struct l1 *l, uint64_t change)
{
    if (!can_change(l, change))
        return OC_ERANGE;
    if (l->fd >= 0 && write(l->fd, &change, sizeof change) != (ssize_t)sizeof change)
        return -errno;
    apply_change(l, change);
    return 0;
}

int l1_open(struct l1 *l, const char *path, uint32_t block_time_ms)
{
    *l = (struct l1){.block_time_ms = block_time_ms, .fd = open(path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0644)};
    if (l->fd < 0)
        return -errno;
    uint64_t change;
    ssize_t n;
    while ((n = read(l->fd, &change, sizeof change)) == (ssize_t)sizeof change)
        if (can_change(l, change))
            apply_change(l, change);
    return n < 0 ? -errno : 0;
}

uint64_t l1_head(const struct l1 *l, uint64_t now_ms)
{
    return now_ms / l->block_time_ms;
}

uint64_t l1_timestamp(const struct l1 *l, uint64_t number)
{
    return number * l->block_time_ms / 1000;
}

/* true_l1.py computes the same. */
void l1_hash(const struct l1 *l, uint64_t number, uint8_t ret[32])
{
    uint64_t branch = l->n_reorgs; /* the newest reorg that replaced this block, 0: none */
    while (branch > 0 && l->reorgs[branch - 1] > number)
        branch--;
    struct blake2b b;
    blake2b_begin(&b);
    blake2b_add(&b, "l1", 2);
    blake2b_add(&b, &number, sizeof number);
    blake2b_add(&b, &branch, sizeof branch);
    blake2b_end(&b, ret);
}

int l1_reorg(struct l1 *l, uint64_t first, uint64_t now_ms)
{
    uint64_t head = l1_head(l, now_ms);
    if (first > head || head - first >= L1_REORG_BLOCKS_MAX)
        return OC_ERANGE;
    return keep_change(l, first);
}

int l1_return(struct l1 *l)
{
    return keep_change(l, RETURN_MARK);
}

bool l1_contradicts(const struct l1 *l, const struct l1_attributes *origin, uint64_t now_ms)
{
    uint8_t hash[32];
    l1_hash(l, origin->number, hash);
    return origin->number <= l1_head(l, now_ms) && memcmp(hash, origin->hash, 32) != 0;
}

bool l1_orphans(const struct l1 *l, const struct block_ref *parent, uint32_t confs, uint64_t now_ms)
{
    return parent->l1.number + confs < l1_head(l, now_ms) && l1_contradicts(l, &parent->l1, now_ms);
}

struct l1_attributes l1_next_origin(const struct l1 *l, const struct block_ref *parent, uint64_t slot_ms,
                                    uint32_t confs, uint64_t now_ms)
{
    uint64_t newest = l1_head(l, now_ms < slot_ms ? now_ms : slot_ms);
    uint64_t confirmed = l1_head(l, now_ms) - confs;
    newest = newest < confirmed ? newest : confirmed;
    struct l1_attributes next = {.number = newest};
    if (parent != NULL && parent->number > 0) { /* a chain begins at the newest block, later it goes step by step */
        next = parent->l1;
        next.sequence++;
        if (next.number >= newest || l1_contradicts(l, &parent->l1, now_ms))
            return next;
        next = (struct l1_attributes){.number = next.number + 1};
    }
    next.timestamp = l1_timestamp(l, next.number);
    l1_hash(l, next.number, next.hash);
    return next;
}
