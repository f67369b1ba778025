/* Texts for enum ready_reason. */
#ifndef OC_SHARED_PROTO_READY_REASON_H
#define OC_SHARED_PROTO_READY_REASON_H

#include "shared/proto/message_bodies.h"

#include <stdbool.h>

struct ready_reason_texts {
    const char *name;     /* in JSON: "node_down" */
    const char *state;    /* on the status page: "op-node down" */
    const char *sentence; /* "op-node is down or does not answer" */
};

/* Returns the texts of READY_UNKNOWN for a reason that this version does not have. */
const struct ready_reason_texts *ready_reason_texts(uint32_t reason);

/* The rule of GET /ready and conductorctl wait-ready. `name` is that of the node's reason. Returns the name of the
 * reason why the node is not ready, or NULL if it is. */
const char *ready_find_blocking_reason(const char *name, bool knows_leader);

#endif
