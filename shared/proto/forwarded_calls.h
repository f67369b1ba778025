/* The bodies of the messages for calls that are passed on to another member (consensus/calls/calls.h). */
#ifndef OC_SHARED_PROTO_FORWARDED_CALLS_H
#define OC_SHARED_PROTO_FORWARDED_CALLS_H

#include "shared/proto/message_bodies.h"

#define CALL_REQUEST_MAX_BYTES 2048
#define CALL_ANSWER_MAX_BYTES ((size_t)4 << 20)
#define CALL_LONGEST_MS 28000 /* the slowest method takes 25 s */
#define CALLS_IN_FLIGHT_MAX 32

struct msg_call {
    char member[SERVER_ID_SIZE]; /* CALL: to whom. SERVE: from whom */
    uint64_t len;
    uint8_t request[CALL_REQUEST_MAX_BYTES]; /* see rpcd/access/forwarded_call.h */
};

/* After CALL_LOST, the command may have been carried out. After the other failures, it has not. */
enum call_outcome {
    CALL_ANSWERED,
    CALL_NO_MEMBER,
    CALL_NOT_CONNECTED,
    CALL_EARLIER_RELEASE,
    CALL_BUSY,
    CALL_NO_RPCD,
    CALL_UNREACHABLE,
    CALL_LOST,
    CALL_OUTCOME_COUNT
};

struct msg_call_result {
    uint32_t outcome; /* enum call_outcome */
    uint32_t reserved;
};

#endif
