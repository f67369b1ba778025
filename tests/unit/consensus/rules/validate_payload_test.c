/* The rules of the unsafe head: each row of the table, then every combination of inputs against the
 * properties that must always hold.
 */
#include "consensus/rules/accept_or_reject_commit.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/state/make_history.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { TERM = 5, FIRST = 100, COUNT = 4 }; /* blocks 100 to 103, fork 1 */
#define NOW 1000000

static struct pending_chain the_chain;
static struct acknowledgements book;
static struct block_index *indexed_chain;
static struct member_reports members;

static struct payload_input question(uint64_t number, uint64_t fork, uint64_t parent_fork)
{
    struct payload_input in = {.term = TERM,
                               .leader_ready = true,
                               .chain = &the_chain,
                               .acknowledgements = &book,
                               .members = &members,
                               .block = make_block(number, fork),
                               .received_ns = NOW};
    memcpy(in.parent_hash, make_block(number - 1, parent_fork).hash, HASH_SIZE);
    return in;
}

static struct payload_verdict ask(const struct payload_input *in)
{
    struct payload_verdict v;
    validate_payload(in, &v);
    return v;
}

static void grant_permit(struct payload_input *in)
{
    in->permit = (struct granted_permit){.granted = true, .term = TERM, .granted_ns = NOW - 100};
}

/* has_discarded: the chain had the blocks 98 to 106 of both forks before. */
static void make_chain(unsigned count, bool has_discarded)
{
    block_index_free(indexed_chain);
    indexed_chain = make_history(FIRST, 0);
    for (uint64_t fork = 1; fork <= 2 && has_discarded; fork++) {
        history_extend(indexed_chain, 98, 106, fork);
        history_move(indexed_chain, make_block(97, 1), REWIND_L1_REORG);
    }
    if (has_discarded)
        history_move(indexed_chain, make_block(FIRST - 1, 1), REWIND_MAJORITY);
    history_extend(indexed_chain, FIRST, FIRST + count - 1, 1);
    pending_chain_init(&the_chain, indexed_chain);
}

static void discard_104(enum rewind_reason reason)
{
    history_extend(indexed_chain, 104, 104, 1);
    history_move(indexed_chain, make_block(103, 1), reason);
}

static int setup(void **state)
{
    (void)state;
    make_chain(COUNT, false);
    book = (struct acknowledgements){0};
    members.count = 3;
    for (unsigned i = 0; i < 3; i++)
        members.of[i] = (struct member_report){
            .is_voter = true, .is_recent = true, .is_head_known = true, .head = make_block(50, 1)};
    return 0;
}

static void extends(void **state)
{
    (void)state;
    struct payload_input in = question(104, 1, 1);
    struct payload_verdict v = ask(&in);
    assert_int_equal(v.action, PAYLOAD_EXTEND);
    assert_int_equal(v.rc, 0);
    assert_int_equal(v.proposal.kind, PROPOSAL_EXTEND);
    assert_int_equal(v.proposal.expected.number, 103);
    assert_memory_equal(&v.proposal.block, &in.block, sizeof in.block);
}

static void same_again(void **state)
{
    (void)state;
    for (uint64_t n = FIRST; n < FIRST + COUNT; n++) {
        struct payload_input in = question(n, 1, 1);
        assert_int_equal(ask(&in).action, PAYLOAD_DUPLICATE);
    }
}

static void replaces_unacknowledged_blocks(void **state)
{
    (void)state;
    for (uint64_t n = 102; n <= 103; n++) {
        acknowledgements_add(&book, TERM, make_block(n, 1).hash);
        acknowledgements_answer(&book, TERM, make_block(n, 1).hash, false);
    }
    struct payload_input in = question(102, 2, 1);
    assert_int_equal(ask(&in).action, PAYLOAD_CONFLICT); /* no permit */
    grant_permit(&in);
    struct payload_verdict v = ask(&in);
    assert_int_equal(v.action, PAYLOAD_REPLACE);
    assert_int_equal(v.proposal.kind, PROPOSAL_REPLACE);
    assert_int_equal(v.proposal.expected.number, 103);
    in.received_ns = NOW - 100; /* not after the permit */
    assert_int_equal(ask(&in).action, PAYLOAD_CONFLICT);
    in.received_ns = NOW;
    in.permit.term = TERM - 1;
    assert_int_equal(ask(&in).action, PAYLOAD_CONFLICT);
    grant_permit(&in);
    in.permit.granted = false; /* withdrawn */
    assert_int_equal(ask(&in).action, PAYLOAD_CONFLICT);
    /* One acknowledged block further down is enough to keep all. */
    in = question(101, 2, 1);
    grant_permit(&in);
    assert_int_equal(ask(&in).action, PAYLOAD_CONFLICT);
}

static void waits_for_a_competing_commit(void **state)
{
    (void)state;
    acknowledgements_add(&book, TERM, make_block(103, 1).hash);
    struct payload_input in = question(103, 2, 1);
    grant_permit(&in);
    assert_int_equal(ask(&in).action, PAYLOAD_RETRY);
    acknowledgements_answer(&book, TERM, make_block(103, 1).hash, false);
    assert_int_equal(ask(&in).action, PAYLOAD_REPLACE);
    acknowledgements_add_caller(&book, TERM, make_block(103, 1).hash);
    assert_int_equal(ask(&in).action, PAYLOAD_RETRY);
    acknowledgements_answer(&book, TERM, make_block(103, 1).hash, true);
    assert_int_equal(ask(&in).action, PAYLOAD_CONFLICT);
}

/* Whatever op-node says, and however often: only an entry that says why can give them up. */
static void acknowledged_ones_stay(void **state)
{
    (void)state;
    for (uint64_t n = FIRST; n < FIRST + COUNT; n++) {
        struct payload_input in = question(n, 2, 1);
        grant_permit(&in);
        assert_int_equal(ask(&in).action, PAYLOAD_CONFLICT);
        assert_int_equal(ask(&in).rc, OC_ECONFLICT);
    }
}

/* An old request may come late, when the chain is just where its block fits. */
static void discarded_blocks_do_not_come_back(void **state)
{
    (void)state;
    struct payload_input in = question(104, 1, 1);
    discard_104(REWIND_L1_REORG);
    grant_permit(&in);
    in.received_ns = NOW - 100; /* not after the permit */
    assert_int_equal(ask(&in).action, PAYLOAD_REJECT);
    assert_int_equal(ask(&in).rc, OC_ECONFLICT);
    in = question(104, 2, 1);
    assert_int_equal(ask(&in).action, PAYLOAD_EXTEND);
}

/* L1 has returned to its old branch, and a block without transactions of users is always the same. */
static void discarded_blocks_may_be_built_again(void **state)
{
    (void)state;
    struct payload_input in = question(104, 1, 1);
    discard_104(REWIND_L1_REORG);
    assert_int_equal(ask(&in).action, PAYLOAD_REJECT);
    grant_permit(&in);
    assert_int_equal(ask(&in).action, PAYLOAD_EXTEND);
}

static void gaps_and_other_branches(void **state)
{
    (void)state;
    struct payload_input in = question(106, 1, 1);
    assert_int_equal(ask(&in).action, PAYLOAD_GAP);
    assert_int_equal(ask(&in).rc, OC_EGAP);
    in = question(104, 1, 2);
    assert_int_equal(ask(&in).action, PAYLOAD_CONFLICT);
    in = question(102, 2, 2);
    assert_int_equal(ask(&in).action, PAYLOAD_CONFLICT);
    in = question(99, 1, 1); /* op-node rewound to below the indexed blocks */
    assert_int_equal(ask(&in).action, PAYLOAD_CONFLICT);
}

/* A client that has fallen back on discarded blocks must not gossip the next one: a majority would have it adopted. */
static void a_block_on_discarded_ones_is_no_mere_gap(void **state)
{
    (void)state;
    struct payload_input in = question(105, 1, 1);
    discard_104(REWIND_L1_REORG);
    assert_int_equal(ask(&in).rc, OC_ECONFLICT);
    assert_non_null(strstr(ask(&in).text, "discarded"));
    in = question(105, 2, 2);
    assert_int_equal(ask(&in).rc, OC_EGAP);
}

static void the_first_head(void **state)
{
    (void)state;
    make_chain(0, false);
    struct payload_input in = question(51, 1, 1);
    assert_int_equal(ask(&in).action, PAYLOAD_EXTEND);
    assert_false(ask(&in).proposal.expected_valid);
    in = question(50, 1, 1); /* its parent is below a member's head */
    assert_int_equal(ask(&in).action, PAYLOAD_REJECT);
    in = question(51, 1, 1);
    members.of[2].is_recent = false; /* it is down, and its last report counts */
    assert_int_equal(ask(&in).action, PAYLOAD_EXTEND);
    members.of[2].may_sequence_alone = true;
    assert_int_equal(ask(&in).action, PAYLOAD_RETRY);
    members.of[2].may_sequence_alone = members.of[2].is_head_known = false;
    assert_int_equal(ask(&in).action, PAYLOAD_RETRY);
    assert_int_equal(ask(&in).rc, OC_ENOTYET);
    members.of[2] =
        (struct member_report){.is_head_known = true, .is_on_other_chain = true, .head = make_block(900, 2)};
    assert_int_equal(ask(&in).action, PAYLOAD_EXTEND); /* an op-node of another chain has no say */
}

static void not_while_not_leading(void **state)
{
    (void)state;
    struct payload_input in = question(104, 1, 1);
    in.leader_ready = false;
    assert_int_equal(ask(&in).rc, OC_ENOTLEADER);
    in.leader_ready = true;
    in.transferring = true;
    assert_int_equal(ask(&in).rc, OC_ETRANSFER);
}

/* A server that lost its disk may form a cluster of its own beside the old one, whose sequencer still runs there. */
static void a_takeover_begins_above_the_blocks_of_go(void **state)
{
    (void)state;
    make_chain(0, false);
    struct payload_input in = question(FIRST, 1, 1);
    in.is_new_cluster = true;
    for (in.shadow = SHADOW_UNCONFIRMED; in.shadow < SHADOW_MODE_COUNT; in.shadow++)
        assert_int_equal(ask(&in).action, in.shadow == SHADOW_FIRST_BLOCK ? PAYLOAD_EXTEND : PAYLOAD_REJECT);
    in.shadow = SHADOW_FIRST_BLOCK;
    in.go_number = FIRST;
    assert_int_equal(ask(&in).action, PAYLOAD_REJECT);
}

static void a_new_cluster_rejects_the_blocks_of_another_one(void **state)
{
    (void)state;
    struct payload_input in = question(104, 1, 1);
    in.is_new_cluster = true;
    assert_int_equal(ask(&in).rc, OC_ENOTYET);
    make_chain(0, false);
    in = question(51, 1, 1);
    in.is_new_cluster = true;
    assert_int_equal(ask(&in).rc, OC_ENOTYET);
    members.of[0].is_self = true;
    members.of[0].head = in.block;
    assert_int_equal(ask(&in).action, PAYLOAD_EXTEND); /* an operator commits op-node's head */
    in.is_sequencing = true;
    assert_int_equal(ask(&in).rc, OC_ENOTYET);
    members.of[0].head = make_block(50, 1);
    grant_permit(&in); /* its sequencer was started since */
    assert_int_equal(ask(&in).action, PAYLOAD_EXTEND);
}

/* Only who sequences extends the head; what it said before is its own affair. */
static void an_idle_leader_extends_nothing(void **state)
{
    (void)state;
    struct payload_input in = question(104, 1, 1);
    assert_int_equal(ask(&in).action, PAYLOAD_EXTEND);
    in.is_idle = true;
    assert_int_equal(ask(&in).action, PAYLOAD_RETRY);
    assert_int_equal(ask(&in).rc, OC_ENOTYET);
    grant_permit(&in);
    assert_int_equal(ask(&in).action, PAYLOAD_EXTEND);
    in.permit.term = TERM - 1;
    assert_int_equal(ask(&in).action, PAYLOAD_RETRY);
    in.block = *pending_chain_head(&the_chain);
    assert_int_equal(ask(&in).action, PAYLOAD_DUPLICATE);
}

/* ---- every combination ---- */

static void check_properties(const struct payload_input *in, const struct payload_verdict *v)
{
    bool has_head = pending_chain_head(in->chain) != NULL;
    const struct block_id head = has_head ? *pending_chain_head(in->chain) : (struct block_id){0};
    bool proposes = v->action == PAYLOAD_EXTEND || v->action == PAYLOAD_REPLACE;
    bool usable_permit = in->permit.granted && in->permit.term == in->term && in->received_ns > in->permit.granted_ns;
    assert_int_equal(v->rc == 0, proposes || v->action == PAYLOAD_DUPLICATE);
    assert_int_equal(v->text[0] != 0, v->rc != 0); /* an error says why */
    if (!in->leader_ready || in->transferring)
        assert_int_equal(v->action, PAYLOAD_RETRY);
    if (v->action == PAYLOAD_DUPLICATE)
        assert_true(block_index_has(indexed_chain, &in->block));
    if (!proposes)
        return;
    assert_true(usable_permit || block_index_discard_reason(indexed_chain, &in->block) == REWIND_NONE);
    assert_memory_equal(&v->proposal.block, &in->block, sizeof in->block);
    assert_int_equal(v->proposal.expected_valid, has_head);
    if (has_head)
        assert_memory_equal(&v->proposal.expected, &head, sizeof head);
    if (v->action == PAYLOAD_EXTEND) {
        assert_int_equal(v->proposal.kind, PROPOSAL_EXTEND);
        if (has_head) {
            assert_int_equal(in->block.number, head.number + 1);
            assert_memory_equal(in->parent_hash, head.hash, HASH_SIZE);
        }
        return;
    }
    /* A replacement: links to what stays, needs a permit, spares what was acknowledged. */
    assert_true(has_head && usable_permit);
    assert_int_equal(v->proposal.kind, PROPOSAL_REPLACE);
    assert_in_range(in->block.number, FIRST, head.number);
    assert_memory_equal(in->parent_hash, make_block(in->block.number - 1, 1).hash, HASH_SIZE);
    for (uint64_t n = in->block.number; n <= head.number; n++)
        assert_int_equal(acknowledgements_get(in->acknowledgements, in->term, make_block(n, 1).hash), ACK_NEVER);
}

static unsigned long combinations;
static unsigned long answers[PAYLOAD_REJECT + 1];

static void ask_and_check(const struct payload_input *in)
{
    struct payload_verdict v = ask(in), again = ask(in);
    assert_memory_equal(&v, &again, sizeof v);
    check_properties(in, &v);
    combinations++;
    answers[v.action]++;
}

/* bits: 0-1 permit (none, good, old term, too late), 2 ready, 3 transferring */
static void with_bits(struct payload_input *in, unsigned bits)
{
    unsigned permit = bits & 3;
    if (permit > 0) {
        grant_permit(in);
        if (permit == 2)
            in->permit.term = TERM - 1;
        if (permit == 3)
            in->permit.granted_ns = NOW + 1;
    }
    in->leader_ready = (bits & 4) != 0;
    in->transferring = (bits & 8) != 0;
}

static void every_combination(void **state)
{
    (void)state;
    for (unsigned past = 0; past < 3; past++)        /* blocks; blocks and some that were discarded; nothing */
        for (unsigned acks = 0; acks < 81; acks++) { /* yes, pending or never for each of four blocks */
            bool empty = past == 2;
            make_chain(empty ? 0 : COUNT, past == 1);
            book = (struct acknowledgements){0};
            for (unsigned i = 0, a = acks; i < COUNT; i++, a /= 3) {
                if (a % 3 == 0)
                    continue;
                acknowledgements_add(&book, TERM, make_block(FIRST + i, 1).hash);
                if (a % 3 == 2)
                    acknowledgements_answer(&book, TERM, make_block(FIRST + i, 1).hash, false);
            }
            for (unsigned reported = 0; reported < (empty ? 4 : 1); reported++) {
                members.of[0].is_head_known = (reported & 1) != 0;
                members.of[1].head = make_block(reported & 2 ? 102 : 50, 1);
                for (uint64_t number = 98; number <= 106; number++)
                    for (unsigned forks = 0; forks < 4; forks++)
                        for (unsigned bits = 0; bits < 16; bits++) {
                            struct payload_input in = question(number, 1 + (forks & 1), 1 + (forks >> 1));
                            with_bits(&in, bits);
                            ask_and_check(&in);
                        }
            }
        }
    assert_true(combinations > 250000);
    for (unsigned i = 0; i <= PAYLOAD_REJECT; i++)
        assert_true(answers[i] > 0);
}

static void a_halt_refuses_all_that_is_new(void **state)
{
    (void)state;
    for (uint64_t number = FIRST + 1; number <= FIRST + COUNT + 1; number++)
        for (uint64_t fork = 1; fork <= 2; fork++) {
            struct payload_input in = question(number, fork, 1);
            grant_permit(&in);
            in.is_halted = true;
            assert_int_equal(ask(&in).rc, fork == 1 && number < FIRST + COUNT ? 0 : OC_EHALTED);
        }
}

static void only_an_operators_rewind_can_be_undone_without_the_permit(void **state)
{
    const struct payload_input in = question(104, 1, 1);
    (void)state;
    discard_104(REWIND_OPERATOR);
    assert_int_equal(ask(&in).action, PAYLOAD_EXTEND);
    discard_104(REWIND_L1_REORG);
    assert_int_equal(ask(&in).action, PAYLOAD_REJECT);
}

/* On an existing chain, the op-node of a member that has never started may have higher blocks. */
static void only_block_1_need_not_wait_for_a_member_that_never_started(void **state)
{
    const struct payload_input first = question(1, 1, 1), later = question(2, 1, 1);
    (void)state;
    make_chain(0, false);
    members.of[0].head = members.of[1].head = make_block(0, 1);
    members.of[2] = (struct member_report){.is_voter = true, .is_placeholder = true};
    assert_int_equal(ask(&first).action, PAYLOAD_EXTEND);
    assert_int_equal(ask(&later).action, PAYLOAD_RETRY);
}

static void the_first_block_waits_for_no_replica_but_stays_above_its_head(void **state)
{
    const struct payload_input in = question(2, 1, 1);
    (void)state;
    make_chain(0, false);
    members.of[0].head = members.of[1].head = make_block(0, 1);
    members.of[2] = (struct member_report){.is_replica = true};
    assert_int_equal(ask(&in).action, PAYLOAD_EXTEND);
    members.of[2].head = make_block(2, 1);
    assert_int_equal(ask(&in).action, PAYLOAD_REJECT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(extends, setup),
        cmocka_unit_test_setup(same_again, setup),
        cmocka_unit_test_setup(replaces_unacknowledged_blocks, setup),
        cmocka_unit_test_setup(waits_for_a_competing_commit, setup),
        cmocka_unit_test_setup(acknowledged_ones_stay, setup),
        cmocka_unit_test_setup(discarded_blocks_do_not_come_back, setup),
        cmocka_unit_test_setup(discarded_blocks_may_be_built_again, setup),
        cmocka_unit_test_setup(gaps_and_other_branches, setup),
        cmocka_unit_test_setup(a_block_on_discarded_ones_is_no_mere_gap, setup),
        cmocka_unit_test_setup(the_first_head, setup),
        cmocka_unit_test_setup(a_takeover_begins_above_the_blocks_of_go, setup),
        cmocka_unit_test_setup(a_new_cluster_rejects_the_blocks_of_another_one, setup),
        cmocka_unit_test_setup(not_while_not_leading, setup),
        cmocka_unit_test_setup(a_halt_refuses_all_that_is_new, setup),
        cmocka_unit_test_setup(every_combination, setup),
        cmocka_unit_test_setup(an_idle_leader_extends_nothing, setup),
        cmocka_unit_test_setup(only_an_operators_rewind_can_be_undone_without_the_permit, setup),
        cmocka_unit_test_setup(only_block_1_need_not_wait_for_a_member_that_never_started, setup),
        cmocka_unit_test_setup(the_first_block_waits_for_no_replica_but_stays_above_its_head, setup),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    block_index_free(indexed_chain);
    return failed;
}
