/* Runs the L1 watch against a simulated endpoint, in virtual time. At first L1's head is 11132, and the origins are
 * 11001 to 11128. */
#ifndef TEST_L1_BENCH_H
#define TEST_L1_BENCH_H

#include "healthd/batcher/account_watch.h"
#include "healthd/l1/l1_origin_requests.h"
#include "healthd/rpc/jsonrpc.h"

#define KEY "s3cr3t"
#define COUNT(rows) (sizeof(rows) / sizeof((rows)[0]))
#define DAY_MS UINT64_C(86400000)
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

enum { FIRST = 11001, NEWEST = FIRST + ORIGINS_NEWEST_MAX - 1, HEAD = NEWEST + 4 };

struct l1_bench {
    /* The endpoint. */
    uint64_t id, head, block_ms, forks_at, lacks;
    bool hangs, serves_old_origins;
    struct rpc_answer error;
    const char *block_result, *id_result;
    /* op-batcher's account, which is watched once watch_account has been called. */
    const char *batcher_result, *balance_result;
    struct rpc_answer balance_error;
    struct account_watch account_watch;
    struct batcher_account account;
    unsigned readings;
    char balance_params[96];
    rpc_done_fn address_done, balance_done;
    /* The request that is under way. */
    rpc_done_fn done;
    void *ctx;
    char params[64];
    /* The watch, and what it has done. */
    struct l1_watch *watch;
    struct msg_evidence_query query;
    enum l1_endpoint state;
    struct l1_view view;
    struct endpoint_report report;
    uint64_t now_ms, chain_id;
    unsigned requests, reports, lines, leaks;
    char line[512];
};

extern struct l1_bench l1;

struct block_id block(uint64_t number, uint64_t forks_at);
/* Lets that time pass, and wakes the watch whenever it has asked for that. Returns how many requests it made. */
unsigned pass(uint64_t ms);
void tell_origins(uint64_t newest, unsigned count);
int setup(void **state);
int teardown(void **state);
/* One check, after a sign of a reorg. */
unsigned check(void);
void suspect_reorg(void);
void watch_account(void);
void expect_view(uint64_t confirmed, uint64_t lost);

#endif
