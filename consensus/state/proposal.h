/* A COMMAND entry of the log proposes a new unsafe head. Its header names the new block and the head that the proposal
 * expects. The payload record follows, or the evidence. All members accept or refuse proposals by the rule below. Pure.
 *
 *   struct entry *e = proposal_entry_new(record_len);
 *   copy the record to proposal_entry_record(e); check and judge it; proposal_entry_seal(e, &p)
 */
#ifndef OC_CONSENSUS_STATE_PROPOSAL_H
#define OC_CONSENSUS_STATE_PROPOSAL_H

#include "consensus/entries/entry.h"
#include "consensus/state/orders.h"
#include "shared/payload/l1_origin.h"
#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PROPOSAL_MAGIC 0x50434f31u
#define PROPOSAL_VERSION 2
#define PROPOSAL_VERSION_WITHOUT_MARKS 1 /* below level 5, and for orders */
#define PROPOSAL_HEADER_BYTES 128

enum proposal_kind {
    PROPOSAL_EXTEND = 1,   /* on top of the expected head, or the very first */
    PROPOSAL_REPLACE,      /* drop all blocks from this height on, then add this one */
    PROPOSAL_ADOPT,        /* drop all blocks, then make this one the head; may have no record */
    PROPOSAL_REWIND,       /* drop all blocks above this one, for the reason given; has no record */
    PROPOSAL_MOVE,         /* the same with evidence. The block may also be above the head */
    PROPOSAL_SET_CHAIN_ID, /* says which chain this is, and leaves the head alone */
    PROPOSAL_ORDERS,       /* has the standing orders; names no block and expects none */
};

/* The level that all members must have before this kind is proposed (see level.h). */
unsigned proposal_kind_level(enum proposal_kind kind);

struct proposal {
    enum proposal_kind kind;
    bool expected_valid; /* false: "no head yet" is expected */
    struct block_id expected;
    struct block_id block;     /* what the head will be */
    uint64_t proposer;         /* raft id */
    enum rewind_reason reason; /* only for REWIND and MOVE */
    struct evidence evidence;  /* only for MOVE */
    struct chain_id chain;     /* only for NAME_CHAIN; may be unknown */
    /* Version 2 adds the following. They fit into the header, so that they cost no disk write of their own. */
    bool has_marks; /* selects version 2 */
    struct safe_marks marks;
    bool keeps_history;     /* MOVE: the block descends from the indexed blocks below it */
    uint8_t unacknowledged; /* MOVE: how many of the newest blocks were committed, but never acknowledged */
    /* These come from the record. */
    uint8_t parent_hash[HASH_SIZE]; /* all zero without a record */
    struct l1_origin origin;
    const uint8_t *record; /* NULL when record_len is 0 */
    size_t record_len;     /* never 0 for EXTEND and REPLACE */
};

/* NULL: out of memory, or the record is too large. */
struct entry *proposal_entry_new(size_t record_len);
/* The same for a kind of proposal without a record. */
struct entry *proposal_entry_new_bare(enum proposal_kind kind);
/* The same for PROPOSAL_ORDERS. */
struct entry *proposal_entry_new_orders(const struct orders *orders);
uint8_t *proposal_entry_record(struct entry *e);
size_t proposal_entry_record_len(const struct entry *e);
/* Writes all but the record. */
void proposal_entry_seal(struct entry *e, const struct proposal *p);

/* Checks everything but the payload's contents. ret_proposal borrows `data`. Returns 0, OC_EVERSION if a later version
 * may understand the entry, or OC_ECORRUPT if no version does. So if you change what the fields of a known kind mean,
 * raise PROPOSAL_VERSION. */
int proposal_decode(const uint8_t *data, size_t len, struct proposal *ret_proposal);
/* The same for another member's entry. Also checks the payload's transactions. */
int proposal_check(const uint8_t *data, size_t len);

/* The level that this entry belongs to, by its headers alone; 1 if it is no proposal of this release. */
unsigned proposal_entry_level(struct entry *e);
/* Whether it is a proposal about the head, or may be one. */
bool proposal_entry_may_change_head(struct entry *e);
/* Returns false if the entry has something else. */
bool proposal_read_orders(struct entry *e, struct orders *ret_orders);

/* Whether these bytes are a proposal that only a later release understands. If so, ret_text names its version. */
bool proposal_is_too_new(const uint8_t *data, size_t len, char ret_text[TEXT_SIZE]);

enum proposal_result {
    PROPOSAL_ACCEPTED,    /* the head is now this block */
    PROPOSAL_REFUSED,     /* the head is not the expected one: nothing changes */
    PROPOSAL_ORDERS_ONLY, /* valid, but not about the head */
    PROPOSAL_INVALID,     /* not a proposal of any version: nothing changes on any member */
    PROPOSAL_TOO_NEW,     /* from a later version: this member cannot apply it, but others may */
};

/* What an entry does to a chain that ends in `head` (NULL: no head yet). It depends on nothing else, so all members
 * decide alike. */
enum proposal_result proposal_accept(struct entry *e, const struct block_id *head, struct proposal *ret_proposal);
/* Whether an accepted proposal removes this block, which is the newest of the chain. */
bool proposal_displaces(const struct proposal *p, const struct block_id *newest);
/* Whether it adds its block when those are removed. is_empty: no block is left. */
bool proposal_adds_block(const struct proposal *p, bool is_empty);

#endif
