/* Finds and signals the descendants of this process, which must be a subreaper (orphans.h).
 *
 * The children of another user's process are hidden, unless this process has CAP_SYS_PTRACE. They are found when their
 * parent has exited, because they then become children of this process. */
#ifndef OC_SUPERVISOR_PROCESS_PROCESS_TREE_H
#define OC_SUPERVISOR_PROCESS_PROCESS_TREE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define PROCESS_LIST_MAX 1024

struct tree_process {
    pid_t pid, parent;
    enum {
        PROCESS_RUNNING,   /* it gets the signal when its parent has exited */
        PROCESS_SUSPENDED, /* it gets the signal unless its parent turns out to handle the stop */
        PROCESS_SIGNALLED,
    } state;
    uint64_t signalled_ns;
};

struct process_list {
    unsigned count;
    struct tree_process processes[PROCESS_LIST_MAX]; /* parents come before their children */
};

void process_tree_list_children(struct process_list *ret);

struct process_tree {
    pid_t root;     /* the process that was started, and the number of its group */
    bool has_root;  /* it has not been reaped */
    bool has_group; /* the group has members, so its number cannot belong to another one */
    /* The stop that is under way: */
    int signal;
    struct process_list known;    /* the processes at its beginning, and those that were adopted since */
    uint64_t group_signal_ns;     /* when the whole group gets the signal; 0: never */
    uint64_t pipe_writer_seen_ns; /* when a pipe between two processes last had a writer */
};

/* Together, these deliver the signal once to every process. Call the second one often, until the tree is gone. */
void process_tree_begin_stop(struct process_tree *t, int signal, uint64_t now_ns);
void process_tree_continue_stop(struct process_tree *t, uint64_t now_ns);
/* Sends SIGKILL to every process that can be found now. */
void process_tree_kill(struct process_tree *t);

#endif
