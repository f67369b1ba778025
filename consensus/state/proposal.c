#include "consensus/state/proposal.h"
#include "consensus/entries/feature_level.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"

#include <endian.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

enum { FLAG_EXPECTED_VALID = 1, FLAG_KEEPS_HISTORY = 2 };

#define MARK_BYTES 7
#define MARK_MAX ((UINT64_C(1) << 8 * MARK_BYTES) - 1)

/* The stored header of a proposal. All integers are little-endian. */
struct header {
    uint32_t magic;
    uint16_t version;
    uint8_t kind, flags;
    struct block_id expected;
    uint64_t truncate_height; /* The block's number in PROPOSAL_REPLACE, otherwise 0. */
    struct block_id block;
    uint64_t proposer;
    uint64_t record_len;
    uint8_t reason; /* An enum rewind_reason in PROPOSAL_REWIND and PROPOSAL_MOVE, otherwise 0. */
    /* The remaining fields are zero in version 1. */
    uint8_t unacknowledged;
    uint8_t safe[MARK_BYTES], finalized[MARK_BYTES];
};
_Static_assert(sizeof(struct header) == PROPOSAL_HEADER_BYTES, "layout of the header");
_Static_assert(sizeof(struct evidence) == 216 && sizeof(struct chain_id) == 48, "layout of what follows the header");

unsigned proposal_kind_level(enum proposal_kind kind)
{
    switch (kind) { /* The switch has no default, so that the compiler reports a new kind that lacks a level. */
    case PROPOSAL_EXTEND:
    case PROPOSAL_REPLACE:
    case PROPOSAL_ADOPT:
        return 1;
    case PROPOSAL_REWIND:
        return 2;
    case PROPOSAL_MOVE:
    case PROPOSAL_SET_CHAIN_ID:
        return LEVEL_RETAINED_PAYLOADS;
    case PROPOSAL_ORDERS:
        return LEVEL_ORDERS;
    case PROPOSAL_SHADOW_ORDERS:
        return LEVEL_SHADOW;
    case PROPOSAL_REPLICA_ORDERS:
        return LEVEL_REPLICAS;
    }
    return UINT_MAX;
}

enum proposal_kind proposal_kind_of_orders(const struct orders *orders)
{
    return (enum proposal_kind)(PROPOSAL_ORDERS + orders_find_layout(orders));
}

_Static_assert(PROPOSAL_ORDERS + ORDERS_WITH_REPLICAS == PROPOSAL_REPLICA_ORDERS, "each layout has its kind");

static enum orders_layout layout_of(enum proposal_kind kind)
{
    return (enum orders_layout)(kind - PROPOSAL_ORDERS);
}

struct entry *proposal_entry_new(size_t record_len)
{
    return entry_new(ENTRY_COMMAND, 0, PROPOSAL_HEADER_BYTES + record_len);
}

/* Returns the size of the evidence or chain ID that follows the header, or 0 if the kind has neither. */
static size_t body_len(enum proposal_kind kind)
{
    if (kind == PROPOSAL_MOVE)
        return sizeof(struct evidence);
    if (kind == PROPOSAL_SET_CHAIN_ID)
        return sizeof(struct chain_id);
    return 0;
}

struct entry *proposal_entry_new_bare(enum proposal_kind kind)
{
    return proposal_entry_new(body_len(kind));
}

struct entry *proposal_entry_new_orders(const struct orders *orders)
{
    struct entry *e = proposal_entry_new(orders_bytes(orders_find_layout(orders)));
    if (e != NULL)
        orders_write(orders, proposal_entry_record(e));
    return e;
}

uint8_t *proposal_entry_record(struct entry *e)
{
    return entry_payload(e) + PROPOSAL_HEADER_BYTES;
}

size_t proposal_entry_record_len(const struct entry *e)
{
    return entry_len(e) - PROPOSAL_HEADER_BYTES;
}

/* Converts between host order and little-endian, in either direction. */
static struct block_id convert_byte_order(struct block_id b)
{
    b.number = htole64(b.number);
    return b;
}

static void convert_body(struct proposal *p)
{
    struct evidence *e = &p->evidence;
    e->kind = htole32(e->kind);
    e->voters = htole32(e->voters);
    e->lost = convert_byte_order(e->lost);
    e->found = convert_byte_order(e->found);
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++)
        e->attesting_voters[i] = htole64(e->attesting_voters[i]);
    p->chain.l1_id = htole64(p->chain.l1_id);
    p->chain.l2_id = htole64(p->chain.l2_id);
}

static void *body_of(struct proposal *p)
{
    return p->kind == PROPOSAL_MOVE ? (void *)&p->evidence : (void *)&p->chain;
}

static void write_mark(uint8_t to[MARK_BYTES], uint64_t number)
{
    const uint64_t stored = htole64(min_u64(number, MARK_MAX));
    memcpy(to, &stored, MARK_BYTES);
}

static uint64_t read_mark(const uint8_t from[MARK_BYTES])
{
    uint64_t stored = 0;
    memcpy(&stored, from, MARK_BYTES);
    return le64toh(stored);
}

void proposal_entry_seal(struct entry *e, const struct proposal *p)
{
    struct header h = {.magic = htole32(PROPOSAL_MAGIC),
                       .version = htole16(p->has_marks ? PROPOSAL_VERSION : PROPOSAL_VERSION_WITHOUT_MARKS),
                       .kind = (uint8_t)p->kind,
                       .truncate_height = htole64(p->kind == PROPOSAL_REPLACE ? p->block.number : 0),
                       .block = convert_byte_order(p->block),
                       .proposer = htole64(p->proposer),
                       .record_len = htole64(proposal_entry_record_len(e)),
                       .reason = (uint8_t)p->reason};
    if (p->expected_valid) {
        h.flags = FLAG_EXPECTED_VALID;
        h.expected = convert_byte_order(p->expected);
    }
    if (p->has_marks) {
        if (p->keeps_history)
            h.flags |= FLAG_KEEPS_HISTORY;
        h.unacknowledged = p->unacknowledged;
        write_mark(h.safe, p->marks.safe);
        write_mark(h.finalized, p->marks.finalized);
    }
    memcpy(entry_payload(e), &h, sizeof h);
    struct proposal stored = *p;
    convert_body(&stored);
    memcpy(proposal_entry_record(e), body_of(&stored), body_len(p->kind));
}

/* Checks the fields that version 2 of the proposal format adds. In version 1, they must all be zero. */
static bool are_version_2_fields_valid(const struct proposal *p)
{
    const uint64_t highest_mark = p->has_marks ? p->block.number : 0;
    if (p->marks.finalized > p->marks.safe || p->marks.safe > highest_mark)
        return false;
    if (p->keeps_history || p->unacknowledged != 0)
        return p->has_marks && p->kind == PROPOSAL_MOVE;
    return true;
}

static bool is_consistent(const struct proposal *p)
{
    const bool needs_reason = p->kind == PROPOSAL_REWIND || p->kind == PROPOSAL_MOVE;
    const bool has_reason = p->reason != REWIND_NONE;
    if (needs_reason != has_reason || !are_version_2_fields_valid(p))
        return false;
    switch (p->kind) {
    case PROPOSAL_EXTEND:
        return p->record_len > 0 &&
               (!p->expected_valid || (p->expected.number < UINT64_MAX && p->block.number == p->expected.number + 1));
    case PROPOSAL_REPLACE:
        return p->record_len > 0 && p->expected_valid && p->block.number <= p->expected.number;
    case PROPOSAL_ADOPT:
        return true;
    case PROPOSAL_REWIND:
        return p->record_len == 0 && p->expected_valid && p->block.number <= p->expected.number;
    case PROPOSAL_MOVE:
        return p->record_len == body_len(p->kind);
    case PROPOSAL_SET_CHAIN_ID:
        return p->record_len == body_len(p->kind) && p->expected_valid && block_id_equal(&p->block, &p->expected);
    case PROPOSAL_ORDERS:
    case PROPOSAL_SHADOW_ORDERS:
    case PROPOSAL_REPLICA_ORDERS:
        return p->record_len == orders_bytes(layout_of(p->kind)) && !p->expected_valid && !p->has_marks &&
               block_id_equal(&p->block, &p->expected);
    default:
        return false;
    }
}

/* Returns whether the header's unused flags and fields are zero, and its redundant fields agree with the decoded
 * proposal `p`. */
static bool is_header_canonical(const struct header *h, const struct proposal *p)
{
    static const struct block_id NO_BLOCK;
    const uint64_t truncate_height = p->kind == PROPOSAL_REPLACE ? p->block.number : 0;
    if ((h->flags & ~(FLAG_EXPECTED_VALID | FLAG_KEEPS_HISTORY)) != 0)
        return false;
    if (!p->expected_valid && !block_id_equal(&h->expected, &NO_BLOCK))
        return false;
    return le64toh(h->truncate_height) == truncate_height && le64toh(h->record_len) == p->record_len;
}

int proposal_decode(const uint8_t *data, size_t len, struct proposal *ret_proposal)
{
    struct payload_view view;
    struct header h;
    if (len < sizeof h)
        return OC_ECORRUPT;
    memcpy(&h, data, sizeof h);
    h.version = le16toh(h.version);
    if (le32toh(h.magic) != PROPOSAL_MAGIC)
        return OC_ECORRUPT;
    if (h.version > PROPOSAL_VERSION || (h.version != 0 && h.kind > PROPOSAL_KIND_HIGHEST))
        return OC_EVERSION;
    struct proposal p = {.kind = (enum proposal_kind)h.kind,
                         .expected_valid = (h.flags & FLAG_EXPECTED_VALID) != 0,
                         .expected = convert_byte_order(h.expected),
                         .block = convert_byte_order(h.block),
                         .proposer = le64toh(h.proposer),
                         .reason = (enum rewind_reason)h.reason,
                         .has_marks = h.version == PROPOSAL_VERSION,
                         .marks = {.safe = read_mark(h.safe), .finalized = read_mark(h.finalized)},
                         .keeps_history = (h.flags & FLAG_KEEPS_HISTORY) != 0,
                         .unacknowledged = h.unacknowledged,
                         .record_len = len - sizeof h};
    if (h.version == 0 || !is_header_canonical(&h, &p) || !is_consistent(&p))
        return OC_ECORRUPT;
    memcpy(body_of(&p), data + sizeof h, body_len(p.kind));
    convert_body(&p);
    p.record_len -= body_len(p.kind);
    if (proposal_is_orders(p.kind)) {
        struct orders orders;
        if (!orders_read(data + sizeof h, layout_of(p.kind), &orders))
            return OC_ECORRUPT;
        p.record_len = 0;
    }
    if (p.record_len > 0) {
        p.record = data + sizeof h;
        int rc = payload_view_open(p.record, p.record_len, &view);
        if (rc != 0)
            return rc == OC_EVERSION ? OC_EVERSION : OC_ECORRUPT;
        if (view.header.block_number != p.block.number || memcmp(view.header.block_hash, p.block.hash, HASH_SIZE) != 0)
            return OC_ECORRUPT;
        memcpy(p.parent_hash, view.header.parent_hash, HASH_SIZE);
        p.origin = l1_origin_read(&view);
    }
    *ret_proposal = p;
    return 0;
}

int proposal_check(const uint8_t *data, size_t len)
{
    struct proposal p;
    struct payload_view view;
    int rc = proposal_decode(data, len, &p);
    if (rc == 0 && p.record != NULL && payload_view_parse(p.record, p.record_len, &view) != 0)
        rc = OC_ECORRUPT;
    return rc;
}

/* Returns the entry's stored header, or all zeros if the entry is not a proposal that this release knows. */
static struct header peek_header(struct entry *e)
{
    struct header h = {0};
    if (entry_type(e) == ENTRY_COMMAND && entry_len(e) >= sizeof h)
        memcpy(&h, entry_payload(e), sizeof h);
    bool is_known = le32toh(h.magic) == PROPOSAL_MAGIC && h.version != 0 && le16toh(h.version) <= PROPOSAL_VERSION;
    return is_known && h.kind <= PROPOSAL_KIND_HIGHEST ? h : (struct header){0};
}

static bool has_record_v2(struct entry *e, const struct header *h)
{
    struct payload_record_header record = {0};
    if (h->kind <= PROPOSAL_ADOPT && proposal_entry_record_len(e) >= sizeof record)
        memcpy(&record, proposal_entry_record(e), sizeof record);
    return le16toh(record.record_version) == PAYLOAD_RECORD_V2;
}

unsigned proposal_entry_level(struct entry *e)
{
    const struct header h = peek_header(e);
    if (h.kind == 0)
        return 1;
    /* The version of the payload record is checked first, because the proposal header may understate the level: a
     * cluster's first block has a version 1 header at every feature level. */
    if (has_record_v2(e, &h))
        return LEVEL_RECORD_V2;
    return le16toh(h.version) == PROPOSAL_VERSION ? LEVEL_SAFE_MARKS : proposal_kind_level((enum proposal_kind)h.kind);
}

bool proposal_entry_may_change_head(struct entry *e)
{
    return entry_type(e) == ENTRY_COMMAND && !proposal_is_orders(peek_header(e).kind);
}

bool proposal_read_orders(struct entry *e, struct orders *ret_orders)
{
    struct proposal p;
    return proposal_is_orders(peek_header(e).kind) && proposal_decode(entry_payload(e), entry_len(e), &p) == 0 &&
           orders_read(proposal_entry_record(e), layout_of(p.kind), ret_orders);
}

bool proposal_is_too_new(const uint8_t *data, size_t len, char ret_text[TEXT_SIZE])
{
    struct payload_record_header record = {0};
    struct proposal p;
    struct header h;
    if (proposal_decode(data, len, &p) != OC_EVERSION)
        return false;
    memcpy(&h, data, sizeof h);
    memcpy(&record, data + sizeof h, min_u64(len - sizeof h, sizeof record));
    if (le16toh(h.version) > PROPOSAL_VERSION)
        snprintf(ret_text, TEXT_SIZE, "has version %u, and this release reads up to %d", le16toh(h.version),
                 PROPOSAL_VERSION);
    else if (h.kind > PROPOSAL_KIND_HIGHEST)
        snprintf(ret_text, TEXT_SIZE, "has kind %u, which is above level %d", h.kind, LEVEL_HIGHEST);
    else
        snprintf(ret_text, TEXT_SIZE, "has a record of version %u with a payload of version %u",
                 le16toh(record.record_version), le16toh(record.payload_version));
    return true;
}

static bool expects_head(const struct proposal *p, const struct block_id *head)
{
    if (head == NULL)
        return !p->expected_valid;
    return p->expected_valid && block_id_equal(head, &p->expected);
}

enum proposal_result proposal_accept(struct entry *e, const struct block_id *head, struct proposal *p)
{
    int rc = proposal_decode(entry_payload(e), entry_len(e), p);
    if (rc != 0)
        return rc == OC_EVERSION ? PROPOSAL_TOO_NEW : PROPOSAL_INVALID;
    if (proposal_is_orders(p->kind))
        return PROPOSAL_ORDERS_ONLY;
    if (!expects_head(p, head))
        return PROPOSAL_REFUSED;
    /* Only a PROPOSAL_EXTEND has its parent hash checked here. The parent of a PROPOSAL_REPLACE is an older block,
     * which some members may have pruned, so their results could differ. The leader checks that parent before
     * proposing. */
    if (p->kind == PROPOSAL_EXTEND && head != NULL && memcmp(p->parent_hash, head->hash, HASH_SIZE) != 0)
        return PROPOSAL_REFUSED;
    return PROPOSAL_ACCEPTED;
}

bool proposal_displaces(const struct proposal *p, const struct block_id *newest)
{
    switch (p->kind) {
    case PROPOSAL_REPLACE:
        return newest->number >= p->block.number;
    case PROPOSAL_ADOPT:
        return true;
    case PROPOSAL_REWIND: /* Blocks are removed down to the new head. If the window lacks that head, all are removed. */
    case PROPOSAL_MOVE:
        return !block_id_equal(newest, &p->block);
    default:
        return false;
    }
}

bool proposal_adds_block(const struct proposal *p, bool is_empty)
{
    return p->kind < PROPOSAL_REWIND || is_empty;
}
