/* The replicated state machine. Applying the log yields the block index up to the unsafe head, the newest payloads,
 * and the halts and drains. proposal_accept() decides which entries take effect. */
#ifndef OC_CONSENSUS_STATE_STATE_MACHINE_H
#define OC_CONSENSUS_STATE_STATE_MACHINE_H

#include "consensus/state/block_index.h"
#include "consensus/state/payload_window.h"
#include "shared/config/worker_config.h"
#include "shared/proto/message_bodies.h"

struct state_machine {
    struct payload_window window;
    struct block_index *block_index;
    struct orders orders;
    struct entry *orders_entry; /* NULL: there was none */
};

/* The arguments limit the window. payloads: 1 to WINDOW_PAYLOADS_MAX. NULL: out of memory. */
struct state_machine *state_new(unsigned payloads, size_t bytes);
void state_free(struct state_machine *sm); /* accepts NULL */

/* Applies one COMMAND entry; takes its own reference when it keeps the entry. */
enum proposal_result state_apply(struct state_machine *sm, uint64_t index, struct entry *e);
/* Replaces the halts and drains with those of this entry. Returns false if it has none. */
bool state_set_orders(struct state_machine *sm, struct entry *e);

/* Borrowed until the next restore. */
struct block_index *state_block_index(const struct state_machine *sm);
/* All zero before the first. Borrowed until the next apply or restore. */
const struct orders *state_orders(const struct state_machine *sm);
/* NULL when there is none yet. Borrowed until the next apply or restore. */
const struct block_id *state_head(const struct state_machine *sm);
/* Whether the window and the block index have the same head. */
bool state_is_consistent(const struct state_machine *sm);

/* See window_release_oldest(). Below level 3 it returns false, because a snapshot needs all payloads. */
bool state_release_oldest(struct state_machine *sm);

/* The block that an entry with this start holds, if any. Nothing is checked (see storage_peek_fn). */
bool state_peek_block(const uint8_t *start, size_t len, struct block_id *ret_block);

#endif
