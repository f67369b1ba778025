/* The JSON-RPC of the modelled op-node and its execution client. */
#include "shared/payload/hex.h"
#include "tests/conductor_simulator/opnode_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define HEX_SIZE (2 * HASH_SIZE + 1)

static void hash_text(const uint8_t hash[HASH_SIZE], char ret[HEX_SIZE])
{
    hex_encode(hash, HASH_SIZE, ret);
    ret[HEX_SIZE - 1] = '\0';
}

static void answer_error(struct opnode *o, uint64_t id, const char *text)
{
    char json[256];
    snprintf(json, sizeof json, "\"error\":{\"code\":-32000,\"message\":\"%s\"}", text);
    health_answer(o->host, id, json);
}

void opnode_answer_hash(struct opnode *o, uint64_t id)
{
    char hash[HEX_SIZE], json[128];
    hash_text(opnode_head(o)->id.hash, hash);
    snprintf(json, sizeof json, "\"result\":\"0x%s\"", hash);
    health_answer(o->host, id, json);
}

static void answer_bool(struct opnode *o, uint64_t id, bool value)
{
    health_answer(o->host, id, value ? "\"result\":true" : "\"result\":false");
}

/* ---- optimism_syncStatus ---- */

/* Both write `"name":{…}`; `block` NULL: there is none, all is zero. */

static int put_l1(const struct opnode *o, char *ret, size_t size, const char *name, const uint32_t *block)
{
    static const struct l1_block NONE;
    const struct l1_block *b = block != NULL ? &o->host->world->l1.blocks[*block] : &NONE;
    uint8_t own[HASH_SIZE] = {0}, above[HASH_SIZE] = {0};
    char hash[HEX_SIZE], parent[HEX_SIZE];
    if (block != NULL)
        l1_hash(*block, own);
    if (b->number > 0)
        l1_hash(b->parent, above);
    hash_text(own, hash);
    hash_text(above, parent);
    return snprintf(ret, size,
                    "\"%s\":{\"hash\":\"0x%s\",\"number\":%" PRIu64 ",\"parentHash\":\"0x%s\",\"timestamp\":%" PRIu64
                    "}",
                    name, hash, b->number, parent, b->time_ms / 1000);
}

static int put_l2(const struct opnode *o, char *ret, size_t size, const char *name, const uint32_t *block)
{
    static const struct sim_block NONE;
    const struct world *w = o->host->world;
    const struct sim_block *b = block != NULL ? &w->blocks[*block] : &NONE;
    uint8_t l1[HASH_SIZE] = {0};
    char hash[HEX_SIZE], parent[HEX_SIZE], origin[HEX_SIZE];
    if (block != NULL)
        l1_hash(b->origin, l1);
    hash_text(b->id.hash, hash);
    hash_text(b->id.number > 0 ? w->blocks[b->parent].id.hash : NONE.id.hash, parent);
    hash_text(l1, origin);
    return snprintf(ret, size,
                    "\"%s\":{\"hash\":\"0x%s\",\"number\":%" PRIu64 ",\"parentHash\":\"0x%s\",\"timestamp\":%" PRIu64
                    ",\"l1origin\":{\"hash\":\"0x%s\",\"number\":%" PRIu64 "},\"sequenceNumber\":%" PRIu64 "}",
                    name, hash, b->id.number, parent, b->slot_ms / 1000, origin,
                    block != NULL ? w->l1.blocks[b->origin].number : 0, b->sequence);
}

static void answer_status(struct opnode *o, uint64_t id)
{
    bool blank = o->blank_until_ms > o->host->world->now_ms || opnode_is_resetting(o);
    char json[2048] = "\"result\":{";
    size_t size = sizeof json, n = strlen(json);
    n += (size_t)put_l1(o, json + n, size - n, "head_l1", &o->l1_head);
    json[n++] = ',';
    n += (size_t)put_l1(o, json + n, size - n, "current_l1", blank ? NULL : &o->l1_current);
    json[n++] = ',';
    n += (size_t)put_l2(o, json + n, size - n, "unsafe_l2", blank ? NULL : &o->head);
    json[n++] = ',';
    n += (size_t)put_l2(o, json + n, size - n, "safe_l2", blank ? NULL : &o->safe);
    json[n++] = '}';
    json[n] = '\0';
    health_answer(o->host, id, json);
}

/* ---- other requests ---- */

static void answer_peers(struct opnode *o, uint64_t id)
{
    const struct world *w = o->host->world;
    unsigned peers = 0;
    char json[64];
    for (unsigned i = 0; i < w->host_count; i++)
        peers += i != o->host->index && w->hosts[i].opnode.up && world_is_connected(w, i, o->host->index);
    snprintf(json, sizeof json, "\"result\":{\"connected\":%u}", peers);
    health_answer(o->host, id, json);
}

static void answer_el_head(struct opnode *o, uint64_t id)
{
    const struct block_id *head = &o->host->world->blocks[o->client_head].id;
    char hash[HEX_SIZE], json[192];
    hash_text(head->hash, hash);
    snprintf(json, sizeof json, "\"result\":{\"number\":\"0x%" PRIx64 "\",\"hash\":\"0x%s\"}", head->number, hash);
    health_answer(o->host, id, json);
}

static void answer_el_number(struct opnode *o, uint64_t id)
{
    char json[64];
    snprintf(json, sizeof json, "\"result\":\"0x%" PRIx64 "\"", opnode_head(o)->id.number);
    health_answer(o->host, id, json);
}

/* The block whose hash follows `key` in the request; 0: none. */
static uint32_t find_block(const struct opnode *o, const char *body, const char *key)
{
    uint8_t hash[HASH_SIZE];
    const char *at = strstr(body, key);
    if (at == NULL || hex_decode(at + strlen(key), (size_t)2 * HASH_SIZE, hash) != 0)
        return 0;
    return block_find(o->host->world, hash);
}

static void start_sequencer(struct opnode *o, uint64_t id, const char *body)
{
    struct world *w = o->host->world;
    if (o->refuse_until_ms > w->now_ms) {
        answer_error(o, id, "the engine does not answer");
        return;
    }
    if (o->start.id != 0) {
        answer_error(o, id, "another start is under way");
        return;
    }
    o->start.id = id;
    o->start.hash_block = find_block(o, body, "[\"0x");
    o->start.at_ms = w->now_ms + dice_below(&w->dice, 4);
}

void opnode_start_as_leader(struct opnode *o)
{
    struct world *w = o->host->world;
    uint64_t id = o->start.id;
    int leader = rpc_leader(o->host);
    o->start.id = 0;
    if (leader < 0) {
        answer_error(o, id, "sequencer leader check failed: connection refused");
    } else if (leader == 0) {
        answer_error(o, id, "sequencer is not the leader, aborting.");
    } else if (o->active) {
        answer_error(o, id, "sequencer already running");
    } else if (o->start.hash_block != o->head) {
        answer_error(o, id, "block hash does not match: head H, received R");
    } else {
        check_started(o->host, o->head);
        w->starts++;
        o->active = true;
        o->stopping = false;
        world_log(w, o->host, "sequencer starts on %u", (unsigned)opnode_head(o)->id.number);
        opnode_schedule(o);
        health_answer(o->host, id, "\"result\":null");
    }
}

static void stop_sequencer(struct opnode *o, uint64_t id)
{
    if (!o->active) {
        answer_error(o, id, "sequencer not running");
        return;
    }
    if (o->stop_count == OPNODE_STOPS_MAX) {
        answer_error(o, id, "too many stop requests wait");
        return;
    }
    if (o->stop_hangs_until_ms <= o->host->world->now_ms)
        o->stop_calls[o->stop_count++] = id;
    o->stopping = true;
    if (o->state != OPNODE_COMMIT && o->state != OPNODE_RETRY)
        opnode_finish_stop(o);
}

void opnode_request(struct opnode *o, uint64_t id, const char *body)
{
    struct world *w = o->host->world;
    if (!o->up) {
        health_answer(o->host, id, NULL);
        return;
    }
    if (o->hang_until_ms > w->now_ms || (o->client_hang_until_ms > w->now_ms && strstr(body, "\"eth_") != NULL))
        return;
    if (strstr(body, "optimism_syncStatus") != NULL) {
        answer_status(o, id);
    } else if (strstr(body, "admin_sequencerActive") != NULL) {
        answer_bool(o, id, o->active);
    } else if (strstr(body, "admin_conductorEnabled") != NULL) {
        answer_bool(o, id, true);
    } else if (strstr(body, "opp2p_peerStats") != NULL) {
        answer_peers(o, id);
    } else if (strstr(body, "eth_syncing") != NULL) {
        answer_bool(o, id, o->syncing_until_ms > w->now_ms);
    } else if (strstr(body, "eth_getBlockByNumber") != NULL) {
        answer_el_head(o, id);
    } else if (strstr(body, "eth_getBlockByHash") != NULL) {
        uint32_t block = find_block(o, body, "[\"0x");
        health_answer(o->host, id, block_is_ancestor(w, block, o->client_kept) ? "\"result\":{}" : "\"result\":null");
    } else if (strstr(body, "admin_resetDerivationPipeline") != NULL) {
        opnode_ask_reset(o);
        health_answer(o->host, id, "\"result\":null");
    } else if (strstr(body, "eth_blockNumber") != NULL) {
        answer_el_number(o, id);
    } else if (o->blank_until_ms > w->now_ms) {
        answer_error(o, id, "no prestate, cannot determine if sequencer start is safe");
    } else if (strstr(body, "admin_postUnsafePayload") != NULL) {
        uint32_t block = find_block(o, body, "\"blockHash\":\"0x");
        if (block == 0)
            world_fail(w, "a payload is posted that was never sealed");
        check_posted(o->host, block);
        opnode_receive(o, block);
        health_answer(o->host, id, "\"result\":null");
    } else if (strstr(body, "admin_startSequencer") != NULL) {
        start_sequencer(o, id, body);
    } else if (strstr(body, "admin_stopSequencer") != NULL) {
        stop_sequencer(o, id);
    } else if (strstr(body, "optimism_outputAtBlock") != NULL) {
        health_answer(o->host, id, "\"result\":{}"); /* nobody waits for it: it wakes a real op-node's event loop */
    } else {
        world_fail(w, "op-node is asked what it does not know: %s", body);
    }
}
