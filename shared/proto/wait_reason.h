/* The names and texts of the wait reasons. */
#ifndef OC_SHARED_PROTO_WAIT_REASON_H
#define OC_SHARED_PROTO_WAIT_REASON_H

#include "shared/proto/message_bodies.h"

/* A reason not to act before `until_ns`. All fields are zero if there is no such reason. */
struct wait {
    enum wait_reason reason;
    uint64_t until_ns;
};

struct wait_reason_texts {
    const char *name;   /* The name in JSON, such as "safe_head". */
    const char *phrase; /* The text that follows "waits for". */
};

/* Returns the texts of a reason, or those of WAIT_NONE if this release does not have that reason. */
const struct wait_reason_texts *wait_reason_texts(uint64_t reason);

#endif
