#include "consensus/disk/kept_records.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

/* To read this much takes little longer than to read one header. */
#define PIECE_BYTES ((uint64_t)128 << 10)

uint64_t kept_records_visit(int fd, uint64_t salt, uint64_t from, uint64_t to, kept_record_fn visit, void *ctx)
{
    uint8_t piece[PIECE_BYTES] __attribute__((aligned(DISK_BLOCK)));
    uint64_t piece_from = 0, piece_to = 0, step = DISK_BLOCK, at = from;
    struct segment_header h;
    to &= ~(uint64_t)(DISK_BLOCK - 1);
    for (bool goes_on = true; goes_on && at < to; at += step) {
        if (at >= piece_to) {
            uint64_t bytes = step > PIECE_BYTES / 2 ? DISK_BLOCK : PIECE_BYTES;
            piece_from = at;
            piece_to = to - at < bytes ? to : at + bytes;
            if (fd_pread_all(fd, piece, piece_to - at, at) != 0)
                memset(piece, 0, piece_to - at); /* a bad sector costs only this piece */
        }
        const uint8_t *start = piece + (at - piece_from);
        bool is_record = segment_read_header(salt, start, &h) && le32toh(h.len) <= ENTRY_PAYLOAD_MAX_BYTES;
        step = is_record ? segment_record_bytes(le32toh(h.len)) : DISK_BLOCK;
        goes_on = !is_record || visit(ctx, at, &h, start);
    }
    return at;
}

struct search {
    uint64_t wanted;
    uint64_t offset, end, index; /* of the best record so far */
};

static bool take_if_early(void *ctx, uint64_t offset, const struct segment_header *h, const uint8_t *start)
{
    struct search *s = ctx;
    (void)start;
    if (le64toh(h->index) > s->wanted || h->type == SEGMENT_RECORD_END)
        return false;
    s->offset = offset;
    s->end = offset + segment_record_bytes(le32toh(h->len));
    s->index = le64toh(h->index);
    return true;
}

/* Returns whether it has found a better record. */
static bool probe(int fd, uint64_t salt, uint64_t size, uint64_t from, struct search *s)
{
    uint64_t before = s->end;
    (void)kept_records_visit(fd, salt, from, from + PIECE_BYTES < size ? from + PIECE_BYTES : size, take_if_early, s);
    return s->end != before;
}

uint64_t kept_records_seek(int fd, uint64_t salt, uint64_t size, uint64_t index, uint64_t *ret_index)
{
    struct search s = {.wanted = index};
    /* A probe into the middle of a large record finds nothing. But then there are few records to step through. */
    for (uint64_t step = size / 2; step >= PIECE_BYTES; step /= 2)
        (void)probe(fd, salt, size, (s.end + step) & ~(uint64_t)(DISK_BLOCK - 1), &s);
    while (probe(fd, salt, size, s.end, &s))
        continue;
    *ret_index = s.index;
    return s.offset;
}

int kept_records_read(int fd, uint64_t salt, uint64_t offset, uint64_t bytes, struct entry **ret_entry)
{
    struct segment_header h;
    size_t room;
    uint64_t most = bytes - ENTRY_HEADER_BYTES;
    struct entry *e = entry_new(ENTRY_COMMAND, 0, most < ENTRY_PAYLOAD_MAX_BYTES ? most : ENTRY_PAYLOAD_MAX_BYTES);
    if (e == NULL)
        return -ENOMEM;
    uint8_t *buffer = entry_buffer(e, &room);
    int rc = fd_pread_all(fd, buffer, room, offset);
    if (rc == 0 && (!segment_read_header(salt, buffer, &h) || !entry_shorten(e, le32toh(h.len)) ||
                    entry_crc(e) != le32toh(h.data_crc)))
        rc = OC_ECORRUPT;
    if (rc == 0)
        *ret_entry = e;
    else
        entry_unref(e);
    return rc;
}

int kept_records_verify(int fd, uint64_t salt, uint64_t offset, uint64_t bytes)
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

int kept_records_write(int fd, uint64_t salt, uint64_t offset, struct entry *e)
{
    size_t bytes;
    uint8_t *buffer = entry_buffer(e, &bytes);
    struct segment_header h = {.magic = htole32(SEGMENT_MAGIC),
                               .salt = htole64(salt),
                               .len = htole32((uint32_t)entry_len(e)),
                               .data_crc = htole32(entry_crc(e)),
                               .type = ENTRY_COMMAND};
    h.header_crc = htole32(segment_header_crc(&h));
    memcpy(buffer, &h, sizeof h);
    return disk_file_write_at(fd, buffer, bytes, offset);
}
