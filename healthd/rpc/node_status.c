#include "healthd/rpc/node_status.h"

#include "healthd/rpc/jsonrpc.h"
#include "shared/base/err.h"
#include "shared/base/time_limits.h"

#include <string.h>

static int get_integer(const cJSON *object, const char *name, uint64_t *ret)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(object, name);
    /* A double is exact up to 2^53, far above any block number. */
    if (!cJSON_IsNumber(item) || item->valuedouble < 0 || item->valuedouble > 9007199254740992.0)
        return OC_ESYNTAX;
    *ret = (uint64_t)item->valuedouble;
    return 0;
}

static int get_block(const cJSON *object, struct block_id *ret)
{
    int rc = get_integer(object, "number", &ret->number);
    return rc != 0 ? rc : rpc_get_hash(cJSON_GetObjectItemCaseSensitive(object, "hash"), ret->hash);
}

/* Reads a block that only some client versions report. Returns all zeros if it is missing or malformed. */
static struct block_id get_optional_block(const cJSON *object, const char *name)
{
    struct block_id block = {0};
    if (get_block(cJSON_GetObjectItemCaseSensitive(object, name), &block) != 0)
        return (struct block_id){0};
    return block;
}

int node_status_parse(const cJSON *result, struct node_status *ret)
{
    const cJSON *unsafe = cJSON_GetObjectItemCaseSensitive(result, "unsafe_l2");
    const cJSON *safe = cJSON_GetObjectItemCaseSensitive(result, "safe_l2");
    struct node_status s = {.unsafe_origin = get_optional_block(unsafe, "l1origin"),
                            .local_safe_head = get_optional_block(result, "local_safe_l2"),
                            .finalized_head = get_optional_block(result, "finalized_l2"),
                            .l1_head = get_optional_block(result, "head_l1"),
                            .derived_l1 = get_optional_block(result, "current_l1")};
    if (get_block(unsafe, &s.unsafe_head) != 0 || get_integer(unsafe, "timestamp", &s.unsafe_timestamp) != 0 ||
        get_block(safe, &s.safe_head) != 0 || get_integer(safe, "timestamp", &s.safe_timestamp) != 0)
        return OC_ESYNTAX;
    const bool is_local_higher = s.local_safe_head.number > s.safe_head.number;
    s.derived_origin = get_optional_block(
        is_local_higher ? cJSON_GetObjectItemCaseSensitive(result, "local_safe_l2") : safe, "l1origin");
    s.derived_number = max_u64(get_optional_block(result, "pending_safe_l2").number,
                               max_u64(s.safe_head.number, s.local_safe_head.number));
    uint64_t sequence;
    if (get_integer(unsafe, "sequenceNumber", &sequence) == 0 && sequence <= s.unsafe_head.number)
        s.epoch_start = s.unsafe_head.number - sequence;
    if (s.l1_head.number != 0) {
        const cJSON *l1_head = cJSON_GetObjectItemCaseSensitive(result, "head_l1");
        (void)get_integer(l1_head, "timestamp", &s.l1_timestamp);
        (void)rpc_get_hash(cJSON_GetObjectItemCaseSensitive(l1_head, "parentHash"), s.l1_parent_hash);
    }
    *ret = s;
    return 0;
}

struct chain_id node_status_read_chain(const cJSON *config)
{
    struct chain_id chain;
    const struct block_id genesis = get_optional_block(cJSON_GetObjectItemCaseSensitive(config, "genesis"), "l2");
    if (get_integer(config, "l1_chain_id", &chain.l1_id) != 0 ||
        get_integer(config, "l2_chain_id", &chain.l2_id) != 0 || chain.l2_id == 0 || !hash_is_known(genesis.hash))
        return (struct chain_id){0};
    memcpy(chain.genesis, genesis.hash, HASH_SIZE);
    return chain;
}

uint64_t node_status_read_block_time_ms(const cJSON *config)
{
    uint64_t seconds;
    return get_integer(config, "block_time", &seconds) == 0 && seconds < BLOCK_TIME_MAX_MS / 1000 ? seconds * 1000 : 0;
}

uint64_t node_status_read_id(const cJSON *self)
{
    const char *peer_id = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(self, "peerID"));
    uint64_t sum = UINT64_C(0xcbf29ce484222325); /* The offset basis of the FNV-1a hash. */
    if (peer_id == NULL || *peer_id == '\0')
        return 0;
    for (; *peer_id != '\0'; peer_id++)
        sum = (sum ^ (uint8_t)*peer_id) * UINT64_C(0x100000001b3);
    return sum;
}

bool node_status_is_blank(const struct node_status *s)
{
    return !hash_is_known(s->unsafe_head.hash);
}

bool node_status_lacks_safe_head(const struct node_status *s)
{
    return !node_status_is_blank(s) && !hash_is_known(s->safe_head.hash);
}
