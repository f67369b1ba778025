/* Describes the fields of executionPayload that this release supports: their JSON names and their offsets in the SSZ
 * payload. Private to shared/payload. */
#ifndef OC_SHARED_PAYLOAD_JSON_FIELDS_H
#define OC_SHARED_PAYLOAD_JSON_FIELDS_H

#include <stddef.h>
#include <stdint.h>

enum field_kind {
    FIELD_BYTES,    /* A hex string of fixed length. */
    FIELD_QUANTITY, /* A hex number without leading zeros in JSON, and a little-endian integer in SSZ. */
    FIELD_EXTRA_DATA,
    FIELD_TRANSACTIONS,
    FIELD_WITHDRAWALS
};

/* The fields are listed in the order in which op-node writes them. */
enum field {
    FIELD_PARENT_HASH,
    FIELD_FEE_RECIPIENT,
    FIELD_STATE_ROOT,
    FIELD_RECEIPTS_ROOT,
    FIELD_LOGS_BLOOM,
    FIELD_PREV_RANDAO,
    FIELD_BLOCK_NUMBER,
    FIELD_GAS_LIMIT,
    FIELD_GAS_USED,
    FIELD_TIMESTAMP,
    FIELD_EXTRA,
    FIELD_BASE_FEE,
    FIELD_BLOCK_HASH,
    FIELD_TXS,
    FIELD_WDS,
    FIELD_BLOB_GAS_USED,
    FIELD_EXCESS_BLOB_GAS,
    FIELD_WITHDRAWALS_ROOT,
    FIELD_COUNT
};

struct field_spec {
    const char *name, *path; /* `path` is the qualified name for error messages. */
    enum field_kind kind;
    uint16_t offset, bytes; /* The field's position in the SSZ payload, for FIELD_BYTES and FIELD_QUANTITY. */
    uint16_t since;         /* The first enum payload_version that has the field. */
};

extern const struct field_spec json_fields[FIELD_COUNT];

/* The fields of a withdrawal. Their offsets are relative to the start of that withdrawal. */
#define WITHDRAWAL_FIELD_COUNT 4
extern const struct field_spec json_withdrawal_fields[WITHDRAWAL_FIELD_COUNT];

#endif
