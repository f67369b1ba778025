/* The names and texts of the readiness reasons. */
#ifndef OC_SHARED_PROTO_READY_REASON_H
#define OC_SHARED_PROTO_READY_REASON_H

#include "shared/proto/message_bodies.h"

#include <stdbool.h>

struct ready_reason_texts {
    const char *name;     /* The name in JSON, such as "node_down". */
    const char *state;    /* The label on the status page, such as "op-node down". */
    const char *sentence; /* The full explanation, such as "op-node is down or unreachable". */
};

/* Returns the texts of a reason, or those of READY_UNKNOWN if this release does not have that reason. */
const struct ready_reason_texts *ready_reason_texts(uint32_t reason);

/* Applies the rule of GET /ready and conductorctl wait-ready. `name` is the name of the node's readiness reason.
 * Returns the name of the reason why the node is not ready, or NULL if the node is ready. */
const char *ready_find_blocking_reason(const char *name, bool knows_leader);

#endif
