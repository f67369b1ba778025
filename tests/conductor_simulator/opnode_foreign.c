/* A healthy op-node of another chain on the same L1, which a conductor reaches by mistake. */
#include "tests/conductor_simulator/answers.h"
#include "tests/conductor_simulator/opnode_internal.h"

#define AHEAD_BLOCKS 100000
/* After it has said who it is, commands that were given before may still arrive. */
#define UNDER_WAY_MS 3000

static struct block_ref head_of(const struct opnode *o)
{
    const struct world *w = o->host->world;
    uint64_t number = o->foreign.is_ahead ? AHEAD_BLOCKS + w->now_ms / 1000 : 1 + w->now_ms / 10000;
    struct block_ref head = ref_of_elsewhere(number, world_true_ms(w));
    head.origin = ref_of_l1(w, w->l1.head).id;
    return head;
}

/* A member applies its log only when a leader says how much of it is committed. */
static bool must_be_known(const struct opnode *o)
{
    const struct host *h = o->host;
    const struct world *w = h->world;
    bool has_just_started =
        h->last_applied < w->named_index && (!h->cons.up || core_view(&h->node->core).leader_id == 0);
    return w->named_ms != 0 && later(o->foreign.known_ms, w->named_ms + UNDER_WAY_MS) <= w->now_ms && !has_just_started;
}

void opnode_answer_as_foreign(struct opnode *o, uint64_t id, const char *method)
{
    struct world *w = o->host->world;
    const struct block_ref head = head_of(o), l1 = ref_of_l1(w, w->l1.head);
    if (request_is(method, "optimism_syncStatus")) {
        answer_status(
            w, id,
            &(struct sync_status){.head_l1 = l1, .current_l1 = l1, .unsafe = head, .safe = head, .finalized = head});
    } else if (request_is(method, "optimism_rollupConfig")) {
        o->foreign.known_ms = earlier(o->foreign.known_ms, w->now_ms + UNDER_WAY_MS);
        answer_rollup_config(w, id, L2_CHAIN_ID + 1, ref_of_elsewhere(0, 0).id.hash);
    } else if (request_is(method, "opp2p_self")) {
        answer_self(w, id, HOSTS_MAX + o->host->index);
    } else if (request_is(method, "optimism_version")) {
        answer_version(w, id);
    } else if (request_is(method, "opp2p_peerStats")) {
        answer_peers(w, id, 3);
    } else if (request_is(method, "admin_sequencerActive")) {
        answer_bool(w, id, o->foreign.is_active);
    } else if (request_is(method, "admin_conductorEnabled") || request_is(method, "eth_syncing")) {
        answer_bool(w, id, method[0] == 'a');
    } else if (request_is(method, "eth_blockNumber")) {
        answer_quantity(w, id, head.id.number);
    } else if (request_is(method, "eth_getBlockByNumber")) {
        uint64_t number = earlier(request_number(method), head.id.number);
        const struct block_ref block = ref_of_elsewhere(number, head.time_ms);
        answer_block(w, id, &block);
    } else if (strncmp(method, "admin_", strlen("admin_")) != 0) {
        health_answer(w, id, "\"result\":null");
    } else if (must_be_known(o)) {
        world_fail(w, "the op-node of another chain gets %.*s", (int)strcspn(method, "\""), method);
    } else {
        answer_error(w, id, "block hash does not match: head H, received R");
    }
}
