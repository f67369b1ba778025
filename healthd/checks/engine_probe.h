/* Checks --engine.rpc and its secret from startup on. The Engine API is otherwise used only when the chain is already
 * stalled, which is too late to discover a mistake. */
#ifndef OC_HEALTHD_CHECKS_ENGINE_PROBE_H
#define OC_HEALTHD_CHECKS_ENGINE_PROBE_H

#include "healthd/rpc/jsonrpc.h"

struct engine_probe {
    struct outbound *outbound;
    const char *url; /* "": there is nothing to check */
    enum engine_state state;
    uint64_t next_ns;
    struct rpc_call *call; /* the owner cancels it */
};

/* Starts a call if one is due, and returns when the next one is. */
uint64_t engine_probe_tick(struct engine_probe *p, uint64_t now_ns);

#endif
