/* Opens and closes the storage directory. Opening creates, locks and syncs the directory, and checks that it belongs to
 * this server. */
#include "consensus/disk/disk_file.h"
#include "consensus/disk/inode_file.h"
#include "consensus/disk/storage_internal.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/base/manual_path.h"
#include "shared/config/worker_config.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define GO_LOG_FILE "raft-log.db"

int storage_report(const struct storage *s, int rc, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(s->text, STORAGE_TEXT_SIZE, format, args);
    va_end(args);
    return rc;
}

int storage_report_too_new(const struct storage *s, const char *where, const char *format, ...)
{
    char what[STORAGE_TEXT_SIZE];
    va_list args;
    va_start(args, format);
    vsnprintf(what, sizeof what, format, args);
    va_end(args);
    return storage_report(s, OC_EVERSION,
                          "a later release has written this storage: keep it as it is, and install that release "
                          "again. %s: %s (in %s)",
                          where, what, s->dir);
}

/* Finds out whether the directory has a log or a snapshot. ret_foreign gets the name of an unrecognized file, or "" if
 * there is none. */
static int scan_directory(struct storage *s, bool *ret_has_data, char ret_foreign[256])
{
    struct dirent *entry;
    DIR *dir = opendir(s->dir);
    *ret_has_data = false;
    ret_foreign[0] = 0;
    if (dir == NULL)
        return -errno;
    while ((entry = readdir(dir)) != NULL) {
        const char *name = entry->d_name;
        if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || strcmp(name, STORAGE_LOCK_FILE) == 0 ||
            strcmp(name, IDENTITY_FILE) == 0 || strcmp(name, META_FILE) == 0 || strcmp(name, END_FILE) == 0 ||
            strcmp(name, INODE_FILE) == 0 || strcmp(name, "lost+found") == 0 || disk_file_is_temporary(name))
            continue;
        if (disk_file_number(name, SEGMENT_SUFFIX) != 0 || disk_file_number(name, SNAPSHOT_SUFFIX) != 0 ||
            strcmp(name, SEGMENT_TRUNCATE_FILE) == 0)
            *ret_has_data = true;
        else
            snprintf(ret_foreign, 256, "%s", name);
    }
    closedir(dir);
    return 0;
}

int storage_make_directory(const char *dir)
{
    char path[CONFIG_PATH_SIZE + SERVER_ID_SIZE];
    size_t len = strlen(dir);
    if (len >= sizeof path)
        return -ENAMETOOLONG;
    memcpy(path, dir, len + 1);
    for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (mkdir(path, 0755) != 0 && errno != EEXIST)
            return -errno;
        *slash = '/';
    }
    return mkdir(path, 0700) != 0 && errno != EEXIST ? -errno : 0;
}

static int lock_directory(struct storage *s)
{
    int rc = storage_make_directory(s->dir);
    if (rc < 0)
        return storage_report(s, rc, "cannot create %s: %s (create it, or set --raft.storage.dir to another path)",
                              s->dir, err_text(rc));
    s->dir_fd = open(s->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (s->dir_fd < 0)
        return storage_report(s, -errno, "cannot open %s: %m", s->dir);
    s->lock_fd = openat(s->dir_fd, STORAGE_LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (s->lock_fd < 0)
        return storage_report(s, -errno, "%s is not writable for this user: %m", s->dir);
    if (flock(s->lock_fd, LOCK_EX | LOCK_NB) != 0)
        return storage_report(
            s, -errno, "%s is in use by another process: stop it, or give each server its own directory", s->dir);
    return 0;
}

/* A missing file is no error here, because the code that reads the file knows what its absence means. */
static int sync_file(const struct storage *s, const char *name)
{
    const int rc = disk_file_sync(s->dir_fd, name);
    return rc == 0 || rc == -ENOENT ? 0 : storage_report(s, rc, "cannot sync %s/%s: %s", s->dir, name, err_text(rc));
}

/* Makes everything durable that this start will read. The previous process may have ended between a change and its
 * sync, because it was killed or the sync failed. This server would then repeat a vote that is not on disk, or append
 * to a segment whose name is not, and a power failure would remove what it has acknowledged. Snapshots and the other
 * files are synced before they get their names, so syncing the directory is enough for them. */
static int sync_directory(const struct storage *s)
{
    static const char *const NAMES[] = {META_FILE, END_FILE, "."};
    char name[NUMBERED_NAME_SIZE];
    uint64_t *firsts;
    size_t count;
    int rc = disk_file_list(s->dir_fd, SEGMENT_SUFFIX, &firsts, &count);
    if (rc != 0)
        return storage_report(s, rc, "cannot list %s: %s", s->dir, err_text(rc));
    for (size_t i = 0; rc == 0 && i < count; i++) {
        disk_file_name(firsts[i], SEGMENT_SUFFIX, name);
        rc = sync_file(s, name);
    }
    free(firsts);
    for (size_t i = 0; rc == 0 && i < sizeof NAMES / sizeof NAMES[0]; i++)
        rc = sync_file(s, NAMES[i]);
    /* The directory's own name may be new too. Errors are ignored, because the parent may be unreadable for this user,
     * or lie on a file system that has no fsync. */
    (void)disk_file_sync(s->dir_fd, "..");
    return rc;
}

/* Creates the `meta` file (term and vote) and the `end` file (last log position). Call this before writing the identity
 * file, because their absence from a directory with an identity counts as corruption. */
static int create_meta_files(struct storage *s)
{
    int rc = meta_create(s->dir_fd, META_FILE);
    return rc != 0 ? rc : meta_create(s->dir_fd, END_FILE);
}

/* Reads the identity file (storage ID, cluster ID and server name), or creates it if the directory is empty. */
static int open_identity(struct storage *s, const char *name, bool has_data, const char *foreign)
{
    int rc = identity_file_read(&s->identity, s->dir_fd);
    if (rc == -ENOENT) {
        if (faccessat(s->dir_fd, GO_LOG_FILE, F_OK, 0) == 0)
            return storage_report(s, OC_ECONFLICT,
                                  "%s is the storage of the Go op-conductor (" GO_LOG_FILE
                                  "), whose cluster needs these files for its quorum. "
                                  "To run beside it, with another --raft.storage.dir, follow %s",
                                  s->dir, MANUAL_TEXT(MANUAL_DIR "migrate.md"));
        if (has_data || foreign[0] != 0)
            return storage_report(s, OC_ECONFLICT,
                                  "%s contains files of another program (%s): move them away, or set "
                                  "--raft.storage.dir to another path",
                                  s->dir, foreign[0] != 0 ? foreign : "a log without an identity");
        rc = identity_file_make(&s->identity, name);
        if (rc == 0)
            rc = create_meta_files(s);
        if (rc == 0)
            rc = identity_file_write(&s->identity, s->dir_fd);
        return rc != 0 ? storage_report(s, rc, "cannot set up %s: %s", s->dir, err_text(rc)) : 0;
    }
    if (rc == OC_EVERSION)
        return storage_report_too_new(s, IDENTITY_FILE, "the format has version %u, and this release reads up to %d",
                                      s->identity.version, IDENTITY_VERSION);
    if (rc != 0)
        return storage_report(s, rc, "%s/%s: %s", s->dir, IDENTITY_FILE, err_text(rc));
    if (name != NULL && strcmp(s->identity.id.name, name) != 0)
        return storage_report(s, OC_ECONFLICT,
                              "%s belongs to server \"%s\", not \"%s\": give each server its own --raft.storage.dir",
                              s->dir, s->identity.id.name, name);
    if (s->identity.bootstrapping) {
        /* A bootstrap was interrupted, or storage_discard_cluster was called. Make the directory pristine again. */
        rc = disk_file_remove_old(s->dir_fd, SEGMENT_SUFFIX, 0);
        if (rc == 0)
            rc = disk_file_remove_old(s->dir_fd, SNAPSHOT_SUFFIX, 0);
        if (rc == 0)
            rc = disk_file_remove(s->dir_fd, INODE_FILE);
        if (rc == 0)
            rc = create_meta_files(s);
        s->identity.bootstrapping = s->identity.has_log = s->identity.id.fresh_bootstrap = false;
        memset(s->identity.id.cluster_id, 0, CLUSTER_ID_BYTES);
        if (rc == 0)
            rc = identity_file_write(&s->identity, s->dir_fd);
        if (rc != 0)
            return storage_report(s, rc, "cannot clear %s: %s", s->dir, err_text(rc));
    }
    return 0;
}

static int open_meta(struct storage *s, const char *name, const char *what, struct meta *m)
{
    int rc = meta_open(m, s->dir_fd, name);
    if (rc == -ENOENT)
        return storage_report(s, OC_ECORRUPT, "%s/%s (%s) is missing", s->dir, name, what);
    return rc != 0 ? storage_report(s, rc, "%s/%s (%s): %s", s->dir, name, what, err_text(rc)) : 0;
}

/* Raft does not need this file, so damage to it must not keep the only survivor from starting. */
static void read_former_members(struct storage *s)
{
    const int rc = former_members_read(s->dir_fd, s->identity.id.cluster_id, &s->former);
    if (rc != 0)
        LOG_WARN("Cannot read the list of former members, so this cluster does not look for them. Make sure that they "
                 "are stopped",
                 LOG_S("dir", s->dir), LOG_S("file", FORMER_MEMBERS_FILE), LOG_E(rc));
}

int storage_open(const struct storage_options *options, struct storage **ret_storage, char ret_text[STORAGE_TEXT_SIZE])
{
    bool has_data;
    char foreign[256];
    struct storage *s = calloc(1, sizeof *s);
    snprintf(ret_text, STORAGE_TEXT_SIZE, "%s", s == NULL ? err_text(-ENOMEM) : "");
    if (s == NULL)
        return -ENOMEM;
    s->text = ret_text;
    s->is_too_new = options->is_too_new;
    s->start_retention = options->start_retention;
    s->peek = options->peek;
    s->dir_fd = s->lock_fd = s->meta.fd = s->end.fd = -1;
    snprintf(s->dir, sizeof s->dir, "%s", options->dir);
    segments_init(&s->segments, -1, 0, SEGMENT_DEFAULT_BYTES);
    int rc = lock_directory(s);
    if (rc == 0) {
        rc = scan_directory(s, &has_data, foreign);
        if (rc != 0)
            storage_report(s, rc, "cannot use %s: %s", s->dir, err_text(rc));
    }
    if (rc == 0)
        rc = sync_directory(s);
    if (rc == 0)
        rc = open_identity(s, options->name, has_data, foreign);
    if (rc == 0)
        rc = open_meta(s, META_FILE, "term and vote", &s->meta);
    if (rc == 0)
        rc = storage_migrate(s);
    if (rc == 0)
        rc = open_meta(s, END_FILE, "last log position", &s->end);
    if (rc != 0) {
        storage_close(s);
        return rc;
    }
    read_former_members(s);
    uint64_t bytes = options->segment_bytes > 0 ? options->segment_bytes : SEGMENT_DEFAULT_BYTES;
    segments_init(&s->segments, s->dir_fd, s->identity.salt, bytes < SEGMENT_MIN_BYTES ? SEGMENT_MIN_BYTES : bytes);
    s->is_pristine = s->meta.term == 0 && !s->identity.has_log;
    *ret_storage = s;
    return 0;
}

bool storage_is_deleted(const struct storage *s)
{
    struct stat st;
    return fstat(s->meta.fd, &st) == 0 && st.st_nlink == 0;
}

int storage_set_aside(const struct storage *s)
{
    enum { ASIDE_MAX = 100 };
    char aside[sizeof s->dir + sizeof ".4294967295" STORAGE_ASIDE_SUFFIX];
    snprintf(aside, sizeof aside, "%s" STORAGE_ASIDE_SUFFIX, s->dir);
    /* rename() replaces only an empty directory, so no earlier storage is overwritten. */
    for (unsigned next = 2; rename(s->dir, aside) != 0; next++) {
        if ((errno != ENOTEMPTY && errno != EEXIST && errno != ENOTDIR) || next > ASIDE_MAX)
            return -errno;
        snprintf(aside, sizeof aside, "%s.%u" STORAGE_ASIDE_SUFFIX, s->dir, next);
    }
    return 0;
}

void storage_close(struct storage *s)
{
    if (s == NULL)
        return;
    disk_stop(s->disk);
    free(s->entries);
    segments_close(&s->segments);
    meta_close(&s->meta);
    meta_close(&s->end);
    fd_close(&s->lock_fd);
    fd_close(&s->dir_fd);
    free(s);
}
