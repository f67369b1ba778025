/* What the leader proposes to give blocks up, and when. Raft, the peers and the channels are played here. */
#include "consensus/dispatch_messages.h"
#include "consensus/entries/level.h"
#include "consensus/node.h"
#include "consensus/requests/leader_view.h"
#include "consensus/requests/rewind_head.h"
#include "tests/unit/consensus/head/make_record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { TERM = 5, FIRST = 100, COUNT = 5, HEAD = FIRST + COUNT - 1, MEMBERS = 3 };

static struct {
    struct driver_view view;
    struct membership membership;
    struct block_id heads[MEMBERS]; /* of the members' op-nodes … */
    struct block_id back[MEMBERS];  /* … where they went back to … */
    struct block_id from[MEMBERS];  /* … from where … */
    struct block_id safe[MEMBERS];  /* … and what they derived from L1 */
    unsigned proposal_level, proposals;
    struct proposal proposal;
    struct msg_head_event event;
    unsigned asked_to_compare;
} played;

/* ---- in place of the rest of the worker ---- */

struct driver_view node_view(const struct node *n)
{
    (void)n;
    return played.view;
}

int node_propose(struct node *n, struct entry *e, struct proposal *p, uint64_t *ret_index, uint64_t *ret_term)
{
    (void)n;
    proposal_entry_seal(e, p);
    assert_int_equal(proposal_decode(entry_payload(e), entry_len(e), &played.proposal), 0);
    entry_unref(e);
    played.proposals++;
    *ret_index = 1;
    *ret_term = TERM;
    return 0;
}

bool peers_get_record(const struct peers *p, uint64_t id, uint64_t now_ms, struct msg_self_record *ret_record,
                      uint64_t *ret_age_ms)
{
    (void)p, (void)now_ms;
    *ret_record = (struct msg_self_record){.unsafe_head = played.heads[id - 1],
                                           .safe_head = played.safe[id - 1],
                                           .went_back = played.back[id - 1],
                                           .went_back_from = played.from[id - 1]};
    *ret_age_ms = 0;
    return true;
}

unsigned peers_proposal_level(const struct peers *p)
{
    (void)p;
    return played.proposal_level;
}

void publish_page(struct node *n)
{
    (void)n;
}

void channels_send_supervisor(struct channels *l, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    (void)l, (void)request_id, (void)fd;
    if (type == MSG_COMPARE_BLOCKS)
        played.asked_to_compare++;
    else if (type == MSG_HEAD_EVENT)
        memcpy(&played.event, body, sizeof played.event);
    else
        fail();
}

/* ---- the tests ---- */

static struct node node;
static struct msg_left_blocks left; /* what the supervisor says of the leader's op-node */

static int setup(void **state)
{
    (void)state;
    memset(&played, 0, sizeof played);
    played.proposal_level = LEVEL_HIGHEST;
    played.membership.count = MEMBERS;
    for (unsigned i = 0; i < MEMBERS; i++) {
        played.membership.members[i] = (struct member){.id = i + 1, .role = MEMBER_VOTER};
        played.heads[i] = played.back[i] = make_block(102, 1);
        played.from[i] = make_block(HEAD, 1);
    }
    left = (struct msg_left_blocks){.has_compared = 1, .had = make_block(HEAD, 1), .stands = make_block(102, 1)};
    played.view = (struct driver_view){
        .state = RAFT_ROLE_LEADER, .term = TERM, .leader_ready = true, .membership = &played.membership};
    node = (struct node){.raft_id = 1, .window = window_new(COUNT, 1 << 20)};
    for (uint64_t i = 0; i < COUNT; i++) {
        struct block_id parent = make_block(FIRST + i - 1, 1);
        struct entry *e =
            make_proposal(PROPOSAL_EXTEND, window_head(node.window), make_block(FIRST + i, 1), parent.hash, 5);
        assert_int_equal(window_apply(node.window, i + 1, e), PROPOSAL_ACCEPTED);
        entry_unref(e);
        block_history_note(&node.history, window_head(node.window), parent.hash);
    }
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    window_free(node.window);
    return 0;
}

static void leave_blocks(uint64_t term, uint64_t now_ms)
{
    left.term = term;
    rewind_on_left_blocks(&node, &left, now_ms);
}

static void assert_proposed(enum proposal_kind kind, enum rewind_reason reason, uint64_t number)
{
    const struct block_id block = make_block(number, 1), head = make_block(HEAD, 1);
    assert_int_equal(played.proposals, 1);
    assert_int_equal(played.proposal.kind, kind);
    assert_int_equal(played.proposal.reason, reason);
    assert_memory_equal(&played.proposal.block, &block, sizeof block);
    assert_memory_equal(&played.proposal.expected, &head, sizeof head);
}

static void what_l1_removed_is_given_up(void **state)
{
    (void)state;
    leave_blocks(TERM, 1000);
    assert_proposed(PROPOSAL_REWIND, REWIND_L1_REORG, 102);
}

/* It would stop at an entry that it does not know. */
static void an_old_member_gets_an_entry_that_it_knows(void **state)
{
    (void)state;
    played.proposal_level = proposal_kind_level(PROPOSAL_REWIND) - 1;
    leave_blocks(TERM, 1000);
    assert_proposed(PROPOSAL_ADOPT, REWIND_NONE, 102);
}

static void others_that_have_the_blocks_keep_them(void **state)
{
    (void)state;
    played.heads[1] = played.heads[2] = make_block(HEAD, 1);
    played.back[1] = played.back[2] = (struct block_id){0};
    leave_blocks(TERM, 1000);
    assert_int_equal(played.proposals, 0);
}

/* They may only be resetting, and have the blocks. */
static void others_get_time_to_disagree(void **state)
{
    (void)state;
    played.heads[1] = played.heads[2] = (struct block_id){0}; /* they do not know their heads */
    leave_blocks(TERM, 1000);
    leave_blocks(TERM, 3900);
    assert_int_equal(played.proposals, 0);
    played.heads[1] = make_block(HEAD, 1);
    played.back[1] = (struct block_id){0};
    leave_blocks(TERM, 4000);
    played.heads[1] = (struct block_id){0};
    leave_blocks(TERM, 4100);
    leave_blocks(TERM, 7000);
    assert_int_equal(played.proposals, 0);
    leave_blocks(TERM, 7100);
    assert_proposed(PROPOSAL_REWIND, REWIND_L1_REORG, 102);
}

/* Then its client may only have lost them. */
static void op_node_must_compare_first(void **state)
{
    (void)state;
    played.heads[1] = played.heads[2] = (struct block_id){0};
    left.has_compared = 0;
    leave_blocks(TERM, 1000);
    assert_int_equal(played.asked_to_compare, 0);
    leave_blocks(TERM, 4000);
    assert_int_equal(played.asked_to_compare, 1);
    assert_int_equal(played.proposals, 0);
    left.has_compared = 1;
    leave_blocks(TERM, 5000);
    leave_blocks(TERM, 8000);
    assert_proposed(PROPOSAL_REWIND, REWIND_L1_REORG, 102);
}

/* op-node was on another branch before. It needs the blocks of consensus before anybody can tell. */
static void it_had_other_blocks(void **state)
{
    (void)state;
    left.had = make_block(HEAD, 2);
    leave_blocks(TERM, 1000);
    leave_blocks(TERM, 4000);
    assert_int_equal(played.asked_to_compare, 1);
    assert_int_equal(played.proposals, 0);
}

/* A member that went back on another branch says nothing about this one. */
static void another_chain_does_not_count(void **state)
{
    (void)state;
    played.heads[2] = make_block(HEAD, 1);
    played.back[2] = (struct block_id){0};
    played.from[1] = make_block(HEAD, 2);
    leave_blocks(TERM, 1000);
    assert_int_equal(played.proposals, 0);
    played.from[1] = make_block(HEAD, 1);
    leave_blocks(TERM, 1000);
    assert_proposed(PROPOSAL_REWIND, REWIND_L1_REORG, 102);
}

static void look_at_derived(uint64_t now_ms)
{
    struct leader_view leader;
    leader_view_take(&node, &leader);
    rewind_on_derived(&node, &leader, now_ms);
}

static void l1_has_replaced_a_block(void **state)
{
    (void)state;
    const struct block_id replacement = make_block(101, 2);
    for (unsigned i = 0; i < 2; i++)
        played.heads[i] = played.safe[i] = replacement;
    look_at_derived(1000);
    look_at_derived(3900);
    assert_int_equal(played.proposals, 0);
    look_at_derived(4000);
    assert_int_equal(played.proposals, 1);
    assert_int_equal(played.proposal.reason, REWIND_MAJORITY);
    assert_memory_equal(&played.proposal.block, &replacement, sizeof replacement);
}

/* op-node builds the first block of another branch. Its next try succeeds, if the others went back, too. */
static void a_refused_block_shows_it(void **state)
{
    const struct block_id block = make_block(103, 2), parent = make_block(102, 1);
    const struct l1_origin origin = {.is_known = true, .is_epoch_start = true, .number = 9};
    struct leader_view leader;
    (void)state;
    played.heads[1] = played.heads[2] = make_block(HEAD, 1);
    played.back[1] = played.back[2] = (struct block_id){0};
    leader_view_take(&node, &leader);
    rewind_on_refused(&node, &leader, &block, parent.hash, &origin);
    assert_int_equal(played.event.kind, HEAD_ABANDONED);
    assert_int_equal(played.event.may_be_l1, 1);
    assert_int_equal(played.event.from_number, 103);
    assert_memory_equal(&played.event.parent, &parent, sizeof parent);
    assert_int_equal(played.proposals, 0);
    played.back[1] = parent;
    leader_view_take(&node, &leader);
    rewind_on_refused(&node, &leader, &block, parent.hash, &origin);
    assert_proposed(PROPOSAL_REWIND, REWIND_L1_REORG, 102);
}

static void only_a_leader_of_that_term_proposes(void **state)
{
    (void)state;
    leave_blocks(TERM - 1, 1000);
    played.view.transferring = true;
    leave_blocks(TERM, 1000);
    played.view.transferring = false;
    played.view.leader_ready = false;
    leave_blocks(TERM, 1000);
    assert_int_equal(played.proposals, 0);
}

static void a_block_with_a_wrong_hash_is_given_up(void **state)
{
    (void)state;
    const struct msg_bad_hash bad = {.term = TERM, .block = make_block(104, 1)};
    rewind_on_bad_hash(&node, &bad);
    assert_proposed(PROPOSAL_REWIND, REWIND_BAD_HASH, 103);
    played.heads[2] = bad.block; /* somebody has it */
    rewind_on_bad_hash(&node, &bad);
    assert_int_equal(played.proposals, 1);
}

static struct msg_head_event prepare(struct block_id block, enum rewind_reason reason)
{
    struct msg_head_event event;
    struct entry *e = make_rewind(window_head(node.window), block, reason);
    assert_true(rewind_prepare(&node, e, &event));
    entry_unref(e);
    assert_int_equal(event.kind, HEAD_REWOUND);
    assert_int_equal(event.reason, reason);
    return event;
}

static void the_blocks_are_told_and_remembered(void **state)
{
    (void)state;
    struct msg_head_event event = prepare(make_block(102, 1), REWIND_L1_REORG);
    assert_int_equal(event.from_number, 103);
    assert_int_equal(event.first.number, 103);
    for (uint64_t number = FIRST; number <= HEAD; number++)
        assert_int_equal(given_up_blocks_have(&node.commits.given_up, make_block(number, 1).hash), number > 102);
}

/* Then that height is given up, too. */
static void another_block_of_the_same_height_comes(void **state)
{
    (void)state;
    struct msg_head_event event = prepare(make_block(HEAD, 2), REWIND_MAJORITY);
    assert_int_equal(event.from_number, HEAD);
    assert_int_equal(event.first.number, HEAD);
    rewind_report(&node, &event);
    assert_int_equal(node.rewound_blocks_total, 1);
}

#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(others_get_time_to_disagree),
        T(op_node_must_compare_first),
        T(it_had_other_blocks),
        T(another_chain_does_not_count),
        T(l1_has_replaced_a_block),
        T(what_l1_removed_is_given_up),
        T(an_old_member_gets_an_entry_that_it_knows),
        T(others_that_have_the_blocks_keep_them),
        T(a_refused_block_shows_it),
        T(only_a_leader_of_that_term_proposes),
        T(a_block_with_a_wrong_hash_is_given_up),
        T(the_blocks_are_told_and_remembered),
        T(another_block_of_the_same_height_comes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
