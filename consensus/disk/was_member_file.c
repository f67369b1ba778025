#include "consensus/disk/was_member_file.h"

#include "shared/base/fd.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char TEXT[] =
    "This server has been a member of a cluster. With an empty storage directory, it waits to be added again\n"
    "and ignores --raft.bootstrap. To let it form a new cluster, delete this file too.\n";

void member_mark_path(const char *storage_dir, char ret_path[MEMBER_MARK_PATH_SIZE])
{
    snprintf(ret_path, MEMBER_MARK_PATH_SIZE, "%s%s", storage_dir, MEMBER_MARK_SUFFIX);
}

bool member_mark_exists(const char *storage_dir)
{
    char path[MEMBER_MARK_PATH_SIZE];
    member_mark_path(storage_dir, path);
    return access(path, F_OK) == 0;
}

static int sync_parent(char *path)
{
    char *slash = strrchr(path, '/');
    const char *parent = ".";
    if (slash != NULL) {
        *slash = '\0';
        parent = slash == path ? "/" : path;
    }
    int fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = fd < 0 || fsync(fd) < 0 ? -errno : 0;
    fd_close(&fd);
    return rc;
}

int member_mark_create(const char *storage_dir)
{
    char path[MEMBER_MARK_PATH_SIZE];
    member_mark_path(storage_dir, path);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd < 0)
        return errno == EEXIST ? 0 : -errno;
    /* Errors are ignored, because only the file's existence matters. On a full disk, the file stays empty. */
    (void)fd_write_all(fd, TEXT, sizeof TEXT - 1);
    (void)fsync(fd);
    fd_close(&fd);
    return sync_parent(path);
}
