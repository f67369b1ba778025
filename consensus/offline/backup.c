#include "consensus/offline/backup.h"

#include "consensus/disk/disk_file.h"
#include "consensus/disk/identity_file.h"
#include "consensus/offline/offline.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define PARTIAL_SUFFIX ".partial"
#define CHUNK_BYTES ((size_t)1 << 20)

struct copy {
    const char *from;
    char to[PATH_MAX - sizeof PARTIAL_SUFFIX];
    char partial[PATH_MAX]; /* The copy's path until it is complete and verified. */
    int from_fd, lock_fd, partial_fd, parent_fd;
    bool is_restore, is_dry_run;
    int (*inspect)(const char *copy); /* If set, this function replaces the verification of the copy. */
    struct identity_file identity;
};

/* ---- Operations on each file ---- */

typedef int (*file_fn)(const struct copy *c, const char *name);

/* Calls `fn` for each file in the directory, except those whose name begins with a dot. The first error ends the loop,
 * and is printed with the file's name and `what`. */
static int for_each_file(const struct copy *c, int dir_fd, file_fn fn, const char *what)
{
    struct dirent **names;
    int count = scandirat(dir_fd, ".", &names, NULL, NULL), code = EXIT_DONE;
    if (count < 0)
        return offline_fail(c->from, what, -errno);
    for (int i = 0; i < count; i++) {
        const char *name = names[i]->d_name;
        int rc = code == EXIT_DONE && name[0] != '.' ? fn(c, name) : 0;
        if (rc != 0)
            code = offline_fail(name, what, rc);
        free(names[i]);
    }
    free(names);
    return code;
}

/* Copies a file, leaving holes for zeros, because most of a log segment is empty. Storage recovery allocates the space
 * again. */
static int copy_bytes(int in, int out)
{
    static uint8_t chunk[CHUNK_BYTES];
    for (off_t offset = 0;;) {
        ssize_t n = read(in, chunk, sizeof chunk);
        if (n < 0)
            return -errno;
        if (n == 0)
            return ftruncate(out, offset) != 0 || fsync(out) != 0 ? -errno : 0;
        int rc = disk_file_is_zero(chunk, (size_t)n) ? 0 : disk_file_write_at(out, chunk, (size_t)n, (uint64_t)offset);
        if (rc != 0)
            return rc;
        offset += n;
    }
}

static int copy_file(const struct copy *c, const char *name)
{
    if (strcmp(name, STORAGE_LOCK_FILE) == 0 || strcmp(name, "lost+found") == 0 || disk_file_is_temporary(name))
        return 0;
    /* A dry run skips retained payloads, which can be gigabytes and which storage recovery does not need. */
    if (c->is_dry_run && strstr(name, RETAINED_SUFFIX) != NULL)
        return 0;
    /* O_NONBLOCK keeps the call from hanging if the file is a named pipe. */
    int in = openat(c->from_fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    int out = in < 0 ? -1 : openat(c->partial_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int rc = out < 0 ? -errno : copy_bytes(in, out);
    fd_close(&in);
    fd_close(&out);
    return rc;
}

static int set_file_owner(const struct copy *c, const char *name)
{
    struct stat owner;
    if (fstat(c->parent_fd, &owner) != 0 ||
        fchownat(c->partial_fd, name, owner.st_uid, owner.st_gid, AT_SYMLINK_NOFOLLOW) != 0)
        return -errno;
    return 0;
}

static int remove_file(const struct copy *c, const char *name)
{
    return unlinkat(c->partial_fd, name, 0) != 0 ? -errno : 0;
}

/* ---- The steps of a copy ---- */

static int open_source(struct copy *c)
{
    c->from_fd = open(c->from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (c->from_fd < 0)
        return offline_fail(c->from, "cannot open it", -errno);
    int code = offline_check_directory(c->from);
    if (code != EXIT_DONE)
        return code;
    /* A missing lock file means that no server uses the directory. The file is not created here, because the server
     * could not open a file that root owns. */
    c->lock_fd = openat(c->from_fd, STORAGE_LOCK_FILE, O_RDONLY | O_CLOEXEC);
    const bool has_no_lock_file = c->lock_fd < 0 && errno == ENOENT;
    const bool is_locked = c->lock_fd >= 0 && flock(c->lock_fd, LOCK_EX | LOCK_NB) == 0;
    if (!has_no_lock_file && !is_locked) {
        if (errno != EWOULDBLOCK)
            return offline_fail(c->from, "cannot lock it", -errno);
        fprintf(stderr, "%s is in use by another process: stop its op-conductor first\n", c->from);
        return EXIT_NOT_DONE;
    }
    int rc = identity_file_read(&c->identity, c->from_fd);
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
    c->parent_fd = open(dirname(parent), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (c->parent_fd < 0 || !create_partial(c))
        return offline_fail(
            c->partial, errno == EEXIST ? "it is left over from an interrupted copy: remove it" : "cannot create it",
            -errno);
    c->partial_fd = open(c->partial, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    if (c->partial_fd < 0)
        return offline_fail(c->partial, "cannot open it", -errno);
    return for_each_file(c, c->partial_fd, remove_file, "cannot remove it");
}

static int renew_identity(struct copy *c)
{
    int rc = getentropy(c->identity.id.uuid, sizeof c->identity.id.uuid) != 0 ? -errno : 0;
    if (rc == 0)
        rc = identity_file_write(&c->identity, c->partial_fd);
    return rc != 0 ? offline_fail(c->partial, IDENTITY_FILE, rc) : EXIT_DONE;
}

static int check_copy(const struct copy *c)
{
    struct offline_storage s;
    int code = offline_open(c->partial, &s);
    if (code == EXIT_DONE)
        printf("server %s, term %" PRIu64 ", log up to entry %" PRIu64 ": %s\n", c->identity.id.name, s.found.term,
               s.last_index, s.found.lost_tail_index == 0 ? "checked" : "the log tail is lost");
    else
        fprintf(stderr, "the copy of %s failed verification and was removed\n", c->from);
    if (code == EXIT_DONE && c->is_restore) {
        printf("If the cluster still has a quorum, a restore discards no block. If a new cluster is forced from this "
               "backup:\n");
        offline_print_cost(&s);
    }
    offline_close(&s);
    return code;
}

/* Renames the verified copy to its final path. If root runs a restore, this also sets the owner of the files. That is
 * not done earlier, because the verification may create files. */
static int finish_copy(const struct copy *c)
{
    bool has_new_owner = c->is_restore && geteuid() == 0;
    int code = has_new_owner ? for_each_file(c, c->partial_fd, set_file_owner, "cannot set the owner") : EXIT_DONE;
    if (code != EXIT_DONE)
        return code;
    int rc = has_new_owner ? set_file_owner(c, ".") : 0;
    if (rc == 0 && (fsync(c->partial_fd) != 0 || rename(c->partial, c->to) != 0))
        rc = -errno;
    return rc != 0 ? offline_fail(c->to, "cannot create it", rc) : EXIT_DONE;
}

static int make_copy(struct copy *c)
{
    int code = for_each_file(c, c->from_fd, copy_file, "cannot copy it");
    if (code == EXIT_DONE && c->is_restore)
        code = renew_identity(c);
    if (code == EXIT_DONE)
        code = c->inspect != NULL ? c->inspect(c->partial) : check_copy(c);
    if (code == EXIT_DONE && !c->is_dry_run)
        code = finish_copy(c);
    if (code == EXIT_DONE && !c->is_dry_run)
        return fsync(c->parent_fd) != 0 ? offline_fail(c->to, "cannot sync its directory", -errno) : EXIT_DONE;
    (void)for_each_file(c, c->partial_fd, remove_file, "cannot remove it");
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

int backup_make(const char *dir, const char *to)
{
    struct copy c = {.from = dir};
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

int backup_restore(const char *from, const char *dir, bool is_dry_run)
{
    struct copy c = {.from = from, .is_restore = true, .is_dry_run = is_dry_run};
    int code = run(&c, dir);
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
