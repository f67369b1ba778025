#include "tests/conductor_simulator/replica_member.h"

#include "tests/conductor_simulator/opnode_internal.h"

#include <stdio.h>

/* It joins a running cluster in reality, so it has connected to a leader before it can fail. */
#define FIRST_BLOCKS 2
#define FAULT_PERIOD_MS 8000
#define LONG_FAULT_MS 60000
#define PROMOTION_MS 1000
/* A client that was away must read L1 for the blocks that no member retains. */
#define CATCH_UP_MS 120000
#define FOLLOW_MS 10000
#define LOOK_MS 20
#define BEHIND_MAX_BLOCKS 3
/* A block may wait for one replay to end, and then for its own. Each asks for the status before and after its blocks.
 */
#define BEHIND_MAX_STATUSES 4

enum replica_fault {
    REPLICA_HEALTHY,
    REPLICA_POWER,
    REPLICA_CUT_OFF,
    REPLICA_CONSENSUS_ENDS,
    REPLICA_OP_NODE_ENDS,
    REPLICA_HOST_FAULT,
    REPLICA_NO_GOSSIP,
    REPLICA_PROMOTION,
    REPLICA_FAULT_COUNT
};

static uint64_t lowest_head(const struct world *w)
{
    uint64_t number = UINT64_MAX;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        number = earlier(number, w->blocks[h->opnode.client_head].id.number);
    return number;
}

void replica_member_init(struct host *h)
{
    h->world->replica_member = (struct replica_member){.host = h, .fault_ms = h->world->now_ms};
    h->options.raft_replica = true;
    h->options.min_peer_count = 0;
    /* It has no execution peer, unless it uses execution-layer sync, whose first sync cannot end without one. */
    if (h->world->like->first_head != FIRST_HEAD_FROM_PAYLOAD)
        h->opnode.gaps = GAPS_STAY;
    /* A cluster rightly refuses a first block below the replica's head, but no replica is ahead of all sequencers. */
    while (h->world->blocks[h->opnode.client_head].id.number > lowest_head(h->world))
        h->opnode.client_head = h->opnode.client_kept = h->world->blocks[h->opnode.client_head].parent;
}

static void end_faults(struct host *h)
{
    struct world *w = h->world;
    for (struct host *other = w->hosts; other < h; other++)
        faults_heal_link(h, other);
    faults_end_on(h);
    if (!h->sup.up)
        h->sup.up_at_ms = earlier(h->sup.up_at_ms, w->now_ms);
}

/* The answer is not awaited. check_applied() fails the run if the replica gets a vote. */
static void ask_for_promotion(const struct host *h)
{
    struct world *w = h->world;
    struct host *leader = world_find_leader(w);
    struct msg_member_op op = {.verb = MEMBER_ADD_VOTER,
                               .deadline_mono_ns = (w->now_ms + PROMOTION_MS) * UINT64_C(1000000)};
    if (leader == NULL || !leader->rpc.up)
        return;
    world_log(w, h, "is to be promoted");
    snprintf(op.id, sizeof op.id, "%s", h->options.server_id);
    snprintf(op.addr, sizeof op.addr, "host:%u", h->index + 1);
    channel_send(leader, RPC_TO_CONS, MSG_MEMBER_OP, ++leader->next_request_id, &op, sizeof op, -1);
}

static void inject(struct host *h, enum replica_fault fault)
{
    struct world *w = h->world;
    switch (fault) {
    case REPLICA_POWER:
        faults_power_off(h, NEVER);
        break;
    case REPLICA_CUT_OFF:
        faults_cut_off(h, dice_chance(&w->dice, 80), dice_chance(&w->dice, 80));
        break;
    case REPLICA_CONSENSUS_ENDS:
        consensus_kill(h, true);
        break;
    case REPLICA_OP_NODE_ENDS:
        opnode_kill(&h->opnode, 50 + dice_below(&w->dice, 2000), (unsigned)dice_below(&w->dice, 20));
        break;
    case REPLICA_HOST_FAULT:
        faults_hit(h, (enum host_fault)dice_below(&w->dice, HOST_FAULT_COUNT), w->replica_member.fault_ms);
        break;
    case REPLICA_NO_GOSSIP:
        faults_hit(h, HOST_RECEIVES_NO_GOSSIP, w->replica_member.fault_ms);
        break;
    case REPLICA_PROMOTION:
        ask_for_promotion(h);
        break;
    case REPLICA_HEALTHY:
    case REPLICA_FAULT_COUNT:
        break;
    }
}

void replica_member_step(struct world *w)
{
    struct replica_member *r = &w->replica_member;
    r->fault_ms = w->now_ms + 1 + dice_below(&w->dice, dice_chance(&w->dice, 10) ? LONG_FAULT_MS : FAULT_PERIOD_MS);
    if (w->acked_count < FIRST_BLOCKS)
        return;
    end_faults(r->host);
    inject(r->host, (enum replica_fault)dice_below(&w->dice, REPLICA_FAULT_COUNT));
    world_wake(w);
}

/* Returns NULL if it follows the chain, and otherwise what is wrong. */
static const char *check_following(const struct host *h)
{
    const struct world *w = h->world;
    const struct opnode *o = &h->opnode;
    if (!o->up || !h->sup.up)
        return "it is down";
    if (!block_is_ancestor(w, o->client_head, w->chain_head))
        return "it is on another branch";
    const uint64_t behind_max = BEHIND_MAX_BLOCKS + BEHIND_MAX_STATUSES * w->status_ms / w->block_time_ms;
    if (w->blocks[o->client_head].id.number + behind_max < w->blocks[w->chain_head].id.number)
        return "it is behind";
    return NULL;
}

void replica_member_expect_following(struct world *w)
{
    struct host *h = w->replica_member.host;
    const uint64_t end_ms = w->now_ms + CATCH_UP_MS;
    w->replica_member.fault_ms = NEVER;
    end_faults(h);
    faults_hit(h, HOST_RECEIVES_NO_GOSSIP, NEVER);
    for (uint64_t wrong_ms = w->now_ms; w->now_ms < wrong_ms + FOLLOW_MS; run_ms(w, LOOK_MS)) {
        const char *wrong = check_following(h);
        if (wrong == NULL)
            continue;
        wrong_ms = w->now_ms;
        if (w->now_ms <= end_ms)
            continue;
        describe(w);
        world_fail(w, "the replica does not follow the chain, because %s", wrong);
    }
}
