/* Finds and signals the descendants of this process, which must be a subreaper (orphans.h). The guardian uses this
 * module to deliver a stop signal to op-node exactly once.
 *
 * Exactly once matters, because a second SIGTERM cuts op-node's graceful shutdown short. op-node may be the child of a
 * start script, and some scripts forward their signal while others do not. Signalling only the script could miss
 * op-node, and signalling every process could reach op-node twice. The signal therefore moves down the tree one level
 * at a time, starting at the root, which is the command that the guardian started:
 *
 * 1. All descendants except the root are suspended with SIGSTOP, and the root is signalled.
 * 2. Each signalled process has 500 ms to forward the signal. A signal for a suspended child stays pending.
 * 3. Its children are then signalled and resumed. The kernel merges this signal with a pending one, so each child
 *    receives one. If the parent is evidently handling the stop itself, as a shell that runs a trap does, its children
 *    are only resumed.
 * 4. A process whose parent has exited becomes a child of this process, and is signalled unless it already was.
 *
 * The reader of a pipeline, such as tee in `op-node | tee`, is neither suspended nor signalled while its writer lives,
 * because op-node would otherwise block or die of SIGPIPE during its shutdown.
 *
 * Descendants are found through /proc, which hides the children of another user's process unless this process has
 * CAP_SYS_PTRACE. Hidden processes are found by rule 4, once their parent has exited.
 */
#ifndef OC_SUPERVISOR_PROCESS_PROCESS_TREE_H
#define OC_SUPERVISOR_PROCESS_PROCESS_TREE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define PROCESS_LIST_MAX 1024

struct tree_process {
    pid_t pid, parent;
    enum {
        PROCESS_RUNNING, /* The process runs, and is signalled only after its parent has exited. */
        /* The process got SIGSTOP. It is later signalled and resumed, or only resumed if its parent is handling the
         * shutdown. */
        PROCESS_SUSPENDED,
        PROCESS_SIGNALLED,
    } state;
    uint64_t signalled_ns;
};

struct process_list {
    unsigned count;
    struct tree_process processes[PROCESS_LIST_MAX]; /* Parents precede their children. */
};

void process_tree_list_children(struct process_list *ret);

struct process_tree {
    pid_t root;     /* The pid of the managed command, which is also the ID of its process group. */
    bool has_root;  /* The root process has not been reaped yet. */
    bool has_group; /* The root's process group still has members, so its ID cannot have been reused. */
    /* The remaining fields describe the stop that is in progress. */
    int signal;
    /* The descendants that existed when the stop began, and the orphans that have become children of this process
     * since. */
    struct process_list known;
    uint64_t group_signal_ns;     /* When to signal the whole process group, or 0 for never. */
    uint64_t pipe_writer_seen_ns; /* When a descendant's input pipe was last seen to have a writer. */
};

/* These two functions deliver `signal` once to every descendant. After process_tree_begin_stop, call
 * process_tree_continue_stop every few milliseconds until no descendant is left. */
void process_tree_begin_stop(struct process_tree *t, int signal, uint64_t now_ns);
void process_tree_continue_stop(struct process_tree *t, uint64_t now_ns);
/* Sends SIGKILL to the root's process group and to every descendant that is visible now. */
void process_tree_kill(struct process_tree *t);

#endif
