/* Texts for enum wait_reason. */
#ifndef OC_SHARED_PROTO_WAIT_REASON_H
#define OC_SHARED_PROTO_WAIT_REASON_H

#include "shared/proto/message_bodies.h"

/* A reason not to act before that time. All zero: there is none. */
struct wait {
    enum wait_reason reason;
    uint64_t until_ns;
};

struct wait_reason_texts {
    const char *name;   /* in JSON: "safe_head" */
    const char *phrase; /* follows "waits for" */
};

/* Returns the texts of WAIT_NONE for a reason that this version does not have. */
const struct wait_reason_texts *wait_reason_texts(uint64_t reason);

#endif
