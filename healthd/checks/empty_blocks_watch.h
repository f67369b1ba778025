/* Makes the calls that the detection of empty blocks (empty_blocks.h) needs, and finds out whether the execution client
 * serves txpool_status at all. The calls are not part of a round, so that no health result waits for them.
 *
 * rollup-boost forwards calls to the execution client's authenticated port, where neither op-reth nor op-geth serves
 * the txpool API. If --execution.rpc rejects the call, it is therefore repeated at the URL of the client's peer check,
 * which needs the client's own RPC port for the same reason. */
#ifndef OC_HEALTHD_CHECKS_EMPTY_BLOCKS_WATCH_H
#define OC_HEALTHD_CHECKS_EMPTY_BLOCKS_WATCH_H

#include "healthd/checks/empty_blocks.h"
#include "healthd/checks/monitor_round.h"

/* How often txpool_status is tried while the blocks give no reason to call it, or after it was rejected. Followers try
 * it too, so that doctor can report a missing API before the node leads. */
#define EMPTY_BLOCKS_PROBE_MS 300000

/* The owner sets the first two fields, and zeroes the others. */
struct empty_blocks_watch {
    struct outbound *outbound;
    const struct config_healthd *config;
    struct empty_blocks blocks;
    enum txpool_state txpool;
    bool uses_peer_check_url;
    bool wants_pool_size; /* pool_call is a poll for `blocks`, and not only a test of the API. */
    uint64_t next_probe_ns;
    struct block_sample inspected; /* The block that block_call fetches. */
    struct rpc_call *block_call, *pool_call;
};

/* Call this after each full check. */
void empty_blocks_watch_note_check(struct empty_blocks_watch *w, const struct round_facts *f, uint64_t now_ns);
/* Ends the calls in progress. */
void empty_blocks_watch_cancel(struct empty_blocks_watch *w);

#endif
