/* Periodically checks that --engine.rpc is reachable and accepts the JWT secret. Replay uses the Engine API only when
 * the chain is already stalled, which is too late to discover a misconfiguration. */
#ifndef OC_HEALTHD_CHECKS_ENGINE_PROBE_H
#define OC_HEALTHD_CHECKS_ENGINE_PROBE_H

#include "healthd/rpc/jsonrpc.h"

struct engine_probe {
    struct outbound *outbound;
    const char *url; /* The Engine API's URL, or "" to disable the probe. */
    enum engine_state state;
    uint64_t next_ns;
    struct rpc_call *call; /* The call in progress, or NULL. The owner of this struct cancels it at shutdown. */
};

/* Starts a test call to the Engine API if one is due. Returns the monotonic time at which the next one is due. */
uint64_t engine_probe_tick(struct engine_probe *p, uint64_t now_ns);

#endif
