/* Decodes the body of a commit into a payload record that consensus can read: in the ring, or in a sealed memfd when
 * the ring has no room. */
#ifndef OC_RPCD_METHODS_DECODE_PAYLOAD_H
#define OC_RPCD_METHODS_DECODE_PAYLOAD_H

#include "shared/ipc/ring.h"
#include "shared/payload/size_limits.h"
#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The limit for all memfds together. The largest payload fits twice, because op-node may send it again while consensus
 * still has the first copy. */
#define COMMIT_MEMFD_MAX_BYTES (2 * (uint64_t)PAYLOAD_SSZ_MAX_BYTES + (1 << 20))

struct commit_record {
    int fd; /* -1: in the ring */
    uint64_t offset;
    uint64_t len;
    struct block_id block;
};

/* Reads JSON or an SSZ envelope. *memfd_bytes counts the bytes of all memfds. Returns 0, or OC_ESYNTAX, OC_ERANGE (too
 * large) or OC_EFULL with an error message in `text`. */
int commit_body_read(struct commit_record *ret, const void *data, size_t len, bool is_ssz, struct ring *ring,
                     uint64_t *memfd_bytes, char *text, size_t text_size);
/* The same for JSON in three steps. Only the second is slow. It touches nothing shared, so it may run in a thread. */
int commit_body_reserve(size_t len, uint64_t *memfd_bytes, char *text, size_t text_size);
int commit_body_read_reserved(struct commit_record *ret, const void *data, size_t len, char *text, size_t text_size);
void commit_body_trim_reservation(const struct commit_record *record, size_t len, uint64_t *memfd_bytes);

void commit_body_release(struct commit_record *record, struct ring *ring, uint64_t *memfd_bytes);

#endif
