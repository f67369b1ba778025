#include "tests/unit/consensus/rules/make_members.h"

const struct chain_id OUR_CHAIN = {.l1_id = 1, .l2_id = 10, .genesis = {7}};
const struct chain_id OTHER_CHAIN = {.l1_id = 1, .l2_id = 10, .genesis = {8}};
struct block_index *block_index;
struct member_reports members;

void members_open(unsigned count)
{
    block_index_free(block_index);
    block_index = make_history(FIRST_BLOCK, HEAD_BLOCK - FIRST_BLOCK + 1);
    history_name(block_index, &OUR_CHAIN);
    members = (struct member_reports){.count = count};
    for (unsigned i = 0; i < count; i++)
        members.of[i] = (struct member_report){.id = 1 + i,
                                               .address = i == 0 ? "self@host:1" : "other@host:2",
                                               .is_self = i == 0,
                                               .is_voter = true,
                                               .is_recent = true,
                                               .is_head_known = true,
                                               .is_node_up = true,
                                               .head = make_block(HEAD_BLOCK, 1),
                                               .facts = {.chain = OUR_CHAIN, .node_id = 50 + i}};
}

int members_setup(void **state)
{
    (void)state;
    members_open(3);
    return 0;
}

int members_teardown(void **state)
{
    (void)state;
    block_index_free(block_index);
    block_index = NULL;
    return 0;
}

struct l1_view make_blind_view(uint64_t head, uint64_t fork)
{
    struct l1_view view = {.head = make_l1_block(head, fork)};
    memcpy(view.parent_hash, make_l1_block(head - 1, fork).hash, HASH_SIZE);
    return view;
}

struct l1_view make_view(uint64_t head, uint64_t lost, uint64_t fork)
{
    const uint64_t newest = HEAD_BLOCK / EPOCH_BLOCKS;
    struct l1_view view = make_blind_view(head, lost != 0 ? fork : 1);
    view.confirmed = make_l1_block(lost != 0 ? lost - 1 : head < newest ? head : newest, 1);
    if (lost != 0) {
        view.replaced = make_l1_block(lost, 1);
        memcpy(view.replacement_hash, make_l1_block(lost, fork).hash, HASH_SIZE);
    }
    return view;
}

void member_asks_l1(struct member_report *m, struct l1_view view)
{
    m->facts.endpoint_state = L1_ENDPOINT_OK;
    m->facts.endpoint_id = OUR_CHAIN.l1_id;
    m->facts.endpoint = view;
}

void member_rewinds(struct member_report *m, uint64_t number)
{
    m->rewound_from = m->head;
    m->head = m->rewound_to = make_block(number, 1);
}

struct head_verdict members_validate(struct head_input c)
{
    struct head_verdict v;
    c.block_index = block_index;
    c.members = &members;
    member_reports_evaluate(&members, block_index);
    validate_head_move(&c, &v);
    return v;
}
