/* Decodes the body of a commit into a payload record in memory that consensus can read. The record goes into the shared
 * ring buffer, or into a sealed memfd if the ring is full. */
#ifndef OC_RPCD_METHODS_DECODE_PAYLOAD_H
#define OC_RPCD_METHODS_DECODE_PAYLOAD_H

#include "shared/ipc/ring.h"
#include "shared/payload/size_limits.h"
#include "shared/proto/chain_facts.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The limit for the total size of the memfds that hold payloads which did not fit into the ring buffer. The largest
 * payload fits twice, because op-node may send it again while consensus still holds the first copy. */
#define COMMIT_MEMFD_MAX_BYTES (2 * (uint64_t)PAYLOAD_SSZ_MAX_BYTES + (1 << 20))

struct commit_record {
    int fd; /* The memfd that holds the record, or -1 if the record is in the ring at `offset`. */
    uint64_t offset;
    uint64_t len;
    struct block_id block;
};

/* Decodes a JSON or SSZ payload envelope into a payload record in `ring`, or in a new memfd if the ring is full.
 * *memfd_bytes is the total size of all such memfds, which this function updates. Returns 0, or else OC_ESYNTAX,
 * OC_ERANGE (too large) or OC_EFULL with an error message in `text`. */
int commit_body_read(struct commit_record *ret, const void *data, size_t len, bool is_ssz, struct ring *ring,
                     uint64_t *memfd_bytes, char *text, size_t text_size);
/* These three functions, called in order, decode a very large JSON body into a payload record in a new memfd. The first
 * charges the record's largest possible size to *memfd_bytes, and the third gives back the unused part. Only the
 * second, which parses the body, is slow. It touches no shared state, so it may run in a thread. */
int commit_body_reserve(size_t len, uint64_t *memfd_bytes, char *text, size_t text_size);
int commit_body_read_reserved(struct commit_record *ret, const void *data, size_t len, char *text, size_t text_size);
void commit_body_trim_reservation(const struct commit_record *record, size_t len, uint64_t *memfd_bytes);

void commit_body_release(struct commit_record *record, struct ring *ring, uint64_t *memfd_bytes);

#endif
