/* The replicated state: the standing orders, the record of the chain, and the window of its newest blocks, contiguous
 * and linked by parent hash, up to the unsafe head. proposal_accept decides which blocks get in. The limits only decide
 * how many old ones are in this member's window. It holds references to entries, not copies. From level 3 on, it lets
 * go of those that are kept on disk, and a snapshot has the record in their place.
 */
#ifndef OC_CONSENSUS_HEAD_PAYLOAD_WINDOW_H
#define OC_CONSENSUS_HEAD_PAYLOAD_WINDOW_H

#include "consensus/entries/entry.h"
#include "consensus/entries/snapshot.h"
#include "consensus/head/chain_record.h"
#include "shared/config/worker_config.h"
#include "shared/proto/message_bodies.h"

#include <stddef.h>
#include <stdint.h>

#define WINDOW_PAYLOADS_DEFAULT 64
#define WINDOW_BYTES_DEFAULT ((size_t)64 << 20)
#define WINDOW_SNAPSHOT_VERSION 5       /* from 3 on, a snapshot has the number of its level */
#define WINDOW_SNAPSHOT_VERSION_PLAIN 2 /* below level 3: all payloads, and no record */

struct window;

struct window_item {
    struct block_id block;
    uint64_t index;        /* of its log entry */
    struct entry *entry;   /* NULL: released */
    const uint8_t *record; /* payload record; NULL: released, or adopted without one */
    size_t record_len;     /* also if it is released */
};

/* payloads: 1 to WINDOW_PAYLOADS_MAX. The newest payload is kept even if it is larger than `bytes`. NULL: out of
 * memory.
 */
struct window *window_new(unsigned payloads, size_t bytes);
void window_free(struct window *w); /* accepts NULL */

/* Applies one COMMAND entry; takes its own reference when it keeps the entry. */
enum proposal_result window_apply(struct window *w, uint64_t index, struct entry *e);

/* Borrowed until the next restore. */
struct chain_record *window_record(const struct window *w);
/* All zero before the first. Borrowed until the next apply or restore. */
const struct standing_orders *window_orders(const struct window *w);
/* NULL when there is none yet. Borrowed until the next apply or restore. */
const struct block_id *window_head(const struct window *w);
unsigned window_count(const struct window *w);
size_t window_bytes(const struct window *w); /* of its records, also the released ones */
/* i-th oldest; NULL past the end. Borrowed until the next apply or restore. */
const struct window_item *window_at(const struct window *w, unsigned i);
const struct window_item *window_find_number(const struct window *w, uint64_t number);
const struct window_item *window_find_hash(const struct window *w, const uint8_t hash[HASH_SIZE]);
/* The oldest item that is not released; NULL: there is none. */
const struct window_item *window_oldest_held(const struct window *w);
/* Lets go of that item's entry. Returns false, and does nothing, for the head and below level 3. */
bool window_release_oldest(struct window *w);

/* Whether the window and the block index have the same head. */
bool window_is_consistent(const struct window *w);

/* Adds the whole state to an empty snapshot, with references to the entries. Returns 0, OC_ERANGE or -ENOMEM. */
int window_save(const struct window *w, struct snapshot *s);
/* The level that it belongs to; LEVEL_COMMON if it is that or a lower one. */
unsigned window_snapshot_level(const struct snapshot *s);
/* Replaces the state with the snapshot's, and takes references to its parts. On error nothing changes. Returns 0,
 * OC_ECORRUPT, OC_EVERSION or -ENOMEM. */
int window_restore(struct window *w, const struct snapshot *s);
/* Whether another member's snapshot can be restored, and can follow this state. Returns the same codes. */
int window_check_snapshot(const struct window *w, const struct snapshot *s);

/* Whether only a later release understands this log entry or part of a snapshot. If so, ret_text names its version. */
bool window_is_too_new(struct entry *e, char ret_text[TEXT_SIZE]);
/* The block that an entry with this start holds, if any. Nothing is checked (see storage_peek_fn). */
bool window_peek_block(const uint8_t *start, size_t len, struct block_id *ret_block);

#endif
