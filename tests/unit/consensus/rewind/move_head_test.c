/* Tests when the leader proposes a verdict's head, and in which kind of entry. The rest of the worker is stubbed. */
#include "consensus/core/core.h"
#include "consensus/core/leader_view.h"
#include "consensus/rewind/adopt_head.h"
#include "consensus/rewind/move_head.h"
#include "consensus/rewind/rewind.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "tests/unit/consensus/rules/make_members.h"

#include <stdio.h>

#define SELF (&members.of[0])

static struct {
    struct core core;
    struct rewind rewind;
    struct acknowledgements acknowledgements;
} node;
static struct leader_view view;
static struct {
    struct driver_view raft;
    unsigned level, proposals, questions, adoptions;
    uint64_t start_ms;
    int reply_rc;
    struct proposal proposal;
    struct entry *pending;
    struct msg_evidence_query question;
} stub;

/* ---- in place of the rest of the worker ---- */

struct driver_view core_view(const struct core *core)
{
    (void)core;
    return stub.raft;
}

int core_check_leader(const struct core *core)
{
    (void)core;
    return stub.raft.transferring ? OC_ETRANSFER : stub.raft.state == RAFT_ROLE_LEADER ? 0 : OC_ENOTLEADER;
}

unsigned core_level(const struct core *core)
{
    (void)core;
    return stub.level;
}

int core_propose(struct core *core, struct entry *e, struct proposal *p, uint64_t *ret_index, uint64_t *ret_term)
{
    (void)core;
    assert_true(proposal_kind_level(p->kind) <= stub.level);
    proposal_entry_seal(e, p);
    assert_int_equal(proposal_accept(e, pending_chain_head(&view.chain), &stub.proposal), PROPOSAL_ACCEPTED);
    entry_unref(stub.pending);
    stub.pending = e;
    stub.proposals++;
    *ret_index = *ret_term = 1;
    return 0;
}

void core_server_name(const struct core *core, uint64_t id, char ret_name[SERVER_ID_SIZE])
{
    (void)core;
    snprintf(ret_name, SERVER_ID_SIZE, "%u", (unsigned)id);
}

void leader_view_build(const struct core *core, struct leader_view *ret)
{
    (void)core;
    *ret = view;
}

void core_reply(struct core *core, uint64_t request_id, int rc, const char *text)
{
    (void)core, (void)request_id, (void)text;
    stub.reply_rc = rc;
}

static void publish_page(void *ctx)
{
    (void)ctx;
}

static void send_supervisor(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    (void)ctx, (void)request_id, (void)fd;
    if (type == MSG_EVIDENCE_QUERY)
        stub.question = *(const struct msg_evidence_query *)body;
    stub.questions += type == MSG_EVIDENCE_QUERY;
    stub.adoptions += type == MSG_HEAD_EVENT && ((const struct msg_head_event *)body)->kind == HEAD_ADOPTED;
}

/* ---- the tests ---- */

static int teardown(void **state)
{
    entry_unref(stub.pending);
    state_free(node.core.state);
    memset(&stub, 0, sizeof stub);
    memset(&node, 0, sizeof node);
    return members_teardown(state);
}

static int setup(void **state)
{
    (void)teardown(state);
    log_set_level(LOG_LEVEL_COUNT);
    stub.raft = (struct driver_view){.state = RAFT_ROLE_LEADER, .leader_ready = true};
    stub.level = 3;
    stub.start_ms = node.core.head_changed_ms = node.rewind.op_node_advanced_ms = clock_mono_ms();
    node.core.io = (struct core_io){.send_supervisor = send_supervisor, .publish_page = publish_page};
    node.rewind.acknowledgements = &node.acknowledgements;
    node.core.state = state_new(1, 1);
    return members_setup(state);
}

static void build_view(void)
{
    pending_chain_init(&view.chain, block_index);
    if (stub.pending != NULL)
        (void)pending_chain_apply(&view.chain, stub.pending);
    view.members = members;
    member_reports_evaluate(&view.members, block_index);
    node.rewind.op_node_head = SELF->head;
}

/* Returns how many entries were proposed so far. */
static unsigned review(uint64_t passed_ms)
{
    build_view();
    move_head_review(&node.core, &node.rewind, &view, stub.start_ms + passed_ms);
    return stub.proposals;
}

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
    SELF->facts.l1_reorg_number = L1_HEAD;
    build_view();
    reject_child(&block, 1000); /* nobody knows on which branch of L1 it was built */
    node.rewind.rewound_ns = 2000;
    assert_int_equal(review(0), 0);
    reject_child(&block, 3000);
    assert_int_equal(stub.proposals, 1);
    assert_int_equal(stub.proposal.evidence.kind, EVIDENCE_NEW_ORIGIN);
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

static void the_query_is_sent_when_it_changes(void **state)
{
    (void)state;
    (void)review(0);
    (void)review(5000);
    assert_int_equal(stub.questions, 1);
    assert_int_equal(stub.question.l1_id, OUR_CHAIN.l1_id);
    assert_int_equal(stub.question.first_origin, 25);
    assert_int_equal(stub.question.origin_count, 5);
    assert_memory_equal(stub.question.origins[4], make_l1_block(29, 1).hash, HASH_SIZE);
    uint64_t fingerprint = stub.question.reorg_fingerprint;
    members.of[2].facts.node_l1 = make_blind_view(L1_HEAD, 1);
    SELF->head = make_block(HEAD_BLOCK + 1, 1);
    (void)review(0);
    assert_int_equal(stub.question.l1_number, L1_HEAD);
    assert_int_equal(stub.question.reorg_fingerprint, fingerprint); /* a new block is no sign of a reorg */
    members.of[2].facts.l1_reorg_number = L1_HEAD;
    (void)review(0);
    assert_true(stub.question.reorg_fingerprint != fingerprint);
    assert_int_equal(stub.question.ancestor_number, 0); /* gossip is often faster */
    (void)review(1000);
    assert_int_equal(stub.question.ancestor_number, HEAD_BLOCK);
    history_extend(block_index, HEAD_BLOCK + 1, 4000, 1);
    (void)review(1000);
    assert_int_equal(stub.question.origin_count, ORIGINS_NEWEST_MAX);
    assert_int_equal(stub.question.first_origin, 1001 - ORIGINS_NEWEST_MAX);
}

static bool suspects_reorg(uint64_t stalled_ms)
{
    (void)review(stalled_ms);
    return stub.question.suspects_reorg != 0;
}

static void only_a_possible_reorg_suspends_the_l1_budget(void **state)
{
    (void)state;
    assert_false(suspects_reorg(60000)); /* a halt */
    members.of[1].head = make_block(111, 1);
    assert_false(suspects_reorg(60000));
    members.of[2].head = make_block(111, 1);
    assert_true(suspects_reorg(60000));
    assert_false(suspects_reorg(0));
    member_asks_l1(&members.of[1], make_view(L1_HEAD, 28, 2));
    assert_true(suspects_reorg(0));
    members.of[2].facts.node_l1 = make_blind_view(L1_HEAD + L1_FINALITY_BLOCKS + 1, 1);
    assert_false(suspects_reorg(0)); /* that endpoint is stuck on a fork */
}

static void a_rewound_op_node_suspends_the_l1_budget_only_briefly(void **state)
{
    (void)state;
    member_rewinds(&members.of[2], 111);
    assert_true(suspects_reorg(0));
    members.of[2].is_node_up = false;
    assert_false(suspects_reorg(0));
    members.of[2].is_node_up = true;
    members.of[1].head = make_block(111, 1);
    view.is_halted = true;
    assert_false(suspects_reorg(60000));
    view.is_halted = false;
    assert_true(suspects_reorg(0));
    const uint64_t last = HEAD_BLOCK + L1_FINALITY_BLOCKS * EPOCH_BLOCKS;
    history_extend(block_index, HEAD_BLOCK + 1, last, 1);
    assert_true(suspects_reorg(0));
    history_extend(block_index, last + 1, last + 1, 1);
    assert_false(suspects_reorg(0));
}

static void a_deep_reorg_is_narrowed_down_and_proven(void **state)
{
    enum { NEWEST = 7000, LOST = 1000, STRIDE_START = LOST - LOST % ORIGINS_STRIDE };
    const struct msg_evidence_query *q = &stub.question;
    (void)state;
    history_extend(block_index, HEAD_BLOCK + 1, (uint64_t)NEWEST * EPOCH_BLOCKS, 1);
    (void)review(0);
    const uint64_t fingerprint = q->reorg_fingerprint;
    assert_block(q->older[0], make_l1_block(NEWEST + 1 - ORIGINS_DEPTH_MAX, 1));
    assert_block(q->older[2], make_l1_block(STRIDE_START, 1));
    member_asks_l1(SELF, (struct l1_view){.head = make_l1_block(NEWEST, 2), .confirmed = q->older[2]});
    (void)review(0);
    assert_true(q->reorg_fingerprint != fingerprint);
    for (unsigned i = 0; i <= ORIGINS_STRIDE; i++)
        assert_block(q->older[2 + i], make_l1_block(STRIDE_START + i, 1));
    assert_in_range(q->first_origin - q->older[q->older_count - 1].number, 1, ORIGINS_STRIDE);
    for (unsigned i = 0; i < 2; i++)
        member_asks_l1(&members.of[i], make_view(NEWEST, LOST, 2));
    const struct head_verdict verdict = members_validate((struct head_input){0});
    assert_int_equal(verdict.evidence.kind, EVIDENCE_L1_HASH);
    assert_int_equal(verdict.head.number, LOST * EPOCH_BLOCKS - 1);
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

#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(the_rewind_comes_when_the_leaders_op_node_has_left),
        T(the_rewind_waits_for_attesting_voters_that_lack_the_newest_l1_block),
        T(every_member_assesses_but_only_a_ready_leader_proposes),
        T(a_long_stall_gives_advice_but_no_rewind),
        T(a_block_from_before_op_node_rewound_is_no_evidence),
        T(no_member_gets_an_entry_that_it_does_not_know),
        T(a_higher_head_is_adopted_when_nobody_else_sequences),
        T(the_block_that_was_refused_for_a_gap_is_adopted_at_once),
        T(no_adoption_replaces_a_pending_block),
        T(orphaned_blocks_are_readopted_only_if_l1_has_their_origin),
        T(a_failed_commit_is_withdrawn_once_its_proposer_has_applied_the_log),
        T(rejected_blocks_are_discarded_only_with_the_flag),
        T(an_advised_rewind_waits_for_unapplied_entries),
        T(a_block_with_a_bad_hash_is_discarded_at_once),
        T(the_chain_id_is_stored_when_all_members_can_read_it),
        T(the_query_is_sent_when_it_changes),
        T(only_a_possible_reorg_suspends_the_l1_budget),
        T(a_rewound_op_node_suspends_the_l1_budget_only_briefly),
        T(a_deep_reorg_is_narrowed_down_and_proven),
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
