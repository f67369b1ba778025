#include "consensus/offline/salvage.h"

#include "consensus/disk/snapshot_file.h"
#include "consensus/disk/term_and_vote.h"
#include "consensus/offline/read_records.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/min_max.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

struct salvage {
    int dir_fd;
    const struct identity_file *identity;
    uint64_t covered; /* The snapshot's index, or 0. */
    uint64_t skipped; /* Recovery tolerates damage to the entries up to this index. */
    uint64_t next;    /* The index of the entry that would continue the usable log. */
    uint64_t term;    /* The highest term in the snapshot and in the usable log. */
    uint64_t end;     /* The offset after the last usable record of the segment that is being read. */
};

static int remove_numbered(const struct salvage *s, uint64_t number, const char *suffix)
{
    char name[NUMBERED_NAME_SIZE];
    disk_file_name(number, suffix, name);
    return disk_file_remove(s->dir_fd, name);
}

static int remove_damaged_snapshots(struct salvage *s)
{
    uint64_t *indexes;
    size_t count;
    struct snapshot *snapshot = NULL;
    int rc = disk_file_list(s->dir_fd, SNAPSHOT_SUFFIX, &indexes, &count);
    while (rc == 0 && snapshot == NULL && count-- > 0) {
        rc = snapshot_file_read(s->dir_fd, indexes[count], &snapshot);
        if (rc == OC_ECORRUPT)
            rc = remove_numbered(s, indexes[count], SNAPSHOT_SUFFIX);
    }
    if (snapshot != NULL) {
        s->covered = snapshot->index;
        s->term = snapshot->term;
    }
    snapshot_unref(snapshot);
    free(indexes);
    return rc;
}

static bool accept_record(void *ctx, const struct found_record *record)
{
    struct salvage *s = ctx;
    const uint64_t index = le64toh(record->header.index);
    if (record->header.type == SEGMENT_RECORD_END || (index > s->skipped && (index != s->next || !record->is_intact)))
        return false;
    s->next = max_u64(s->next, index + 1);
    s->term = max_u64(s->term, le64toh(record->header.term));
    s->end = record->end;
    return true;
}

/* Leaves one empty disk block after the last usable record, which is how a log normally ends. */
static int cut_segment(const struct salvage *s, uint64_t first)
{
    char name[NUMBERED_NAME_SIZE];
    disk_file_name(first, SEGMENT_SUFFIX, name);
    int fd = openat(s->dir_fd, name, O_WRONLY | O_CLOEXEC), rc = 0;
    if (fd < 0 || ftruncate(fd, (off_t)s->end) != 0 || ftruncate(fd, (off_t)s->end + DISK_BLOCK) != 0 || fsync(fd) != 0)
        rc = -errno;
    fd_close(&fd);
    return rc;
}

static int cut_log(struct salvage *s)
{
    uint64_t *firsts;
    size_t count, usable = 0;
    int rc = disk_file_list(s->dir_fd, SEGMENT_SUFFIX, &firsts, &count);
    s->skipped = s->covered;
    if (count > 0 && s->identity->version < IDENTITY_VERSION_RETENTION)
        s->skipped = min_u64(s->covered, firsts[0] - 1);
    s->next = s->skipped + 1;
    for (; rc == 0 && usable < count && firsts[usable] <= s->next; usable++) {
        s->end = 0;
        rc = records_read(s->dir_fd, firsts[usable], SEGMENT_SUFFIX, s->identity->salt, accept_record, s);
    }
    if (rc == 0 && usable > 0)
        rc = cut_segment(s, firsts[usable - 1]);
    for (size_t i = usable; rc == 0 && i < count; i++)
        rc = remove_numbered(s, firsts[i], SEGMENT_SUFFIX);
    free(firsts);
    return rc;
}

/* Recovery refuses a term that is older than the log, and a log that has lost a configuration which `end` names. */
static int reset_positions(const struct salvage *s)
{
    struct meta m = {.fd = -1};
    int rc = meta_create(s->dir_fd, END_FILE);
    if (rc == 0)
        rc = meta_create(s->dir_fd, META_FILE);
    if (rc == 0)
        rc = meta_open(&m, s->dir_fd, META_FILE);
    m.term = s->term;
    if (rc == 0)
        rc = meta_save(&m);
    meta_close(&m);
    return rc;
}

int salvage_copy(int dir_fd, const struct identity_file *identity)
{
    struct salvage s = {.dir_fd = dir_fd, .identity = identity};
    int rc = remove_damaged_snapshots(&s);
    if (rc == 0)
        rc = cut_log(&s);
    return rc != 0 ? rc : reset_positions(&s);
}
