/* Shared by the files that make up the running supervisor. */
#ifndef OC_SUPERVISOR_RUNTIME_INTERNAL_H
#define OC_SUPERVISOR_RUNTIME_INTERNAL_H

#include "supervisor/admin_socket.h"
#include "supervisor/conductor/conductor.h"
#include "supervisor/event_recorder.h"
#include "supervisor/leader_hook.h"
#include "supervisor/process/certificate_files.h"
#include "supervisor/process/channel_broker.h"
#include "supervisor/process/child.h"
#include "supervisor/process/op_node.h"
#include "supervisor/process/worker_channel.h"
#include "supervisor/process/worker_start.h"
#include "supervisor/reload.h"
#include "supervisor/runtime.h"
#include "supervisor/service_manager.h"

/* The steps of an ordered stop. Each begins when the previous one has finished or run out of time. rpcd stops after
 * op-node, which still calls it while stopping. consensus stops last: rpcd needs it to answer the last commits. */
enum stop_stage {
    STOP_NOT_BEGUN,
    STOP_TRANSFER,
    STOP_NODE,
    STOP_RELAY,
    STOP_RPCD,
    STOP_HEALTHD,
    STOP_CONSENSUS,
    STOP_DONE,
};

struct runtime {
    struct options *opts; /* only a reload changes them */
    struct output *out;
    struct loop *loop;
    struct service_manager service_manager;
    struct loop_source signal_source;
    struct loop_source stdout_source;
    int signal_fd;

    struct role_users users;
    struct workers workers;
    struct op_node op_node;
    struct leader_hook leader_hook;
    struct child_hooks hooks;
    struct child children[CHILD_COUNT];         /* indexed by CHILD_CONSENSUS, … */
    struct worker_channel channels[CHILD_NODE]; /* same index */
    int spawn_control_fd;                       /* fds for the new process; -1 except during a spawn */
    int spawn_config_fd;

    struct certificate_files certificates;
    struct reload reload;
    struct admin_socket admin;
    struct broker broker;   /* also holds the fds of the ports */
    const char *relay_host; /* where the relay listens; "": there is none */

    struct recorder *recorder; /* NULL: events are not recorded */
    struct conductor *conductor;
    struct page_writer *page;
    struct page_supervisor status; /* what the page shows */
    struct page_histogram loop_times;
    bool status_changed;
    uint64_t published_ns;

    bool node_was_started;
    bool node_is_announced;
    bool has_reported_ready;
    bool must_kill_orphans;

    enum stop_stage stage;
    bool is_transfer_over;
    uint64_t transfer_deadline_ns;
    int exit_code;

    uint64_t reported_drops;
    uint64_t next_drop_report_ns;
};

/* runtime.c: publishes rt->status on the shared page. */
void runtime_publish(struct runtime *rt, uint64_t now_ns);

/* setup.c: creates what the supervisor needs. Returns 0, or a negative code with a message in `error`. */
int setup_make(struct runtime *rt, char *const envp[], char *error, size_t error_size);
/* Also works after a failed setup_make. */
void setup_free(struct runtime *rt);

/* children.c: starts the workers and op-node, and reacts when their state changes. */
void children_init(struct runtime *rt);
/* Passes on the options that a reload can change. */
void children_apply_options(struct runtime *rt);
void children_start_workers(struct runtime *rt);
/* Starts op-node as soon as healthd and rpcd run. */
void children_start_node_when_due(struct runtime *rt);
/* Reaps children that have ended. */
void children_check_exits(struct runtime *rt, uint64_t now_ns);
/* Reaps orphans of op-node, and kills them if op-node has ended. */
void children_sweep_orphans(struct runtime *rt);

/* reload.c: changes settings while everything runs. Call reload_tick in every turn of the loop. */
void reload_tick(struct runtime *rt, uint64_t now_ns);
/* Returns false if this conductor has no file that it could read again. */
bool reload_on_signal(struct runtime *rt);
void reload_on_request(struct runtime *rt, const struct chan_msg *msg);
void reload_on_result(struct runtime *rt, enum proc_role role, const struct chan_msg *msg, uint64_t now_ns);
void reload_on_rpcd_gone(struct runtime *rt, uint64_t now_ns);
void reload_free(struct runtime *rt);

/* conductor_io.c: the callbacks of the conductor. */
void conductor_io_fill(struct runtime *rt, struct conductor_io *ret);

/* stop_processes.c: the ordered stop. An exit code other than 0 means that `why` is a failure. */
void stop_processes_begin(struct runtime *rt, uint64_t now_ns, int exit_code, const char *why);
void stop_processes_skip_wait(struct runtime *rt, uint64_t now_ns);
void stop_processes_advance(struct runtime *rt, uint64_t now_ns);
uint64_t stop_processes_deadline(const struct runtime *rt);

#endif
