/* The storage directory as a start finds it. The input is a list of files: what it is, its index, its contents. Of each
 * block of 4 KiB, only the first bytes are given. Files that the input lacks are those of a server that has never run.
 */
#include "consensus/disk/disk_file.h"
#include "consensus/disk/storage_internal.h"
#include "tests/fuzz/member.h"
#include "tests/fuzz/storage_input.h"
#include "tests/fuzz/target.h"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

enum { BLOCKS_MAX = 64, SELF = 77 };

static char path[] = "/dev/shm/op-conductor-fuzz-XXXXXX";
static int dir = -1;

static void clean(void)
{
    DIR *d = opendir(path);
    for (struct dirent *e; (e = readdir(d)) != NULL;)
        if (e->d_name[0] != '.')
            (void)unlinkat(dir, e->d_name, 0);
    closedir(d);
}

static void end(void)
{
    clean();
    (void)rmdir(path);
}

static void open_directory(void)
{
    if (mkdtemp(path) == NULL)
        abort();
    dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir < 0)
        abort();
    (void)atexit(end);
}

static void write_file(const char *name, const void *data, size_t len)
{
    int fd = openat(dir, name, O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC, 0600);
    if (fd < 0 || write(fd, data, len) != (ssize_t)len)
        abort();
    (void)close(fd);
}

/* A file of whole blocks, at least `least` of them. */
static void write_blocks(const char *name, struct input part, size_t least)
{
    static uint8_t all[BLOCKS_MAX * DISK_BLOCK];
    size_t blocks = 0;
    memset(all, 0, sizeof all);
    for (; part.at < part.end && blocks < BLOCKS_MAX; blocks++) {
        size_t n = (size_t)(part.end - part.at);
        n = n < STORAGE_GIVEN_BYTES ? n : STORAGE_GIVEN_BYTES;
        memcpy(all + blocks * DISK_BLOCK, part.at, n);
        part.at += n;
    }
    write_file(name, all, (blocks > least ? blocks : least) * DISK_BLOCK);
}

static void take_file(struct input *in)
{
    char name[NUMBERED_NAME_SIZE];
    const uint8_t what = take_byte(in), index = take_byte(in);
    struct input part = take_part(in, SIZE_MAX);
    switch (what % STORAGE_FILE_KINDS) {
    case STORAGE_META:
        write_blocks(META_FILE, part, 4);
        break;
    case STORAGE_END:
        write_blocks(END_FILE, part, 4);
        break;
    case STORAGE_IDENTITY:
        write_file(IDENTITY_FILE, part.at, (size_t)(part.end - part.at));
        break;
    case STORAGE_TRUNCATE:
        write_file(SEGMENT_TRUNCATE_FILE, part.at, (size_t)(part.end - part.at));
        break;
    case STORAGE_SNAPSHOT:
        disk_file_name(index, SNAPSHOT_SUFFIX, name);
        write_file(name, part.at, (size_t)(part.end - part.at));
        break;
    case STORAGE_LOG:
    case STORAGE_CUT_LOG:
        disk_file_name(index, SEGMENT_SUFFIX, name);
        write_blocks(name, part, what % STORAGE_FILE_KINDS == STORAGE_LOG ? SEGMENT_MIN_BYTES / DISK_BLOCK : 0);
    }
}

/* A server starts with what recovery accepts, and can write on. */
static void go_on(struct storage *s, const struct driver_recovered *recovered)
{
    const struct driver_options options = {.self_id = SELF,
                                           .self_address = "a@host:1",
                                           .election_timeout_ms = 300,
                                           .snapshot_threshold = 1000,
                                           .snapshot_threshold_bytes = 1 << 20,
                                           .trailing_entries = 4,
                                           .trailing_bytes = 1 << 20};
    const uint64_t next = recovered->first_index + recovered->entry_count;
    struct member_world w = {.now_ms = 1000};
    member_start(&w, &options, recovered);
    if (!w.has_failed) {
        struct entry *e = entry_new(ENTRY_COMMAND, recovered->term + 1, 10);
        memset(entry_payload(e), 1, entry_len(e));
        int rc = segments_append(&s->segments, next, e);
        if (rc != 0)
            fail("the log cannot go on", next, (uint64_t)-rc);
        entry_unref(e);
    }
    member_end(&w);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct identity_file identity = {.id = {.uuid = {1}, .name = "a"},
                                           .has_log = size > 0 && (data[0] & 1) != 0,
                                           .version = size > 0 && (data[0] & 2) != 0 ? IDENTITY_VERSION_RETENTION
                                                                                     : IDENTITY_VERSION_FIRST};
    const struct storage_options options = {.dir = path, .name = "a", .segment_bytes = SEGMENT_MIN_BYTES};
    struct input in = {data, data + size};
    struct driver_recovered recovered;
    struct storage *s;
    char text[STORAGE_TEXT_SIZE];
    if (dir < 0)
        open_directory();
    clean();
    if (identity_file_write(&identity, dir) != 0 || meta_create(dir, META_FILE) != 0 || meta_create(dir, END_FILE) != 0)
        abort();
    (void)take_byte(&in);
    while (in.at < in.end)
        take_file(&in);
    if (storage_open(&options, &s, text) != 0)
        return 0;
    if (storage_recover(s, &recovered, text) == 0)
        go_on(s, &recovered);
    storage_close(s);
    return 0;
}
