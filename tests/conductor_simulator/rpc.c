/* A model of rpcd: it holds a commit while no leader is known, sends it to consensus and answers it, by the rules of
 * rpcd/methods/commit_calls.c and refuse_commit.c. */
#include "consensus/state/proposal.h"
#include "shared/base/err.h"
#include "shared/base/time_limits.h"
#include "tests/conductor_simulator/world.h"
#include "tests/l1_attributes.h"
#include "tests/unit/consensus/state/make_record.h"

#include <endian.h>
#include <string.h>

#define NOTIFY_AGAIN_MS 250
#define MS UINT64_C(1000000)
#define COMMIT_TIMEOUT_NS (1000 * MS)
#define COMMIT_HOLD_NS (800 * MS)
#define RETRY_NS (5 * MS)
#define SSZ_TIMESTAMP_OFFSET 428

static uint64_t now_ns(const struct host *h)
{
    return h->world->now_ms * MS;
}

static void release(struct host *h, struct rpc_commit *c)
{
    c->in_use = false;
    h->commit_count--;
}

static void tell(struct host *h, uint64_t caller, int rc)
{
    if (rc != 0 && h->rpc.up)
        check_refused(&h->opnode, rc);
    opnode_commit_answer(&h->opnode, caller, rc);
}

static void end_node_first(struct host *h, uint64_t caller, int rc)
{
    h->refusal.caller = caller;
    h->refusal.rc = rc;
    h->refusal.request_id = ++h->next_request_id;
    world_log(h->world, h, "rpcd holds a refusal back: %s", err_text(rc));
    channel_send(h, RPC_TO_SUP, MSG_KILL_NODE, h->refusal.request_id, &(struct msg_empty){0}, sizeof(struct msg_empty),
                 -1);
}

static void end_refusal(struct host *h, int rc)
{
    uint64_t caller = h->refusal.caller;
    h->refusal.caller = 0;
    if (caller != 0)
        tell(h, caller, rc);
}

static void answer(struct rpc_commit *c, struct host *h, int rc)
{
    bool is_awaited = !c->caller_gone && c->caller != 0;
    c->caller_gone = true;
    if (is_awaited && rc != 0 && rc != OC_EGAP && h->rpc.up && h->sup_page.kills_node_on_refusal != 0)
        end_node_first(h, c->caller, rc);
    else if (is_awaited)
        tell(h, c->caller, rc);
}

void rpc_commit(struct host *h, uint64_t caller, uint32_t block, uint64_t delay_ms)
{
    for (unsigned i = 0; i < COMMITS_MAX; i++) {
        struct rpc_commit *c = &h->commits[i];
        if (c->in_use)
            continue;
        *c = (struct rpc_commit){
            .in_use = true, .caller = caller, .block = block, .arrive_ms = h->world->now_ms + delay_ms};
        h->commit_count++;
        return;
    }
    if (caller != 0)
        opnode_commit_answer(&h->opnode, caller, OC_EFULL);
}

void rpc_forget_caller(struct host *h, uint64_t caller)
{
    for (unsigned i = 0; i < COMMITS_MAX; i++)
        if (h->commits[i].in_use && h->commits[i].caller == caller)
            h->commits[i].caller_gone = true;
}

void rpc_drop_callers(struct host *h)
{
    for (unsigned i = 0; i < COMMITS_MAX; i++)
        h->commits[i].caller_gone |= h->commits[i].caller != 0;
    h->refusal.caller = 0;
}

void rpc_consensus_down(struct host *h)
{
    for (unsigned i = 0; i < COMMITS_MAX; i++) {
        struct rpc_commit *c = &h->commits[i];
        if (c->in_use && c->is_sent) {
            c->is_sent = false;
            c->last_rc = 0;
            c->retry_ns = now_ns(h) + RETRY_NS;
        }
    }
}

void rpc_kill(struct host *h)
{
    if (!h->rpc.up)
        return;
    world_log(h->world, h, "rpcd ends");
    truth_note_flaw(h, FLAW_WORKER);
    h->rpc_ended_ms = h->world->now_ms;
    h->rpc = (struct process){.up_at_ms = h->world->now_ms + 5 + dice_below(&h->world->dice, 50)};
    for (unsigned i = 0; i < COMMITS_MAX; i++) {
        struct rpc_commit *c = &h->commits[i];
        if (!c->in_use || c->first_ns == 0)
            continue; /* it waits in the queue of the socket, which the supervisor holds */
        release(h, c);
        answer(c, h, OC_ECLOSED);
    }
    end_refusal(h, OC_ECLOSED);
    channel_clear(&h->channels[SUP_TO_RPC]);
    channel_clear(&h->channels[RPC_TO_CONS]);
    channel_clear(&h->channels[CONS_TO_RPC]);
    if (h->cons.up)
        consensus_rpc_gone(h);
    supervisor_tell_worker(h, ROLE_RPCD, false);
}

static bool page_is_fresh(const struct host *h)
{
    return h->cons.up && h->cons_page.published && now_ns(h) < h->cons_page.beat_ns + PAGE_STALE_MS * MS;
}

int rpc_leader(const struct host *h)
{
    if (!h->rpc.up)
        return -1;
    if (h->sup_page.shutting_down != 0 || h->sup_page.denies_leadership != 0) /* as status_answers_leader does */
        return 0;
    bool is_only = h->world->now_ms + NODE_ET_MS < h->cons_page.body.lease_end_ms + limit_leader_silence_ms(NODE_ET_MS);
    return h->sup_page.overridden != 0 || (page_is_fresh(h) && h->cons_page.body.leader_ready != 0 && is_only);
}

/* make_record_with() derives the timestamp from the block number, but consensus compares it with the voters' clocks. */
static void set_timestamp(struct host *h, uint8_t *record, uint64_t timestamp)
{
    uint8_t envelope[1024] = {0}, *ssz = envelope + HASH_SIZE;
    size_t len = make_record_len(L1_ATTRIBUTES_BYTES), ssz_len = len - PAYLOAD_RECORD_HEADER_BYTES;
    timestamp = htole64(timestamp);
    memcpy(ssz, record + PAYLOAD_RECORD_HEADER_BYTES, ssz_len);
    memcpy(ssz + SSZ_TIMESTAMP_OFFSET, &timestamp, sizeof timestamp);
    if (payload_record_from_ssz(envelope, HASH_SIZE + ssz_len, record, len) != (int64_t)len)
        world_fail(h->world, "the simulator has built an invalid payload");
}

static void put_record(struct host *h, const struct sim_block *b, uint8_t *dst)
{
    const struct world *w = h->world;
    const struct l1_block *origin = &w->l1.blocks[b->origin];
    struct l1_attributes attributes = {
        .sequence = b->sequence, .number = origin->number, .timestamp = origin->time_ms / 1000};
    uint8_t tx[L1_ATTRIBUTES_BYTES];
    l1_hash(b->origin, attributes.hash);
    l1_attributes_encode(&attributes, tx);
    make_record_with(dst, b->id.number, b->id.hash, w->blocks[b->parent].id.hash, tx, sizeof tx);
    set_timestamp(h, dst, b->slot_ms / 1000);
}

static void send_commit(struct host *h, struct rpc_commit *c)
{
    const struct sim_block *b = &h->world->blocks[c->block];
    unsigned slot = (unsigned)(c - h->commits);
    uint64_t offset = (uint64_t)slot * 4096;
    struct msg_commit msg = {.offset = offset,
                             .len = make_record_len(L1_ATTRIBUTES_BYTES),
                             .deadline_mono_ns = c->deadline_ns,
                             .block = b->id,
                             .stamps = {.first_byte = c->first_ns}};
    put_record(h, b, h->ring + offset);
    c->request_id = ++h->next_request_id;
    c->is_sent = true;
    channel_send(h, RPC_TO_CONS, MSG_COMMIT, c->request_id, &msg, sizeof msg, -1);
}

static void step(struct host *h, struct rpc_commit *c)
{
    const struct page_consensus *page = &h->cons_page.body;
    uint64_t now = now_ns(h);
    bool fresh = page_is_fresh(h);
    if (c->caller != 0 && c->caller_gone) {
        release(h, c);
        return;
    }
    if (now < c->retry_ns)
        return;
    if (fresh && page->state != RAFT_ROLE_LEADER && page->leader_id[0] != '\0' &&
        strcmp(page->leader_id, h->options.server_id) != 0) {
        release(h, c);
        answer(c, h, OC_ENOTLEADER);
        return;
    }
    if (fresh && page->state == RAFT_ROLE_LEADER && page->leader_ready && !page->transferring) {
        send_commit(h, c);
        return;
    }
    c->retry_ns = now + RETRY_NS;
    if (now < c->hold_until_ns && now < c->deadline_ns)
        return;
    release(h, c);
    answer(c, h, c->last_rc != 0 ? c->last_rc : OC_ENOTLEADER);
}

static bool is_worth_holding(int rc)
{
    return rc == OC_ECLOSED || rc == OC_ETRANSFER || rc == OC_ENOTLEADER || rc == OC_ELOST || rc == OC_EFULL ||
           rc == OC_ENOTYET;
}

static void take_result(struct host *h, uint64_t request_id, const struct msg_commit_result *result)
{
    for (unsigned i = 0; i < COMMITS_MAX; i++) {
        struct rpc_commit *c = &h->commits[i];
        if (!c->in_use || !c->is_sent || c->request_id != request_id)
            continue;
        if (!c->caller_gone && is_worth_holding(result->rc) && now_ns(h) < c->deadline_ns) {
            c->is_sent = false;
            c->last_rc = result->rc;
            c->retry_ns = now_ns(h) + RETRY_NS;
            return;
        }
        release(h, c);
        answer(c, h, result->rc);
        return;
    }
}

uint64_t rpc_due_ms(const struct host *h)
{
    uint64_t due_ms = earlier(channel_due_ms(&h->channels[CONS_TO_RPC]), channel_due_ms(&h->channels[SUP_TO_RPC]));
    for (unsigned i = 0; h->commit_count > 0 && i < COMMITS_MAX; i++) {
        const struct rpc_commit *c = &h->commits[i];
        if (c->in_use && !c->is_sent)
            due_ms = earlier(due_ms, later(c->arrive_ms, c->retry_ns / MS));
        else if (c->in_use && !c->caller_gone)
            due_ms = earlier(due_ms, c->deadline_ns / MS);
    }
    return due_ms;
}

static void note_follower_commit(struct host *h)
{
    const bool leads = page_is_fresh(h) && h->cons_page.body.state == RAFT_ROLE_LEADER;
    if (leads || h->world->now_ms < h->follower_commit_ms + NOTIFY_AGAIN_MS)
        return;
    channel_send(h, RPC_TO_SUP, MSG_FOLLOWER_COMMIT, 0, &(struct msg_empty){0}, sizeof(struct msg_empty), -1);
    h->follower_commit_ms = h->world->now_ms;
}

void rpc_step(struct host *h)
{
    struct letter *l;
    for (; (l = channel_take(h->world, &h->channels[SUP_TO_RPC])) != NULL; letter_free(l))
        if (l->request_id == h->refusal.request_id)
            end_refusal(h, h->refusal.rc);
    while ((l = channel_take(h->world, &h->channels[CONS_TO_RPC])) != NULL) {
        if (l->type == MSG_COMMIT_RESULT)
            take_result(h, l->request_id, (const struct msg_commit_result *)(const void *)l->body);
        else if (l->type == MSG_MEMBER_RESULT)
            operator_answer(h, l->request_id, (const struct msg_member_result *)(const void *)l->body);
        letter_free(l);
    }
    for (unsigned i = 0; i < COMMITS_MAX; i++) {
        struct rpc_commit *c = &h->commits[i];
        if (!c->in_use || c->arrive_ms > h->world->now_ms)
            continue;
        if (c->first_ns == 0) {
            c->first_ns = now_ns(h);
            c->deadline_ns = c->first_ns + COMMIT_TIMEOUT_NS;
            c->hold_until_ns = c->first_ns + COMMIT_HOLD_NS;
            note_follower_commit(h);
        }
        if (!c->is_sent)
            step(h, c);
        else if (now_ns(h) >= c->deadline_ns)
            answer(c, h, OC_EDEADLINE);
    }
}
