/* The payload record is the format of an unsafe block in the payload ring (shared/ipc/ring.h), the Raft log, snapshots
 * and exports. A record consists of a header, the SSZ payload, the fields of executionPayload that this release does
 * not recognize, and the unrecognized fields of the envelope. Both lists of unknown fields are JSON text of the form
 * "name":value,… All integers are little-endian. */
#ifndef OC_SHARED_PAYLOAD_RECORD_H
#define OC_SHARED_PAYLOAD_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PAYLOAD_RECORD_MAGIC 0x31524350u /* The ASCII bytes "PCR1", read as a little-endian integer. */

/* A record is written with the lowest version that can represent it, so that earlier releases can read every block of
 * the forks that they support. */
enum payload_record_version {
    PAYLOAD_RECORD_V1 = 1,
    /* Needed if the envelope has JSON fields that this release does not know, or if the unknown fields of
     * executionPayload exceed PAYLOAD_RECORD_V1_UNKNOWN_MAX_BYTES. */
    PAYLOAD_RECORD_V2 = 2,
};

/* The SSZ layout of the payload, which depends on the hard fork. */
enum payload_version {
    PAYLOAD_V1 = 1, /* The original layout of Bedrock. */
    PAYLOAD_V2 = 2, /* Canyon adds withdrawals. */
    PAYLOAD_V3 = 3, /* Ecotone adds blobGasUsed and excessBlobGas. */
    PAYLOAD_V4 = 4, /* Isthmus adds withdrawalsRoot. */
};

enum { PAYLOAD_HAS_BEACON_ROOT = 1 };

/* The header of a payload record. parent_beacon_root is the last field, so that it and the SSZ payload that follows the
 * header form a contiguous SSZ envelope. */
struct payload_record_header {
    uint32_t magic;
    uint16_t record_version;  /* An enum payload_record_version. */
    uint16_t payload_version; /* An enum payload_version. */
    uint32_t flags;
    uint32_t ssz_bytes;              /* The length of the SSZ payload, without the beacon root. */
    uint32_t payload_unknown_bytes;  /* The length of the JSON text of executionPayload's unknown fields. */
    uint32_t envelope_unknown_bytes; /* The length of the JSON text of the envelope's unknown fields. */
    uint64_t block_number;
    uint64_t timestamp; /* The block's timestamp, in Unix seconds. */
    uint8_t block_hash[32];
    uint8_t parent_hash[32];
    uint8_t parent_beacon_root[32];
};
_Static_assert(sizeof(struct payload_record_header) == 136, "record layout");
#define PAYLOAD_RECORD_HEADER_BYTES 136

/* The parts of a validated record. The pointers refer to the record's own bytes. */
struct payload_view {
    struct payload_record_header header;
    const uint8_t *ssz;              /* The SSZ payload, of length header.ssz_bytes. */
    const uint8_t *envelope;         /* The beacon root and the payload, of length 32 + header.ssz_bytes. */
    const uint8_t *payload_unknown;  /* JSON text of length header.payload_unknown_bytes. */
    const uint8_t *envelope_unknown; /* JSON text of length header.envelope_unknown_bytes. */
};

/* Returns the lowest record version that can represent the sizes in this header. */
enum payload_record_version payload_record_choose_version(const struct payload_record_header *h);
/* Returns the combined length of the JSON text of the fields that this release does not know, in executionPayload and
 * in the envelope. */
size_t payload_record_unknown_bytes(const struct payload_record_header *h);

/* Validates a record of exactly `len` bytes, including that its header matches its payload, and fills in the view.
 * Returns 0, OC_ECORRUPT, OC_EVERSION or OC_ERANGE. */
int payload_view_parse(const uint8_t *record, size_t len, struct payload_view *ret_view);

/* Like payload_view_parse, but does not validate the transaction offsets or the unknown fields. Use it for records that
 * were validated earlier and are protected by a checksum, as in the Raft log and in snapshots. */
int payload_view_open(const uint8_t *record, size_t len, struct payload_view *ret_view);

/* Returns whether executionPayload has a field with this name and a value other than null. Only the fields that this
 * release does not know, which the record stores as JSON text, are searched. */
bool payload_view_has_field(const struct payload_view *view, const char *name);

/* Copies the record to `dst` without the envelope's unknown fields. The copy is header.envelope_unknown_bytes
 * shorter. */
void payload_view_copy_without_envelope_unknown(const struct payload_view *view, uint8_t *dst);

/* Builds a record from an SSZ envelope (beacon root and payload). `dst` needs PAYLOAD_RECORD_HEADER_BYTES + len - 32
 * bytes, and must not overlap the envelope. Returns the record's length or a negative error code. An unknown SSZ layout
 * fails with OC_EVERSION: SSZ has no field names, so such a block could not be converted to the JSON that a replay to
 * op-node needs. */
int64_t payload_record_from_ssz(const uint8_t *envelope, size_t len, uint8_t *dst, size_t dst_size);

#endif
