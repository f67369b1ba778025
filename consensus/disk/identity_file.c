#include "consensus/disk/identity_file.h"
#include "consensus/disk/disk_file.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"

#include <endian.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#define IDENTITY_MAGIC UINT64_C(0x3149444e4f434f00)
enum {
    FLAG_FRESH = 1,
    FLAG_BOOTSTRAPPING = 2,
    FLAG_HAS_LOG = 4,
    FLAG_FORCED = 16,
    FLAG_DISCARDED_CLUSTER = 32,
    FLAG_HAS_END = 64
};

/* The layout of the identity file. Numbers are little-endian. */
struct image {
    uint64_t magic;
    uint32_t version;
    uint32_t flags;
    uint8_t uuid[STORAGE_UUID_BYTES];
    uint8_t cluster_id[CLUSTER_ID_BYTES];
    uint64_t salt;
    char name[SERVER_ID_SIZE];
    uint64_t crc; /* The CRC-32C of all preceding fields. */
};

int identity_file_make(struct identity_file *f, const char *name)
{
    *f = (struct identity_file){.has_end = true, .version = IDENTITY_VERSION_FIRST};
    snprintf(f->id.name, sizeof f->id.name, "%s", name);
    return getentropy(f->id.uuid, sizeof f->id.uuid) != 0 || getentropy(&f->salt, sizeof f->salt) != 0 ? -errno : 0;
}

static uint32_t encode_flags(const struct identity_file *f)
{
    uint32_t flags = 0;
    if (f->id.fresh_bootstrap)
        flags |= FLAG_FRESH;
    if (f->bootstrapping)
        flags |= FLAG_BOOTSTRAPPING;
    if (f->has_log)
        flags |= FLAG_HAS_LOG;
    if (f->id.is_forced)
        flags |= FLAG_FORCED;
    if (f->id.discarded_cluster)
        flags |= FLAG_DISCARDED_CLUSTER;
    if (f->has_end)
        flags |= FLAG_HAS_END;
    return flags;
}

int identity_file_write(const struct identity_file *f, int dir_fd)
{
    struct image image = {.magic = htole64(IDENTITY_MAGIC), .version = htole32(f->version)};
    image.flags = htole32(encode_flags(f));
    memcpy(image.uuid, f->id.uuid, sizeof image.uuid);
    memcpy(image.cluster_id, f->id.cluster_id, sizeof image.cluster_id);
    image.salt = htole64(f->salt);
    snprintf(image.name, sizeof image.name, "%s", f->id.name);
    image.crc = htole64(crc32c(0, &image, offsetof(struct image, crc)));
    return disk_file_replace(dir_fd, IDENTITY_FILE, &image, sizeof image);
}

int identity_file_read(struct identity_file *f, int dir_fd)
{
    struct image image = {0};
    uint64_t file_bytes;
    int rc = disk_file_read_start(dir_fd, IDENTITY_FILE, &image, sizeof image, &file_bytes);
    if (rc != 0)
        return rc;
    if (file_bytes < offsetof(struct image, flags) || le64toh(image.magic) != IDENTITY_MAGIC)
        return OC_ECORRUPT;
    /* Check the version first, because another version of the file may have a different size and checksum. */
    *f = (struct identity_file){.version = le32toh(image.version)};
    if (f->version > IDENTITY_VERSION)
        return OC_EVERSION;
    if (f->version != IDENTITY_VERSION_FIRST && f->version < IDENTITY_VERSION_RETENTION)
        return OC_ECORRUPT;
    if (file_bytes != sizeof image || le64toh(image.crc) != crc32c(0, &image, offsetof(struct image, crc)) ||
        memchr(image.name, 0, sizeof image.name) == NULL)
        return OC_ECORRUPT;
    uint32_t flags = le32toh(image.flags);
    f->has_end = (flags & FLAG_HAS_END) != 0;
    f->id.fresh_bootstrap = (flags & FLAG_FRESH) != 0;
    f->bootstrapping = (flags & FLAG_BOOTSTRAPPING) != 0;
    f->has_log = (flags & FLAG_HAS_LOG) != 0;
    f->id.is_forced = (flags & FLAG_FORCED) != 0;
    f->id.discarded_cluster = (flags & FLAG_DISCARDED_CLUSTER) != 0;
    memcpy(f->id.uuid, image.uuid, sizeof f->id.uuid);
    memcpy(f->id.cluster_id, image.cluster_id, sizeof f->id.cluster_id);
    memcpy(f->id.name, image.name, sizeof f->id.name);
    f->salt = le64toh(image.salt);
    return 0;
}
