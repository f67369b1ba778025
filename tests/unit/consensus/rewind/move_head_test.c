/* Tests when the leader proposes a verdict's head, and in which kind of entry. The rest of the worker is stubbed. */
#include "consensus/rewind/adopt_head.h"
#include "consensus/rewind/report_move.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/rewind/rewind_rig.h"

static void reject_child(const struct rebuilt_block *block, uint64_t received_ns)
{
    const struct block_id refused = make_block(block->parent.number + 1, 2);
    move_head_on_rejected_block(&node.core, &node.rewind, &view, &refused, block, received_ns);
}

static void apply_pending(void)
{
    block_index_apply(block_index, 1, &stub.proposal);
    entry_unref(stub.pending);
    stub.pending = NULL;
}

static void prove_a_reorg(void)
{
    for (unsigned i = 1; i < 3; i++)
        member_asks_l1(&members.of[i], make_view(L1_HEAD, 28, 2));
}

static void go_on_without_consensus(void)
{
    for (unsigned i = 0; i < 3; i++) {
        members.of[i].head = make_block(125, 1);
        members.of[i].facts.ancestor = make_block(HEAD_BLOCK, 1);
    }
}

static void the_rewind_comes_when_the_leaders_op_node_has_left(void **state)
{
    (void)state;
    prove_a_reorg();
    member_rewinds(&members.of[1], 111);
    member_rewinds(&members.of[2], 111);
    assert_int_equal(review(900000), 0);
    assert_int_equal(node.rewind.head_position, POSITION_ON_ORPHANED);
    member_rewinds(SELF, 111);
    assert_int_equal(review(900000), 1);
    assert_int_equal(stub.proposal.kind, PROPOSAL_MOVE);
    assert_int_equal(stub.proposal.evidence.kind, EVIDENCE_L1_HASH);
    assert_int_equal(stub.proposal.evidence.attesting_voters[1], 3);
    assert_block(stub.proposal.block, make_block(111, 1));
    assert_int_equal(review(900000), 1); /* not again while it is pending */
    apply_pending();
    assert_int_equal(review(900000), 1);
    assert_int_equal(node.rewind.head_position, POSITION_ON_CHAIN);
}

/* The supervisor resets op-node only for a head that has been assessed. */
static void no_head_counts_as_assessed_before_the_stored_log_is_applied(void **state)
{
    (void)state;
    node.rewind.op_node_head = SELF->head;
    node.core.startup_last_index = stub.raft.last_index = 9;
    stub.raft.applied_index = 7;
    (void)review(0);
    assert_block(node.rewind.assessed_head, (struct block_id){0});
    stub.raft.last_index = stub.raft.applied_index = 8; /* A new leader has truncated the log. */
    (void)review(0);
    assert_block(node.rewind.assessed_head, SELF->head);
}

/* The head position must not change with each L1 block, because the supervisor measures how long it has lasted. */
static void the_rewind_waits_for_attesting_voters_that_lack_the_newest_l1_block(void **state)
{
    (void)state;
    prove_a_reorg();
    SELF->facts.node_l1 = make_blind_view(L1_HEAD + 1, 1);
    assert_int_equal(review(0), 0);
    assert_int_equal(node.rewind.head_position, POSITION_ON_ORPHANED);
    member_rewinds(SELF, 111);
    assert_int_equal(review(900000), 0);
    member_asks_l1(&members.of[1], make_view(L1_HEAD + 1, 28, 2));
    assert_int_equal(review(900000), 1);
}

/* The L1 sources hang on an abandoned fork. Then a member with a working one builds the blocks from 112 on. */
static void a_view_of_l1_condemns_only_blocks_that_are_older(void **state)
{
    enum { HANGS, AFTER_A_REWIND, AFTER_A_RESTART, FAILS_AND_RETURNS, OTHER_VIEW_CATCHES_UP, COUNT };
    for (unsigned play = 0; play < COUNT; play++) {
        (void)setup(state);
        for (unsigned i = 0; i < 3; i++)
            members.of[i].facts.node_l1 = make_blind_view(L1_HEAD, 2);
        if (play == AFTER_A_REWIND)
            (void)review(0);
        history_move(block_index, make_block(111, 1), REWIND_OPERATOR);
        SELF->head = make_block(111, 1);
        (void)review(0);
        history_extend(block_index, 112, HEAD_BLOCK, 1);
        if (play == AFTER_A_RESTART)
            node.rewind.ages = (struct evidence_ages){0};
        for (unsigned i = 0; i < 3; i++) {
            if (play == FAILS_AND_RETURNS)
                members.of[i].facts.node_l1 = (struct l1_view){0};
            if (play == OTHER_VIEW_CATCHES_UP)
                member_asks_l1(&members.of[i], make_view(20, 0, 1));
        }
        assert_int_equal(review(0), 0);
        for (unsigned i = 0; i < 3; i++)
            members.of[i].facts.node_l1 = make_view(L1_HEAD, 28, 2);
        if (review(900000) != 0 || node.rewind.verdict.evidence.kind != EVIDENCE_NONE)
            fail_msg("play %u", play);
        members.of[1].facts.node_l1 = make_view(L1_HEAD + 1, 28, 2);
        assert_int_equal(review(0), 0);
        members.of[2].facts.node_l1 = make_view(L1_HEAD + 1, 28, 2);
        assert_int_equal(review(0), 1);
    }
}

static void a_safe_head_condemns_only_blocks_that_are_older(void **state)
{
    (void)state;
    history_move(block_index, make_block(111, 1), REWIND_OPERATOR);
    for (unsigned i = 0; i < 3; i++)
        members.of[i].head = members.of[i].safe_head = make_block(125, 3);
    assert_int_equal(review(0), 0);
    history_extend(block_index, 112, 126, 2);
    assert_int_equal(review(900000), 0);
    for (unsigned i = 0; i < 3; i++)
        members.of[i].facts.node_l1 = make_blind_view(L1_HEAD, 1);
    assert_int_equal(review(0), 1);
}

/* An older head is below the newest blocks only because op-node had not built them yet. */
static void the_rewind_waits_for_a_status_of_op_node_from_after_the_last_commit(void **state)
{
    struct msg_status_report own = {.unsafe_head = make_block(111, 1), .status_ns = (stub.start_ms - 1) * 1000000};
    (void)state;
    prove_a_reorg();
    SELF->head = own.unsafe_head;
    move_head_on_status_report(&node.rewind, &own, stub.start_ms);
    assert_int_equal(review(900000), 0);
    own.status_ns = (stub.start_ms + 1) * 1000000;
    move_head_on_status_report(&node.rewind, &own, stub.start_ms);
    assert_int_equal(review(0), 1);
}

static void every_member_assesses_but_only_a_ready_leader_proposes(void **state)
{
    static const struct driver_view OTHERS[] = {
        {.state = RAFT_ROLE_FOLLOWER},
        {.state = RAFT_ROLE_LEADER},
        {.state = RAFT_ROLE_LEADER, .leader_ready = true, .transferring = true},
    };
    (void)state;
    prove_a_reorg();
    member_rewinds(SELF, 111);
    for (size_t i = 0; i < sizeof OTHERS / sizeof OTHERS[0]; i++) {
        stub.raft = OTHERS[i];
        assert_int_equal(review(0), 0);
        assert_int_equal(node.rewind.head_position, POSITION_BELOW_ORPHANED);
    }
}

static void a_long_stall_gives_advice_but_no_rewind(void **state)
{
    (void)state;
    members.of[1].is_node_up = members.of[2].is_recent = false;
    member_asks_l1(SELF, make_view(L1_HEAD, 28, 2));
    member_rewinds(SELF, 111);
    assert_int_equal(review(1000), 0);
    assert_int_equal(node.rewind.recovery.advice.state, RECOVERY_NONE);
    assert_int_equal(review(86400000), 0);
    assert_int_equal(node.rewind.recovery.advice.state, RECOVERY_UNPROVEN);
    assert_block(node.rewind.recovery.advice.head, make_block(111, 1));
}

static void a_block_from_before_op_node_rewound_is_no_evidence(void **state)
{
    const struct rebuilt_block block = {.parent = make_block(111, 1), .origin = make_l1_block(28, 2)};
    (void)state;
    for (unsigned i = 0; i < 2; i++)
        members.of[i].facts.node_l1 = make_blind_view(L1_HEAD, 2);
    member_rewinds(SELF, 111);
    SELF->facts.l1_reorg_number = members.of[1].facts.l1_reorg_number = L1_HEAD;
    build_view();
    reject_child(&block, 1000); /* nobody knows on which branch of L1 it was built */
    node.rewind.rewound_ns = 2000;
    assert_int_equal(review(0), 0);
    reject_child(&block, 3000);
    assert_int_equal(stub.proposals, 1);
    assert_int_equal(stub.proposal.evidence.kind, EVIDENCE_NEW_ORIGIN);
}

static void a_rejected_block_is_evidence_only_with_a_later_status(void **state)
{
    const struct rebuilt_block block = {.parent = make_block(111, 1), .origin = make_l1_block(28, 2)};
    const uint64_t built_ms = stub.start_ms + 500;
    (void)state;
    for (unsigned i = 0; i < 2; i++)
        members.of[i].facts.node_l1 = make_blind_view(L1_HEAD, 2);
    member_rewinds(SELF, 111);
    SELF->facts.l1_reorg_number = members.of[1].facts.l1_reorg_number = L1_HEAD;
    build_view();
    node.rewind.rewound_ns = 1;
    node.rewind.op_node_status_ms = built_ms - 1;
    reject_child(&block, built_ms * 1000000);
    assert_int_equal(stub.proposals, 0);
    node.rewind.op_node_status_ms = built_ms + 1;
    reject_child(&block, (built_ms + 50) * 1000000); /* A repeated commit needs no further status. */
    assert_int_equal(stub.proposals, 1);
}

static void a_rejected_block_preserves_the_repeated_rewind_flag(void **state)
{
    const struct rebuilt_block block = {.parent = make_block(111, 1), .origin = make_l1_block(28, 2)};
    for (unsigned is_repeated = 0; is_repeated < 2; is_repeated++) {
        (void)setup(state);
        SELF->facts.node_l1 = members.of[1].facts.node_l1 = make_blind_view(L1_HEAD, 2);
        member_rewinds(SELF, 111);
        build_view();
        node.rewind.rewound_ns = 2000;
        node.rewind.rebuilt.is_repeated = is_repeated;
        reject_child(&block, 3000);
        assert_int_equal(stub.proposals, is_repeated);
    }
}

static void the_rewind_does_not_wait_for_a_leader_on_another_branch(void **state)
{
    (void)state;
    prove_a_reorg();
    SELF->head = make_block(115, 1);
    assert_int_equal(review(0), 0);
    SELF->head = make_block(115, 2);
    assert_int_equal(review(0), 1);
    assert_block(stub.proposal.block, make_block(111, 1));
}

static void no_member_gets_an_entry_that_it_does_not_know(void **state)
{
    static const struct {
        unsigned level;
        bool is_back;
        enum proposal_kind want;
    } rows[] = {{3, true, PROPOSAL_MOVE},   {3, false, PROPOSAL_MOVE}, {2, true, PROPOSAL_REWIND},
                {2, false, PROPOSAL_ADOPT}, {1, true, PROPOSAL_ADOPT}, {1, false, PROPOSAL_ADOPT}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)setup(state);
        stub.level = rows[i].level;
        if (rows[i].is_back) {
            prove_a_reorg();
            member_rewinds(SELF, 111);
        } else {
            go_on_without_consensus();
        }
        assert_int_equal(review(10000), 1);
        assert_int_equal(stub.proposal.kind, rows[i].want);
        assert_block(stub.proposal.block, SELF->head);
        assert_true(rows[i].want != PROPOSAL_REWIND || stub.proposal.reason == REWIND_L1_REORG);
    }
}

static void a_higher_head_is_adopted_when_nobody_else_sequences(void **state)
{
    (void)state;
    go_on_without_consensus();
    assert_int_equal(review(9999), 0);
    node.rewind.op_node_advanced_ms += 9000;
    assert_int_equal(review(13999), 0);
    node.core.is_paused = true;
    assert_int_equal(review(14000), 0);
    node.core.is_paused = false;
    assert_int_equal(review(14000), 1);
    assert_int_equal(stub.proposal.evidence.kind, EVIDENCE_DESCENDS);
    assert_int_equal(stub.adoptions, 1);
}

static void the_block_that_was_refused_for_a_gap_is_adopted_at_once(void **state)
{
    static const struct {
        unsigned refused_branch, ancestor_branch, proposals;
        bool is_pending;
    } rows[] = {{1, 1, 1, false}, {2, 1, 0, false}, {1, 2, 0, false}, {1, 1, 0, true}};
    const struct block_id head = make_block(HEAD_BLOCK, 1);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct block_id refused = make_block(125, (uint8_t)rows[i].refused_branch);
        (void)setup(state);
        build_view();
        move_head_on_rejected_block(&node.core, &node.rewind, &view, &refused,
                                    &(struct rebuilt_block){.parent = make_block(124, 1)}, 1000);
        go_on_without_consensus();
        for (unsigned m = 0; m < 3; m++)
            members.of[m].facts.ancestor = make_block(HEAD_BLOCK, (uint8_t)rows[i].ancestor_branch);
        if (rows[i].is_pending)
            stub.pending = make_proposal(PROPOSAL_EXTEND, &head, make_block(HEAD_BLOCK + 1, 2), head.hash, 1);
        if (review(0) != rows[i].proposals || stub.adoptions != rows[i].proposals)
            fail_msg("row %zu", i);
    }
}

static void no_adoption_replaces_a_pending_block(void **state)
{
    const struct block_id head = make_block(HEAD_BLOCK, 1);
    (void)state;
    go_on_without_consensus();
    stub.pending = make_proposal(PROPOSAL_EXTEND, &head, make_block(HEAD_BLOCK + 1, 2), head.hash, 1);
    assert_int_equal(review(900000), 0);
}

static void orphaned_blocks_are_readopted_only_if_l1_has_their_origin(void **state)
{
    const struct block_id origin = make_l1_block(HEAD_BLOCK / EPOCH_BLOCKS, 1);
    const struct msg_evidence_query *q = &stub.question;
    (void)state;
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    for (unsigned i = 0; i < 3; i++) {
        members.of[i].origin = origin;
        members.of[i].safe_head = make_block(115, 1);
        members.of[i].facts.ancestor = make_block(111, 1);
    }
    assert_int_equal(review(86400000), 0);
    assert_int_equal(node.rewind.recovery.advice.state, RECOVERY_DIVERGED);
    assert_true(q->first_origin == origin.number && q->origin_count == 1);
    assert_memory_equal(q->origins[0], origin.hash, HASH_SIZE);
    assert_block(q->older[q->older_count - 1], make_l1_block(111 / EPOCH_BLOCKS, 1));
    for (unsigned i = 0; i < 2; i++)
        member_asks_l1(&members.of[i], make_view(L1_HEAD, 0, 1));
    assert_int_equal(review(10000), 1);
}

static void a_failed_commit_is_withdrawn_once_its_proposer_has_applied_the_log(void **state)
{
    (void)state;
    for (struct member_report *m = members.of; m < members.of + 3; m++) {
        m->head = m->facts.ancestor = make_block(HEAD_BLOCK, 2);
        memcpy(m->branch.ancestor_parent, make_block(HEAD_BLOCK - 1, 1).hash, HASH_SIZE);
    }
    members.of[1].unacknowledged = make_block(HEAD_BLOCK, 1);
    members.of[1].branch.failed_index = members.of[1].applied_index = 7;
    stub.raft.last_index = 8;
    assert_int_equal(review(900000), 0);
    assert_int_equal(stub.question.ancestor_number, HEAD_BLOCK);
    members.of[1].applied_index = 8;
    assert_int_equal(review(0), 1);
    assert_block(stub.proposal.block, make_block(HEAD_BLOCK - 1, 1));
    assert_true(stub.proposal.evidence.kind <= EVIDENCE_DESCENDS); /* the last kind of format 5 */
    assert_block(stub.proposal.evidence.found, make_block(HEAD_BLOCK, 2));
}

static void its_event_names_the_failed_commit_although_the_log_does_not(void **state)
{
    struct move_report move;
    a_failed_commit_is_withdrawn_once_its_proposer_has_applied_the_log(state);
    history_extend(state_block_index(node.core.state), FIRST_BLOCK, HEAD_BLOCK, 1);
    assert_true(report_move_prepare(&node.core, stub.pending, &move));
    assert_int_equal(move.event.evidence.kind, EVIDENCE_FAILED_COMMIT);
}

static void rejected_blocks_are_discarded_only_with_the_flag(void **state)
{
    for (unsigned flag = 0; flag < 2; flag++) {
        (void)setup(state);
        node.core.config.drop_refused = flag;
        node.rewind.recovery.has_seen_commit_in_sync = true;
        for (unsigned i = 1; i < 3; i++) {
            members.of[i].head = make_block(114, 1);
            members.of[i].rejects_next_block = true;
        }
        assert_int_equal(review(0), 0);
        assert_block(node.rewind.recovery.advice.head, make_block(114, 1));
        assert_int_equal(review(4999), 0);
        assert_int_equal(review(5000), flag);
        assert_int_equal(review(900000), flag);
    }
    assert_int_equal(stub.proposal.reason, REWIND_INVALID);
}

/* The advice knows only the applied entries. An op-node that has the blocks again may just have added one. */
static void an_advised_rewind_waits_for_unapplied_entries(void **state)
{
    static const struct membership NO_MEMBERS;
    const struct block_id head = make_block(HEAD_BLOCK, 1);
    const struct msg_adopt_head request = {.head = make_block(105, 1), .deadline_mono_ns = UINT64_MAX};
    const struct chan_msg msg = {.body = (void *)(uintptr_t)&request};
    (void)state;
    stub.raft.membership = &NO_MEMBERS;
    node.rewind.recovery.has_seen_commit_in_sync = true;
    node.core.head_changed_ms = stub.start_ms -= 20000;
    for (uint64_t step = 1; step <= 2; step++) {
        for (struct member_report *m = members.of; m < members.of + 3; m++) {
            m->head = request.head;
            m->retained_from = 112;
            m->facts.node_l1 = make_blind_view(L1_HEAD + step, 1);
            m->derivation.current_l1 = L1_HEAD + step;
        }
        (void)review(step * 5000);
    }
    assert_int_equal(node.rewind.recovery.advice.state, RECOVERY_LOST);
    stub.pending = make_proposal(PROPOSAL_EXTEND, &head, make_block(HEAD_BLOCK + 1, 1), head.hash, 1);
    build_view();
    adopt_head_request(&node.core, &node.rewind, &msg);
    assert_true(stub.reply_rc == OC_ETRANSFER && stub.proposals == 0);
    entry_unref(stub.pending);
    stub.pending = NULL;
    build_view();
    adopt_head_request(&node.core, &node.rewind, &msg);
    assert_int_equal(stub.proposals, 1);
}

static void a_forced_rewind_does_not_follow_an_unapplied_one(void **state)
{
    static const struct membership NO_MEMBERS;
    const struct block_id head = make_block(HEAD_BLOCK, 1);
    const struct msg_adopt_head request = {.head = make_block(105, 1), .deadline_mono_ns = UINT64_MAX, .is_forced = 1};
    const struct chan_msg msg = {.body = (void *)(uintptr_t)&request};
    (void)state;
    stub.raft.membership = &NO_MEMBERS;
    SELF->head = request.head;
    stub.pending = make_rewind(&head, make_block(111, 1), REWIND_L1_REORG);
    build_view();
    adopt_head_request(&node.core, &node.rewind, &msg);
    assert_true(stub.reply_rc == OC_ECONFLICT && stub.proposals == 0);

    entry_unref(stub.pending);
    stub.pending = NULL;
    build_view();
    adopt_head_request(&node.core, &node.rewind, &msg);
    assert_int_equal(stub.proposals, 1);
}

static void a_block_with_a_bad_hash_is_discarded_at_once(void **state)
{
    (void)state;
    members.of[1].facts.invalid = members.of[2].facts.invalid = make_block(HEAD_BLOCK, 1);
    assert_int_equal(review(0), 1);
    assert_int_equal(stub.proposal.reason, REWIND_BAD_HASH);
}

static void the_chain_id_is_stored_when_all_members_can_read_it(void **state)
{
    (void)state;
    block_index_free(block_index);
    block_index = make_history(FIRST_BLOCK, HEAD_BLOCK - FIRST_BLOCK + 1);
    for (unsigned i = 0; i < 3; i++)
        members.of[i].facts.chain = (struct chain_id){0};
    stub.level = 2;
    assert_int_equal(review(0), 0);
    stub.level = 3;
    assert_int_equal(review(0), 1); /* without a name, it still marks the level */
    assert_int_equal(review(0), 1);
    apply_pending();
    assert_int_equal(review(0), 1);
    SELF->facts.chain = OUR_CHAIN;
    assert_int_equal(review(0), 2);
    apply_pending();
    for (unsigned i = 0; i < 3; i++)
        members.of[i].facts.chain = OTHER_CHAIN;
    assert_int_equal(review(0), 2);
    assert_memory_equal(block_index_chain_id(block_index), &OUR_CHAIN, sizeof OUR_CHAIN);
    assert_block(*block_index_head(block_index), make_block(HEAD_BLOCK, 1));
}

static void a_block_from_an_earlier_reorg_does_not_speak_against_the_next(void **state)
{
    const struct rebuilt_block block = {.parent = make_block(111, 1), .origin = make_l1_block(28, 1)};
    (void)state;
    SELF->facts.node_l1 = make_blind_view(L1_HEAD, 2);
    member_rewinds(SELF, 111);
    build_view();
    reject_child(&block, 1000);
    assert_int_equal(node.rewind.head_position, POSITION_ON_CHAIN);
    move_head_on_status_report(&node.rewind, &(struct msg_status_report){.unsafe_head = make_block(112, 1)},
                               stub.start_ms);
    assert_int_equal(review(0), 0); /* it has gone back again */
    assert_int_equal(node.rewind.head_position, POSITION_REWOUND);
}

static void a_derived_head_is_adopted_while_it_advances(void **state)
{
    struct msg_status_report own = {.unsafe_head = make_block(125, 1), .facts.node_l1.head.number = L1_HEAD};
    (void)state;
    go_on_without_consensus();
    move_head_on_status_report(&node.rewind, &own, stub.start_ms + 20000);
    assert_int_equal(review(20000), 0);
    own.safe_head = own.unsafe_head;
    move_head_on_status_report(&node.rewind, &own, stub.start_ms + 20000);
    assert_int_equal(review(20000), 1);
}

static void no_safe_block_is_dropped_for_a_fault_of_the_clients(void **state)
{
    for (unsigned is_bad_hash = 0; is_bad_hash < 2; is_bad_hash++) {
        (void)setup(state);
        node.core.config.drop_refused = 1;
        node.rewind.recovery.has_seen_commit_in_sync = true;
        block_index_raise_marks(block_index, (struct safe_marks){.safe = 115});
        for (unsigned i = 1; i < 3; i++) {
            members.of[i].head = make_block(114, 1);
            members.of[i].rejects_next_block = true;
            members.of[i].facts.invalid = is_bad_hash ? make_block(115, 1) : (struct block_id){0};
        }
        assert_int_equal(review(0), 0);
        assert_int_equal(review(900000), 0);
    }
}

static void the_safe_mark_does_not_restrict_evidence_from_l1(void **state)
{
    (void)state;
    block_index_raise_marks(block_index, (struct safe_marks){.safe = 118, .finalized = 115});
    prove_a_reorg();
    member_rewinds(SELF, 111);
    assert_int_equal(review(0), 1);
    apply_pending();
    assert_int_equal(block_index_marks(block_index).safe, 111);
}

static void marks_get_an_entry_of_their_own_only_while_no_block_comes(void **state)
{
    (void)state;
    stub.level = 5;
    history_enter_level_5(block_index);
    SELF->safe_head = members.of[1].safe_head = make_block(110, 1);
    assert_int_equal(review(4999), 0);
    assert_int_equal(review(5000), 1);
    apply_pending();
    assert_int_equal(block_index_marks(block_index).safe, 110);
    assert_int_equal(review(900000), 1);
}

static void a_rewind_says_which_blocks_were_never_acknowledged(void **state)
{
    const struct block_id head = make_block(HEAD_BLOCK, 1);
    for (unsigned was_acknowledged = 0; was_acknowledged < 2; was_acknowledged++) {
        (void)setup(state);
        stub.level = 5;
        history_enter_level_5(block_index);
        acknowledgements_add(&node.acknowledgements, 0, head.hash);
        acknowledgements_answer(&node.acknowledgements, 0, head.hash, was_acknowledged);
        members.of[1].facts.invalid = members.of[2].facts.invalid = head;
        assert_int_equal(review(0), 1);
        assert_int_equal(stub.proposal.unacknowledged, !was_acknowledged);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(the_rewind_comes_when_the_leaders_op_node_has_left),
        T(the_rewind_waits_for_attesting_voters_that_lack_the_newest_l1_block),
        T(a_view_of_l1_condemns_only_blocks_that_are_older),
        T(a_safe_head_condemns_only_blocks_that_are_older),
        T(the_rewind_waits_for_a_status_of_op_node_from_after_the_last_commit),
        T(every_member_assesses_but_only_a_ready_leader_proposes),
        T(no_head_counts_as_assessed_before_the_stored_log_is_applied),
        T(a_long_stall_gives_advice_but_no_rewind),
        T(a_block_from_before_op_node_rewound_is_no_evidence),
        T(no_member_gets_an_entry_that_it_does_not_know),
        T(a_higher_head_is_adopted_when_nobody_else_sequences),
        T(the_block_that_was_refused_for_a_gap_is_adopted_at_once),
        T(no_adoption_replaces_a_pending_block),
        T(orphaned_blocks_are_readopted_only_if_l1_has_their_origin),
        T(a_failed_commit_is_withdrawn_once_its_proposer_has_applied_the_log),
        T(its_event_names_the_failed_commit_although_the_log_does_not),
        T(rejected_blocks_are_discarded_only_with_the_flag),
        T(an_advised_rewind_waits_for_unapplied_entries),
        T(a_forced_rewind_does_not_follow_an_unapplied_one),
        T(a_block_with_a_bad_hash_is_discarded_at_once),
        T(the_chain_id_is_stored_when_all_members_can_read_it),
        T(a_rejected_block_is_evidence_only_with_a_later_status),
        T(a_rejected_block_preserves_the_repeated_rewind_flag),
        T(the_rewind_does_not_wait_for_a_leader_on_another_branch),
        T(a_block_from_an_earlier_reorg_does_not_speak_against_the_next),
        T(a_derived_head_is_adopted_while_it_advances),
        T(no_safe_block_is_dropped_for_a_fault_of_the_clients),
        T(the_safe_mark_does_not_restrict_evidence_from_l1),
        T(marks_get_an_entry_of_their_own_only_while_no_block_comes),
        T(a_rewind_says_which_blocks_were_never_acknowledged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
