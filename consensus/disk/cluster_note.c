#include "consensus/disk/cluster_note.h"

#include "consensus/disk/disk_file.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"

#include <endian.h>
#include <errno.h>

#define MAGIC_BYTES 8
#define FORMER_MEMBERS_MAGIC "OCFORMR1"

/* The body of the file `former`. Numbers are little-endian. */
struct former_body {
    uint64_t forced_index, count;
    struct listed_member members[CLUSTER_SERVERS_MAX];
};

enum {
    BODY_AT = MAGIC_BYTES + CLUSTER_ID_BYTES,
    IMAGE_MAX_BYTES = BODY_AT + sizeof(struct former_body) + sizeof(uint32_t),
};

static int write_note(int dir_fd, const char *name, const char *magic, const uint8_t cluster_id[CLUSTER_ID_BYTES],
                      const void *body, size_t len)
{
    uint8_t image[IMAGE_MAX_BYTES];
    memcpy(image, magic, MAGIC_BYTES);
    memcpy(image + MAGIC_BYTES, cluster_id, CLUSTER_ID_BYTES);
    memcpy(image + BODY_AT, body, len);
    const uint32_t crc = htole32(crc32c(0, image, BODY_AT + len));
    memcpy(image + BODY_AT + len, &crc, sizeof crc);
    return disk_file_replace(dir_fd, name, image, BODY_AT + len + sizeof crc);
}

static int read_note(int dir_fd, const char *name, const char *magic, const uint8_t cluster_id[CLUSTER_ID_BYTES],
                     void *ret_body, size_t len)
{
    uint8_t image[IMAGE_MAX_BYTES];
    uint32_t crc;
    memset(ret_body, 0, len);
    const int rc = disk_file_read(dir_fd, name, image, BODY_AT + len + sizeof crc);
    if (rc != 0)
        return rc == -ENOENT ? 0 : rc;
    memcpy(&crc, image + BODY_AT + len, sizeof crc);
    if (memcmp(image, magic, MAGIC_BYTES) != 0 || le32toh(crc) != crc32c(0, image, BODY_AT + len))
        return OC_ECORRUPT;
    if (identity_is_same_cluster(image + MAGIC_BYTES, cluster_id))
        memcpy(ret_body, image + BODY_AT, len);
    return 0;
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

int former_members_write(int dir_fd, const uint8_t cluster_id[CLUSTER_ID_BYTES], const struct former_members *f)
{
    struct former_body body = {.forced_index = htole64(f->forced_index), .count = htole64(f->list.count)};
    memcpy(body.members, f->list.members, sizeof body.members);
    return write_note(dir_fd, FORMER_MEMBERS_FILE, FORMER_MEMBERS_MAGIC, cluster_id, &body, sizeof body);
}

int former_members_read(int dir_fd, const uint8_t cluster_id[CLUSTER_ID_BYTES], struct former_members *ret)
{
    struct former_body body;
    *ret = (struct former_members){0};
    const int rc = read_note(dir_fd, FORMER_MEMBERS_FILE, FORMER_MEMBERS_MAGIC, cluster_id, &body, sizeof body);
    if (le64toh(body.count) > CLUSTER_SERVERS_MAX)
        return OC_ECORRUPT;
    ret->forced_index = le64toh(body.forced_index);
    ret->list.count = (uint32_t)le64toh(body.count);
    for (unsigned i = 0; i < ret->list.count; i++) {
        memcpy(ret->list.members[i].name, body.members[i].name, SERVER_ID_SIZE - 1);
        memcpy(ret->list.members[i].address, body.members[i].address, SERVER_ADDR_SIZE - 1);
    }
    return rc;
}
