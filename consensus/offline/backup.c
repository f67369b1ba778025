#include "consensus/offline/backup.h"

#include "consensus/disk/event_file.h"
#include "consensus/disk/identity_file.h"
#include "consensus/disk/segment.h"
#include "consensus/offline/check_copy.h"
#include "consensus/offline/copy_storage.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/events/event_ring.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#define PARTIAL_SUFFIX ".partial"
/* How often a running server's storage is copied at most. A repetition copies only the log and the new files. */
#define ATTEMPTS_MAX 4
/* The free space that the retention cap leaves to the log (retention.h). */
#define LOG_RESERVE_BYTES (4 * SEGMENT_DEFAULT_BYTES)
#define BACKUP_NICE 10 /* The I/O priority follows this value. */

struct copy {
    const char *from;
    char to[PATH_MAX - sizeof PARTIAL_SUFFIX];
    char partial[PATH_MAX]; /* The copy's path until it is complete and verified. */
    int from_fd, lock_fd, partial_fd, parent_fd;
    bool is_backup, is_restore, is_dry_run, is_forced;
    int (*inspect)(const char *copy); /* If set, this function replaces the verification of the copy. */
    struct identity_file identity;
};

/* ---- Operations on each file ---- */

static int set_file_owner(void *ctx, int dir_fd, const char *name)
{
    const struct stat *owner = ctx;
    return fchownat(dir_fd, name, owner->st_uid, owner->st_gid, AT_SYMLINK_NOFOLLOW) != 0 ? -errno : 0;
}

static int remove_file(void *ctx, int dir_fd, const char *name)
{
    (void)ctx;
    return unlinkat(dir_fd, name, 0) != 0 ? -errno : 0;
}

/* ---- The steps of a copy ---- */

/* Returns 0, -EWOULDBLOCK if a server or another command uses the source, or another -errno. */
static int lock_source(struct copy *c)
{
    /* A missing lock file means that no server uses the directory. The file is not created here, because the server
     * could not open a file that root owns. */
    c->lock_fd = openat(c->from_fd, STORAGE_LOCK_FILE, O_RDONLY | O_CLOEXEC);
    if (c->lock_fd < 0)
        return errno == ENOENT ? 0 : -errno;
    return flock(c->lock_fd, LOCK_EX | LOCK_NB) != 0 ? -errno : 0;
}

static int open_source(struct copy *c)
{
    c->from_fd = open(c->from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (c->from_fd < 0)
        return offline_fail(c->from, "cannot open it", -errno);
    int code = offline_check_directory(c->from);
    if (code != EXIT_DONE)
        return code;
    /* A backup holds no lock, which would keep a server from starting, or its consensus worker from restarting. */
    int rc = c->is_backup ? 0 : lock_source(c);
    if (rc == -EWOULDBLOCK) {
        fprintf(stderr, "%s is in use by another process: stop its op-conductor first\n", c->from);
        return EXIT_NOT_DONE;
    }
    if (rc != 0)
        return offline_fail(c->from, "cannot lock it", rc);
    rc = identity_file_read(&c->identity, c->from_fd);
    if (rc != OC_EVERSION)
        return rc != 0 ? offline_fail(c->from, IDENTITY_FILE, rc) : EXIT_DONE;
    fprintf(stderr, "%s has version %u, and this release reads up to %d: use the later release that has written it\n",
            c->from, c->identity.version, IDENTITY_VERSION);
    return EXIT_NOT_DONE;
}

static int check_target(const struct copy *c)
{
    const char *slash = strrchr(c->to, '/'), *name = c->identity.id.name;
    struct stat st;
    if (c->is_restore && strcmp(slash != NULL ? slash + 1 : c->to, name) != 0) {
        fprintf(stderr, "this is a backup of server %s: restore it as DIR/%s, where DIR is --raft.storage.dir\n", name,
                name);
        return EXIT_USAGE;
    }
    if (c->is_dry_run || lstat(c->to, &st) != 0)
        return EXIT_DONE;
    if (c->is_restore)
        return rmdir(c->to) == 0 ? EXIT_DONE : offline_fail(c->to, "stop op-conductor and move it away first", -errno);
    fprintf(stderr, "%s exists already: choose another name\n", c->to);
    return EXIT_USAGE;
}

/* Creates the temporary directory for the copy, or returns false and sets errno. An existing directory is an error,
 * unless the copy is for backup_inspect. Such a copy lies inside the locked source directory, so an existing one can
 * only be left over from an interrupted run, and is reused. */
static bool create_partial(const struct copy *c)
{
    if (mkdir(c->partial, 0700) == 0)
        return true;
    return errno == EEXIST && c->inspect != NULL;
}

static int begin_copy(struct copy *c)
{
    char parent[sizeof c->to];
    memcpy(parent, c->to, sizeof parent);
    const char *directory = dirname(parent);
    c->parent_fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (c->parent_fd < 0)
        return offline_fail(directory, errno == ENOENT ? "create this directory first" : "cannot open it", -errno);
    if (!create_partial(c))
        return offline_fail(
            c->partial, errno == EEXIST ? "it is left over from an interrupted copy: remove it" : "cannot create it",
            -errno);
    c->partial_fd = open(c->partial, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    if (c->partial_fd < 0)
        return offline_fail(c->partial, "cannot open it", -errno);
    return copy_for_each_file(c->partial_fd, remove_file, NULL, "cannot remove it");
}

/* A running server evicts payloads once they take more space than is free beyond the log's reserve. A backup on its
 * file system must not cause that. */
static int check_room(struct copy *c)
{
    struct stat from, to;
    if (fstat(c->from_fd, &from) != 0 || fstat(c->partial_fd, &to) != 0)
        return offline_fail(c->partial, "cannot find its file system", -errno);
    const uint64_t needed = (2 * copy_measure_storage(c->from_fd).bytes) + LOG_RESERVE_BYTES;
    if (from.st_dev != to.st_dev || disk_file_free_bytes(c->partial_fd) >= needed)
        return EXIT_DONE;
    const bool is_running = lock_source(c) == -EWOULDBLOCK;
    fd_close(&c->lock_fd);
    if (!is_running)
        return EXIT_DONE;
    fprintf(stderr,
            "%s is on the file system of the running conductor, which would run short of space and evict payloads: "
            "choose another file system, or make sure that %" PRIu64 " MiB are free\n",
            c->to, (needed >> 20) + 1);
    return EXIT_NOT_DONE;
}

static int renew_identity(struct copy *c)
{
    int rc = identity_file_read(&c->identity, c->partial_fd);
    if (rc == 0 && getentropy(c->identity.id.uuid, sizeof c->identity.id.uuid) != 0)
        rc = -errno;
    if (rc == 0)
        rc = identity_file_write(&c->identity, c->partial_fd);
    return rc != 0 ? offline_fail(c->partial, IDENTITY_FILE, rc) : EXIT_DONE;
}

/* A server that joins another cluster gives up its log, so the copy could mix the files of two clusters. A pristine
 * server has no log to give up. */
static int check_same_cluster(const struct copy *c)
{
    struct identity_file now;
    const int rc = identity_file_read(&now, c->partial_fd);
    if (rc != 0)
        return offline_fail(c->partial, IDENTITY_FILE, rc);
    if (!c->identity.has_log || memcmp(now.id.cluster_id, c->identity.id.cluster_id, CLUSTER_ID_BYTES) == 0)
        return EXIT_DONE;
    fprintf(stderr, "%s has left its cluster during the copy: repeat the command\n", c->from);
    return EXIT_NOT_DONE;
}

/* Copies and checks until the copy is whole, or until a repetition cannot help (copy_storage.c). */
static int copy_and_check(struct copy *c, struct copy_check *check)
{
    for (unsigned attempt = 1;; attempt++) {
        const uint64_t changed_ns = copy_measure_storage(c->from_fd).changed_ns;
        int code = copy_storage(c->from_fd, c->partial_fd, !c->is_dry_run);
        if (code == EXIT_DONE)
            code = check_same_cluster(c);
        if (code == EXIT_DONE)
            code = copy_check_run(check);
        if (code != EXIT_DONE || copy_check_is_whole(check) || !c->is_backup || attempt == ATTEMPTS_MAX ||
            copy_measure_storage(c->from_fd).changed_ns == changed_ns)
            return code;
        if (attempt == 1)
            printf("The copy is not whole. It is repeated, in case the running conductor is the cause.\n");
        copy_check_close(check);
    }
}

/* Says what the operator can do about a copy that is not whole, and returns EXIT_DONE if the command may continue. */
static int accept_loss(const struct copy *c, const struct copy_check *check)
{
    if (c->is_restore && !check->is_usable) {
        fprintf(stderr, "No part of its log can be used, even with --force: use another backup.\n");
        return EXIT_NOT_DONE;
    }
    if (c->is_forced) {
        fprintf(stderr, "%s\n",
                c->is_backup ? "The copy is kept because of --force. Its restore will need --force too."
                             : "It is used because of --force.");
        return EXIT_DONE;
    }
    if (c->is_backup)
        fprintf(stderr,
                "No backup was made. A member that is new, or has found damage, fetches the missing payloads "
                "from the others: wait until conductorctl wait-ready succeeds on it, or back up another member. "
                "If doctor says that no member has them, or no better storage is left, add --force to keep the copy as "
                "it is.\n");
    else
        fprintf(stderr, "Nothing was restored. Use another backup, or add --force to restore this one without those "
                        "blocks. A running cluster sends them again. Otherwise only L1 or an execution client can "
                        "supply them.\n");
    return EXIT_NOT_DONE;
}

static int make_checked_copy(struct copy *c)
{
    /* A forced backup preserves a damaged log. Elsewhere the salvage shows which blocks the damage costs. */
    struct copy_check check = {.path = c->partial,
                               .dir_fd = c->partial_fd,
                               .retained_fd = c->is_dry_run ? c->from_fd : -1,
                               .may_salvage = c->is_restore || !c->is_forced};
    int code = copy_and_check(c, &check);
    if (code == EXIT_DONE)
        copy_check_print(&check, c->from);
    if (code == EXIT_DONE && !copy_check_is_whole(&check))
        code = accept_loss(c, &check);
    if (code == EXIT_DONE && c->is_restore) {
        printf("If the cluster still has a quorum, a restore discards no block. If a new cluster is forced from this "
               "backup:\n");
        offline_print_cost(&check.log);
    }
    copy_check_close(&check);
    return code;
}

static int make_inspected_copy(const struct copy *c)
{
    const int code = copy_storage(c->from_fd, c->partial_fd, false);
    return code == EXIT_DONE ? c->inspect(c->partial) : code;
}

/* Renames the verified copy to its final path. If root runs a restore, this also sets the owner of the files. That is
 * not done earlier, because the verification may create files. */
static int finish_copy(const struct copy *c)
{
    struct stat owner;
    if (c->is_restore && geteuid() == 0) {
        if (fstat(c->parent_fd, &owner) != 0 || set_file_owner(&owner, c->partial_fd, ".") != 0)
            return offline_fail(c->to, "cannot set the owner", -errno);
        const int code = copy_for_each_file(c->partial_fd, set_file_owner, &owner, "cannot set the owner");
        if (code != EXIT_DONE)
            return code;
    }
    if (fsync(c->partial_fd) != 0 || rename(c->partial, c->to) != 0)
        return offline_fail(c->to, "cannot create it", -errno);
    return EXIT_DONE;
}

static int make_copy(struct copy *c)
{
    int code = c->is_backup ? check_room(c) : EXIT_DONE;
    if (code == EXIT_DONE)
        code = c->inspect != NULL ? make_inspected_copy(c) : make_checked_copy(c);
    if (code == EXIT_DONE && c->is_restore)
        code = renew_identity(c);
    if (code == EXIT_DONE && !c->is_dry_run)
        code = finish_copy(c);
    if (code == EXIT_DONE && !c->is_dry_run)
        return fsync(c->parent_fd) != 0 ? offline_fail(c->to, "cannot sync its directory", -errno) : EXIT_DONE;
    (void)copy_for_each_file(c->partial_fd, remove_file, NULL, "cannot remove it");
    (void)rmdir(c->partial);
    return code;
}

static int run(struct copy *c, const char *to)
{
    size_t len = strlen(to);
    while (len > 1 && to[len - 1] == '/')
        len--;
    if (len == 0 || len >= CONFIG_PATH_SIZE - sizeof PARTIAL_SUFFIX)
        return offline_fail(to, "cannot create it", len == 0 ? -ENOENT : -ENAMETOOLONG);
    memcpy(c->to, to, len);
    snprintf(c->partial, sizeof c->partial, "%s" PARTIAL_SUFFIX, c->to);
    c->from_fd = c->lock_fd = c->partial_fd = c->parent_fd = -1;
    int code = open_source(c);
    if (code == EXIT_DONE)
        code = check_target(c);
    if (code == EXIT_DONE)
        code = begin_copy(c);
    if (code == EXIT_DONE)
        code = make_copy(c);
    fd_close(&c->from_fd);
    fd_close(&c->lock_fd);
    fd_close(&c->partial_fd);
    fd_close(&c->parent_fd);
    return code;
}

int backup_make(const char *dir, const char *to, bool is_forced)
{
    struct copy c = {.from = dir, .is_backup = true, .is_forced = is_forced};
    if (getpriority(PRIO_PROCESS, 0) < BACKUP_NICE)
        (void)setpriority(PRIO_PROCESS, 0, BACKUP_NICE);
    int code = run(&c, to);
    if (code == EXIT_DONE)
        printf("%s is a backup of %s\n", to, dir);
    return code;
}

int backup_inspect(const char *dir, int (*inspect)(const char *copy))
{
    char to[PATH_MAX];
    struct copy c = {.from = dir, .is_dry_run = true, .inspect = inspect};
    /* The copy goes inside `dir`, because the parent may be read-only. Its name begins with a dot, so it is not copied
     * itself. */
    snprintf(to, sizeof to, "%s/.dry-run", dir);
    return run(&c, to);
}

/* A machine without a history gets none here, because the conductor begins it with its first start. */
static void record_restore(const char *dir)
{
    char path[PATH_MAX];
    struct event_record r = event_record_make(RECORDED_MILESTONE, MILESTONE_ORDER, "");
    const char *slash = strrchr(dir, '/');
    snprintf(r.text, sizeof r.text, "%.128s was restored from a backup", slash != NULL ? slash + 1 : dir);
    offline_describe_caller(r.detail);
    snprintf(path, sizeof path, "%s" HISTORY_FILE_SUFFIX, dir);
    if (access(path, F_OK) != 0)
        return;
    snprintf(path, sizeof path, "%s" EVENT_FILE_SUFFIX, dir);
    if (access(path, F_OK) == 0)
        event_file_append(dir, &r);
}

int backup_restore(const char *from, const char *dir, bool is_dry_run, bool is_forced)
{
    struct copy c = {.from = from, .is_restore = true, .is_dry_run = is_dry_run, .is_forced = is_forced};
    int code = run(&c, dir);
    if (code == EXIT_DONE && !is_dry_run)
        record_restore(c.to);
    if (code == EXIT_DONE && is_dry_run)
        printf("This was a dry run: nothing was changed. A restore needs %s to be missing or empty. If it has files, "
               "move it aside and keep it, because it may have newer blocks than the backup.\n",
               c.to);
    else if (code == EXIT_DONE)
        printf("%s is restored. The server may have voted since the backup, so it must rejoin as a new member.\n"
               "If its cluster still has a quorum, start the server. The leader adds it again; with "
               "--raft.auto-rejoin=false, run conductorctl add-voter on the leader, or add-nonvoter for a standby or "
               "replica.\n"
               "If the whole cluster is lost, run conductorctl force-new-cluster %s. The log then lacks the blocks "
               "committed after the backup.\n",
               c.to, c.to);
    return code;
}
