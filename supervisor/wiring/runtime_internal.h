/* The state of the running supervisor, and the functions that the files of wiring/ call in each other. */
#ifndef OC_SUPERVISOR_WIRING_RUNTIME_INTERNAL_H
#define OC_SUPERVISOR_WIRING_RUNTIME_INTERNAL_H

#include "supervisor/conductor/conductor.h"
#include "supervisor/events/event_recorder.h"
#include "supervisor/listeners/admin_socket.h"
#include "supervisor/notify/leader_hook.h"
#include "supervisor/notify/systemd_notify.h"
#include "supervisor/process/certificate_files.h"
#include "supervisor/process/channel_broker.h"
#include "supervisor/process/child.h"
#include "supervisor/process/op_batcher.h"
#include "supervisor/process/op_node.h"
#include "supervisor/process/worker_channel.h"
#include "supervisor/process/worker_start.h"
#include "supervisor/reload/reload.h"
#include "supervisor/wiring/runtime.h"

/* The stages of the shutdown, in order. Each begins when the previous one has finished or timed out. rpcd stops after
 * op-node, because op-node still calls rpcd while stopping. Consensus stops last, because rpcd needs it to answer the
 * last commits. */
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
    struct options *opts; /* The settings in effect. Only a reload changes them. */
    struct output *out;
    struct loop *loop;
    struct service_manager service_manager;
    struct loop_source signal_source;
    struct loop_source stdout_source;
    int signal_fd;

    struct role_users users;
    struct workers workers;
    struct op_node op_node;
    struct op_batcher op_batcher;
    struct leader_hook leader_hook;
    struct child_hooks hooks, batcher_hooks;
    struct child children[CHILD_COUNT];         /* Indexed by CHILD_CONSENSUS to CHILD_NODE. */
    struct worker_channel channels[CHILD_NODE]; /* The workers' control channels, indexed like `children`. */
    /* The control socket and configuration file for the worker being spawned, or -1 outside a spawn. */
    int spawn_control_fd;
    int spawn_config_fd;

    struct certificate_files certificates;
    struct reload reload;
    struct admin_socket admin;
    struct broker broker;   /* Connects the workers to each other, and stores the fds of the listening ports. */
    const char *relay_host; /* The relay's listen address, or "" if there is no relay. */

    struct recorder *recorder; /* NULL if events are not recorded. */
    struct conductor *conductor;
    struct page_writer *page;
    struct page_supervisor status; /* The contents of the supervisor's shared page. */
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

/* Publishes rt->status on the supervisor's shared page (runtime.c). */
void runtime_publish(struct runtime *rt, uint64_t now_ns);

/* Creates the sockets, the event loop, the shared page and rt->conductor (setup.c). Returns 0, or a negative code with
 * a message in `error`. */
int setup_make(struct runtime *rt, const struct config_file *config, char *error, size_t error_size);
/* Frees what setup_make created, even if setup_make failed partway. */
void setup_free(struct runtime *rt);

/* Initializes the state of the workers and op-node, without starting them. The children_ functions are in
 * children.c. */
void children_init(struct runtime *rt);
/* Copies the reloadable options, such as op-node's stop timeout, into the children's state. */
void children_apply_options(struct runtime *rt);
void children_start_workers(struct runtime *rt);
/* Requests the first start of the managed op-node once healthd and rpcd are running. */
void children_start_node_when_due(struct runtime *rt);
/* Executes the requests for op-batcher, and tells the conductor when its process has ended. */
void children_tick_batcher(struct runtime *rt, uint64_t now_ns);
/* Reaps each worker or guardian that has exited, and then any orphaned descendants (see children_sweep_orphans). */
void children_check_exits(struct runtime *rt, uint64_t now_ns);
/* Reaps the orphans that have exited. Orphans are descendants that were reparented to the supervisor when their parent
 * died. If op-node's guardian was killed, also kills the orphans that still run. */
void children_sweep_orphans(struct runtime *rt);

/* Fills *ret with the callbacks through which the decision logic in supervisor/conductor acts (conductor_io.c). */
void conductor_io_fill(struct runtime *rt, struct conductor_io *ret);

/* Begins the shutdown (shutdown_sequence.c). `why` is the reason, which is logged as a failure unless `exit_code` is 0.
 */
void stop_processes_begin(struct runtime *rt, uint64_t now_ns, int exit_code, const char *why);
/* Skips the wait of the current shutdown stage, after the operator has repeated the stop signal. */
void stop_processes_skip_wait(struct runtime *rt, uint64_t now_ns);
void stop_processes_advance(struct runtime *rt, uint64_t now_ns);
uint64_t stop_processes_deadline(const struct runtime *rt);

#endif
