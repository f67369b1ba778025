/* The payload record: the format of an unsafe block in the ring, the Raft log, snapshots and exports. A header comes
 * first, then the SSZ payload, then the fields of executionPayload that this version does not know, and then those of
 * the envelope. Both lists are JSON text: "name":value,… All integers are little-endian. */
#ifndef OC_SHARED_PAYLOAD_RECORD_H
#define OC_SHARED_PAYLOAD_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PAYLOAD_RECORD_MAGIC 0x31524350u /* "PCR1" */

/* A record has the lowest version that can hold it, so earlier releases read every block of the forks they know. */
enum payload_record_version {
    PAYLOAD_RECORD_V1 = 1,
    PAYLOAD_RECORD_V2 = 2, /* has unknown envelope fields, or exceeds PAYLOAD_RECORD_V1_UNKNOWN_MAX_BYTES */
};

/* The SSZ layout of the payload. */
enum payload_version {
    PAYLOAD_V1 = 1, /* Bedrock */
    PAYLOAD_V2 = 2, /* Canyon: adds withdrawals */
    PAYLOAD_V3 = 3, /* Ecotone: adds blob gas */
    PAYLOAD_V4 = 4, /* Isthmus: adds withdrawalsRoot */
};

enum { PAYLOAD_HAS_BEACON_ROOT = 1 };

/* parent_beacon_root comes last. So it forms the SSZ envelope together with the payload that follows. */
struct payload_record_header {
    uint32_t magic;
    uint16_t record_version;  /* enum payload_record_version */
    uint16_t payload_version; /* enum payload_version */
    uint32_t flags;
    uint32_t ssz_bytes;              /* of the payload, without the beacon root */
    uint32_t payload_unknown_bytes;  /* of the payload's unknown fields */
    uint32_t envelope_unknown_bytes; /* of the envelope's unknown fields */
    uint64_t block_number;
    uint64_t timestamp; /* seconds */
    uint8_t block_hash[32];
    uint8_t parent_hash[32];
    uint8_t parent_beacon_root[32];
};
_Static_assert(sizeof(struct payload_record_header) == 136, "record layout");
#define PAYLOAD_RECORD_HEADER_BYTES 136

/* The parts of a checked record. Points into the record's bytes. */
struct payload_view {
    struct payload_record_header header;
    const uint8_t *ssz;              /* the payload: header.ssz_bytes */
    const uint8_t *envelope;         /* the beacon root and the payload: 32 + header.ssz_bytes */
    const uint8_t *payload_unknown;  /* the payload's unknown fields: header.payload_unknown_bytes */
    const uint8_t *envelope_unknown; /* the envelope's: header.envelope_unknown_bytes */
};

/* The version of a record with the sizes in this header. */
enum payload_record_version payload_record_choose_version(const struct payload_record_header *h);
/* The length of the JSON text of all unknown fields. */
size_t payload_record_unknown_bytes(const struct payload_record_header *h);

/* Checks a record that has exactly `len` bytes, also whether its header agrees with its payload. Returns 0,
 * OC_ECORRUPT, OC_EVERSION or OC_ERANGE. */
int payload_view_parse(const uint8_t *record, size_t len, struct payload_view *ret_view);

/* The same, but does not check each transaction and the unknown fields. For records that were checked before and are
 * protected by a checksum, as in the log and in snapshots. */
int payload_view_open(const uint8_t *record, size_t len, struct payload_view *ret_view);

/* Whether executionPayload has an unknown field of this name that is not null. */
bool payload_view_has_field(const struct payload_view *view, const char *name);

/* Copies the record without the envelope's unknown fields, which makes it header.envelope_unknown_bytes shorter. */
void payload_view_copy_without_envelope_unknown(const struct payload_view *view, uint8_t *dst);

/* Builds a record from an SSZ envelope (beacon root and payload). dst needs PAYLOAD_RECORD_HEADER_BYTES + len - 32
 * bytes and must not overlap the envelope. Returns the record's length or a negative code. An unknown layout is
 * OC_EVERSION: SSZ has no field names, so such a block could never be replayed to op-node, which takes JSON. */
int64_t payload_record_from_ssz(const uint8_t *envelope, size_t len, uint8_t *dst, size_t dst_size);

#endif
