/* Tells an execution client that hangs from one that answers slowly. The calls of a round time out after a second, so
 * both look the same there. While op-node sequences or those calls time out, this module therefore keeps calling the
 * client with a long timeout. "el" stands for the execution client. */
#ifndef OC_HEALTHD_CHECKS_EXECUTION_CLIENT_HANG_H
#define OC_HEALTHD_CHECKS_EXECUTION_CLIENT_HANG_H

#include "healthd/rpc/jsonrpc.h"
#include "shared/config/worker_config.h"

enum el_watch_mode {
    EL_WATCH_OFF,
    EL_WATCH_NUMBER, /* Calls eth_blockNumber, which is cheap enough for as long as op-node sequences. */
    /* Repeats the call for the newest block that has timed out in a full check. A client whose database hangs may still
     * answer eth_blockNumber, and a follower has no progress deadline that would reveal that. */
    EL_WATCH_BLOCK,
};

/* The owner sets the first two fields, and zeroes the others. */
struct el_watch {
    struct outbound *outbound;
    const struct config_healthd *config;
    struct rpc_call *call;
    uint64_t asked_ns;
    uint64_t since_ns;  /* When the watch began, or a call last ended without a timeout. It is 0 if the watch is off. */
    uint64_t answer_ns; /* When the client last answered, or 0. */
};

/* Makes the call that is due, or ends the watch. Returns when the next call is due. */
uint64_t el_watch_tick(struct el_watch *w, enum el_watch_mode mode, uint64_t now_ns);
/* Returns since when the client has answered nothing, or 0 if no answer is overdue. */
uint64_t el_watch_silent_since_ns(const struct el_watch *w, uint64_t now_ns);

#endif
