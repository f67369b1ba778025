/* The JSON-RPC of the modelled op-node and its execution client. */
#include "shared/payload/hex.h"
#include "tests/conductor_simulator/answers.h"
#include "tests/conductor_simulator/opnode_internal.h"

#include <string.h>

/* The block whose hash follows `key` in the request; 0: none, or the first one. */
static uint32_t find_block(const struct opnode *o, const char *body, const char *key)
{
    uint8_t hash[HASH_SIZE];
    const char *at = strstr(body, key);
    if (at == NULL || hex_decode(at + strlen(key), (size_t)2 * HASH_SIZE, hash) != 0)
        return 0;
    return block_find(o->host->world, hash);
}

/* ---- the execution client ---- */

static void tell_block(struct world *w, uint64_t id, uint32_t block, bool is_found)
{
    const struct block_ref ref = ref_of_l2(w, block);
    if (is_found)
        answer_block(w, id, &ref);
    else
        health_answer(w, id, "\"result\":null");
}

static void ask_client(struct opnode *o, uint64_t id, const char *method)
{
    struct world *w = o->host->world;
    if (o->client_hang_until_ms > w->now_ms)
        return;
    if (request_is(method, "eth_syncing")) {
        answer_bool(w, id, o->syncing_until_ms > w->now_ms);
    } else if (request_is(method, "txpool_status")) {
        health_answer(w, id, "\"result\":{\"pending\":\"0x0\"}");
    } else if (request_is(method, "miner_setMaxDASize")) {
        answer_bool(w, id, true);
    } else if (request_is(method, "eth_call")) { /* op-batcher's address */
        health_answer(w, id, "\"result\":\"0x00000000000000000000000000000000000000000000000000000000000000b1\"");
    } else if (request_is(method, "eth_blockNumber")) {
        answer_quantity(w, id, w->blocks[o->client_head].id.number);
    } else if (request_is(method, "eth_getBlockByNumber")) {
        uint64_t number = request_number(method);
        uint32_t block = block_at(w, o->client_head, number);
        tell_block(w, id, block, number == NEVER || number == w->blocks[block].id.number);
    } else if (request_is(method, "eth_getBlockByHash")) {
        uint32_t block = find_block(o, method, "[\"0x");
        tell_block(w, id, block, block_is_ancestor(w, block, o->client_kept));
    } else {
        world_fail(w, "the execution client is asked what it does not know: %s", method);
    }
}

/* ---- op-node ---- */

/* The heads of L2 are those of the moment at which the request came. */
static void ask_l1_for_status(struct opnode *o, uint64_t id, struct sync_status *s)
{
    struct world *w = o->host->world;
    s->head_l1 = ref_of_l1(w, l1_source_head(w, &o->host->node_l1));
    s->current_l1 = ref_of_l1(w, o->l1_head);
    o->status_free_ms = later(w->now_ms, w->like->status_takes_turns ? o->status_free_ms : 0) + w->status_ms;
    health_delay(w, id, o->status_free_ms);
}

/* op-node's reset empties these fields until it is done (rollup/status/status.go). */
static void tell_status(struct opnode *o, uint64_t id)
{
    struct world *w = o->host->world;
    struct sync_status s = {.head_l1 = ref_of_l1(w, o->l1_head)};
    bool has_heads = o->blank_until_ms <= w->now_ms && o->sight == SIGHT_SHOWN;
    if (has_heads)
        s.finalized = ref_of_l2(w, o->finalized);
    if (has_heads && (!opnode_is_resetting(o) || w->like->resets_at_once)) {
        s.current_l1 = ref_of_l1(w, o->l1_current);
        const bool is_waiting = o->loop.waits_until_ms > w->now_ms;
        s.unsafe = ref_of_l2(w, is_waiting ? o->loop.head : o->head);
        s.safe = ref_of_l2(w, is_waiting ? o->loop.safe : o->safe);
    }
    if (w->status_ms > 0)
        ask_l1_for_status(o, id, &s);
    o->told[o->told_count % OPNODE_TOLD_MAX].at_ms = w->now_ms;
    o->told[o->told_count++ % OPNODE_TOLD_MAX].number = s.unsafe.id.number;
    answer_status(w, id, &s);
}

/* op-node's reset holds the engine's lock, so the answer waits for its end. */
static void take_post(struct opnode *o, uint64_t id, const char *body)
{
    struct world *w = o->host->world;
    uint32_t block = find_block(o, body, "\"blockHash\":\"0x");
    if (block == 0)
        world_fail(w, "a payload is posted that was never sealed");
    check_posted(o, block);
    opnode_receive(o, block);
    if (!opnode_is_resetting(o) || opnode_has_actor(o))
        health_answer(w, id, "\"result\":null");
    else if (o->post_count < OPNODE_POSTS_MAX)
        o->posts[o->post_count++] = id;
}

static void take_reset(struct opnode *o, uint64_t id)
{
    struct world *w = o->host->world;
    check_reset(o);
    if (!w->like->resets_at_once) {
        o->reset_asked = !o->follows_source; /* the next step of the derivation does it */
        health_answer(w, id, "\"result\":null");
        return;
    }
    if (!opnode_is_resetting(o))
        opnode_begin_reset(o, "it was asked to");
    if (o->post_count < OPNODE_POSTS_MAX)
        o->posts[o->post_count++] = id;
}

/* False: the request is for another part. */
static bool ask_actor(struct opnode *o, uint64_t id, const char *method)
{
    static const char *const METHODS[] = {[CALL_IS_ACTIVE] = "admin_sequencerActive",
                                          [CALL_IS_ENABLED] = "admin_conductorEnabled",
                                          [CALL_START] = "admin_startSequencer",
                                          [CALL_STOP] = "admin_stopSequencer"};
    for (unsigned what = 0; what < sizeof METHODS / sizeof *METHODS; what++) {
        if (!request_is(method, METHODS[what]))
            continue;
        opnode_call_actor(o, (struct admin_call){.what = what, .id = id, .block = find_block(o, method, "[\"0x")});
        return true;
    }
    return false;
}

static void take_command(struct opnode *o, uint64_t id, const char *method)
{
    struct world *w = o->host->world;
    opnode_wake(o);
    if (request_is(method, "admin_resetDerivationPipeline")) {
        take_reset(o, id);
    } else if (!opnode_has_actor(o) && (o->blank_until_ms > w->now_ms ||
                                        (opnode_awaits_block(o) && !request_is(method, "admin_postUnsafePayload")))) {
        answer_error(w, id,
                     request_is(method, "admin_stopSequencer")
                         ? "sequencer not running"
                         : "no prestate, cannot determine if sequencer start is safe");
    } else if (request_is(method, "admin_postUnsafePayload")) {
        take_post(o, id, method);
    } else if (request_is(method, "admin_startSequencer")) {
        opnode_ask_start(o, id, find_block(o, method, "[\"0x"));
    } else if (request_is(method, "admin_stopSequencer")) {
        opnode_ask_stop(o, id);
    } else if (request_is(method, "optimism_outputAtBlock")) {
        health_answer(w, id, "\"result\":{}"); /* nobody waits for it: it wakes a real op-node's event loop */
    } else {
        world_fail(w, "op-node is asked what it does not know: %s", method);
    }
}

/* No decision depends on the execution client's forks, so it does not tell them. */
static bool asks_for_forks(const char *method)
{
    return request_is(method, "web3_clientVersion") || request_is(method, "eth_config") ||
           request_is(method, "debug_chainConfig");
}

void opnode_request(struct opnode *o, uint64_t id, const char *body)
{
    struct world *w = o->host->world;
    const char *method = request_method(body);
    if (!o->up || o->kill_ms != 0)
        health_answer(w, id, NULL);
    else if (o->hang_until_ms > w->now_ms)
        return;
    else if (o->foreign.is_on)
        opnode_answer_as_foreign(o, id, method);
    else if (asks_for_forks(method))
        answer_error(w, id, "the method does not exist");
    else if (strncmp(method, "eth_", strlen("eth_")) == 0 || request_is(method, "txpool_status") ||
             request_is(method, "miner_setMaxDASize"))
        ask_client(o, id, method);
    else if (request_is(method, "optimism_syncStatus"))
        tell_status(o, id);
    else if (opnode_has_actor(o) && ask_actor(o, id, method))
        return;
    else if (request_is(method, "admin_sequencerActive"))
        answer_bool(w, id, o->active);
    else if (request_is(method, "admin_conductorEnabled"))
        answer_bool(w, id, !o->host->options.raft_replica);
    else if (request_is(method, "opp2p_peerStats"))
        answer_peers(w, id, opnode_count_peers(o));
    else if (request_is(method, "opp2p_self"))
        answer_self(w, id, o->host->index);
    else if (request_is(method, "optimism_version"))
        answer_version(w, id);
    else if (request_is(method, "optimism_rollupConfig"))
        answer_rollup_config(w, id, L2_CHAIN_ID, w->blocks[0].id.hash);
    else
        take_command(o, id, method);
}
