/* op-node's JSON-RPC, and sim_set / sim_status. */
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/payload/json.h"
#include "tests/op_node_simulator/admin.h"
#include "tests/op_node_simulator/derivation.h"
#include "tests/op_node_simulator/gossip.h"
#include "tests/op_node_simulator/head.h"
#include "tests/op_node_simulator/sequencer.h"
#include "tests/op_node_simulator/sim.h"

#include <cjson/cJSON.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define L1_SAFE_LAG_BLOCKS 32
#define L1_FINALIZED_LAG_BLOCKS 64
#define L2_CHAIN_ID 901
#define ZERO_HASH "0x0000000000000000000000000000000000000000000000000000000000000000"

static uint64_t param_u64(struct json_span span)
{
    return span.at != NULL ? strtoull(span.at + (span.at[0] == '"' ? 1 : 0), NULL, 0) : 0;
}

/* ---- optimism_* ---- */

static const char ZERO_L1[] =
    "{\"hash\":\"" ZERO_HASH "\",\"number\":0,\"parentHash\":\"" ZERO_HASH "\",\"timestamp\":0}";
static const char ZERO_L2[] =
    "{\"hash\":\"" ZERO_HASH "\",\"number\":0,\"parentHash\":\"" ZERO_HASH
    "\",\"timestamp\":0,\"l1origin\":{\"hash\":\"" ZERO_HASH "\",\"number\":0},\"sequenceNumber\":0}";

static const struct block_ref *hold_back(const struct sim *s, const struct block_ref *block)
{
    const uint64_t limit = (uint64_t)s->mis.value[SW_cross_safe_at];
    return block != NULL && limit != 0 && block->number > limit ? chain_by_number(s->chain, limit) : block;
}

static int print_l1(char *out, size_t size, const char *name, const struct l1 *l1, uint64_t number)
{
    uint8_t hash[32];
    char text[HASH_TEXT_BYTES], parent[HASH_TEXT_BYTES];
    l1_hash(l1, number, hash);
    hash_to_text(hash, text);
    l1_hash(l1, number - 1, hash);
    hash_to_text(hash, parent);
    return snprintf(out, size,
                    "\"%s\":{\"hash\":\"%s\",\"number\":%" PRIu64 ",\"parentHash\":\"%s\",\"timestamp\":%" PRIu64 "},",
                    name, text, number, parent, l1_timestamp(l1, number));
}

/* The first block is due whenever a sequencer starts, so a genesis block of the past is shown with the present time. */
static uint64_t shown_timestamp(const struct block_ref *b)
{
    const uint64_t now_s = clock_wall_ms() / 1000;
    return b->number == 0 && b->timestamp < now_s ? now_s : b->timestamp;
}

static int print_l2(char *out, size_t size, const char *name, const struct block_ref *b)
{
    char hash[HASH_TEXT_BYTES], parent[HASH_TEXT_BYTES], origin[HASH_TEXT_BYTES];
    hash_to_text(b->hash, hash);
    hash_to_text(b->parent, parent);
    hash_to_text(b->l1.hash, origin);
    return snprintf(out, size,
                    "\"%s\":{\"hash\":\"%s\",\"number\":%" PRIu64 ",\"parentHash\":\"%s\",\"timestamp\":%" PRIu64
                    ",\"l1origin\":{\"hash\":\"%s\",\"number\":%" PRIu64 "},\"sequenceNumber\":%" PRIu64 "},",
                    name, hash, b->number, parent, shown_timestamp(b), origin, b->l1.number, b->l1.sequence);
}

/* The status object; the caller frees it. */
static char *sync_status(const struct sim *s)
{
    enum { SIZE = 8192 };
    char *out = malloc(SIZE);
    if (out == NULL)
        return NULL;
    const struct block_ref *head =
        derivation_is_stuck(s->derivation) ? derivation_unsafe_head(s->derivation) : head_shown(s->head);
    if (s->mis.value[SW_loop_waits])
        head = &s->head_at_wait;
    const bool has_safe = head != NULL && !head_is_syncing(s->head) && derivation_knows_safe_head(s->derivation);
    const struct block_ref *safe = has_safe ? derivation_safe_head(s->derivation) : NULL;
    bool is_known = derivation_knows_heads(s->derivation);
    uint64_t current, newest = l1_head(&s->l1, sim_l1_known_ms(s));
    const struct l1 *followed = derivation_l1(s->derivation, &current);
    const struct {
        const char *name;
        const struct l1 *l1;
        uint64_t number;
    } l1s[] = {{"current_l1", is_known && !head_is_syncing(s->head) ? followed : NULL, current},
               {"current_l1_finalized", &s->l1, newest - L1_FINALIZED_LAG_BLOCKS},
               {"head_l1", &s->l1, newest},
               {"safe_l1", &s->l1, newest - L1_SAFE_LAG_BLOCKS},
               {"finalized_l1", &s->l1, newest - L1_FINALIZED_LAG_BLOCKS}};
    const struct {
        const char *name;
        const struct block_ref *block;
    } l2s[] = {{"unsafe_l2", is_known ? head : NULL},
               {"safe_l2", is_known ? hold_back(s, safe) : NULL},
               {"finalized_l2", safe != NULL ? hold_back(s, derivation_finalized_head(s->derivation)) : NULL},
               {"pending_safe_l2", safe},
               {"cross_unsafe_l2", head},
               {"local_safe_l2", is_known ? safe : NULL}};
    size_t n = 0;
    out[n++] = '{';
    for (size_t i = 0; i < sizeof l1s / sizeof l1s[0]; i++)
        n += (size_t)(l1s[i].l1 != NULL ? print_l1(out + n, SIZE - n, l1s[i].name, l1s[i].l1, l1s[i].number)
                                        : snprintf(out + n, SIZE - n, "\"%s\":%s,", l1s[i].name, ZERO_L1));
    for (size_t i = 0; i < sizeof l2s / sizeof l2s[0]; i++)
        n += (size_t)(l2s[i].block != NULL ? print_l2(out + n, SIZE - n, l2s[i].name, l2s[i].block)
                                           : snprintf(out + n, SIZE - n, "\"%s\":%s,", l2s[i].name, ZERO_L2));
    out[n - 1] = '}';
    out[n] = '\0';
    return out;
}

struct late_answer {
    struct rpc_call *call;
    char *text;
};

static void answer_late(struct sim *s, void *data)
{
    (void)s;
    struct late_answer *a = data;
    rpc_result_take(a->call, a->text);
    free(a);
}

/* Takes over an answer that contains a status. Its L2 heads grow old while the client asks L1. */
static void answer_after_l1(struct sim *s, struct rpc_call *call, char *text)
{
    int64_t delay_ms = s->cfg.like->status_l1_trips * s->mis.value[SW_l1_delay_ms];
    if (delay_ms <= 0) {
        rpc_result_take(call, text);
        return;
    }
    struct late_answer *a = malloc(sizeof *a);
    if (a == NULL)
        abort();
    *a = (struct late_answer){call, text};
    uint64_t now = clock_mono_ms();
    bool has_to_queue = s->cfg.like->status_takes_turns && s->status_turn_ms > now;
    s->status_turn_ms = (has_to_queue ? s->status_turn_ms : now) + (uint64_t)delay_ms;
    sim_after(s, s->status_turn_ms - now, answer_late, a);
}

static void do_sync_status(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)params;
    answer_after_l1(s, call, sync_status(s));
}

static void do_rollup_config(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)params;
    char l1[HASH_TEXT_BYTES], l2[HASH_TEXT_BYTES], out[1024];
    const struct block_ref *genesis = &s->genesis;
    char fork[96] = "";
    const int64_t window = s->mis.value[SW_seq_window] != 0 ? s->mis.value[SW_seq_window] : 3600;
    if (s->mis.value[SW_future_time] != 0)
        snprintf(fork, sizeof fork, ",\"future_time\":%" PRIu64, (uint64_t)s->mis.value[SW_future_time]);
    if (s->mis.value[SW_jovian_time] != 0)
        snprintf(fork + strlen(fork), sizeof fork - strlen(fork), ",\"jovian_time\":%" PRId64,
                 s->mis.value[SW_jovian_time]);
    hash_to_text(genesis->l1.hash, l1);
    hash_to_text(genesis->hash, l2);
    snprintf(out, sizeof out,
             "{\"genesis\":{\"l1\":{\"hash\":\"%s\",\"number\":%" PRIu64
             "},\"l2\":{\"hash\":\"%s\",\"number\":0},\"l2_time\":%" PRIu64
             ",\"system_config\":{\"batcherAddr\":\"0x00000000000000000000000000000000000000b1\","
             "\"overhead\":\"0x%064x\",\"scalar\":\"0x%064x\",\"gasLimit\":30000000}},"
             "\"block_time\":%u,\"max_sequencer_drift\":600,\"seq_window_size\":%" PRId64 ",\"channel_timeout\":300,"
             "\"l1_chain_id\":%d,\"l2_chain_id\":%d,\"batch_inbox_address\":"
             "\"0xff00000000000000000000000000000000000901\",\"deposit_contract_address\":"
             "\"0x00000000000000000000000000000000000000d1\"%s}",
             l1, genesis->l1.number, l2, s->cfg.genesis_time, 0, 1,
             s->cfg.block_time_ms < 1000 ? 1 : s->cfg.block_time_ms / 1000, window, L1_CHAIN_ID, L2_CHAIN_ID, fork);
    rpc_result(call, out);
}

static void do_output_at_block(struct sim *s, struct rpc_call *call, struct json_span params)
{
    struct json_span item;
    if (!rpc_param(call, params, 0, &item))
        return;
    sequencer_wake(s->sequencer);
    const struct block_ref *b = chain_by_number(s->chain, param_u64(item));
    char *status = sync_status(s), *out = malloc(16384), hash[HASH_TEXT_BYTES], ref[1024];
    if (b != NULL && status != NULL && out != NULL) {
        hash_to_text(b->hash, hash);
        int n = print_l2(ref, sizeof ref, "blockRef", b);
        ref[n - 1] = '\0';
        snprintf(out, 16384,
                 "{\"version\":\"0x%064x\",\"outputRoot\":\"%s\",%s,\"withdrawalStorageRoot\":\"%s\","
                 "\"stateRoot\":\"%s\",\"syncStatus\":%s}",
                 0, hash, ref, hash, hash, status);
        answer_after_l1(s, call, out);
    } else {
        admin_refuse(s, call, "block not found");
        free(out);
    }
    free(status);
}

static void do_version(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)params;
    rpc_result_version(s, call, s->cfg.like->version);
}

/* ---- admin_* ---- */

struct posted {
    size_t len;
    struct block_ref ref;
    uint8_t record[];
};

static void adopt_posted(struct sim *s, void *data)
{
    struct posted *p = data;
    sim_take_payload(s, &p->ref, p->record, p->len, "posted");
    free(p);
}

static void do_post_unsafe_payload(struct sim *s, struct rpc_call *call, struct json_span params)
{
    struct json_span item;
    char text[256] = "", claimed[HASH_TEXT_BYTES], computed[HASH_TEXT_BYTES];
    if (!rpc_param(call, params, 0, &item))
        return;
    size_t bound = payload_json_record_bound(item.len);
    struct posted *p = malloc(sizeof *p + bound);
    if (p == NULL)
        abort();
    int64_t len = payload_record_from_json(item.at, item.len, p->record, bound, text, sizeof text);
    uint8_t actual[32];
    int rc = len < 0 ? (int)len : block_check(p->record, (size_t)len, &p->ref, actual);
    if (len < 0) {
        rpc_error(call, RPC_ERR_PARAMS, "invalid argument 0: %s", text);
    } else if (rc == OC_ECONFLICT && s->cfg.like->accepts_wrong_hash) {
        head_take_invalid(s->head);
        rpc_result(call, "null");
    } else if (rc == OC_ECONFLICT) {
        hash_to_text(p->ref.hash, claimed);
        hash_to_text(actual, computed);
        rpc_error(call, RPC_ERR_SERVER, "payload has bad block hash: %s, actual block hash is: %s", claimed, computed);
    } else if (rc != 0) {
        rpc_error(call, RPC_ERR_SERVER, "bad payload: %s", err_text(rc));
    } else if (s->mis.value[SW_refuse_posted]) {
        admin_refuse(s, call, "payload refused by the simulator");
    } else {
        journal_write_text(&s->journal, "posted", &p->ref, "fate",
                           s->mis.value[SW_ignore_posted] ? "ignored" : "taken");
        p->len = (size_t)len;
        bool take = !s->mis.value[SW_ignore_posted];
        if (take && s->mis.value[SW_adopt_delay_ms] > 0)
            sim_after(s, (uint64_t)s->mis.value[SW_adopt_delay_ms], adopt_posted, p);
        else if (take)
            adopt_posted(s, p);
        rpc_result(call, "null");
        p = take ? NULL : p;
    }
    free(p);
}

/* ---- opp2p_* ---- */

static void do_peer_stats(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)params;
    char out[256];
    int64_t n = s->mis.value[SW_peers_connected];
    snprintf(out, sizeof out,
             "{\"connected\":%" PRId64 ",\"table\":10,\"blocksTopic\":0,\"blocksTopicV2\":0,\"blocksTopicV3\":0,"
             "\"blocksTopicV4\":%" PRId64 ",\"banned\":0,\"known\":12}",
             n, n);
    rpc_result(call, out);
}

static void do_self(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)params;
    char out[512];
    snprintf(out, sizeof out,
             "{\"peerID\":\"16Uiu2HAm-%s\",\"nodeID\":\"%s\",\"userAgent\":\"%s\",\"protocolVersion\":\"\","
             "\"addresses\":[],\"connectedness\":0,\"direction\":0,\"chainID\":%d,\"gossipBlocks\":true}",
             s->cfg.name, s->cfg.name, s->cfg.like->user_agent, L2_CHAIN_ID);
    rpc_result(call, out);
}

/* ---- sim_* ---- */

static void do_sim_set(struct sim *s, struct rpc_call *call, struct json_span params)
{
    struct json_span item;
    if (!rpc_param(call, params, 0, &item))
        return;
    cJSON *object = cJSON_ParseWithLength(item.at, item.len);
    const cJSON *member = cJSON_IsObject(object) ? object->child : NULL;
    if (member == NULL) {
        rpc_error(call, RPC_ERR_PARAMS, "invalid argument 0: an object of switches is needed");
        cJSON_Delete(object);
        return;
    }
    for (const cJSON *m = member; m; m = m->next) {
        const char *urls[CONFIG_PEERS_MAX];
        size_t n = 0;
        if (strcmp(m->string, "peers") == 0 && cJSON_IsArray(m)) {
            for (const cJSON *url = m->child; url && n < CONFIG_PEERS_MAX; url = url->next)
                if (cJSON_IsString(url))
                    urls[n++] = url->valuestring;
            gossip_set_peers(s->gossip, urls, n);
            continue;
        }
        bool is_value = cJSON_IsNumber(m) || cJSON_IsBool(m);
        if (!is_value ||
            misbehave_set(s, m->string, cJSON_IsNumber(m) ? (int64_t)m->valuedouble : cJSON_IsTrue(m)) != 0) {
            rpc_error(call, RPC_ERR_PARAMS, "invalid argument 0: no switch '%s' with such a value", m->string);
            cJSON_Delete(object);
            return;
        }
    }
    cJSON_Delete(object);
    rpc_result(call, "null");
}

static void do_sim_status(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)params;
    char hash[HASH_TEXT_BYTES];
    const struct block_ref *head = chain_head(s->chain);
    hash_to_text(head->hash, hash);
    cJSON *o = cJSON_CreateObject();
    cJSON_AddStringToObject(o, "name", s->cfg.name);
    cJSON_AddStringToObject(o, "like", s->cfg.like->name);
    cJSON_AddNumberToObject(o, "pid", getpid());
    cJSON_AddBoolToObject(o, "sequencing", sequencer_is_active(s->sequencer));
    cJSON_AddNumberToObject(o, "head", (double)head->number);
    cJSON_AddStringToObject(o, "head_hash", hash);
    cJSON_AddNumberToObject(o, "head_slot_ms", (double)head->slot_ms);
    cJSON_AddNumberToObject(o, "oldest", (double)chain_oldest(s->chain)->number);
    cJSON_AddNumberToObject(o, "l1_confs", s->cfg.l1_confs);
    cJSON_AddNumberToObject(o, "queue_lowest", (double)chain_queue_lowest(s->chain));
    cJSON_AddNumberToObject(o, "commits_failed", (double)sequencer_failed_count(s->sequencer));
    cJSON_AddNumberToObject(o, "max_da_tx_bytes", (double)s->max_da_size[0]);
    cJSON_AddNumberToObject(o, "max_da_block_bytes", (double)s->max_da_size[1]);
    cJSON *switches = cJSON_AddObjectToObject(o, "switches");
    for (int i = 0; i < SW_COUNT; i++)
        cJSON_AddNumberToObject(switches, misbehave_name((enum sim_switch)i), (double)s->mis.value[i]);
    rpc_result_take(call, cJSON_PrintUnformatted(o));
    cJSON_Delete(o);
}

const struct rpc_method rpc_node_methods[] = {
    {"optimism_syncStatus", do_sync_status},
    {"optimism_rollupConfig", do_rollup_config},
    {"optimism_outputAtBlock", do_output_at_block},
    {"optimism_version", do_version},
    {"admin_sequencerActive", admin_sequencer_active},
    {"admin_startSequencer", admin_start_sequencer},
    {"admin_stopSequencer", admin_stop_sequencer},
    {"admin_postUnsafePayload", do_post_unsafe_payload},
    {"admin_resetDerivationPipeline", admin_reset_derivation_pipeline},
    {"admin_setRecoverMode", admin_set_recover_mode},
    {"admin_overrideLeader", admin_override_leader},
    {"admin_conductorEnabled", admin_conductor_enabled},
    {"opp2p_peerStats", do_peer_stats},
    {"opp2p_self", do_self},
    {"sim_set", do_sim_set},
    {"sim_status", do_sim_status},
    {NULL, NULL},
};
