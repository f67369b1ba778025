/* See power_cut.h. */
#include "power_cut.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { FILES_MAX = 256 };

struct synced_file {
    ino_t inode;
    int fd; /* kept open, so that no other file gets this inode */
    uint8_t *data;
    size_t len;
};

struct synced_name {
    char name[NAME_MAX + 1];
    ino_t inode;
};

static struct {
    pthread_mutex_t mutex; /* the disk has a thread of its own */
    char dir[PATH_MAX];
    struct synced_file files[FILES_MAX];
    struct synced_name names[FILES_MAX];
    unsigned file_count, name_count;
    unsigned syncs_left;
    bool is_parent_synced;
} book = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static void require(bool is_so)
{
    if (!is_so)
        abort();
}

static bool is_watched(int fd)
{
    char link[64], path[PATH_MAX];
    size_t len = strlen(book.dir);
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t n = readlink(link, path, sizeof path - 1);
    path[n > 0 ? n : 0] = '\0';
    return len > 0 && strncmp(path, book.dir, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

static struct synced_file *find_file(ino_t inode)
{
    for (unsigned i = 0; i < book.file_count; i++)
        if (book.files[i].inode == inode)
            return &book.files[i];
    return NULL;
}

static struct synced_file *file_of(int fd, ino_t inode)
{
    struct synced_file *f = find_file(inode);
    if (f == NULL) {
        require(book.file_count < FILES_MAX);
        f = &book.files[book.file_count++];
        *f = (struct synced_file){.inode = inode, .fd = dup(fd)};
    }
    return f;
}

static void resize(struct synced_file *f, size_t len)
{
    f->data = realloc(f->data, len + 1);
    require(f->data != NULL);
    if (len > f->len)
        memset(f->data + f->len, 0, len - f->len);
    f->len = len;
}

static void note_written(int fd, const void *data, size_t len, size_t offset)
{
    struct stat st;
    require(fstat(fd, &st) == 0);
    struct synced_file *f = file_of(fd, st.st_ino);
    resize(f, offset + len > f->len ? offset + len : f->len);
    memcpy(f->data + offset, data, len);
}

static void note_file_synced(int fd, const struct stat *st)
{
    struct synced_file *f = file_of(fd, st->st_ino);
    char link[64];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    int again = open(link, O_RDONLY | O_CLOEXEC); /* fd may be for writing only, or want aligned memory */
    resize(f, (size_t)st->st_size);
    require(again >= 0 && pread(again, f->data, f->len, 0) == (ssize_t)f->len);
    close(again);
}

static void note_directory_synced(void)
{
    struct dirent *entry;
    DIR *dir = opendir(book.dir);
    require(dir != NULL);
    book.name_count = 0;
    while ((entry = readdir(dir)) != NULL) {
        if (entry->d_type != DT_REG)
            continue;
        require(book.name_count < FILES_MAX);
        struct synced_name *n = &book.names[book.name_count++];
        snprintf(n->name, sizeof n->name, "%s", entry->d_name);
        n->inode = entry->d_ino;
    }
    closedir(dir);
}

static bool is_parent(const struct stat *st)
{
    char path[PATH_MAX + 4];
    struct stat parent;
    snprintf(path, sizeof path, "%s/..", book.dir);
    return stat(path, &parent) == 0 && parent.st_dev == st->st_dev && parent.st_ino == st->st_ino;
}

static bool sync_fails(void)
{
    if (book.syncs_left == 0) {
        errno = EIO;
        return true;
    }
    book.syncs_left--;
    return false;
}

/* ---- in the place of the C library's ---- */

ssize_t pwrite(int fd, const void *data, size_t len, off_t offset)
{
    ssize_t n = syscall(SYS_pwrite64, fd, data, len, offset);
    pthread_mutex_lock(&book.mutex);
    if (n > 0 && (fcntl(fd, F_GETFL) & O_DSYNC) != 0 && is_watched(fd)) {
        if (sync_fails())
            n = -1;
        else
            note_written(fd, data, (size_t)n, (size_t)offset);
    }
    pthread_mutex_unlock(&book.mutex);
    return n;
}

/* Waits for no disk. */
int fsync(int fd)
{
    struct stat st;
    int rc = 0;
    require(fstat(fd, &st) == 0);
    pthread_mutex_lock(&book.mutex);
    if (is_parent(&st)) {
        book.is_parent_synced = true;
    } else if (is_watched(fd)) {
        if (sync_fails())
            rc = -1;
        else if (S_ISDIR(st.st_mode))
            note_directory_synced();
        else
            note_file_synced(fd, &st);
    }
    pthread_mutex_unlock(&book.mutex);
    return rc;
}

/* ---- the test's side ---- */

void power_cut_watch(const char *dir)
{
    pthread_mutex_lock(&book.mutex);
    snprintf(book.dir, sizeof book.dir, "%s", dir);
    book.syncs_left = UINT_MAX;
    book.is_parent_synced = false;
    pthread_mutex_unlock(&book.mutex);
}

void power_cut_fail_syncs_after(unsigned count)
{
    pthread_mutex_lock(&book.mutex);
    book.syncs_left = count;
    pthread_mutex_unlock(&book.mutex);
}

static void empty(const char *dir)
{
    struct dirent *entry;
    DIR *listing = opendir(dir);
    require(listing != NULL);
    while ((entry = readdir(listing)) != NULL)
        if (entry->d_type == DT_REG)
            require(unlinkat(dirfd(listing), entry->d_name, 0) == 0);
    closedir(listing);
}

void power_cut_copy_to(const char *dir)
{
    char path[PATH_MAX + NAME_MAX + 2];
    empty(dir);
    pthread_mutex_lock(&book.mutex);
    for (unsigned i = 0; book.is_parent_synced && i < book.name_count; i++) {
        const struct synced_file *f = find_file(book.names[i].inode);
        snprintf(path, sizeof path, "%s/%s", dir, book.names[i].name);
        FILE *out = fopen(path, "w");
        require(out != NULL && (f == NULL || fwrite(f->data, 1, f->len, out) == f->len) && fclose(out) == 0);
    }
    pthread_mutex_unlock(&book.mutex);
}

void power_cut_end(void)
{
    pthread_mutex_lock(&book.mutex);
    for (unsigned i = 0; i < book.file_count; i++) {
        close(book.files[i].fd);
        free(book.files[i].data);
    }
    book.file_count = book.name_count = 0;
    book.dir[0] = '\0';
    pthread_mutex_unlock(&book.mutex);
}
