#include "healthd/batcher/account_watch.h"

#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"
#include "shared/payload/hex.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ADDRESS_TIMEOUT_MS 5000
#define ADDRESS_RETRY_MS 5000
#define WEI_PER_GWEI 1000000000
/* batcherHash() of the L1Block predeploy. Each block's L1 attributes set it from the SystemConfig on L1. */
#define BATCHER_HASH_CALL "[{\"to\":\"0x4200000000000000000000000000000000000015\",\"data\":\"0xe81b2c6d\"},\"latest\"]"

static uint64_t read_clock_s(void)
{
    return clock_mono_ns() / MS_NS / 1000;
}

static void withdraw_report(struct account_watch *w)
{
    if (w->is_reported)
        w->report(w->ctx, &(struct batcher_account){.funds = FUNDS_UNKNOWN});
    w->is_reported = false;
}

static void note_failure(struct account_watch *w, const char *method, const struct rpc_answer *a)
{
    /* The text of an L1 provider's error is left out, because it may quote an API key. */
    LOG_AT(w->has_failed ? LOG_DEBUG : LOG_INFO, "Cannot read the balance of op-batcher's account",
           LOG_S("method", method), LOG_I("http_status", a->http_status), LOG_I("code", a->code));
    w->has_failed = true;
}

static void on_address(void *ctx, const struct rpc_answer *a)
{
    struct account_watch *w = ctx;
    uint8_t word[HASH_SIZE];
    const uint8_t *address = word + HASH_SIZE - BATCHER_ADDRESS_BYTES;
    w->address_call = NULL;
    if (a->rc != NODE_OK || rpc_get_hash(a->result, word) != 0) {
        note_failure(w, "eth_call", a);
        return;
    }
    if (!hash_is_known(word)) /* The chain has no block yet. */
        return;
    w->address_due_ms = clock_mono_ns() / MS_NS + ACCOUNT_INTERVAL_MS;
    if (w->has_address && memcmp(w->address, address, sizeof w->address) == 0)
        return;
    withdraw_report(w);
    memcpy(w->address, address, sizeof w->address);
    memset(&w->funds, 0, sizeof w->funds);
    w->has_address = true;
    w->is_reading = false;
    w->balance_due_ms = w->read_number = 0;
}

/* A balance has up to 256 bits. Those of development chains exceed the range of the result, and are capped. */
static bool read_gwei(const cJSON *item, uint64_t *ret)
{
    if (!cJSON_IsString(item) || strncmp(item->valuestring, "0x", 2) != 0)
        return false;
    const char *digits = item->valuestring + 2;
    const size_t len = strlen(digits);
    uint64_t gwei = 0, wei = 0;
    if (len == 0 || len > (size_t)2 * HASH_SIZE || strspn(digits, "0123456789abcdefABCDEF") != len)
        return false;
    for (size_t i = 0; i < len; i++) {
        const int digit = digits[i] <= '9' ? digits[i] - '0' : (digits[i] | ' ') - 'a' + 10;
        wei = wei * 16 + (uint64_t)digit;
        gwei = gwei > INT64_MAX / 16 ? INT64_MAX : gwei * 16 + wei / WEI_PER_GWEI;
        wei %= WEI_PER_GWEI;
    }
    *ret = gwei;
    return true;
}

static void on_balance(void *ctx, const struct rpc_answer *a)
{
    struct account_watch *w = ctx;
    struct funds_reading reading = {.time_s = read_clock_s(), .base_fee_wei = w->asked_at.base_fee_wei};
    if (!w->is_reading)
        return;
    w->is_reading = false;
    if (a->rc != NODE_OK || !read_gwei(a->result, &reading.balance_gwei)) {
        note_failure(w, "eth_getBalance", a);
        return;
    }
    funds_note(&w->funds, &reading);
    struct batcher_account account = funds_judge(&w->funds, reading.time_s);
    memcpy(account.address, w->address, sizeof account.address);
    w->read_number = w->asked_at.number;
    w->has_failed = false;
    w->is_reported = true;
    w->report(w->ctx, &account);
}

/* The request names its block, so that a lagging server behind a load balancer fails instead of giving an old balance.
 * An endpoint that stands still gives no further reading. One that has gone back for good counts again once the last
 * reading is outdated. */
static void ask_balance(struct account_watch *w, uint64_t now_ms)
{
    char address[2 * BATCHER_ADDRESS_BYTES], params[96];
    struct l1_tip tip;
    if (!l1_watch_is_free(w->l1, now_ms < w->balance_due_ms + ACCOUNT_DELAY_MAX_MS, &tip) ||
        tip.number == w->read_number || (tip.number < w->read_number && funds_are_known(&w->funds, now_ms / 1000)))
        return;
    hex_encode(w->address, sizeof w->address, address);
    snprintf(params, sizeof params, "[\"0x%.*s\",\"0x%" PRIx64 "\"]", (int)sizeof address, address, tip.number);
    w->asked_at = tip;
    w->is_reading = true;
    w->balance_due_ms = now_ms + ACCOUNT_INTERVAL_MS;
    l1_watch_ask(w->l1, "eth_getBalance", params, on_balance, w);
}

uint64_t account_watch_tick(struct account_watch *w, bool is_client_current, uint64_t now_ns)
{
    const uint64_t now_ms = now_ns / MS_NS;
    if (!funds_are_known(&w->funds, now_ms / 1000))
        withdraw_report(w);
    if (w->address_call == NULL && now_ms >= w->address_due_ms) {
        w->address_due_ms = now_ms + ADDRESS_RETRY_MS;
        if (is_client_current)
            w->address_call = rpc_start(w->outbound, w->execution_rpc, "eth_call", BATCHER_HASH_CALL,
                                        ADDRESS_TIMEOUT_MS, on_address, w);
    }
    if (w->has_address && now_ms >= w->balance_due_ms)
        ask_balance(w, now_ms);
    /* A reading that is overdue waits for an answer to the L1 watch, which causes a tick by itself. */
    uint64_t next_ms = w->address_call == NULL ? w->address_due_ms : now_ms + ADDRESS_TIMEOUT_MS;
    if (w->balance_due_ms > now_ms)
        next_ms = min_u64(next_ms, w->balance_due_ms);
    return next_ms * MS_NS;
}

void account_watch_stop(struct account_watch *w)
{
    rpc_cancel(w->address_call);
    w->address_call = NULL;
    w->is_reading = false;
    w->address_due_ms = 0;
    withdraw_report(w);
}
