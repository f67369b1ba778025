#include "healthd/checks/monitor_round.h"

#include "healthd/rpc/rollup_config.h"
#include "shared/base/clock.h"
#include "shared/base/time_limits.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EL_TIMEOUT_MS 1000
/* If eth_syncing reports a sync but names no target block, the execution client counts as syncing only if it is more
 * than this many blocks behind op-node. The margin allows for blocks that it is still importing. */
#define EL_NEAR_BLOCKS 8

struct round_slot {
    struct round *round;
    enum round_call which;
    struct rpc_call *call; /* NULL once the call has finished. */
};

struct round {
    struct outbound *outbound;
    const struct config_healthd *config;
    enum round_kind kind;
    uint64_t begun_ns;
    round_done_fn done;
    void *ctx;
    struct round_slot slots[CALL_COUNT];
    struct outbound_call *boost; /* The HTTP GET request for rollup-boost's health, or NULL. */
    unsigned open;               /* The number of unfinished calls. */
    uint64_t earlier_head;       /* op-node's head from before this round, or UINT64_MAX if unknown. */
    bool el_has_no_target;       /* eth_syncing reports a sync, but names no block above the client's own head. */
    struct round_facts facts;
};

/* Clears el_syncing if eth_syncing reports a sync although no blocks are missing. Execution clients do that before a
 * chain's first block, and geth does it while it indexes old transactions. Such a report names no higher target block.
 * But reth names none in a real sync either, so the execution client's head is also compared with op-node's. This
 * round's status may be much newer than that head, so an earlier one is preferred. */
static void correct_el_syncing(struct round *r)
{
    struct round_facts *f = &r->facts;
    const uint64_t node_number = min_u64(r->earlier_head, f->status.unsafe_head.number);
    if (r->el_has_no_target && f->el_head.number + EL_NEAR_BLOCKS >= node_number)
        f->el_syncing = NODE_NO;
}

static void finish_if_done(struct round *r)
{
    if (r->open > 0)
        return;
    correct_el_syncing(r);
    r->done(r->ctx, r->kind, &r->facts);
    free(r);
}

static void set_call(struct check_call *call, bool ok, const char *text)
{
    call->ok = ok;
    snprintf(call->text, sizeof call->text, "%s", ok ? "" : text);
}

static void read_sync(struct round_facts *f, const struct rpc_answer *a)
{
    bool parsed = a->rc == NODE_OK && node_status_parse(a->result, &f->status) == 0;
    set_call(&f->check.sync, parsed, a->rc == NODE_OK ? "the answer has no usable unsafe_l2 and safe_l2" : a->text);
    f->check.unsafe_timestamp = f->status.unsafe_timestamp;
    f->check.safe_timestamp = f->status.safe_timestamp;
}

static void read_peers(struct round_facts *f, const struct rpc_answer *a)
{
    const cJSON *connected = a->rc == NODE_OK ? cJSON_GetObjectItemCaseSensitive(a->result, "connected") : NULL;
    bool ok = connected != NULL && cJSON_IsNumber(connected) && connected->valuedouble >= 0;
    set_call(&f->check.peers, ok, a->rc == NODE_OK ? "the answer has no number of connected peers" : a->text);
    f->check.peer_count = ok ? (uint64_t)connected->valuedouble : 0;
}

static void read_el_peers(struct round_facts *f, const struct rpc_answer *a)
{
    bool ok = false;
    f->check.el_peer_count = 0;
    if (a->rc == NODE_OK && cJSON_IsArray(a->result)) {
        f->check.el_peer_count = (uint64_t)cJSON_GetArraySize(a->result);
        ok = true;
    } else if (a->rc == NODE_OK) {
        ok = rpc_get_quantity(a->result, &f->check.el_peer_count) == 0;
    }
    set_call(&f->check.el_peers, ok, a->rc == NODE_OK ? "the answer is not a number of peers" : a->text);
}

static void read_el_contact(struct round_facts *f, const struct rpc_answer *a)
{
    bool is_timeout = a->rc == NODE_TIMEOUT;
    if (!a->is_silent && !is_timeout) {
        f->el_answered = true;
        return;
    }
    f->el_unanswered++;
    if (is_timeout)
        f->el_timeouts++;
    snprintf(f->check.el_text, sizeof f->check.el_text, "%s", a->text);
}

static enum node_tristate read_bool(const struct rpc_answer *a)
{
    if (a->rc != NODE_OK || !cJSON_IsBool(a->result))
        return NODE_DONT_KNOW;
    return cJSON_IsTrue(a->result) ? NODE_YES : NODE_NO;
}

/* Reads the result of eth_syncing, which is either false or an object that describes the progress. */
static void read_syncing(struct round *r, const struct rpc_answer *a)
{
    uint64_t current, highest;
    bool is_object = a->rc == NODE_OK && cJSON_IsObject(a->result);
    r->facts.el_syncing = is_object ? NODE_YES : read_bool(a);
    r->el_has_no_target =
        is_object && rpc_get_quantity(cJSON_GetObjectItemCaseSensitive(a->result, "currentBlock"), &current) == 0 &&
        rpc_get_quantity(cJSON_GetObjectItemCaseSensitive(a->result, "highestBlock"), &highest) == 0 &&
        current >= highest;
}

static void read_el_head(struct round_facts *f, const struct rpc_answer *a)
{
    if (!rpc_read_block(a, &f->el_head))
        return;
    f->el_number = f->el_head.number;
    (void)rpc_get_quantity(cJSON_GetObjectItemCaseSensitive(a->result, "timestamp"), &f->el_timestamp);
    (void)rpc_get_quantity(cJSON_GetObjectItemCaseSensitive(a->result, "gasLimit"), &f->gas_limit);
    (void)rpc_get_quantity(cJSON_GetObjectItemCaseSensitive(a->result, "size"), &f->el_bytes);
    f->el_transactions = (uint64_t)cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(a->result, "transactions"));
}

static void copy_text(const cJSON *item, char *ret, size_t size)
{
    snprintf(ret, size, "%s", cJSON_IsString(item) ? item->valuestring : "");
}

static void read_identity(struct round_facts *f, enum round_call which, const struct rpc_answer *a)
{
    if (a->rc == NODE_OK || a->rc == NODE_REFUSED)
        f->identity_answers++;
    if (which != CALL_CHAIN && rpc_read_error(a) == CLIENT_ERROR_GENERIC)
        f->is_kind_uncertain = true;
    if (a->rc != NODE_OK)
        return;
    if (which == CALL_CHAIN) {
        f->chain = node_status_read_chain(a->result);
        f->block_time_ms = node_status_read_block_time_ms(a->result);
        rollup_config_parse(a->result, &f->rules);
    } else if (which == CALL_SELF) {
        f->node_id = node_status_read_id(a->result);
        copy_text(cJSON_GetObjectItemCaseSensitive(a->result, "userAgent"), f->user_agent, sizeof f->user_agent);
    } else {
        copy_text(a->result, f->version, sizeof f->version);
    }
}

static void read_node_contact(struct round_facts *f, enum round_call which, const struct rpc_answer *a)
{
    const bool is_regular = which == CALL_SYNC || which == CALL_ACTIVE || which == CALL_ENABLED || which == CALL_PEERS;
    const bool is_identity = which == CALL_CHAIN || which == CALL_SELF || which == CALL_VERSION;
    if ((is_regular || is_identity) && a->http_status != 0)
        f->node_answered = true;
    if (is_regular)
        f->node_calls++;
    if (which == CALL_ACTIVE || which == CALL_ENABLED)
        f->admin_calls++;
    if (is_regular && a->is_gone)
        f->node_gone++;
    if (is_regular && a->rc == NODE_TIMEOUT)
        f->node_timeouts++;
}

static void on_answer(void *ctx, const struct rpc_answer *a)
{
    struct round_slot *slot = ctx;
    struct round *r = slot->round;
    struct round_facts *f = &r->facts;
    slot->call = NULL;
    r->open--;
    read_node_contact(f, slot->which, a);
    switch (slot->which) {
    case CALL_SYNC:
        read_sync(f, a);
        f->status_ms = (clock_mono_ns() - r->begun_ns) / MS_NS;
        break;
    case CALL_ACTIVE:
        f->active = read_bool(a);
        f->active_ms = (clock_mono_ns() - r->begun_ns) / MS_NS;
        break;
    case CALL_ENABLED:
        /* Old op-node versions lack admin_conductorEnabled. Assume that such an op-node uses a conductor. */
        f->enabled = rpc_read_error(a) == CLIENT_ERROR_NO_METHOD ? NODE_YES : read_bool(a);
        break;
    case CALL_PEERS:
        read_peers(f, a);
        break;
    case CALL_SUPERVISOR:
        set_call(&f->check.supervisor, a->rc == NODE_OK && cJSON_IsObject(a->result),
                 a->rc == NODE_OK ? "the answer is not a status" : a->text);
        break;
    case CALL_EL_PEERS:
        read_el_peers(f, a);
        break;
    case CALL_EL_SYNCING:
        read_el_contact(f, a);
        read_syncing(r, a);
        break;
    case CALL_EL_HEAD:
        read_el_contact(f, a);
        read_el_head(f, a);
        break;
    case CALL_EL_NUMBER:
        read_el_contact(f, a);
        if (a->rc == NODE_OK)
            (void)rpc_get_quantity(a->result, &f->el_number);
        break;
    case CALL_CHAIN:
    case CALL_SELF:
    case CALL_VERSION:
        read_identity(f, slot->which, a);
        break;
    case CALL_SUPERNODE:
        f->is_supernode = a->rc == NODE_OK;
        break;
    case CALL_ANCESTOR:
        (void)rpc_read_block(a, &f->ancestor);
        if (hash_is_known(f->ancestor.hash))
            (void)rpc_get_hash(cJSON_GetObjectItemCaseSensitive(a->result, "parentHash"), f->ancestor_parent);
        break;
    case CALL_COUNT:
    default:
        break;
    }
    finish_if_done(r);
}

static enum boost_state boost_of_status(long status)
{
    switch (status) {
    case 200:
        return BOOST_HEALTHY;
    case 206:
        return BOOST_PARTIAL;
    case 503:
        return BOOST_UNHEALTHY;
    default:
        return BOOST_UNREACHABLE;
    }
}

static enum boost_state boost_of_body(const struct outbound_reply *reply)
{
    enum boost_state state = BOOST_UNREACHABLE;
    cJSON *root = reply->status == 200 ? rpc_parse_body(reply) : NULL;
    const cJSON *health = cJSON_GetObjectItemCaseSensitive(root, "rollup_boost_health");
    if (cJSON_IsString(health)) {
        if (strcmp(health->valuestring, "Healthy") == 0)
            state = BOOST_HEALTHY;
        else if (strcmp(health->valuestring, "PartialContent") == 0)
            state = BOOST_PARTIAL;
        else if (strcmp(health->valuestring, "ServiceUnavailable") == 0)
            state = BOOST_UNHEALTHY;
    }
    cJSON_Delete(root);
    return state;
}

static void on_boost(void *ctx, struct outbound_reply *reply)
{
    struct round *r = ctx;
    r->boost = NULL;
    r->open--;
    if (reply->rc == 0)
        r->facts.check.boost = r->config->boost_next_enabled ? boost_of_body(reply) : boost_of_status(reply->status);
    finish_if_done(r);
}

static void start_call(struct round *r, enum round_call which, const char *url, const char *method, const char *params,
                       uint64_t timeout_ms)
{
    struct round_slot *slot = &r->slots[which];
    slot->round = r;
    slot->which = which;
    slot->call = rpc_start(r->outbound, url, method, params, timeout_ms, on_answer, slot);
    if (slot->call != NULL)
        r->open++;
}

static void start_boost(struct round *r)
{
    char url[CONFIG_URL_SIZE + 16];
    if (r->config->boost_next_enabled)
        snprintf(url, sizeof url, "%s", r->config->boost_next_url);
    else
        snprintf(url, sizeof url, "%s/healthz", r->config->execution_rpc);
    const struct outbound_request request = {.url = url, .timeout_ms = r->config->boost_timeout_ms};
    if (outbound_start(r->outbound, &request, on_boost, r, &r->boost) == 0)
        r->open++;
}

static void start_full(struct round *r, uint64_t timeout_ms)
{
    const struct config_healthd *c = r->config;
    /* Calls to the execution client get a short timeout, so that a hang there does not delay the health check of
     * op-node. */
    uint64_t el_timeout_ms = timeout_ms < EL_TIMEOUT_MS ? timeout_ms : EL_TIMEOUT_MS;
    start_call(r, CALL_PEERS, c->node_rpc, "opp2p_peerStats", "[]", timeout_ms);
    start_call(r, CALL_EL_SYNCING, c->execution_rpc, "eth_syncing", "[]", el_timeout_ms);
    start_call(r, CALL_EL_HEAD, c->execution_rpc, "eth_getBlockByNumber", "[\"latest\",false]", el_timeout_ms);
    if (c->supervisor_rpc[0] != '\0')
        start_call(r, CALL_SUPERVISOR, c->supervisor_rpc, "supervisor_syncStatus", "[]", timeout_ms);
    if (c->el_p2p_enabled)
        start_call(r, CALL_EL_PEERS, c->el_p2p_rpc[0] != '\0' ? c->el_p2p_rpc : c->execution_rpc,
                   c->el_p2p_api == EL_P2P_ADMIN ? "admin_peers" : "net_peerCount", "[]", timeout_ms);
    if (c->boost_enabled || c->boost_next_enabled)
        start_boost(r);
}

struct round *round_start(struct outbound *h, const struct config_healthd *config, enum round_kind kind,
                          uint64_t timeout_ms, round_done_fn done, void *ctx)
{
    static const char not_made[] = "the call could not be made";
    struct round *r = calloc(1, sizeof *r);
    if (r == NULL)
        return NULL;
    r->outbound = h;
    r->config = config;
    r->kind = kind;
    r->begun_ns = clock_mono_ns();
    r->done = done;
    r->ctx = ctx;
    r->earlier_head = r->facts.el_number = UINT64_MAX;
    r->facts.active = r->facts.enabled = r->facts.el_syncing = NODE_DONT_KNOW;
    set_call(&r->facts.check.sync, false, not_made);
    set_call(&r->facts.check.supervisor, false, not_made);
    set_call(&r->facts.check.peers, false, not_made);
    set_call(&r->facts.check.el_peers, false, not_made);
    if (kind == ROUND_PING)
        start_call(r, CALL_VERSION, config->node_rpc, "optimism_version", "[]", timeout_ms);
    else
        start_call(r, CALL_SYNC, config->node_rpc, "optimism_syncStatus", "[]", timeout_ms);
    if (kind == ROUND_LIVENESS || kind == ROUND_PING)
        start_call(r, CALL_EL_NUMBER, config->execution_rpc, "eth_blockNumber", "[]", timeout_ms);
    if (kind == ROUND_FULL)
        start_full(r, timeout_ms);
    if (r->open == 0) {
        free(r);
        return NULL;
    }
    return r;
}

void round_note_earlier_head(struct round *r, uint64_t number)
{
    r->earlier_head = number;
}

void round_ask_sequencer(struct round *r, uint64_t timeout_ms)
{
    start_call(r, CALL_ACTIVE, r->config->node_rpc, "admin_sequencerActive", "[]", timeout_ms);
    if (r->kind == ROUND_FULL)
        start_call(r, CALL_ENABLED, r->config->node_rpc, "admin_conductorEnabled", "[]", timeout_ms);
}

/* A chain of op-supernode answers exactly like op-node. Only the parent of its URL has methods of its own. */
static void ask_supernode(struct round *r, uint64_t timeout_ms)
{
    char url[CONFIG_URL_SIZE];
    snprintf(url, sizeof url, "%.*s", (int)client_supernode_url_length(r->config->node_rpc), r->config->node_rpc);
    if (url[0] != '\0')
        start_call(r, CALL_SUPERNODE, url, CLIENT_SUPERNODE_METHOD, "[]", timeout_ms);
}

void round_ask_identity(struct round *r, uint64_t timeout_ms)
{
    ask_supernode(r, timeout_ms);
    start_call(r, CALL_CHAIN, r->config->node_rpc, "optimism_rollupConfig", "[]", timeout_ms);
    start_call(r, CALL_SELF, r->config->node_rpc, "opp2p_self", "[]", timeout_ms);
    start_call(r, CALL_VERSION, r->config->node_rpc, "optimism_version", "[]", timeout_ms);
}

void round_ask_el_head(struct round *r)
{
    start_call(r, CALL_EL_HEAD, r->config->execution_rpc, "eth_getBlockByNumber", "[\"latest\",false]", EL_TIMEOUT_MS);
}

void round_ask_ancestor(struct round *r, uint64_t number)
{
    char params[48];
    snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",false]", number);
    start_call(r, CALL_ANCESTOR, r->config->execution_rpc, "eth_getBlockByNumber", params, EL_TIMEOUT_MS);
}

void round_cancel(struct round *r)
{
    if (r == NULL)
        return;
    for (size_t i = 0; i < CALL_COUNT; i++)
        rpc_cancel(r->slots[i].call);
    if (r->boost != NULL)
        outbound_cancel(r->boost);
    free(r);
}
