/* The replicated state machine. Applying the log yields the block index, the window of the newest payloads, and the
 * orders (halts and drains). proposal_accept() decides which entries take effect. */
#ifndef OC_CONSENSUS_STATE_STATE_MACHINE_H
#define OC_CONSENSUS_STATE_STATE_MACHINE_H

#include "consensus/state/block_index.h"
#include "consensus/state/payload_window.h"
#include "shared/config/worker_config.h"
#include "shared/proto/chain_facts.h"

struct state_machine {
    struct payload_window window;
    struct block_index *block_index;
    struct orders orders;
    struct entry *orders_entry; /* The newest orders entry, which snapshots include, or NULL. */
};

/* Creates an empty state whose window holds at most `payloads` items (1 to WINDOW_PAYLOADS_MAX) and `bytes` bytes.
 * Returns NULL if out of memory. */
struct state_machine *state_new(unsigned payloads, size_t bytes);
void state_free(struct state_machine *sm); /* Accepts NULL. */

/* Applies one COMMAND entry. The state takes its own reference if it keeps the entry. */
enum proposal_result state_apply(struct state_machine *sm, uint64_t index, struct entry *e);
/* Replaces the orders with those in `e`. Returns false if `e` is not a valid orders entry. */
bool state_set_orders(struct state_machine *sm, struct entry *e);

/* Returns the block index. The pointer is valid until the next state_snapshot_restore(). */
struct block_index *state_block_index(const struct state_machine *sm);
/* Returns the orders, which are all zero before the first orders entry. The next apply or restore may change them. */
const struct orders *state_orders(const struct state_machine *sm);
/* Returns the consensus head, or NULL if there is none yet. The pointer is valid until the next apply or restore. */
const struct block_id *state_head(const struct state_machine *sm);
/* Returns the window's item for the consensus head, or NULL if there is no head or it was adopted without a payload. */
const struct window_item *state_head_payload(const struct state_machine *sm);
/* Returns whether the window and the block index have the same head. */
bool state_is_consistent(const struct state_machine *sm);

/* Frees the oldest payload that the window still holds in memory (window_release_oldest()), and returns whether there
 * was one. Below feature level 3, nothing is freed, because snapshots of those levels contain all payloads of the
 * window. */
bool state_release_oldest(struct state_machine *sm);

/* Reads the block's number and hash from the first `len` bytes of a log entry, without validating them. Returns false
 * if the entry holds no payload record. The storage layer calls this function as its storage_peek_fn. */
bool state_peek_block(const uint8_t *start, size_t len, struct block_id *ret_block);

#endif
