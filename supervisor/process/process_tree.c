#include "supervisor/process/process_tree.h"

#include "shared/base/fd.h"
#include "shared/base/time_limits.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* How long a signalled process is given to forward the signal to its children. A process that reads op-node's output
 * from a pipe, such as tee, is given the same time to finish after the writer has exited. */
#define FORWARD_NS (500 * MS_NS)

/* ---- finding processes ---- */

static void add_children_of_thread(const char *tasks, long thread, pid_t parent, struct process_list *list)
{
    char path[96], text[PROCESS_LIST_MAX * 8];
    snprintf(path, sizeof path, "%s/%ld/children", tasks, thread);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd >= 0 ? read(fd, text, sizeof text - 1) : 0;
    fd_close(&fd);
    /* The kernel writes a blank after each pid. Drop a final pid without one, because it was truncated and would name
     * another process. */
    while (n > 0 && text[n - 1] != ' ')
        n--;
    text[n > 0 ? n : 0] = '\0';
    for (char *at = text; list->count < PROCESS_LIST_MAX;) {
        const long pid = strtol(at, &at, 10);
        if (pid <= 0)
            return;
        list->processes[list->count++] = (struct tree_process){.pid = (pid_t)pid, .parent = parent};
    }
}

static void add_children(pid_t parent, struct process_list *list)
{
    char tasks[32];
    snprintf(tasks, sizeof tasks, "/proc/%d/task", (int)parent);
    DIR *threads = opendir(tasks);
    if (threads == NULL)
        return;
    for (const struct dirent *thread; (thread = readdir(threads)) != NULL;)
        if (thread->d_name[0] != '.')
            add_children_of_thread(tasks, strtol(thread->d_name, NULL, 10), parent, list);
    (void)closedir(threads);
}

/* Lists the direct children of this process. If /proc belongs to another PID namespace, /proc/self/task has no entry
 * for getpid(), and the list is empty. That is intended, because the pids in that /proc would name other processes
 * here. */
void process_tree_list_children(struct process_list *ret)
{
    ret->count = 0;
    add_children_of_thread("/proc/self/task", getpid(), getpid(), ret);
}

/* Calls stat on a link in /proc/PID, such as "fd/0". Returns whether the call succeeded. */
static bool inspect(pid_t pid, const char *name, struct stat *ret)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    return stat(path, ret) == 0;
}

static bool may_inspect(pid_t pid)
{
    return inspect(pid, "exe", &(struct stat){0});
}

static void list_descendants(struct process_list *ret)
{
    process_tree_list_children(ret);
    for (unsigned i = 0; i < ret->count; i++)
        if (may_inspect(ret->processes[i].pid))
            add_children(ret->processes[i].pid, ret);
}

static struct tree_process *find(struct process_list *list, pid_t pid)
{
    for (unsigned i = 0; i < list->count; i++)
        if (list->processes[i].pid == pid)
            return &list->processes[i];
    return NULL;
}

/* ---- inspecting processes ---- */

static bool writes_to(pid_t pid, const char *fd_name, const struct stat *pipe)
{
    struct stat output;
    return inspect(pid, fd_name, &output) && output.st_dev == pipe->st_dev && output.st_ino == pipe->st_ino;
}

/* Returns whether process `pid` reads from a pipe that another descendant writes to, or wrote to within FORWARD_NS.
 * Such a reader must not be stopped yet. With `op-node | tee`, op-node would die of SIGPIPE during its shutdown if tee
 * exited first. After op-node has exited, tee needs a moment to copy the last lines. */
static bool is_still_reading(struct process_tree *t, pid_t pid, const struct process_list *all, uint64_t now_ns)
{
    struct stat input;
    if (!inspect(pid, "fd/0", &input) || !S_ISFIFO(input.st_mode))
        return false;
    for (const struct tree_process *p = all->processes; p < all->processes + all->count; p++)
        if (writes_to(p->pid, "fd/1", &input) || writes_to(p->pid, "fd/2", &input))
            t->pipe_writer_seen_ns = now_ns;
    return now_ns < t->pipe_writer_seen_ns + FORWARD_NS;
}

static bool was_resumed(pid_t pid)
{
    char path[32], text[128] = "";
    snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    (void)!read(fd, text, sizeof text - 1);
    fd_close(&fd);
    const char *name_end = strrchr(text, ')');
    return name_end != NULL && (name_end[2] == 'R' || name_end[2] == 'S');
}

/* Returns whether the parent of the suspended process `child` is handling the stop signal itself, so that `child` must
 * not be signalled from here. There are two signs:
 *
 * * The parent has started a new program since the stop began. It is a script that runs a trap, and will stop `child`
 *   when it is ready.
 * * `child` is running again. A wrapper such as `timeout` has forwarded the signal together with SIGCONT.
 */
static bool is_handled_by_parent(struct process_tree *t, const struct tree_process *child,
                                 const struct process_list *all)
{
    for (const struct tree_process *p = all->processes; p < all->processes + all->count; p++)
        if (p->parent == child->parent && find(&t->known, p->pid) == NULL)
            return true;
    return was_resumed(child->pid);
}

/* ---- signals ---- */

static void signal_group(struct process_tree *t, int signal)
{
    if (t->has_group && kill(-t->root, signal) < 0 && errno == ESRCH && !t->has_root)
        t->has_group = false;
}

static void resume(struct tree_process *p)
{
    (void)kill(p->pid, SIGCONT);
    p->state = PROCESS_RUNNING;
}

static void signal_process(const struct process_tree *t, struct tree_process *p, uint64_t now_ns)
{
    (void)kill(p->pid, t->signal);
    resume(p);
    p->state = PROCESS_SIGNALLED;
    p->signalled_ns = now_ns;
}

/* Signals the root, which is the command that the guardian started, after suspending all other descendants. If a parent
 * forwards the signal to a suspended child, the signal stays pending and merges with the one that this module sends
 * later. The child thus receives it only once. */
void process_tree_begin_stop(struct process_tree *t, int signal, uint64_t now_ns)
{
    t->signal = signal;
    list_descendants(&t->known);
    /* If /proc is unavailable, the list is empty. Add the root command, whose pid is known without /proc. */
    if (t->has_root && find(&t->known, t->root) == NULL && t->known.count < PROCESS_LIST_MAX)
        t->known.processes[t->known.count++] = (struct tree_process){.pid = t->root};
    for (struct tree_process *p = t->known.processes; p < t->known.processes + t->known.count; p++) {
        if (p->pid == t->root || is_still_reading(t, p->pid, &t->known, now_ns))
            continue;
        (void)kill(p->pid, SIGSTOP);
        p->state = PROCESS_SUSPENDED;
    }
    struct tree_process *root = t->has_root ? find(&t->known, t->root) : NULL;
    if (root != NULL)
        signal_process(t, root, now_ns);
    /* If the root is a bash start script, it ignores SIGQUIT instead of forwarding it. If /proc also hides the script's
     * children, only a signal to the whole process group can reach op-node. */
    const bool needs_group_signal = signal == SIGQUIT && root != NULL && !may_inspect(t->root);
    t->group_signal_ns = needs_group_signal ? now_ns + FORWARD_NS : 0;
}

/* Advances the stop of one descendant. An orphan that has become a child of this process is signalled now, unless it is
 * still reading from a pipe. A suspended process waits until its parent has had FORWARD_NS to forward the signal. It is
 * then signalled, or merely resumed if the parent was not signalled or handles the stop itself. `current` is the
 * process's entry in `all`, the current list of descendants. */
static void advance(struct process_tree *t, const struct tree_process *current, const struct process_list *all,
                    uint64_t now_ns)
{
    const bool is_adopted = current->parent == getpid();
    struct tree_process *p = find(&t->known, current->pid);
    if (p == NULL && is_adopted && t->known.count < PROCESS_LIST_MAX) {
        p = &t->known.processes[t->known.count++];
        *p = *current;
    }
    if (p == NULL || p->state == PROCESS_SIGNALLED)
        return;
    if (is_adopted) {
        if (p->state == PROCESS_SUSPENDED || !is_still_reading(t, p->pid, all, now_ns))
            signal_process(t, p, now_ns);
        return;
    }
    const struct tree_process *parent = find(&t->known, current->parent);
    if (p->state != PROCESS_SUSPENDED || (parent != NULL && parent->state == PROCESS_SUSPENDED))
        return;
    const bool is_parent_signalled = parent != NULL && parent->state == PROCESS_SIGNALLED;
    if (is_parent_signalled && now_ns < parent->signalled_ns + FORWARD_NS)
        return;
    if (is_parent_signalled && !is_handled_by_parent(t, current, all))
        signal_process(t, p, now_ns);
    else
        resume(p);
}

void process_tree_continue_stop(struct process_tree *t, uint64_t now_ns)
{
    struct process_list all;
    signal_group(t, 0); /* Signal 0 only checks whether the process group still exists. */
    if (t->has_root && t->group_signal_ns != 0 && now_ns >= t->group_signal_ns) {
        t->group_signal_ns = 0;
        signal_group(t, t->signal);
        signal_group(t, SIGCONT);
    }
    list_descendants(&all);
    for (unsigned i = 0; i < all.count; i++)
        advance(t, &all.processes[i], &all, now_ns);
}

void process_tree_kill(struct process_tree *t)
{
    struct process_list all;
    signal_group(t, SIGKILL);
    list_descendants(&all);
    for (unsigned i = 0; i < all.count; i++)
        (void)kill(all.processes[i].pid, SIGKILL);
}
