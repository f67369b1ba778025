#include "supervisor/process/process_tree.h"

#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/base/time_limits.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LINK_SIZE 32
/* The time that the root has to pass its signal on, and the reader of a pipe to pass its input on. */
#define FORWARD_NS (500 * MS_NS)

static void add_children(pid_t parent, struct pid_list *list)
{
    char path[64], text[PID_LIST_MAX * 8];
    if (parent ==
        getpid()) /* this finds nothing if /proc belongs to another namespace, where pids mean other processes */
        snprintf(path, sizeof path, "/proc/self/task/%d/children", (int)parent);
    else
        snprintf(path, sizeof path, "/proc/%d/task/%d/children", (int)parent, (int)parent);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd >= 0 ? read(fd, text, sizeof text - 1) : 0;
    fd_close(&fd);
    /* A blank follows each pid. Drop a last one without it: it was cut off and would name another process. */
    while (n > 0 && text[n - 1] != ' ')
        n--;
    text[n > 0 ? n : 0] = '\0';
    for (char *at = text; list->count < PID_LIST_MAX;) {
        const long pid = strtol(at, &at, 10);
        if (pid <= 0)
            return;
        list->pids[list->count++] = (pid_t)pid;
    }
}

void process_tree_list_children(struct pid_list *ret)
{
    ret->count = 0;
    add_children(getpid(), ret);
}

/* Reads a link in /proc/PID, such as "fd/0". The text is empty if that is not allowed. */
static bool read_link(pid_t pid, const char *name, char ret[LINK_SIZE])
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    const ssize_t n = readlink(path, ret, LINK_SIZE - 1);
    ret[n > 0 ? n : 0] = '\0';
    return n > 0;
}

static bool may_inspect(pid_t pid)
{
    char program[LINK_SIZE];
    return read_link(pid, "exe", program);
}

static void list_descendants(struct pid_list *ret)
{
    process_tree_list_children(ret);
    for (unsigned i = 0; i < ret->count; i++)
        if (may_inspect(ret->pids[i]))
            add_children(ret->pids[i], ret);
}

static bool is_listed(const struct pid_list *list, pid_t pid)
{
    for (unsigned i = 0; i < list->count; i++)
        if (list->pids[i] == pid)
            return true;
    return false;
}

static bool is_written_by(const char *pipe, const struct pid_list *all)
{
    char output[LINK_SIZE];
    for (unsigned i = 0; i < all->count; i++)
        if ((read_link(all->pids[i], "fd/1", output) && strcmp(pipe, output) == 0) ||
            (read_link(all->pids[i], "fd/2", output) && strcmp(pipe, output) == 0))
            return true;
    return false;
}

/* With `op-node | tee`, tee must outlive op-node, which would otherwise die of SIGPIPE in the middle of its stop. It
 * then needs a moment for the last lines. */
static bool is_still_reading(struct process_tree *t, pid_t pid, const struct pid_list *all, uint64_t now_ns)
{
    char input[LINK_SIZE];
    if (!read_link(pid, "fd/0", input) || strncmp(input, "pipe:", strlen("pipe:")) != 0)
        return false;
    if (is_written_by(input, all))
        t->written_ns = now_ns;
    return now_ns < t->written_ns + FORWARD_NS;
}

static void signal_group(struct process_tree *t, int signal)
{
    if (t->has_group && kill(-t->root, signal) < 0 && errno == ESRCH && !t->has_root)
        t->has_group = false;
}

static void tell(struct process_tree *t, pid_t pid)
{
    if (t->told.count == PID_LIST_MAX || is_listed(&t->told, pid))
        return;
    t->told.pids[t->told.count++] = pid;
    (void)kill(pid, t->signal);
    (void)kill(pid, SIGCONT); /* a suspended process could not act on the signal */
}

/* A second SIGTERM cuts op-node's graceful stop short. A start script may pass its own on, or not, and we cannot know
 * which. So the other processes are suspended while the root gets its signal. If that is passed on, it stays pending
 * and merges with ours. */
void process_tree_begin_stop(struct process_tree *t, int signal, uint64_t now_ns)
{
    t->signal = signal;
    t->told.count = 0;
    t->resume_ns = now_ns + FORWARD_NS;
    list_descendants(&t->known);
    for (unsigned i = 0; i < t->known.count; i++)
        if (t->known.pids[i] != t->root && !is_still_reading(t, t->known.pids[i], &t->known, now_ns))
            (void)kill(t->known.pids[i], SIGSTOP);
    if (t->has_root)
        tell(t, t->root);
}

void process_tree_continue_stop(struct process_tree *t, uint64_t now_ns)
{
    struct pid_list children, all;
    signal_group(t, 0);
    if (t->has_root && now_ns < t->resume_ns)
        return;
    /* bash ignores SIGQUIT. If its children are hidden, only the group leads to op-node. */
    if (t->resume_ns != 0 && t->signal == SIGQUIT && t->has_root && !may_inspect(t->root)) {
        signal_group(t, SIGQUIT);
        signal_group(t, SIGCONT);
    }
    t->resume_ns = 0;
    process_tree_list_children(&children);
    list_descendants(&all);
    /* A process that was started later may be cleaning up for its parent. It is told only when that parent is gone. */
    for (unsigned i = 0; i < all.count; i++) {
        const pid_t pid = all.pids[i];
        if ((is_listed(&t->known, pid) || is_listed(&children, pid)) && !is_still_reading(t, pid, &all, now_ns))
            tell(t, pid);
    }
}

void process_tree_kill(struct process_tree *t)
{
    struct pid_list all;
    signal_group(t, SIGKILL);
    list_descendants(&all);
    for (unsigned i = 0; i < all.count; i++)
        (void)kill(all.pids[i], SIGKILL);
}
