#include "consensus/disk/inode_file.h"

#include "consensus/disk/disk_file.h"
#include "consensus/disk/term_and_vote.h"
#include "shared/base/crc32c.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#define MAGIC "OCINODE1"
/* disk_file_replace writes to this name, and keeps the inode of a file that already has it. */
#define TEMPORARY_FILE INODE_FILE ".tmp"
#define NS_PER_S UINT64_C(1000000000)

enum { MAGIC_BYTES = 8, FILE_COUNT = 3 };

struct inode {
    uint64_t number;
    /* A file system reuses the number of a deleted file at once, so the number alone would miss many copies. This is 0
     * if the file system has no birth times. */
    uint64_t birth_ns;
};

/* The layout of the file. Numbers are little-endian. */
struct image {
    char magic[MAGIC_BYTES];
    uint8_t storage_id[STORAGE_UUID_BYTES];
    struct inode inodes[FILE_COUNT];
    uint64_t crc; /* The CRC-32C of all preceding fields. */
};

static int read_inodes(int dir_fd, const char *own_name, struct inode ret[FILE_COUNT])
{
    const char *const names[FILE_COUNT] = {own_name, META_FILE, END_FILE};
    for (unsigned i = 0; i < FILE_COUNT; i++) {
        struct statx st;
        if (statx(dir_fd, names[i], 0, STATX_INO | STATX_BTIME, &st) != 0)
            return -errno;
        const uint64_t birth_ns = ((uint64_t)st.stx_btime.tv_sec * NS_PER_S) + st.stx_btime.tv_nsec;
        ret[i].number = htole64(st.stx_ino);
        ret[i].birth_ns = (st.stx_mask & STATX_BTIME) != 0 ? htole64(birth_ns) : 0;
    }
    return 0;
}

/* Another kernel may report birth times where the previous one did not. */
static bool is_same_inode(const struct inode *a, const struct inode *b)
{
    return a->number == b->number && (a->birth_ns == b->birth_ns || a->birth_ns == 0 || b->birth_ns == 0);
}

static uint64_t checksum(const struct image *image)
{
    return htole64(crc32c(0, image, offsetof(struct image, crc)));
}

static int replace_file(int dir_fd, const uint8_t storage_id[STORAGE_UUID_BYTES])
{
    struct image image;
    int fd = openat(dir_fd, TEMPORARY_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0)
        return -errno;
    fd_close(&fd);
    const int rc = read_inodes(dir_fd, TEMPORARY_FILE, image.inodes);
    if (rc != 0)
        return rc;
    memcpy(image.magic, MAGIC, sizeof image.magic);
    memcpy(image.storage_id, storage_id, sizeof image.storage_id);
    image.crc = checksum(&image);
    return disk_file_replace(dir_fd, INODE_FILE, &image, sizeof image);
}

void inode_file_write(int dir_fd, const uint8_t storage_id[STORAGE_UUID_BYTES])
{
    const int rc = replace_file(dir_fd, storage_id);
    if (rc != 0)
        LOG_WARN("Cannot write the file that tells the Raft storage from a copy", LOG_S("file", INODE_FILE), LOG_E(rc));
}

void inode_file_renew(int dir_fd, const uint8_t storage_id[STORAGE_UUID_BYTES])
{
    if (!inode_file_shows_copy(dir_fd, storage_id))
        inode_file_write(dir_fd, storage_id);
}

bool inode_file_shows_copy(int dir_fd, const uint8_t storage_id[STORAGE_UUID_BYTES])
{
    struct image image;
    struct inode present[FILE_COUNT] = {0};
    const int rc = disk_file_read(dir_fd, INODE_FILE, &image, sizeof image);
    if (rc != 0)
        return rc != -ENOENT;
    if (memcmp(image.magic, MAGIC, sizeof image.magic) != 0 || image.crc != checksum(&image))
        return true;
    if (memcmp(image.storage_id, storage_id, sizeof image.storage_id) != 0)
        return false;
    if (read_inodes(dir_fd, INODE_FILE, present) != 0)
        return true;
    for (unsigned i = 0; i < FILE_COUNT; i++)
        if (!is_same_inode(&image.inodes[i], &present[i]))
            return true;
    return false;
}
