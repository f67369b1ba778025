/* The whole consensus worker: the state of each feature (commits, rewinds, membership changes and so on), the struct
 * core that they share, and the event loop that drives them. Only the files of wiring/ include this
 * header. They pass each feature the core and the feature's own struct. */
#ifndef OC_CONSENSUS_WIRING_NODE_H
#define OC_CONSENSUS_WIRING_NODE_H

#include "consensus/backfill/backfill.h"
#include "consensus/calls/calls.h"
#include "consensus/certificates/load_certificates.h"
#include "consensus/commit/commit_payload.h"
#include "consensus/commit/feed_replicas.h"
#include "consensus/core/core.h"
#include "consensus/election/silent_supervisor.h"
#include "consensus/export/export_payloads.h"
#include "consensus/formation/formation.h"
#include "consensus/formation/manual_bootstrap.h"
#include "consensus/halt/halt_and_drain_orders.h"
#include "consensus/halt/halt_superseded.h"
#include "consensus/membership/member_changes.h"
#include "consensus/rewind/rewind.h"
#include "consensus/rules/disk_fill.h"
#include "consensus/rules/log_lag.h"
#include "consensus/transfer/last_block.h"
#include "consensus/transfer/transfer_leadership.h"
#include "consensus/wiring/publish_status.h"
#include "shared/worker/worker.h"

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

struct channels;

struct node {
    struct core core;

    /* The state of each feature, which only that feature's folder writes. node_wire connects these structs to each
     * other before the loop starts. */
    struct commits commits;
    struct replica_feed replica_feed;
    struct rewind rewind;
    struct member_changes member_changes;
    struct transfer transfer;
    struct last_blocks last_blocks;
    struct halt_state halts;
    struct superseded_state superseded;
    struct shadow shadow;
    struct backfill backfill;
    struct exports exports;
    struct formation formation;
    struct calls calls;
    struct manual_bootstrap bootstrap;
    struct loaded_certificates certificates;
    struct silent_supervisor silent_supervisor;

    /* Written by event_loop.c. */
    struct worker worker;
    struct channels *channels;
    uv_loop_t loop;
    uv_timer_t timer; /* Fires at the earliest deadline. */
    uv_prepare_t prepare;
    uint64_t preallocate_at_ms; /* When to allocate the buffer for the next large entry, or 0 if none is needed. */
    int exit_code;

    /* Written by node_start.c. */
    uv_poll_t *disk_poll;
    bool is_started;

    /* Written by node_callbacks.c. */
    uint64_t rejection_logged_ms; /* When rejected data from a peer was last logged, or 0. */
    uint64_t mismatches_total;    /* Applied entries that were invalid or left the state machine inconsistent. */

    /* Written by node_schedule.c. */
    enum other_cluster other_cluster; /* Whether this node's peers belonged to another cluster at the last check. */
    bool is_contested;                /* The condition of VETO_OTHER_CLUSTER held at that check. */

    /* Written by status_report.c. */
    struct commit_times commit_times;
    uint64_t commit_index_before_leading;
    struct disk_fill disk_fill;

    /* Written by publish_status.c. */
    struct publisher publisher;
};

/* ---- the process (event_loop.c) ---- */

/* Takes ownership of the descriptors inherited from the supervisor, and runs until told to exit. Returns the exit
 * code. */
int node_run(void);

/* ---- opening and closing the log (node_start.c) ---- */

/* Handles MSG_START: opens the storage, listens for peers, starts Raft from the recovered log, and tells the supervisor
 * that the worker has started. On failure the worker exits. */
void node_start(struct node *n);
/* Restarts Raft on a server without a log, with `m` as the first configuration. On failure the worker exits. */
void node_form_cluster(struct node *n, const struct membership *m);
/* Closes the Raft driver and the storage, if they are open. */
void node_close_log(struct node *n);

/* The remaining functions use neither the event loop nor sockets, so the conductor simulator runs them too. */

/* ---- callbacks (node_wiring.c, node_callbacks.c) ---- */

/* Completes `io` with the node and its shared page, makes it n->core.io, and gives each feature its pointers to the
 * other features that it uses. Call it before any other function that takes `n`. */
void node_wire(struct node *n, struct core_io io);
struct driver_io node_driver_io(struct node *n);
struct peers_events node_peers_events(struct node *n);

/* ---- status reports (status_report.c) ---- */

/* Handles this node's status report from the supervisor: adds the fields that consensus owns, sends the report to the
 * peers, and acts on it. */
void node_on_status_report(struct node *n, const struct msg_status_report *report);

/* ---- one loop iteration (node_schedule.c) ---- */

/* Passes a finished or failed disk write to Raft. Takes ownership of event->snapshot. */
void node_on_disk_event(struct node *n, const struct storage_event *event);
/* Runs the timers of Raft, of requests that wait for a log entry, and of membership changes, leadership transfers and
 * exports. Call it at node_deadline_ms. An earlier call is harmless. */
void node_tick(struct node *n);
uint64_t node_deadline_ms(const struct node *n);
/* Fetches missing retained payloads, publishes what has changed, and keeps the shared page fresh. Call it before the
 * loop sleeps. */
void node_publish_changes(struct node *n);

#endif
