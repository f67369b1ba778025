#include "consensus/disk/former_members_file.h"

#include "consensus/disk/disk_file.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"

#include <endian.h>
#include <errno.h>

#define FORMER_MEMBERS_MAGIC UINT64_C(0x314d524f46434f00) /* The last character is the version. */

/* The layout of the file. Numbers are little-endian. */
struct image {
    uint64_t magic;
    uint8_t cluster_id[CLUSTER_ID_BYTES];
    uint64_t forced_index, count;
    struct listed_member members[CLUSTER_SERVERS_MAX];
    uint64_t crc; /* The CRC-32C of all preceding fields. */
};

static uint64_t checksum(const struct image *image)
{
    return htole64(crc32c(0, image, offsetof(struct image, crc)));
}

void former_members_add(struct former_members *f, const struct membership *m, const char *own_name)
{
    for (unsigned i = 0; i < m->count && f->list.count < CLUSTER_SERVERS_MAX; i++) {
        struct listed_member member = {"", ""};
        if (identity_parse_address(m->members[i].address, member.name, member.address) == 0 &&
            strcmp(member.name, own_name) != 0 && member_list_find(&f->list, member.name) == NULL)
            f->list.members[f->list.count++] = member;
    }
}

int former_members_write(const struct former_members *f, int dir_fd, const uint8_t cluster_id[CLUSTER_ID_BYTES])
{
    struct image image = {.magic = htole64(FORMER_MEMBERS_MAGIC),
                          .forced_index = htole64(f->forced_index),
                          .count = htole64(f->list.count)};
    memcpy(image.cluster_id, cluster_id, sizeof image.cluster_id);
    memcpy(image.members, f->list.members, sizeof image.members);
    image.crc = checksum(&image);
    return disk_file_replace(dir_fd, FORMER_MEMBERS_FILE, &image, sizeof image);
}

int former_members_read(int dir_fd, const uint8_t cluster_id[CLUSTER_ID_BYTES], struct former_members *ret)
{
    struct image image;
    *ret = (struct former_members){0};
    const int rc = disk_file_read(dir_fd, FORMER_MEMBERS_FILE, &image, sizeof image);
    if (rc != 0)
        return rc == -ENOENT ? 0 : rc;
    if (le64toh(image.magic) != FORMER_MEMBERS_MAGIC || image.crc != checksum(&image) ||
        le64toh(image.count) > CLUSTER_SERVERS_MAX)
        return OC_ECORRUPT;
    /* An earlier release may have forced the cluster again, which leaves this file as it is. */
    if (!identity_is_same_cluster(image.cluster_id, cluster_id))
        return 0;
    ret->forced_index = le64toh(image.forced_index);
    ret->list.count = (uint32_t)le64toh(image.count);
    for (unsigned i = 0; i < ret->list.count; i++) {
        memcpy(ret->list.members[i].name, image.members[i].name, SERVER_ID_SIZE - 1);
        memcpy(ret->list.members[i].address, image.members[i].address, SERVER_ADDR_SIZE - 1);
    }
    return 0;
}
