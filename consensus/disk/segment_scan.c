#include "consensus/disk/segment_scan.h"
#include "shared/base/fd.h"

#include <endian.h>
#include <string.h>

/* The size of one read during a scan. Reading this much takes little longer than reading one header. */
#define PIECE_BYTES ((uint64_t)128 << 10)

uint64_t segment_scan(int fd, uint64_t salt, uint64_t from, uint64_t to, segment_scan_fn visit, void *ctx)
{
    uint8_t piece[PIECE_BYTES] __attribute__((aligned(DISK_BLOCK)));
    uint64_t piece_from = 0, piece_to = 0, step = DISK_BLOCK, at = from;
    struct segment_header h;
    to &= ~(uint64_t)(DISK_BLOCK - 1);
    for (bool should_continue = true; should_continue && at < to; at += step) {
        if (at >= piece_to) {
            uint64_t bytes = step > PIECE_BYTES / 2 ? DISK_BLOCK : PIECE_BYTES;
            piece_from = at;
            piece_to = to - at < bytes ? to : at + bytes;
            if (fd_pread_all(fd, piece, piece_to - at, at) != 0)
                /* Treat a range that cannot be read as all zeros, so that the scan continues after it. */
                memset(piece, 0, piece_to - at);
        }
        const uint8_t *start = piece + (at - piece_from);
        bool is_record = segment_read_header(salt, start, &h) && le32toh(h.len) <= ENTRY_PAYLOAD_MAX_BYTES;
        step = is_record ? segment_record_bytes(le32toh(h.len)) : DISK_BLOCK;
        should_continue = !is_record || visit(ctx, at, &h, start);
    }
    return at;
}

struct search {
    uint64_t wanted;
    uint64_t offset, end, index; /* The last record found whose index is at most `wanted`. */
};

static bool accept_up_to_wanted(void *ctx, uint64_t offset, const struct segment_header *h, const uint8_t *start)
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

/* Scans PIECE_BYTES from offset `from`, and advances `s` to the last record there whose index is at most s->wanted.
 * Returns true if `s` advanced. */
static bool probe(int fd, uint64_t salt, uint64_t size, uint64_t from, struct search *s)
{
    uint64_t before = s->end;
    (void)segment_scan(fd, salt, from, from + PIECE_BYTES < size ? from + PIECE_BYTES : size, accept_up_to_wanted, s);
    return s->end != before;
}

uint64_t segment_seek(int fd, uint64_t salt, uint64_t size, uint64_t index, uint64_t *ret_index)
{
    struct search s = {.wanted = index};
    /* Bisect first, and then search linearly. A bisection step that lands inside a large record finds no header, so the
     * bisection may stop early. A segment of large records has few records, however, so the linear search stays
     * short. */
    for (uint64_t step = size / 2; step >= PIECE_BYTES; step /= 2)
        (void)probe(fd, salt, size, (s.end + step) & ~(uint64_t)(DISK_BLOCK - 1), &s);
    while (probe(fd, salt, size, s.end, &s))
        continue;
    *ret_index = s.index;
    return s.offset;
}
