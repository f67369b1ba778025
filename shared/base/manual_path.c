#include "shared/base/manual_path.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static char found[MANUAL_DIR_SIZE] = MANUAL_DIR;

void manual_locate(void)
{
    /* Each row removes the last components of the executable's path, and appends a directory. */
    static const struct {
        unsigned up;
        const char *below;
    } places[] = {
        {2, "share/doc/op-conductor"},           /* PREFIX/bin/PROGRAM */
        {2, "files/usr/share/doc/op-conductor"}, /* ARCHIVE/libexec/ld.so (packaging/archive/launch.c) */
        {2, "packaging/pages"},                  /* BUILD/bin/PROGRAM */
        {3, "share/doc/op-conductor"},           /* PREFIX/libexec/op-conductor/WORKER */
    };
    char self[PATH_MAX] = "", dir[MANUAL_DIR_SIZE];
    if (readlink("/proc/self/exe", self, sizeof self - 1) < 0)
        return;
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        const char *end = self + strlen(self);
        for (unsigned up = 0; up < places[i].up && end != NULL; up++)
            end = memrchr(self, '/', (size_t)(end - self));
        if (end == NULL ||
            snprintf(dir, sizeof dir, "%.*s/%s/", (int)(end - self), self, places[i].below) >= (int)sizeof dir)
            continue;
        if (access(dir, F_OK) == 0) {
            snprintf(found, sizeof found, "%s", dir);
            return;
        }
    }
}

const char *manual_resolve(const char *text, char *ret, size_t size)
{
    const char *rest = text;
    size_t used = 0;
    for (const char *at = text; used < size && (at = strstr(at, MANUAL_DIR)) != NULL; at += strlen(MANUAL_DIR)) {
        /* The path in an archive ends with MANUAL_DIR, so a text that was resolved before must not match again. */
        if (at > text && at[-1] != ' ')
            continue;
        used += (size_t)snprintf(ret + used, size - used, "%.*s%s", (int)(at - rest), rest, found);
        rest = at + strlen(MANUAL_DIR);
    }
    if (used < size)
        snprintf(ret + used, size - used, "%s", rest);
    return ret;
}
