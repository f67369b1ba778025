#include "consensus/disk/retention/eviction_note.h"

#include "consensus/disk/disk_file.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"

#include <endian.h>
#include <stddef.h>
#include <string.h>

struct image {
    char magic[8];
    uint64_t number;
    uint32_t crc, zero;
};

static struct image encode(uint64_t number)
{
    struct image image = {.number = htole64(number)};
    memcpy(image.magic, "OCEVICT1", sizeof image.magic);
    image.crc = htole32(crc32c(0, &image, offsetof(struct image, crc)));
    return image;
}

int eviction_note_read(int dir_fd, uint64_t *ret_number)
{
    struct image found;
    *ret_number = 0;
    const int rc = disk_file_read(dir_fd, EVICTION_NOTE_FILE, &found, sizeof found);
    if (rc != 0)
        return rc;
    const struct image expected = encode(le64toh(found.number));
    if (memcmp(&found, &expected, sizeof found) != 0)
        return OC_ECORRUPT;
    *ret_number = le64toh(found.number);
    return 0;
}

int eviction_note_write(int dir_fd, uint64_t number)
{
    const struct image image = encode(number);
    return disk_file_replace(dir_fd, EVICTION_NOTE_FILE, &image, sizeof image);
}
