#include "backfill_rig.h"

struct rig_node node;
uint64_t now_ms, next_index;
struct entry *entry_in_memory;
struct rig_disk disk;
struct rig_sent sent;
struct rig_peer peer[FOLLOWER + 1];

/* ---- in place of the rest of the worker ---- */

struct driver_view core_view(const struct core *core)
{
    static const struct membership members = {.count = 3,
                                              .members = {{.id = SELF, .role = MEMBER_VOTER},
                                                          {.id = LEADER, .role = MEMBER_VOTER},
                                                          {.id = FOLLOWER, .role = MEMBER_VOTER}}};
    (void)core;
    return (struct driver_view){
        .membership = &members, .leader_id = LEADER, .applied_index = next_index, .durable_index = next_index};
}

struct entry *driver_entry_at(const struct driver *d, uint64_t index)
{
    (void)d, (void)index;
    return entry_in_memory;
}

void driver_log_damaged(struct driver *d, uint64_t at_ms)
{
    (void)d, (void)at_ms;
    disk.snapshots++;
}

void retention_set_policy(struct storage *s, const struct retention_policy *rule)
{
    (void)s;
    disk.rule = *rule;
}

struct retention_status retention_poll_status(struct storage *s)
{
    struct retention_status state = disk.state;
    (void)s;
    disk.state.lost_number = 0;
    return state;
}

void retention_revise_evicted(struct storage *s, uint64_t changes, uint64_t number)
{
    (void)s;
    if (changes == disk.state.changes)
        disk.state.evicted_number = number;
}

uint64_t retention_block_bytes(struct storage *s, const struct block_id *block)
{
    const struct block_id ours = make_block(block->number, 1);
    (void)s;
    return block->number < NUMBERS && disk.has[block->number] && block_id_equal(block, &ours) ? ENTRY_ALIGN : 0;
}

int retention_read_block(struct storage *s, const struct block_id *block)
{
    (void)s, (void)block;
    disk.reads++;
    return 0;
}

int retention_store_block(struct storage *s, struct entry *e)
{
    struct block_id block;
    (void)s;
    assert_true(state_peek_block(entry_payload(e), entry_len(e), &block));
    disk.has[block.number] = !disk.stores_nothing;
    disk.stored++;
    disk.state.changes++;
    return 0;
}

bool peers_is_connected(const struct peers *p, uint64_t id)
{
    (void)p;
    return !peer[id].is_disconnected;
}

uint64_t peers_contact_ms(const struct peers *p, uint64_t id)
{
    (void)p, (void)id;
    return 0;
}

void core_server_name(const struct core *core, uint64_t id, char ret_name[SERVER_ID_SIZE])
{
    (void)core, (void)id;
    ret_name[0] = '\0';
}

struct link_quality peers_link_quality(const struct peers *p, uint64_t id)
{
    (void)p, (void)id;
    return (struct link_quality){0};
}

bool peers_get_status_report(const struct peers *p, uint64_t id, uint64_t at_ms, struct msg_status_report *ret_report,
                             uint64_t *ret_age_ms)
{
    (void)p, (void)at_ms;
    *ret_report =
        (struct msg_status_report){.retained_from = payload_gaps_last(&peer[id].holdings.gaps, UINT64_MAX) + 1};
    if (!peer[id].is_old)
        ret_report->payloads = peer[id].holdings;
    *ret_age_ms = 0;
    return true;
}

bool peers_serves_runs(const struct peers *p, uint64_t id)
{
    (void)p;
    return !peer[id].is_old;
}

void peers_request_run(struct peers *p, uint64_t id, const struct run_request *request)
{
    (void)p;
    sent.id = id;
    sent.number = request->blocks.first;
    sent.run = *request;
    sent.wanted++;
}

void peers_request_block(struct peers *p, uint64_t id, const struct block_id *block)
{
    (void)p;
    sent.id = id;
    sent.number = block->number;
    sent.wanted++;
}

void peers_send_block(struct peers *p, uint64_t id, uint64_t number, struct entry *e)
{
    (void)p, (void)id, (void)number;
    sent.given += e != NULL;
    sent.denied += e == NULL;
}

/* ---- for the tests ---- */

struct entry *make_entry(uint64_t number, uint64_t fork, uint64_t parent_fork)
{
    const struct block_id parent = make_block(number - 1, parent_fork);
    return make_proposal(PROPOSAL_EXTEND, number > 1 ? &parent : NULL, make_block(number, fork), parent.hash, 100);
}

void apply(struct entry *e)
{
    assert_int_equal(state_apply(node.core.state, ++next_index, e), PROPOSAL_ACCEPTED);
    entry_unref(e);
}

void tick(uint64_t later_ms)
{
    now_ms += later_ms;
    retained_tick(&node.core, &node.backfill, now_ms);
    copies_count(&node.core, &node.backfill, now_ms);
    fetch_tick(&node.core, &node.backfill, now_ms * 1000000);
    serve_tick(&node.core, &node.backfill);
}

void lose(uint64_t from, uint64_t to)
{
    for (uint64_t i = from; i <= to; i++)
        disk.has[i] = false;
    disk.state.lost_number = to;
    disk.state.changes++;
    tick(1);
}

int answer(uint64_t from_id, uint64_t number, struct entry *e)
{
    int rc = fetch_on_payload(&node.core, &node.backfill, from_id, number, e, now_ms * 1000000);
    entry_unref(e);
    tick(0);
    return rc;
}

void enter_level_3(void)
{
    const struct block_id head = make_block(HEAD, 1);
    struct entry *e = proposal_entry_new_bare(PROPOSAL_SET_CHAIN_ID);
    proposal_entry_seal(
        e, &(struct proposal){.kind = PROPOSAL_SET_CHAIN_ID, .expected_valid = true, .expected = head, .block = head});
    apply(e);
    tick(1);
}

int setup(void **state)
{
    (void)state;
    memset(&node, 0, sizeof node);
    node.backfill.rewind = &node.rewind;
    node.core = (struct core){.raft_id = SELF, .state = state_new(4, 1 << 20), .config.retention_cap_bytes = LIMIT};
    memset(&disk, 0, sizeof disk);
    memset(&sent, 0, sizeof sent);
    memset(peer, 0, sizeof peer);
    peer[LEADER].holdings = peer[FOLLOWER].holdings = (struct payload_holdings){.state = HOLDINGS_KNOWN, .top = HEAD};
    disk.state = (struct retention_status){.cap_bytes = LIMIT, .step_bytes = STEP};
    for (uint64_t number = 1; number <= HEAD; number++) {
        apply(make_entry(number, 1, 1));
        disk.has[number] = true;
    }
    return 0;
}

int teardown(void **state)
{
    (void)state;
    state_free(node.core.state);
    return 0;
}
