/* Finds and signals the descendants of this process, which must be a subreaper (orphans.h).
 *
 * The children of another user's process are hidden, unless this process has CAP_SYS_PTRACE. They are found when their
 * parent has exited, because they then become children of this process. */
#ifndef OC_SUPERVISOR_PROCESS_PROCESS_TREE_H
#define OC_SUPERVISOR_PROCESS_PROCESS_TREE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define PID_LIST_MAX 1024

struct pid_list {
    unsigned count;
    pid_t pids[PID_LIST_MAX];
};

void process_tree_list_children(struct pid_list *ret);

struct process_tree {
    pid_t root;     /* the process that was started, and the number of its group */
    bool has_root;  /* it has not been reaped */
    bool has_group; /* the group has members, so its number cannot belong to another one */
    /* The stop that is under way: */
    int signal;
    struct pid_list known; /* all processes at its beginning */
    struct pid_list told;  /* those that have got the signal */
    uint64_t written_ns;   /* when a pipe between two of them last had a writer */
    uint64_t resume_ns;    /* until then, the known processes are suspended; 0: they are not */
};

/* Together, these deliver the signal once to every process. Call the second one often, until the tree is gone. */
void process_tree_begin_stop(struct process_tree *t, int signal, uint64_t now_ns);
void process_tree_continue_stop(struct process_tree *t, uint64_t now_ns);
/* Sends SIGKILL to every process that can be found now. */
void process_tree_kill(struct process_tree *t);

#endif
