#include "consensus/offline/offline.h"

#include "consensus/disk/identity_file.h"
#include "consensus/head/payload_window.h"
#include "shared/base/err.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

int offline_fail(const char *path, const char *what, int rc)
{
    fprintf(stderr, "%s: %s: %s\n", path, what, err_text(rc));
    return EXIT_NOT_DONE;
}

int offline_check_directory(const char *dir)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/" IDENTITY_FILE, dir);
    if (access(path, F_OK) == 0)
        return EXIT_DONE;
    fprintf(stderr,
            "%s is not the storage directory of a server (%s: %s): use the one below --raft.storage.dir that has "
            "the server's name\n",
            dir, IDENTITY_FILE, err_text(-errno));
    return EXIT_USAGE;
}

int offline_open(const char *dir, struct offline_storage *ret)
{
    char text[STORAGE_TEXT_SIZE];
    const struct storage_options options = {.dir = dir, .is_too_new = window_is_too_new};
    const struct driver_recovered *found = &ret->found;
    *ret = (struct offline_storage){0};
    int code = offline_check_directory(dir);
    if (code != EXIT_DONE)
        return code;
    int rc = storage_open(&options, &ret->storage, text);
    if (rc == 0)
        rc = storage_recover(ret->storage, &ret->found, text);
    if (rc != 0 || *text != '\0')
        fprintf(stderr, "%s\n", *text != '\0' ? text : err_text(rc));
    if (found->entry_count > 0) {
        ret->last_index = found->first_index + found->entry_count - 1;
        ret->last_term = entry_term(found->entries[found->entry_count - 1]);
    } else if (found->snapshot != NULL) {
        ret->last_index = found->snapshot->index;
        ret->last_term = found->snapshot->term;
    }
    return rc == 0 ? EXIT_DONE : EXIT_NOT_DONE;
}

void offline_close(struct offline_storage *s)
{
    for (unsigned i = 0; i < s->found.entry_count; i++)
        entry_unref(s->found.entries[i]);
    snapshot_unref(s->found.snapshot);
    storage_close(s->storage);
}
