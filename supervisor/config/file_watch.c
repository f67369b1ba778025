#include "supervisor/config/file_watch.h"

#include <stddef.h>
#include <sys/stat.h>

#define CHECK_PERIOD_NS (UINT64_C(2) * 1000000000)

/* Returns a hash of the files' metadata, which changes when any file is replaced, written, or given another owner or
 * mode. */
static uint64_t stamp(const char *const paths[])
{
    uint64_t sum = 0;
    for (; *paths != NULL; paths++) {
        struct stat st = {.st_size = 0};
        (void)stat(*paths, &st);
        const uint64_t parts[] = {(uint64_t)st.st_ino,          (uint64_t)st.st_size, (uint64_t)st.st_mtim.tv_sec,
                                  (uint64_t)st.st_mtim.tv_nsec, (uint64_t)st.st_uid,  (uint64_t)st.st_mode};
        for (unsigned j = 0; j < sizeof parts / sizeof parts[0]; j++)
            sum = (sum ^ parts[j]) * UINT64_C(0x100000001b3);
    }
    return sum;
}

bool file_watch_has_changed(struct file_watch *w, const char *const paths[], uint64_t now_ns)
{
    if (now_ns < w->next_check_ns)
        return false;
    const uint64_t before = w->seen_stamp;
    w->next_check_ns = now_ns + CHECK_PERIOD_NS;
    w->seen_stamp = stamp(paths);
    return w->seen_stamp == before && w->seen_stamp != w->read_stamp;
}

void file_watch_note_read(struct file_watch *w, const char *const paths[])
{
    w->read_stamp = w->seen_stamp = stamp(paths);
}
