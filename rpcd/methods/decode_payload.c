#include "rpcd/methods/decode_payload.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/payload/json.h"
#include "shared/proto/messages_rpcd_consensus.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define LARGE_JSON_BYTES ((size_t)1 << 20)

static int64_t parse(const void *data, size_t len, bool is_ssz, uint8_t *dst, size_t dst_size, char *text,
                     size_t text_size)
{
    if (!is_ssz)
        return payload_record_from_json(data, len, dst, dst_size, text, text_size);
    int64_t n = payload_record_from_ssz(data, len, dst, dst_size);
    if (n == OC_EVERSION)
        snprintf(text, text_size,
                 "cannot decode the payload envelope: this release does not know its SSZ layout. After a hard fork, "
                 "upgrade op-conductor, or remove the client's --conductor.binary-commit so that it commits JSON");
    else if (n < 0)
        snprintf(text, text_size, "cannot decode the payload envelope: %s", err_text((int)n));
    return n;
}

static int code_of(int64_t parsed)
{
    if (parsed >= 0)
        return 0;
    return parsed == OC_ERANGE ? OC_ERANGE : OC_ESYNTAX;
}

static void copy_block_id(struct commit_record *ret, const uint8_t *record)
{
    struct payload_record_header header;
    memcpy(&header, record, sizeof header);
    ret->block.number = header.block_number;
    memcpy(ret->block.hash, header.block_hash, HASH_SIZE);
}

static int check_memfd_limit(uint64_t memfd_bytes, size_t bound, char *text, size_t text_size)
{
    if (memfd_bytes + bound <= COMMIT_MEMFD_MAX_BYTES)
        return 0;
    snprintf(text, text_size, "too many large payloads at once");
    return OC_EFULL;
}

static int read_to_memfd(struct commit_record *ret, const void *data, size_t len, size_t bound, bool is_ssz, char *text,
                         size_t text_size)
{
    *ret = (struct commit_record){.fd = -1};
    snprintf(text, text_size, "no memory for the payload");
    int rc = OC_EFULL;
    int fd = fd_make_memfd("op-conductor-payload", bound);
    if (fd < 0)
        return OC_EFULL;
    uint8_t *map = mmap(NULL, bound, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (map == MAP_FAILED)
        goto out;
    int64_t n = parse(data, len, is_ssz, map, bound, text, text_size);
    rc = code_of(n);
    if (rc == 0)
        copy_block_id(ret, map);
    (void)munmap(map, bound);
    if (rc < 0)
        goto out;
    if (ftruncate(fd, (off_t)n) < 0 || fd_seal(fd, FD_SEALS_FINAL) < 0) {
        rc = OC_EFULL;
        goto out;
    }
    ret->fd = fd;
    ret->offset = COMMIT_IN_FD;
    ret->len = (uint64_t)n;
    return 0;
out:
    fd_close(&fd);
    return rc;
}

int commit_body_read(struct commit_record *ret, const void *data, size_t len, bool is_ssz, struct ring *ring,
                     uint64_t *memfd_bytes, char *text, size_t text_size)
{
    memset(ret, 0, sizeof *ret);
    ret->fd = -1;
    size_t bound = is_ssz ? PAYLOAD_RECORD_HEADER_BYTES + len : payload_json_record_bound(len);
    /* A large JSON body is mostly hex, so its payload record nearly always needs little more than half of the body's
     * length. If only that much is reserved, the record fits into the ring more often. The fallback, a memfd, is slower
     * because each new page costs a page fault. */
    size_t reserved = is_ssz || len < LARGE_JSON_BYTES ? bound : len / 2 + len / 16;
    uint8_t *dst = ring_reserve(ring, reserved, &ret->offset);
    int64_t n = dst != NULL ? parse(data, len, is_ssz, dst, reserved, text, text_size) : 0;
    /* The reserved space was too small, for example because unknown JSON fields keep their size in the record. Retry
     * with the upper bound of the record's size. */
    if (n == OC_ERANGE && reserved < bound) {
        ring_release(ring, ret->offset);
        dst = ring_reserve(ring, bound, &ret->offset);
        n = dst != NULL ? parse(data, len, is_ssz, dst, bound, text, text_size) : 0;
    }
    if (dst == NULL) {
        int rc = check_memfd_limit(*memfd_bytes, bound, text, text_size);
        if (rc == 0)
            rc = read_to_memfd(ret, data, len, bound, is_ssz, text, text_size);
        *memfd_bytes += ret->len;
        return rc;
    }
    int rc = code_of(n);
    if (rc < 0) {
        ring_release(ring, ret->offset);
        return rc;
    }
    ring_trim(ring, ret->offset, (size_t)n);
    ret->len = (uint64_t)n;
    copy_block_id(ret, dst);
    return 0;
}

int commit_body_reserve(size_t len, uint64_t *memfd_bytes, char *text, size_t text_size)
{
    const int rc = check_memfd_limit(*memfd_bytes, payload_json_record_bound(len), text, text_size);
    if (rc == 0)
        *memfd_bytes += payload_json_record_bound(len);
    return rc;
}

int commit_body_read_reserved(struct commit_record *ret, const void *data, size_t len, char *text, size_t text_size)
{
    return read_to_memfd(ret, data, len, payload_json_record_bound(len), false, text, text_size);
}

void commit_body_trim_reservation(const struct commit_record *record, size_t len, uint64_t *memfd_bytes)
{
    *memfd_bytes -= payload_json_record_bound(len) - record->len;
}

void commit_body_release(struct commit_record *record, struct ring *ring, uint64_t *memfd_bytes)
{
    if (record->fd < 0) {
        ring_release(ring, record->offset);
        return;
    }
    *memfd_bytes -= record->len;
    fd_close(&record->fd);
}
