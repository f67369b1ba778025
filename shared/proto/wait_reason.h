/* The wait reasons, with their names and texts. */
#ifndef OC_SHARED_PROTO_WAIT_REASON_H
#define OC_SHARED_PROTO_WAIT_REASON_H

#include <stddef.h>
#include <stdint.h>

/* The wait reason: what keeps a conductor from taking its next step. */
enum wait_reason {
    WAIT_NONE, /* The node is a follower, or a leader that commits blocks. */
    WAIT_START,
    WAIT_STOP,
    WAIT_BLOCK_END,
    WAIT_TRANSFER,
    WAIT_OPERATOR,
    WAIT_LEADER,
    WAIT_HEALTH_CHECK,
    WAIT_OP_NODE,
    WAIT_RETRY,
    WAIT_EVIDENCE,
    WAIT_ADOPTION,
    WAIT_CLIENT_HEAD,
    WAIT_QUIET,
    WAIT_OTHER_SEQUENCER,
    WAIT_TURN,
    WAIT_SAFE_HEAD,
    WAIT_BLOCK,
    WAIT_BETTER_VOTER,
    WAIT_FAILOVER_DELAY,
    WAIT_HALT,
    WAIT_REASON_COUNT
};

/* A reason not to act before `until_ns`. All fields are zero if there is no such reason. */
struct wait {
    enum wait_reason reason;
    uint64_t until_ns;
};

struct wait_reason_texts {
    const char *name;   /* The name in JSON, such as "safe_head". */
    const char *phrase; /* The reason in words, phrased to follow "waits for" in a sentence. */
};

/* Returns the texts of a reason, or those of WAIT_NONE if this release does not have that reason. */
const struct wait_reason_texts *wait_reason_texts(uint64_t reason);

#endif
