/* The size limits of a payload. Anything larger is rejected. If you raise a limit, make sure that the largest payload
 * record still fits into a Raft log entry (ENTRY_PAYLOAD_MAX_BYTES in consensus/entries/entry.h). */
#ifndef OC_SHARED_PAYLOAD_SIZE_LIMITS_H
#define OC_SHARED_PAYLOAD_SIZE_LIMITS_H

#include <stddef.h>

/* The size limit for a block's SSZ payload, together with the JSON text of any fields that this release does not know.
 * The block's JSON is up to about twice as long, and must fit into --rpc.max-body-size. */
#define PAYLOAD_SSZ_MAX_BYTES ((size_t)32 << 20)
#define PAYLOAD_TRANSACTIONS_MAX 1048576
#define PAYLOAD_WITHDRAWALS_MAX 16
#define PAYLOAD_EXTRA_DATA_MAX_BYTES 32

/* A version 1 payload record holds at most this much JSON text of unknown executionPayload fields. Releases up to 0.2.0
 * cannot read more. */
#define PAYLOAD_RECORD_V1_UNKNOWN_MAX_BYTES ((size_t)64 << 10)

/* The size limit of one flashblock, which is the same as in the Go op-conductor. */
#define FLASHBLOCK_MAX_BYTES ((size_t)10 << 20)

#endif
