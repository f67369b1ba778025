/* Reads the L1 balance of the account from which the chain accepts batches. The execution client names that account,
 * so the watch needs no setting, follows a change of key, and also serves an unmanaged op-batcher. */
#ifndef OC_HEALTHD_BATCHER_ACCOUNT_WATCH_H
#define OC_HEALTHD_BATCHER_ACCOUNT_WATCH_H

#include "healthd/batcher/funds.h"
#include "healthd/l1/l1_origin_requests.h"
#include "healthd/rpc/jsonrpc.h"

/* On Ethereum, this is about as often as the request budget allows beside one request for each L1 block. */
#define ACCOUNT_INTERVAL_MS 40000
/* How much later a reading may be if that budget is tight. An empty account is still noticed within two minutes. */
#define ACCOUNT_DELAY_MAX_MS 48000

/* The owner sets the first five fields, and zeroes the others. */
struct account_watch {
    struct outbound *outbound;
    const char *execution_rpc;
    struct l1_watch *l1;
    void (*report)(void *ctx, const struct batcher_account *account);
    void *ctx;
    struct rpc_call *address_call;
    uint64_t address_due_ms, balance_due_ms;
    bool has_address, is_reported, has_failed;
    uint8_t address[BATCHER_ADDRESS_BYTES];
    bool is_reading;        /* The L1 watch has a request for the balance of `address`. */
    struct l1_tip asked_at; /* The L1 block of that request. */
    uint64_t read_number;   /* The L1 block of the last reading. */
    struct funds funds;
};

/* Makes the calls that are due, and returns when the next one is. An execution client that is far behind may name a
 * former account, so it is asked only if `is_client_current`. */
uint64_t account_watch_tick(struct account_watch *w, bool is_client_current, uint64_t now_ns);
/* Ends the calls in progress, and withdraws the last report. The observed spending is kept for the next tick. */
void account_watch_stop(struct account_watch *w);

#endif
