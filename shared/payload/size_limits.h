/* The size limits of a payload. Anything larger is refused. If you raise one, make sure that ENTRY_PAYLOAD_MAX_BYTES
 * (consensus/entries/entry.h) still has room for the largest record. */
#ifndef OC_SHARED_PAYLOAD_SIZE_LIMITS_H
#define OC_SHARED_PAYLOAD_SIZE_LIMITS_H

#include <stddef.h>

/* The largest block: its SSZ and the JSON text of its unknown fields together. Its JSON is up to about twice as long,
 * and must fit into --rpc.max-body-size. */
#define PAYLOAD_SSZ_MAX_BYTES ((size_t)32 << 20)
#define PAYLOAD_TRANSACTIONS_MAX 1048576
#define PAYLOAD_WITHDRAWALS_MAX 16
#define PAYLOAD_EXTRA_DATA_MAX_BYTES 32

/* The most JSON text of unknown fields that a record of version 1 holds. Releases up to 0.2.0 read no more. */
#define PAYLOAD_RECORD_V1_UNKNOWN_MAX_BYTES ((size_t)64 << 10)

/* The largest flashblock, as in the Go op-conductor. */
#define FLASHBLOCK_MAX_BYTES ((size_t)10 << 20)

#endif
