#include "consensus/disk/retention/retained_record.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/min_max.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

/* Verification reads a record in pieces of this size. */
#define PIECE_BYTES ((uint64_t)128 << 10)

static struct entry *new_entry(uint64_t bytes)
{
    return entry_new(ENTRY_COMMAND, 0, min_u64(bytes - ENTRY_HEADER_BYTES, ENTRY_PAYLOAD_MAX_BYTES));
}

/* Takes ownership of `e`, whose buffer was filled with the result `rc`. */
static int accept_if_intact(uint64_t salt, struct entry *e, int rc, struct entry **ret_entry)
{
    struct segment_header h;
    size_t room;
    if (rc == 0 && (!segment_read_header(salt, entry_buffer(e, &room), &h) || !entry_shorten(e, le32toh(h.len)) ||
                    entry_crc(e) != le32toh(h.data_crc)))
        rc = OC_ECORRUPT;
    if (rc == 0)
        *ret_entry = e;
    else
        entry_unref(e);
    return rc;
}

int retained_record_read(int fd, uint64_t salt, uint64_t offset, uint64_t bytes, struct entry **ret_entry)
{
    size_t room;
    struct entry *e = new_entry(bytes);
    if (e == NULL)
        return -ENOMEM;
    uint8_t *buffer = entry_buffer(e, &room);
    return accept_if_intact(salt, e, fd_pread_all(fd, buffer, room, offset), ret_entry);
}

int retained_record_copy(const uint8_t *record, uint64_t salt, uint64_t bytes, struct entry **ret_entry)
{
    size_t room;
    struct entry *e = new_entry(bytes);
    if (e == NULL)
        return -ENOMEM;
    uint8_t *buffer = entry_buffer(e, &room);
    memcpy(buffer, record, room);
    return accept_if_intact(salt, e, 0, ret_entry);
}

int retained_record_verify(int fd, uint64_t salt, uint64_t offset, uint64_t bytes)
{
    uint8_t piece[PIECE_BYTES] __attribute__((aligned(DISK_BLOCK)));
    struct segment_header h = {0};
    uint32_t crc = 0;
    for (uint64_t at = 0; at < bytes; at += PIECE_BYTES) {
        int rc = fd_pread_all(fd, piece, bytes - at < PIECE_BYTES ? bytes - at : PIECE_BYTES, offset + at);
        if (rc != 0)
            return rc;
        if (at == 0 && (!segment_read_header(salt, piece, &h) || segment_record_bytes(le32toh(h.len)) != bytes))
            return OC_ECORRUPT;
        const uint64_t from = at == 0 ? ENTRY_HEADER_BYTES : 0, to = ENTRY_HEADER_BYTES + le32toh(h.len) - at;
        crc = crc32c(crc, piece + from, (to < PIECE_BYTES ? to : PIECE_BYTES) - from);
    }
    return crc == le32toh(h.data_crc) ? 0 : OC_ECORRUPT;
}

const uint8_t *retained_record_seal(uint64_t salt, struct entry *e, size_t *ret_bytes)
{
    uint8_t *buffer = entry_buffer(e, ret_bytes);
    struct segment_header h = {.magic = htole32(SEGMENT_MAGIC),
                               .salt = htole64(salt),
                               .len = htole32((uint32_t)entry_len(e)),
                               .data_crc = htole32(entry_crc(e)),
                               .type = ENTRY_COMMAND};
    h.header_crc = htole32(segment_header_crc(&h));
    memcpy(buffer, &h, sizeof h);
    return buffer;
}
