#include "tests/unit/consensus/rewind/rewind_rig.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"

#include <stdio.h>

struct rig_node node;
struct leader_view view;
struct rig_stub stub;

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

/* ---- for the tests ---- */

int teardown(void **state)
{
    entry_unref(stub.pending);
    state_free(node.core.state);
    memset(&stub, 0, sizeof stub);
    memset(&node, 0, sizeof node);
    return members_teardown(state);
}

int setup(void **state)
{
    (void)teardown(state);
    log_set_level(LOG_LEVEL_COUNT);
    stub.raft = (struct driver_view){.state = RAFT_ROLE_LEADER, .leader_ready = true};
    stub.level = 3;
    stub.start_ms = node.core.head_changed_ms = node.rewind.op_node_advanced_ms = clock_mono_ms();
    node.core.io = (struct core_io){.send_supervisor = send_supervisor, .publish_page = publish_page};
    node.rewind.acknowledgements = &node.acknowledgements;
    node.rewind.op_node_status_ms = UINT64_MAX;
    /* Any L1 head that a test reports differs from these, and so is newer than the blocks. */
    for (unsigned i = 0; i < 3; i++)
        node.rewind.ages.of[i] =
            (struct evidence_age){.id = 1 + i, .node_l1 = make_l1_block(1, 1), .endpoint = make_l1_block(1, 1)};
    node.core.state = state_new(1, 1);
    return members_setup(state);
}

void build_view(void)
{
    pending_chain_init(&view.chain, block_index);
    if (stub.pending != NULL)
        (void)pending_chain_apply(&view.chain, stub.pending);
    view.members = members;
    member_reports_evaluate(&view.members, block_index);
    node.rewind.op_node_head = SELF->head;
}

unsigned review(uint64_t passed_ms)
{
    build_view();
    move_head_review(&node.core, &node.rewind, &view, stub.start_ms + passed_ms);
    return stub.proposals;
}
