/* Stands in for rpcd's transport. The product's rpcd/commit/ makes every decision, and this file carries requests and
 * answers between op-node, consensus and the supervisor. */
#include "consensus/state/proposal.h"
#include "rpcd/commit/leader_answer.h"
#include "shared/base/err.h"
#include "shared/base/time_limits.h"
#include "tests/conductor_simulator/world.h"
#include "tests/l1_attributes.h"
#include "tests/unit/consensus/state/make_record.h"

#include <endian.h>
#include <string.h>

/* These are the limits that the default --rpc.commit-timeout gives. */
#define COMMIT_TIMEOUT_MS 1000
#define COMMIT_HOLD_MS 800
#define SSZ_TIMESTAMP_OFFSET 428

static uint64_t now_ns(const struct host *h)
{
    return h->world->now_ms * MS_NS;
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

static bool is_awaited(const struct rpc_commit *c)
{
    return !c->is_caller_gone && c->caller != 0;
}

/* A managed client always has its token here, so rpcd never needs to probe it. */
static void answer(struct host *h, struct rpc_commit *c, int rc)
{
    if (!commit_note_answer(&c->state, &h->recent_commits, rc, now_ns(h)) || !is_awaited(c))
        return;
    const struct refusal_facts facts = {.rc = rc, .supervisor = &h->sup_page, .has_managed_token = h->managed};
    if (rc != 0 && commit_decide_refusal(&facts) == REFUSAL_KILL)
        end_node_first(h, c->caller, rc);
    else
        tell(h, c->caller, rc);
}

static void finish(struct host *h, struct rpc_commit *c, int rc)
{
    answer(h, c, rc);
    release(h, c);
}

void rpc_commit(struct host *h, uint64_t caller, uint32_t block, uint64_t delay_ms)
{
    for (unsigned i = 0; i < COMMITS_MAX; i++) {
        struct rpc_commit *c = &h->commits[i];
        if (c->in_use)
            continue;
        *c = (struct rpc_commit){
            .in_use = true, .caller = caller, .block = block, .due_ms = h->world->now_ms + delay_ms};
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
            h->commits[i].is_caller_gone = true;
}

void rpc_drop_callers(struct host *h)
{
    for (unsigned i = 0; i < COMMITS_MAX; i++)
        h->commits[i].is_caller_gone |= h->commits[i].caller != 0;
    h->refusal.caller = 0;
}

void rpc_consensus_down(struct host *h)
{
    for (unsigned i = 0; i < COMMITS_MAX; i++) {
        struct rpc_commit *c = &h->commits[i];
        if (c->in_use && c->state.is_sent) {
            c->has_lost_channel = true;
            c->due_ms = h->world->now_ms;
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
        if (!c->in_use || c->first_byte_ns == 0)
            continue; /* it waits in the queue of the socket, which the supervisor holds */
        if (is_awaited(c) && !c->state.is_answered)
            tell(h, c->caller, OC_ECLOSED);
        release(h, c);
    }
    h->recent_commits = (struct recent_commits){0};
    end_refusal(h, OC_ECLOSED);
    channel_clear(&h->channels[SUP_TO_RPC]);
    channel_clear(&h->channels[RPC_TO_CONS]);
    channel_clear(&h->channels[CONS_TO_RPC]);
    if (h->cons.up)
        consensus_rpc_gone(h);
    supervisor_tell_worker(h, ROLE_RPCD, false);
}

/* Returns the shared page of consensus, or NULL if it is stale. */
static const struct page_consensus *read_leadership(const struct host *h)
{
    const struct page_writer *page = &h->cons_page;
    const bool is_fresh = h->cons.up && page->published && now_ns(h) < page->beat_ns + PAGE_STALE_MS * MS_NS;
    return is_fresh ? &page->body : NULL;
}

int rpc_leader(const struct host *h)
{
    const struct leader_facts facts = {.supervisor = &h->sup_page,
                                       .consensus = read_leadership(h),
                                       .shadow = (enum shadow_mode)h->cons_page.body.shadow.mode};
    if (!h->rpc.up)
        return -1;
    return leader_answer_decide(&facts, h->world->now_ms) ? 1 : 0;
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
                             .deadline_mono_ns = c->state.deadline_ns,
                             .block = b->id,
                             .stamps = {.first_byte = c->first_byte_ns}};
    put_record(h, b, h->ring + offset);
    c->request_id = ++h->next_request_id;
    c->due_ms = ms_from_ns(c->state.deadline_ns);
    commit_note_sent(&c->state);
    channel_send(h, RPC_TO_CONS, MSG_COMMIT, c->request_id, &msg, sizeof msg, -1);
}

static void begin_commit(struct host *h, struct rpc_commit *c)
{
    c->first_byte_ns = now_ns(h);
    const struct commit_arrival arrival = {.block = h->world->blocks[c->block].id,
                                           .first_byte_ns = c->first_byte_ns,
                                           .timeout_ms = COMMIT_TIMEOUT_MS,
                                           .hold_ms = COMMIT_HOLD_MS};
    commit_begin(&c->state, &h->recent_commits, &arrival, now_ns(h));
    if (commit_decide_notice(&h->recent_commits, read_leadership(h), now_ns(h)))
        channel_send(h, RPC_TO_SUP, MSG_FOLLOWER_COMMIT, 0, &(struct msg_empty){0}, sizeof(struct msg_empty), -1);
}

static void step_held(struct host *h, struct rpc_commit *c)
{
    const struct commit_facts facts = {.consensus = read_leadership(h),
                                       .self_id = h->options.server_id,
                                       .can_send = h->cons.up,
                                       .is_caller_gone = c->is_caller_gone};
    const struct commit_decision decision = commit_decide_held(&c->state, &facts, now_ns(h));
    c->due_ms = h->world->now_ms + COMMIT_HOLD_PERIOD_MS;
    if (decision.action == COMMIT_SEND)
        send_commit(h, c);
    else if (decision.action == COMMIT_ANSWER)
        finish(h, c, decision.rc);
}

static void step_sent(struct host *h, struct rpc_commit *c)
{
    const struct commit_decision decision = commit_decide_sent(&c->state, now_ns(h));
    c->due_ms = NEVER;
    if (decision.action == COMMIT_ANSWER)
        answer(h, c, decision.rc);
}

static void take_result(struct host *h, struct rpc_commit *c, int rc, const char *text)
{
    const struct commit_decision decision = commit_decide_result(&c->state, rc, text, now_ns(h));
    c->has_lost_channel = false;
    c->due_ms = h->world->now_ms + COMMIT_HOLD_PERIOD_MS;
    if (decision.action == COMMIT_ANSWER)
        finish(h, c, decision.rc);
}

static void take_reply(struct host *h, uint64_t request_id, const struct msg_commit_result *result)
{
    for (struct rpc_commit *c = h->commits; c < h->commits + COMMITS_MAX; c++)
        if (c->in_use && c->state.is_sent && c->request_id == request_id)
            take_result(h, c, result->rc, result->text);
}

uint64_t rpc_due_ms(const struct host *h)
{
    uint64_t due_ms = earlier(channel_due_ms(&h->channels[CONS_TO_RPC]), channel_due_ms(&h->channels[SUP_TO_RPC]));
    for (unsigned i = 0; h->commit_count > 0 && i < COMMITS_MAX; i++)
        if (h->commits[i].in_use)
            due_ms = earlier(due_ms, h->commits[i].due_ms);
    return due_ms;
}

void rpc_step(struct host *h)
{
    struct letter *l;
    for (; (l = channel_take(h->world, &h->channels[SUP_TO_RPC])) != NULL; letter_free(l))
        if (l->request_id == h->refusal.request_id)
            end_refusal(h, h->refusal.rc);
    while ((l = channel_take(h->world, &h->channels[CONS_TO_RPC])) != NULL) {
        if (l->type == MSG_COMMIT_RESULT)
            take_reply(h, l->request_id, (const struct msg_commit_result *)(const void *)l->body);
        else if (l->type == MSG_MEMBER_RESULT)
            operator_answer(h, l->request_id, (const struct msg_member_result *)(const void *)l->body);
        letter_free(l);
    }
    for (struct rpc_commit *c = h->commits; c < h->commits + COMMITS_MAX; c++) {
        if (!c->in_use || c->due_ms > h->world->now_ms)
            continue;
        if (c->first_byte_ns == 0)
            begin_commit(h, c);
        if (c->has_lost_channel)
            take_result(h, c, OC_ECLOSED, "");
        else if (c->state.is_sent)
            step_sent(h, c);
        else
            step_held(h, c);
    }
}
