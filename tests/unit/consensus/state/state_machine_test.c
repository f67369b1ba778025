/* The window and the proposals that move it. */
#include "consensus/state/pending_chain.h"
#include "consensus/state/state_snapshot.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/state/make_record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define REASON_AT 112 /* of a proposal's header */

static const uint8_t no_parent[HASH_SIZE];

static enum proposal_result apply(struct state_machine *w, uint64_t index, struct entry *e)
{
    enum proposal_result r = state_apply(w, index, e);
    entry_unref(e);
    return r;
}

/* Extends by one block of the given fork. */
static struct block_id extend(struct state_machine *w, uint64_t index, uint64_t fork, size_t bytes)
{
    const struct block_id *head = state_head(w);
    struct block_id next = make_block(head != NULL ? head->number + 1 : 100, fork);
    assert_int_equal(
        apply(w, index, make_proposal(PROPOSAL_EXTEND, head, next, head != NULL ? head->hash : no_parent, bytes)),
        PROPOSAL_ACCEPTED);
    return next;
}

static void starts_empty_and_grows(void **state)
{
    (void)state;
    struct state_machine *w = state_new(3, 1 << 20);
    assert_null(state_head(w));
    assert_int_equal(window_count(&w->window), 0);
    struct block_id blocks[5];
    for (unsigned i = 0; i < 5; i++)
        blocks[i] = extend(w, i + 1, 1, 10);
    assert_memory_equal(state_head(w), &blocks[4], sizeof blocks[4]);
    assert_int_equal(window_count(&w->window), 3);
    assert_int_equal(window_bytes(&w->window), 3 * make_record_len(10));
    assert_int_equal(window_at(&w->window, 0)->index, 3);
    assert_memory_equal(&window_at(&w->window, 1)->block, &blocks[3], sizeof blocks[3]);
    assert_int_equal(window_at(&w->window, 0)->block.number, 102);
    assert_null(window_at(&w->window, 3));
    state_free(w);
}

static void keeps_one_however_large(void **state)
{
    (void)state;
    struct state_machine *w = state_new(10, 1000);
    extend(w, 1, 1, 5000);
    extend(w, 2, 1, 6000);
    assert_int_equal(window_count(&w->window), 1);
    assert_int_equal(window_bytes(&w->window), make_record_len(6000));
    state_free(w);
}

static void refuses_what_does_not_fit(void **state)
{
    (void)state;
    struct state_machine *w = state_new(8, 1 << 20);
    struct block_id first = extend(w, 1, 1, 10), head = extend(w, 2, 1, 10);
    struct block_id other = make_block(101, 9), next = make_block(102, 1);
    /* another head expected; none expected; an extension that does not link */
    assert_int_equal(apply(w, 3, make_proposal(PROPOSAL_EXTEND, &other, next, other.hash, 1)), PROPOSAL_REFUSED);
    assert_int_equal(apply(w, 3, make_proposal(PROPOSAL_EXTEND, NULL, next, head.hash, 1)), PROPOSAL_REFUSED);
    assert_int_equal(apply(w, 3, make_proposal(PROPOSAL_EXTEND, &head, next, first.hash, 1)), PROPOSAL_REFUSED);
    assert_int_equal(apply(w, 3, make_proposal(PROPOSAL_REPLACE, &first, make_block(100, 2), no_parent, 1)),
                     PROPOSAL_REFUSED);
    assert_int_equal(apply(w, 3, make_proposal(PROPOSAL_REPLACE, &other, make_block(101, 2), first.hash, 1)),
                     PROPOSAL_REFUSED);
    struct entry *garbage = entry_new(ENTRY_COMMAND, 1, 300);
    memset(entry_payload(garbage), 0x5a, 300);
    assert_int_equal(apply(w, 3, garbage), PROPOSAL_INVALID);
    assert_int_equal(window_count(&w->window), 2);
    assert_memory_equal(state_head(w), &head, sizeof head);
    state_free(w);
    /* a head expected where there is none */
    w = state_new(8, 1 << 20);
    assert_int_equal(apply(w, 1, make_proposal(PROPOSAL_EXTEND, &head, next, head.hash, 1)), PROPOSAL_REFUSED);
    state_free(w);
}

static void replaces_and_adopts(void **state)
{
    (void)state;
    struct state_machine *w = state_new(8, 1 << 20);
    struct block_id a = extend(w, 1, 1, 10), b = extend(w, 2, 1, 10), c = extend(w, 3, 1, 10);
    struct block_id replacement = make_block(101, 2), far = make_block(500, 3);
    (void)b;
    assert_int_equal(apply(w, 4, make_proposal(PROPOSAL_REPLACE, &c, replacement, a.hash, 10)), PROPOSAL_ACCEPTED);
    assert_int_equal(window_count(&w->window), 2);
    assert_memory_equal(state_head(w), &replacement, sizeof replacement);
    assert_int_equal(apply(w, 5, make_adopt(&replacement, far)), PROPOSAL_ACCEPTED);
    assert_int_equal(window_count(&w->window), 1);
    assert_null(window_at(&w->window, 0)->record);
    struct block_id next = extend(w, 6, 3, 10);
    assert_int_equal(next.number, 501);
    assert_int_equal(window_count(&w->window), 2);
    state_free(w);
}

/* Some expect another head or none, some do not link, some are nonsense. */
static struct entry *make_random(const struct state_machine *w, uint64_t random, uint64_t fork)
{
    const struct block_id *head = state_head(w);
    const struct window_item *item = window_at(&w->window, (unsigned)(random >> 8 & 31));
    const struct block_id *ancestor = item != NULL ? &item->block : NULL;
    struct block_id other = make_block(7, fork);
    const struct block_id *expected = random % 7 == 0 ? &other : random % 11 == 0 ? NULL : head;
    uint64_t back = random >> 8 & 31, number = expected != NULL ? expected->number : 0;
    const uint8_t *parent = random % 13 == 0 || expected == NULL ? no_parent : expected->hash;
    if (random >> 16 & 7)
        return make_proposal(PROPOSAL_EXTEND, expected, make_block(number + 1, fork), parent, 5);
    if (random >> 20 & 3 && expected != NULL)
        return make_proposal(PROPOSAL_REPLACE, expected, make_block(number > back ? number - back : 0, fork), parent,
                             5);
    if (random >> 22 & 1 && expected != NULL)
        return make_rewind(expected, ancestor != NULL ? *ancestor : make_block(number > back ? number - back : 0, fork),
                           REWIND_L1_REORG);
    struct entry *e = make_adopt(expected, make_block(random >> 24 & 255, fork));
    if (random >> 32 & 1)
        entry_payload(e)[6] = PROPOSAL_KIND_HIGHEST + 1; /* a kind that is not known yet */
    return e;
}

/* What a member keeps is its own setting, and a leader validates against the chain: none of it may change what is
 * accepted. */
static void windows_and_tail_accept_the_same(void **state)
{
    (void)state;
    static struct pending_chain chain;
    struct state_machine *small = state_new(1, 1), *large = state_new(64, 1 << 20);
    unsigned results[PROPOSAL_TOO_NEW + 1] = {0};
    uint64_t random = 5;
    struct block_index *empty = block_index_new();
    pending_chain_init(&chain, empty);
    for (uint64_t i = 1; i < 10000; i++) {
        random = random * 6364136223846793005u + 1442695040888963407u;
        struct entry *e = make_random(large, random >> 24, i);
        enum proposal_result result = state_apply(large, i, e);
        assert_int_equal(state_apply(small, i, e), result);
        assert_int_equal(pending_chain_apply(&chain, e), result);
        entry_unref(e);
        results[result]++;
        if (state_head(large) == NULL)
            continue;
        assert_memory_equal(state_head(small), state_head(large), sizeof(struct block_id));
        assert_memory_equal(pending_chain_head(&chain), state_head(large), sizeof(struct block_id));
        for (unsigned k = 0; k < chain.count; k++) {
            uint64_t number = chain.head.number - k;
            assert_memory_equal(pending_chain_hash(&chain, number), block_index_hash(state_block_index(large), number),
                                HASH_SIZE);
        }
    }
    assert_true(results[PROPOSAL_ACCEPTED] > 1000 && results[PROPOSAL_REFUSED] > 500 && results[PROPOSAL_TOO_NEW] > 50);
    block_index_free(empty);
    state_free(small);
    state_free(large);
}

static void a_rewind_keeps_the_older_payloads(void **state)
{
    (void)state;
    struct state_machine *w = state_new(8, 1 << 20);
    struct block_id blocks[5];
    for (unsigned i = 0; i < 5; i++)
        blocks[i] = extend(w, i + 1, 1, 10);
    assert_int_equal(apply(w, 6, make_rewind(&blocks[3], blocks[2], REWIND_L1_REORG)), PROPOSAL_REFUSED);
    assert_int_equal(apply(w, 6, make_rewind(&blocks[4], blocks[2], REWIND_L1_REORG)), PROPOSAL_ACCEPTED);
    assert_int_equal(window_count(&w->window), 3);
    for (unsigned i = 0; i < 3; i++) {
        assert_memory_equal(&window_at(&w->window, i)->block, &blocks[i], sizeof blocks[i]);
        assert_int_equal(window_at(&w->window, i)->index, i + 1);
        assert_int_equal(window_at(&w->window, i)->record_len, make_record_len(10));
    }
    assert_int_equal(window_bytes(&w->window), 3 * make_record_len(10));
    extend(w, 7, 2, 10);
    assert_int_equal(window_count(&w->window), 4);
    state_free(w);
}

/* Not the block, or another block of that height: then it is known by its name alone. */
static void a_rewind_out_of_the_window_leaves_only_the_head(void **state)
{
    const struct block_id rows[] = {make_block(99, 1), make_block(102, 9)};
    (void)state;
    for (unsigned i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct state_machine *w = state_new(8, 1 << 20);
        struct block_id head = {0};
        for (uint64_t index = 1; index <= 5; index++)
            head = extend(w, index, 1, 10);
        assert_int_equal(apply(w, 6, make_rewind(&head, rows[i], REWIND_L1_REORG)), PROPOSAL_ACCEPTED);
        assert_int_equal(window_count(&w->window), 1);
        assert_memory_equal(state_head(w), &rows[i], sizeof rows[i]);
        assert_null(window_at(&w->window, 0)->record);
        assert_int_equal(window_bytes(&w->window), 0);
        assert_int_equal(extend(w, 7, 2, 10).number, rows[i].number + 1);
        state_free(w);
    }
}

static struct snapshot *save(const struct state_machine *w)
{
    struct snapshot *s = snapshot_new();
    assert_int_equal(state_snapshot_save(w, s), 0);
    return s;
}

/* A copy with one part changed: a bit flipped at `at`, or cut to `len` bytes. */
static struct snapshot *damage(const struct snapshot *from, unsigned part, size_t at, size_t len)
{
    struct snapshot *s = snapshot_new();
    for (unsigned i = 0; i < from->part_count; i++) {
        if (i != part) {
            assert_int_equal(snapshot_add_part(s, from->parts[i]), 0);
            continue;
        }
        struct entry *e = entry_new(ENTRY_COMMAND, 0, len);
        memcpy(entry_payload(e), entry_payload(from->parts[i]), len);
        if (at < len)
            entry_payload(e)[at] ^= 0x10;
        assert_int_equal(snapshot_add_part(s, e), 0);
        entry_unref(e);
    }
    return s;
}

static void snapshots_round_trip_and_are_checked(void **state)
{
    (void)state;
    struct state_machine *w = state_new(8, 1 << 20), *other = state_new(8, 1 << 20), *tiny = state_new(2, 1 << 20);
    struct block_id head;
    struct snapshot *s = save(w);
    assert_int_equal(state_snapshot_restore(other, s), 0);
    assert_int_equal(window_count(&other->window), 0);
    snapshot_unref(s);
    for (uint64_t i = 1; i <= 5; i++)
        head = extend(w, i, 1, 20);
    s = save(w);
    assert_int_equal(s->part_count, 6);
    assert_int_equal(state_snapshot_restore(other, s), 0);
    assert_int_equal(window_count(&other->window), 5);
    assert_memory_equal(state_head(other), &head, sizeof head);
    assert_int_equal(window_at(&other->window, 4)->index, 5);
    /* No copies: it is the very same memory. */
    assert_ptr_equal(window_at(&other->window, 2)->record, window_at(&w->window, 2)->record);
    assert_int_equal(state_snapshot_restore(tiny, s), 0);
    assert_int_equal(window_count(&tiny->window), 2);
    assert_memory_equal(state_head(tiny), &head, sizeof head);
    /* Any flipped bit, any cut, any missing part is noticed, and changes nothing. */
    for (unsigned part = 0; part < s->part_count; part++) {
        size_t len = entry_len(s->parts[part]);
        for (size_t at = 0; at < len; at++) {
            struct snapshot *bad = damage(s, part, at, len);
            assert_int_not_equal(state_snapshot_restore(other, bad), 0);
            snapshot_unref(bad);
        }
        for (size_t cut = 1; cut < len; cut++) {
            struct snapshot *bad = damage(s, part, cut, cut);
            assert_int_not_equal(state_snapshot_restore(other, bad), 0);
            snapshot_unref(bad);
        }
        struct snapshot *less = snapshot_new();
        for (unsigned i = 0; i < s->part_count; i++)
            if (i != part)
                assert_int_equal(snapshot_add_part(less, s->parts[i]), 0);
        assert_int_not_equal(state_snapshot_restore(other, less), 0);
        snapshot_unref(less);
    }
    assert_int_equal(window_count(&other->window), 5);
    /* It outlives what it was taken of. */
    state_free(w);
    state_free(other);
    assert_int_equal(state_snapshot_restore(tiny, s), 0);
    snapshot_unref(s);
    state_free(tiny);
}

/* One member still has the block that the head was rewound to, the other one only its name. */
static void snapshots_after_a_rewind_are_restored(void **state)
{
    (void)state;
    for (unsigned payloads = 2; payloads <= 8; payloads += 6) {
        struct state_machine *w = state_new(payloads, 1 << 20), *other = state_new(8, 1 << 20);
        struct block_id blocks[5];
        for (unsigned i = 0; i < 5; i++)
            blocks[i] = extend(w, i + 1, 1, 10);
        assert_int_equal(apply(w, 6, make_rewind(&blocks[4], blocks[1], REWIND_L1_REORG)), PROPOSAL_ACCEPTED);
        for (uint64_t index = 7; index <= 8; index++) {
            struct snapshot *s = save(w);
            s->index = index;
            assert_int_equal(state_snapshot_check(other, s), 0);
            assert_int_equal(state_snapshot_restore(other, s), 0);
            assert_int_equal(window_count(&other->window), window_count(&w->window));
            assert_memory_equal(state_head(other), state_head(w), sizeof(struct block_id));
            snapshot_unref(s);
            extend(w, index, 2, 10);
        }
        state_free(w);
        state_free(other);
    }
}

/* What another member may have made up, or has from a later version. */
static void snapshots_from_outside_are_checked(void **state)
{
    (void)state;
    struct state_machine *none = state_new(8, 1 << 20), *w = state_new(8, 1 << 20);
    struct snapshot *empty = save(none);
    empty->index = 1000;
    for (uint64_t i = 1; i <= 5; i++)
        extend(w, 2 * i, 1, 20);
    struct snapshot *full = save(w);
    full->index = 10;
    assert_int_equal(state_snapshot_check(none, empty), 0);
    assert_int_equal(state_snapshot_check(none, full), 0);
    assert_int_equal(state_snapshot_check(w, full), 0);
    assert_int_equal(state_snapshot_check(w, empty), OC_ECORRUPT); /* there was a head already */
    full->index = 9;                                               /* its newest payload came after it */
    assert_int_equal(state_snapshot_check(none, full), OC_ECORRUPT);
    assert_int_equal(window_count(&none->window), 0);
    assert_int_equal(window_count(&w->window), 5);
    snapshot_unref(empty);
    snapshot_unref(full);
    state_free(none);
    state_free(w);
}

static void an_entry_of_a_later_version_is_not_corrupt(void **state)
{
    (void)state;
    struct state_machine *w = state_new(8, 1 << 20);
    static struct pending_chain t;
    static const struct {
        size_t at;
        uint8_t value;
        int rc;
        enum proposal_result result;
    } rows[] = {
        {0, 0, OC_ECORRUPT, PROPOSAL_INVALID}, /* the magic */
        {4, 0, OC_ECORRUPT, PROPOSAL_INVALID}, /* the version */
        {4, PROPOSAL_VERSION + 1, OC_EVERSION, PROPOSAL_TOO_NEW},
        {6, 0, OC_ECORRUPT, PROPOSAL_INVALID},               /* the kind */
        {6, PROPOSAL_REWIND, OC_ECORRUPT, PROPOSAL_INVALID}, /* which has no record */
        {6, PROPOSAL_KIND_HIGHEST + 1, OC_EVERSION, PROPOSAL_TOO_NEW},
        {PROPOSAL_HEADER_BYTES, 0, OC_ECORRUPT, PROPOSAL_INVALID},
        {PROPOSAL_HEADER_BYTES + 4, PAYLOAD_RECORD_V2 + 1, OC_EVERSION, PROPOSAL_TOO_NEW}, /* the record's version */
    };
    for (unsigned i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct entry *e = make_proposal(PROPOSAL_EXTEND, NULL, make_block(10, 1), no_parent, 30);
        entry_payload(e)[rows[i].at] = rows[i].value;
        assert_int_equal(proposal_check(entry_payload(e), entry_len(e)), rows[i].rc);
        pending_chain_init(&t, state_block_index(w));
        assert_int_equal(pending_chain_apply(&t, e), rows[i].result);
        assert_int_equal(apply(w, i + 1, e), rows[i].result);
    }
    /* Bytes that only op-node would look at. */
    struct entry *e = make_proposal(PROPOSAL_EXTEND, NULL, make_block(10, 1), no_parent, 30);
    struct proposal p;
    assert_int_equal(proposal_check(entry_payload(e), entry_len(e)), 0);
    entry_payload(e)[entry_len(e) - 30 - 4] = 8; /* two transactions: where is the second? */
    assert_int_equal(proposal_decode(entry_payload(e), entry_len(e), &p), 0);
    assert_int_equal(proposal_check(entry_payload(e), entry_len(e)), OC_ECORRUPT);
    entry_unref(e);
    state_free(w);
}

static void tail_sees_what_is_not_applied(void **state)
{
    (void)state;
    static struct pending_chain t;
    struct state_machine *w = state_new(8, 1 << 20);
    struct block_id a = extend(w, 1, 1, 10), b = extend(w, 2, 1, 10), c = make_block(102, 1), d = make_block(101, 7);
    pending_chain_init(&t, state_block_index(w));
    struct entry *e1 = make_proposal(PROPOSAL_EXTEND, &b, c, b.hash, 10);
    struct entry *e2 = make_proposal(PROPOSAL_REPLACE, &c, d, a.hash, 10);
    assert_int_equal(pending_chain_apply(&t, e1), PROPOSAL_ACCEPTED);
    assert_int_equal(pending_chain_apply(&t, e1), PROPOSAL_REFUSED);
    assert_memory_equal(pending_chain_head(&t), &c, sizeof c);
    assert_int_equal(pending_chain_apply(&t, e2), PROPOSAL_ACCEPTED);
    assert_memory_equal(pending_chain_head(&t), &d, sizeof d);
    assert_null(pending_chain_hash(&t, 102));
    assert_true(pending_chain_has(&t, a.number, a.hash));
    assert_memory_equal(state_head(w), &b, sizeof b);
    entry_unref(e1);
    entry_unref(e2);
    state_free(w);
}

static void proposals_are_checked(void **state)
{
    (void)state;
    struct block_id head = make_block(9, 1), next = make_block(10, 1);
    struct proposal p;
    struct entry *e = make_proposal(PROPOSAL_EXTEND, &head, next, head.hash, 30);
    size_t len = entry_len(e);
    uint8_t *data = malloc(len);
    memcpy(data, entry_payload(e), len);
    assert_int_equal(proposal_decode(data, len, &p), 0);
    assert_int_equal(p.kind, PROPOSAL_EXTEND);
    assert_true(p.expected_valid);
    assert_memory_equal(&p.expected, &head, sizeof head);
    assert_memory_equal(&p.block, &next, sizeof next);
    assert_int_equal(p.proposer, 7);
    assert_int_equal(p.record_len, make_record_len(30));
    assert_memory_equal(p.parent_hash, head.hash, HASH_SIZE);
    for (size_t cut = 0; cut < len; cut++)
        assert_int_not_equal(proposal_decode(data, cut, &p), 0);
    /* What is not free to vary is refused: magic, version, kind, flags, truncation, number, hash,
     * length, reserved bytes. */
    const size_t fixed[] = {0, 3, 4, 5, 6, 7, 8, 48, 55, 56, 64, 95, 104, 111, 112, 127};
    for (size_t i = 0; i < sizeof fixed / sizeof fixed[0]; i++) {
        data[fixed[i]] ^= 0x04;
        assert_int_not_equal(proposal_decode(data, len, &p), 0);
        data[fixed[i]] ^= 0x04;
    }
    data[4] = PROPOSAL_VERSION + 1;
    assert_int_equal(proposal_decode(data, len, &p), OC_EVERSION);
    free(data);
    entry_unref(e);
    e = make_adopt(NULL, next);
    assert_int_equal(proposal_decode(entry_payload(e), entry_len(e), &p), 0);
    assert_false(p.expected_valid);
    assert_null(p.record);
    entry_payload(e)[6] = PROPOSAL_EXTEND; /* only an adoption may have no record */
    assert_int_equal(proposal_decode(entry_payload(e), entry_len(e), &p), OC_ECORRUPT);
    entry_unref(e);
    assert_null(proposal_entry_new(ENTRY_PAYLOAD_MAX_BYTES));
}

static int decode_rewind(const struct block_id *expected, struct block_id block, enum rewind_reason reason)
{
    struct proposal p;
    struct entry *e = make_rewind(expected, block, reason);
    int rc = proposal_decode(entry_payload(e), entry_len(e), &p);
    if (rc == 0) {
        assert_int_equal(p.kind, PROPOSAL_REWIND);
        assert_int_equal(p.reason, reason);
        assert_null(p.record);
    }
    entry_unref(e);
    return rc;
}

static void rewinds_are_checked(void **state)
{
    (void)state;
    struct block_id head = make_block(9, 1);
    for (enum rewind_reason reason = REWIND_NONE + 1; reason < REWIND_REASON_COUNT; reason++)
        assert_int_equal(decode_rewind(&head, make_block(5, 1), reason), 0);
    assert_int_equal(decode_rewind(&head, make_block(9, 2), REWIND_OPERATOR), 0); /* another one of the same height */
    assert_int_equal(decode_rewind(&head, make_block(5, 1), REWIND_NONE), OC_ECORRUPT);
    assert_int_equal(decode_rewind(&head, make_block(10, 1), REWIND_L1_REORG), OC_ECORRUPT);
    assert_int_equal(decode_rewind(NULL, make_block(5, 1), REWIND_L1_REORG), OC_ECORRUPT);
    /* with a record */
    struct entry *e = proposal_entry_new(make_record_len(5));
    struct proposal p = {.kind = PROPOSAL_REWIND,
                         .expected_valid = true,
                         .expected = head,
                         .block = make_block(5, 1),
                         .reason = REWIND_L1_REORG};
    make_record(proposal_entry_record(e), 5, p.block.hash, no_parent, 5);
    proposal_entry_seal(e, &p);
    assert_int_equal(proposal_decode(entry_payload(e), entry_len(e), &p), OC_ECORRUPT);
    entry_unref(e);
    /* No other kind has a reason. */
    e = make_adopt(&head, make_block(5, 1));
    entry_payload(e)[REASON_AT] = REWIND_L1_REORG;
    assert_int_equal(proposal_decode(entry_payload(e), entry_len(e), &p), OC_ECORRUPT);
    entry_unref(e);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(starts_empty_and_grows),
        cmocka_unit_test(keeps_one_however_large),
        cmocka_unit_test(refuses_what_does_not_fit),
        cmocka_unit_test(replaces_and_adopts),
        cmocka_unit_test(a_rewind_keeps_the_older_payloads),
        cmocka_unit_test(a_rewind_out_of_the_window_leaves_only_the_head),
        cmocka_unit_test(windows_and_tail_accept_the_same),
        cmocka_unit_test(snapshots_round_trip_and_are_checked),
        cmocka_unit_test(snapshots_after_a_rewind_are_restored),
        cmocka_unit_test(snapshots_from_outside_are_checked),
        cmocka_unit_test(an_entry_of_a_later_version_is_not_corrupt),
        cmocka_unit_test(tail_sees_what_is_not_applied),
        cmocka_unit_test(proposals_are_checked),
        cmocka_unit_test(rewinds_are_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
