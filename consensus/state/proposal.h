/* A proposal is the content of a COMMAND entry in the Raft log. Its header names the new consensus head and the head
 * that the leader expects it to follow. The body is a payload record, evidence, a chain ID or the orders.
 *
 * The leader validates a change before proposing it (consensus/rules). When the entry is applied, a member only checks
 * that the expected head is still the head, like a compare-and-swap (proposal_accept()). That check uses no local
 * setting, so all members compute the same head.
 *
 * To build an entry, call proposal_entry_new(), copy the payload record to proposal_entry_record(), validate the
 * payload, and call proposal_entry_seal().
 */
#ifndef OC_CONSENSUS_STATE_PROPOSAL_H
#define OC_CONSENSUS_STATE_PROPOSAL_H

#include "consensus/entries/entry.h"
#include "consensus/state/orders.h"
#include "shared/payload/l1_origin.h"
#include "shared/proto/chain_facts.h"
#include "shared/proto/messages_common.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PROPOSAL_MAGIC 0x50434f31u
#define PROPOSAL_VERSION 2
#define PROPOSAL_VERSION_WITHOUT_MARKS 1 /* Written below feature level 5, and for orders. */
#define PROPOSAL_HEADER_BYTES 128

enum proposal_kind {
    PROPOSAL_EXTEND = 1,   /* Appends a block to the expected head, or sets the first head. */
    PROPOSAL_REPLACE,      /* Drops all blocks from the new block's height on, and appends the new block. */
    PROPOSAL_ADOPT,        /* Drops all blocks, and makes the new block the head. The payload is optional. */
    PROPOSAL_REWIND,       /* Drops all blocks above the new head. The entry has a reason, but no payload. */
    PROPOSAL_MOVE,         /* Rewinds the head or adopts a higher one, and stores the evidence. */
    PROPOSAL_SET_CHAIN_ID, /* Stores the chain ID and the safe and finalized marks. The head stays the same. */
    PROPOSAL_ORDERS,       /* Stores the halt and drain state, whatever the head is. */
    /* The same, with the phase of shadow mode. In phase CONTROL_GO, the entry also drops all blocks. */
    PROPOSAL_SHADOW_ORDERS,
    PROPOSAL_REPLICA_ORDERS, /* The same, with the names of the replicas. The phase may be CONTROL_UNSET. */
};
#define PROPOSAL_KIND_HIGHEST PROPOSAL_REPLICA_ORDERS

static inline bool proposal_is_orders(unsigned kind)
{
    return kind >= PROPOSAL_ORDERS && kind <= PROPOSAL_REPLICA_ORDERS;
}

/* Returns the kind with the lowest feature level that can hold these orders. */
enum proposal_kind proposal_kind_of_orders(const struct orders *orders);

/* Returns the feature level that all members must support before this kind is proposed (feature_level.h). */
unsigned proposal_kind_level(enum proposal_kind kind);

struct proposal {
    enum proposal_kind kind;
    bool expected_valid; /* False if the proposal expects that there is no head yet. */
    struct block_id expected;
    struct block_id block;     /* The new head. */
    uint64_t proposer;         /* The Raft ID of the leader that proposed the entry. */
    enum rewind_reason reason; /* Set only in PROPOSAL_REWIND and PROPOSAL_MOVE. */
    struct evidence evidence;  /* Set only in PROPOSAL_MOVE. */
    struct chain_id chain;     /* Set only in PROPOSAL_SET_CHAIN_ID, where it may be all zero. */
    /* Version 2 of the proposal format adds the next four fields. They fit into every proposal's header, so replicating
     * the safe and finalized marks costs no extra log entry. */
    bool has_marks; /* Whether the entry is written in version 2. */
    struct safe_marks marks;
    bool keeps_history;     /* PROPOSAL_MOVE only: the new head descends from the indexed blocks below it. */
    uint8_t unacknowledged; /* PROPOSAL_MOVE only: how many of the newest blocks were never acknowledged. */
    /* proposal_decode() derives the remaining fields from the payload record. */
    uint8_t parent_hash[HASH_SIZE]; /* All zero if there is no payload record. */
    struct l1_origin origin;
    const uint8_t *record; /* The payload record, or NULL if `record_len` is 0. */
    size_t record_len;     /* Never 0 in PROPOSAL_EXTEND and PROPOSAL_REPLACE. */
};

/* Allocates a log entry with room for a proposal header and a payload record of `record_len` bytes. Returns NULL if out
 * of memory, or if the record is too large. */
struct entry *proposal_entry_new(size_t record_len);
/* Allocates an entry for a kind of proposal that has no payload record. Returns NULL if out of memory. */
struct entry *proposal_entry_new_bare(enum proposal_kind kind);
/* Allocates an entry for orders of any kind, and writes its body. Returns NULL if out of memory. */
struct entry *proposal_entry_new_orders(const struct orders *orders);
uint8_t *proposal_entry_record(struct entry *e);
size_t proposal_entry_record_len(const struct entry *e);
/* Writes the header, and the evidence or chain ID if the kind has one. The payload record is left as it is. */
void proposal_entry_seal(struct entry *e, const struct proposal *p);

/* Decodes and validates a proposal, except for its transactions. `ret_proposal` points into `data`. Returns 0,
 * OC_EVERSION if a later release may understand the entry, or OC_ECORRUPT if no release does.
 *
 * Raise PROPOSAL_VERSION whenever the fields of a known kind change their meaning. Otherwise older releases would take
 * the new entries for corrupt, and skip them. */
int proposal_decode(const uint8_t *data, size_t len, struct proposal *ret_proposal);
/* Validates an entry from another member, including its transactions. Returns the same codes as proposal_decode(). */
int proposal_check(const uint8_t *data, size_t len);

/* Returns the feature level that the entry requires, from its headers alone, or 1 if it is not a known proposal. */
unsigned proposal_entry_level(struct entry *e);
/* Returns true for every COMMAND entry except an orders proposal. */
bool proposal_entry_may_change_head(struct entry *e);
/* Decodes the orders in an entry. Returns false if the entry is not a valid orders proposal. */
bool proposal_read_orders(struct entry *e, struct orders *ret_orders);

/* Returns whether `data` is a proposal that only a later release understands. If so, `ret_text` names its version. */
bool proposal_is_too_new(const uint8_t *data, size_t len, char ret_text[TEXT_SIZE]);

enum proposal_result {
    PROPOSAL_ACCEPTED,    /* The proposal's block becomes the head. */
    PROPOSAL_REFUSED,     /* The proposal does not fit the current head, so nothing changes. */
    PROPOSAL_ORDERS_ONLY, /* The entry holds valid orders, and the head does not change. */
    PROPOSAL_INVALID,     /* The entry is corrupt, so every member skips it. */
    PROPOSAL_TOO_NEW,     /* This release cannot apply the entry, but members of a later release may. */
};

/* Decides what the entry `e` does to a chain that ends in `head`, which is NULL if there is no head yet. The result
 * depends only on `e` and `head`, so it is the same on all members. */
enum proposal_result proposal_accept(struct entry *e, const struct block_id *head, struct proposal *ret_proposal);
/* Returns whether an accepted proposal removes `newest`, the newest block of the window. */
bool proposal_displaces(const struct proposal *p, const struct block_id *newest);
/* Returns whether the block of an accepted proposal is appended to the window. Call this after removing the blocks for
 * which proposal_displaces() is true. `is_empty` says whether the window is empty at that point. */
bool proposal_adds_block(const struct proposal *p, bool is_empty);

#endif
