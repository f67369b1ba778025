/* Asks the execution client for its version and its fork times (execution_forks.h). The calls are not part of a round,
 * so that no health result waits for them. They follow one another, because the client's kind decides which ones are
 * needed.
 *
 * If --execution.rpc tells nothing, as behind rollup-boost, the calls are repeated at the URL of the client's peer
 * check, which is the client's own RPC port. */
#ifndef OC_HEALTHD_CHECKS_SCHEDULE_WATCH_H
#define OC_HEALTHD_CHECKS_SCHEDULE_WATCH_H

#include "healthd/checks/execution_forks.h"
#include "healthd/rpc/jsonrpc.h"
#include "shared/config/worker_config.h"
#include "shared/proto/client_versions.h"

#define SCHEDULE_POLL_MS 10000
/* A client that has told no forks is asked for them less often, because op-geth logs a warning for each rejected call.
 * A new version ends that wait. */
#define SCHEDULE_RETRY_MS 300000
/* The last result stands through this many polls that tell nothing, so that a passing error neither ends a warning nor
 * keeps an outdated result for good. A client that is down is not polled. */
#define SCHEDULE_MISSES_MAX 3

/* The owner sets the first two fields, and zeroes the others. */
struct schedule_watch {
    struct outbound *outbound;
    const struct config_healthd *config;
    struct execution_schedule schedule; /* The last complete result. */
    struct execution_schedule partial;  /* The answers to the calls in progress. */
    unsigned misses;                    /* The polls that have begun since `schedule` was told. */
    bool uses_peer_check_url;
    char version[sizeof((struct client_versions){0}.execution)];
    bool has_told_version; /* The poll in progress has got `version`. */
    uint64_t next_ns;
    uint64_t retry_ns; /* Until this time, a poll asks only for the version. */
    struct rpc_call *call;
};

/* Call this after each full check. `has_head` says whether the execution client has told its head. */
void schedule_watch_note_check(struct schedule_watch *w, bool has_head, uint64_t now_ns);
/* Makes the next full check ask again. Call this when a client may have restarted. */
void schedule_watch_hurry(struct schedule_watch *w);
void schedule_watch_cancel(struct schedule_watch *w);

#endif
