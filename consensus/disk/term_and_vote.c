#include "consensus/disk/term_and_vote.h"
#include "consensus/disk/disk_file.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define META_MAGIC UINT64_C(0x314154454d434f00)
#define END_MAGIC UINT64_C(0x31444e452d434f00)
enum { BLOCKS = 4, COPIES = 3 };
#define WRITE_BYTES ((size_t)COPIES * DISK_BLOCK)
#define FILE_BYTES ((size_t)BLOCKS * DISK_BLOCK)

/* The on-disk form of struct meta. Each disk block of the file begins with one copy. Integers are little-endian. */
struct block {
    uint64_t magic;
    uint64_t sequence;
    uint64_t term;
    uint64_t voted_for;
    uint64_t end_term;
    uint64_t end_index;
    uint64_t crc; /* The CRC-32C of all preceding fields. */
};

/* META_FILE and END_FILE have the same layout but different magic numbers. If END_FILE were read as META_FILE, a log
 * index would become a vote. */
static uint64_t magic_of(const char *name)
{
    return strcmp(name, END_FILE) == 0 ? END_MAGIC : META_MAGIC;
}

static void encode(const struct meta *m, uint8_t *copies)
{
    struct block b = {.magic = htole64(m->magic),
                      .sequence = htole64(m->sequence),
                      .term = htole64(m->term),
                      .voted_for = htole64(m->voted_for),
                      .end_term = htole64(m->end_term),
                      .end_index = htole64(m->end_index)};
    b.crc = htole64(crc32c(0, &b, offsetof(struct block, crc)));
    memset(copies, 0, WRITE_BYTES);
    for (size_t i = 0; i < COPIES; i++)
        memcpy(copies + i * DISK_BLOCK, &b, sizeof b);
}

/* Returns the file offset for the write with this sequence number, which alternates between the first two blocks. */
static uint64_t offset_of_copies(uint64_t sequence)
{
    return (sequence & 1) * DISK_BLOCK;
}

/* Returns the sequence number of the copy in the disk block `data`, or 0 if that copy is invalid. If the copy is newer
 * than `m`, stores its values in `m`. */
static uint64_t decode(const uint8_t *data, struct meta *m)
{
    struct block b;
    memcpy(&b, data, sizeof b);
    if (le64toh(b.magic) != m->magic || le64toh(b.crc) != crc32c(0, &b, offsetof(struct block, crc)))
        return 0;
    if (le64toh(b.sequence) > m->sequence) {
        m->sequence = le64toh(b.sequence);
        m->term = le64toh(b.term);
        m->voted_for = le64toh(b.voted_for);
        m->end_term = le64toh(b.end_term);
        m->end_index = le64toh(b.end_index);
    }
    return le64toh(b.sequence);
}

/* Reads the file's newest values into `m`. The file has four disk blocks with one copy of the values each, and a write
 * covers either the first three or the last three. A valid middle block therefore has the newest values. If both middle
 * blocks are invalid, the newest values may be in the first or the last block, so both of those must be valid.
 * *ret_is_whole is false if fewer than three blocks have the newest values. */
static int read_newest(struct meta *m, int dir_fd, const char *name, bool *ret_is_whole)
{
    uint64_t sequences[BLOCKS];
    uint8_t file[FILE_BYTES];
    int copies = 0;
    int rc = disk_file_read(dir_fd, name, file, sizeof file);
    if (rc != 0)
        return rc;
    for (size_t i = 0; i < BLOCKS; i++)
        sequences[i] = decode(file + i * DISK_BLOCK, m);
    for (int i = 0; i < BLOCKS; i++)
        if (sequences[i] == m->sequence)
            copies++;
    *ret_is_whole = copies >= COPIES;
    const bool has_middle_block = sequences[1] != 0 || sequences[2] != 0;
    const bool has_both_ends = sequences[0] != 0 && sequences[3] != 0;
    return has_middle_block || has_both_ends ? 0 : OC_ECORRUPT;
}

int meta_create(int dir_fd, const char *name)
{
    const struct meta m = {.magic = magic_of(name), .sequence = 1};
    uint8_t file[FILE_BYTES] = {0};
    encode(&m, file + offset_of_copies(m.sequence));
    return disk_file_replace(dir_fd, name, file, sizeof file);
}

int meta_open(struct meta *m, int dir_fd, const char *name)
{
    void *buffer = NULL;
    bool is_whole;
    *m = (struct meta){.fd = -1, .magic = magic_of(name)};
    int rc = read_newest(m, dir_fd, name, &is_whole);
    if (rc != 0)
        return rc;
    if (posix_memalign(&buffer, DISK_BLOCK, WRITE_BYTES) != 0)
        return -ENOMEM;
    m->buffer = buffer;
    m->fd = disk_file_open_direct(dir_fd, name, O_RDWR);
    rc = m->fd < 0 ? m->fd : 0;
    /* If a torn write or damage has left fewer than three copies of the newest values in the file, write them again. */
    if (rc == 0 && !is_whole)
        rc = meta_save(m);
    if (rc != 0)
        meta_close(m);
    return rc;
}

void meta_close(struct meta *m)
{
    fd_close(&m->fd);
    free(m->buffer);
    m->buffer = NULL;
}

int meta_save(struct meta *m)
{
    m->sequence++;
    encode(m, m->buffer);
    return disk_file_write_at(m->fd, m->buffer, WRITE_BYTES, offset_of_copies(m->sequence));
}
