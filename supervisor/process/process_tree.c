#include "supervisor/process/process_tree.h"

#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/base/time_limits.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* The time that the root has to pass SIGTERM on. */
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

static void list_descendants(struct pid_list *ret)
{
    process_tree_list_children(ret);
    for (unsigned i = 0; i < ret->count; i++)
        add_children(ret->pids[i], ret);
}

void process_tree_signal(struct process_tree *t, int sig)
{
    struct pid_list all;
    if (t->has_group && kill(-t->root, sig) < 0 && errno == ESRCH && !t->has_root)
        t->has_group = false;
    list_descendants(&all);
    for (unsigned i = 0; i < all.count; i++)
        if (!t->has_group || getpgid(all.pids[i]) != t->root)
            (void)kill(all.pids[i], sig);
}

/* A suspended process could not act on SIGTERM. */
static void terminate(pid_t pid)
{
    (void)kill(pid, SIGTERM);
    (void)kill(pid, SIGCONT);
}

/* A second SIGTERM cuts op-node's graceful stop short. A start script may pass its own on, or not, and we cannot know
 * which. So the other processes are suspended while the root gets its signal. If it is passed on, it stays pending and
 * merges with ours. */
void process_tree_begin_stop(struct process_tree *t, uint64_t now_ns)
{
    list_descendants(&t->due);
    for (unsigned i = 0; i < t->due.count; i++)
        if (t->due.pids[i] != t->root)
            (void)kill(t->due.pids[i], SIGSTOP);
    t->resume_ns = now_ns + FORWARD_NS;
    if (t->has_root)
        terminate(t->root);
}

static bool is_listed(const struct pid_list *list, pid_t pid)
{
    for (unsigned i = 0; i < list->count; i++)
        if (list->pids[i] == pid)
            return true;
    return false;
}

void process_tree_continue_stop(struct process_tree *t, uint64_t now_ns)
{
    struct pid_list children;
    if (t->has_root && now_ns < t->resume_ns)
        return;
    for (unsigned i = 0; t->resume_ns != 0 && i < t->due.count; i++)
        if (t->due.pids[i] != t->root)
            terminate(t->due.pids[i]);
    t->resume_ns = 0;
    /* A process that was started later may be cleaning up for its parent. It is told only when that parent is gone. */
    process_tree_list_children(&children);
    for (unsigned i = 0; i < children.count && t->due.count < PID_LIST_MAX; i++) {
        if (is_listed(&t->due, children.pids[i]))
            continue;
        t->due.pids[t->due.count++] = children.pids[i];
        terminate(children.pids[i]);
    }
}
