/* Finds and signals the descendants of this process, which must be a subreaper (orphans.h).
 *
 * With ProtectProc=invisible, only its direct children are visible. The others are found when their parents have
 * exited, because they then become its children. */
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
    pid_t root;          /* the process that was started, and the number of its group */
    bool has_root;       /* it has not been reaped */
    bool has_group;      /* the group has members, so its number cannot belong to another one */
    struct pid_list due; /* the processes that have got SIGTERM, or get it at resume_ns */
    uint64_t resume_ns;  /* 0: none is suspended */
};

/* Sends `sig` to every process once. Signal 0 only notices whether the group is gone. */
void process_tree_signal(struct process_tree *t, int sig);
/* Together, these deliver one SIGTERM to every process. Call the second one often, until the tree is gone. */
void process_tree_begin_stop(struct process_tree *t, uint64_t now_ns);
void process_tree_continue_stop(struct process_tree *t, uint64_t now_ns);

#endif
