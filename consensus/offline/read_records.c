#include "consensus/offline/read_records.h"

#include "consensus/disk/segment_reader.h"
#include "shared/base/crc32c.h"
#include "shared/base/min_max.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

/* Returns 1 if a record begins at `at`, 0 if none does, or a negative code. */
static int read_record(struct segment_reader *r, uint64_t salt, uint64_t at, struct found_record *ret)
{
    const uint8_t *bytes;
    int rc = segment_reader_view(r, at, DISK_BLOCK, &bytes);
    if (rc != 0)
        return rc == -EIO ? 0 : rc;
    if (!segment_read_header(salt, bytes, &ret->header) || le32toh(ret->header.len) > ENTRY_PAYLOAD_MAX_BYTES)
        return 0;
    const uint32_t len = le32toh(ret->header.len);
    ret->start_len = min_u64(len, sizeof ret->start);
    memcpy(ret->start, bytes + ENTRY_HEADER_BYTES, ret->start_len);
    ret->end = at + segment_record_bytes(len);
    rc = ret->end <= r->size ? segment_reader_view(r, at, ret->end - at, &bytes) : -EIO;
    ret->is_intact = rc == 0 && crc32c(0, bytes + ENTRY_HEADER_BYTES, len) == le32toh(ret->header.data_crc);
    return rc == 0 || rc == -EIO ? 1 : rc;
}

int records_read(int dir_fd, uint64_t number, const char *suffix, uint64_t salt, record_fn visit, void *ctx)
{
    char name[NUMBERED_NAME_SIZE];
    struct segment_reader r;
    struct found_record record;
    disk_file_name(number, suffix, name);
    int rc = segment_reader_open(&r, dir_fd, name, SEGMENT_FILE_MAX_BYTES);
    for (uint64_t at = 0; rc >= 0 && (at = segment_reader_next_data(&r, at)) < r.size;) {
        rc = read_record(&r, salt, at, &record);
        if (rc > 0 && !visit(ctx, &record))
            break;
        at = rc > 0 ? record.end : at + DISK_BLOCK;
    }
    segment_reader_close(&r);
    return rc < 0 ? rc : 0;
}
