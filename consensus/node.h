/* The consensus worker: its state, and one turn of its loop. Each request handler owns its part of the state. */
#ifndef OC_CONSENSUS_NODE_H
#define OC_CONSENSUS_NODE_H

#include "consensus/backfill/fetch_payloads.h"
#include "consensus/backfill/retained_payloads.h"
#include "consensus/backfill/serve_payloads.h"
#include "consensus/calls/calls.h"
#include "consensus/commit/commit_payload.h"
#include "consensus/disk/storage.h"
#include "consensus/export/export_payloads.h"
#include "consensus/formation/formation.h"
#include "consensus/halt/propose_orders.h"
#include "consensus/membership/member_changes.h"
#include "consensus/peers/peers.h"
#include "consensus/publish_status.h"
#include "consensus/raft/driver.h"
#include "consensus/rewind/move_head.h"
#include "consensus/rewind/update_advice.h"
#include "consensus/state/state_machine.h"
#include "consensus/transfer/last_block.h"
#include "consensus/transfer/transfer_leadership.h"
#include "shared/config/worker_config.h"
#include "shared/worker/worker.h"

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

struct channels;

struct node {
    uv_loop_t loop;
    struct worker worker;
    struct config_consensus config;
    uint64_t raft_id;
    char advertised[SERVER_ADDR_SIZE]; /* host:port */
    int64_t certificate_expires_s;     /* unix time; 0: no TLS */
    uint8_t certificates_digest[32];   /* SHA-256 of the files in use */
    struct storage *storage;
    struct state_machine *state;
    struct rewind rewind;
    struct driver *driver;
    struct peers *peers;
    struct commits commits;
    struct payload_export exports[EXPORTS_IN_FLIGHT_MAX];
    struct payload_read payload_reads[EXPORTS_IN_FLIGHT_MAX];
    struct retained_range retained;
    struct payload_fetch fetch;
    struct payload_requests payload_requests;
    struct log_wait adoption; /* of a head, requested by an operator */
    struct log_wait order_waits[ORDERS_IN_FLIGHT_MAX];
    struct pause_history pauses;
    struct member_changes members;
    struct calls calls;
    struct formation formation;
    struct last_block last_block;
    struct transfer transfer;
    struct prune_mark prune;
    struct log_wait *waits; /* all requests that wait for a log entry */
    struct advice_state recovery;
    struct publisher publisher;
    struct channels *channels;
    uv_timer_t timer; /* fires at the earliest deadline */
    uv_prepare_t prepare;
    uv_poll_t *disk_poll;
    uint64_t rejection_logged_ms; /* when a refused entry or snapshot was last logged; 0: never */
    uint64_t bootstrap_again_ms;  /* after giving up its cluster: when to form one again; 0: never */
    uint64_t preallocate_at_ms;   /* when to get the memory for the next large entry; 0: no need */
    uint64_t burst_began_ms;      /* see page_consensus.burst_ms */
    uint64_t head_changed_ms;     /* when the state machine last changed, or the start */
    struct block_id op_node_head; /* of this node's op-node */
    uint64_t op_node_highest_number,
        op_node_advanced_ms;     /* the highest block that it had, and when it got that; 0: from L1 */
    uint64_t startup_last_index; /* the last entry of the log at the start: entries up to it are no news */
    uint64_t rewinds_total, rewound_blocks_total, mismatches_total;
    bool is_started, is_exiting;
    bool has_logged_block;  /* also if it is not applied yet */
    bool is_initial_member; /* since its start, it has been a member of a cluster without blocks */
    bool is_dirty;          /* something changed: node_publish_changes must publish it */
    bool has_member_mark;   /* the file of was_member_file.h was written */
    bool is_stopped;        /* the conductor is stopped: no more changes of the membership */
    enum other_cluster other_cluster;
    int exit_code;
};

/* Takes over fds 3 and 4 and runs until the supervisor ends the worker. Returns the exit code. */
int node_run(void);

/* Handles START: opens the storage, listens, recovers, starts Raft, and sends READY. On failure the worker exits. */
void node_start(struct node *n);
/* Another cluster adds this server, whose own cluster does not count (node_cluster_is_established): gives up that
 * cluster and restarts without it. The claim may be false. So if no cluster adds this server, it forms its own again.
 */
void node_discard_cluster(struct node *n);
/* This server has no log yet: begins one with these members. On failure the worker exits. */
void node_form_cluster(struct node *n, const struct membership *m);
void node_exit(struct node *n, int code);

/* ---- one turn of the loop (node_state.c, without loop and sockets, so that simulations run it too) ---- */

/* Passes on a disk event. Takes over event->snapshot. */
void node_on_disk_event(struct node *n, const struct storage_event *event);
/* Takes the supervisor's report on this node: the peers get it, and it determines when this node asks for votes. */
void node_on_status_report(struct node *n, const struct msg_status_report *record);
/* Does what is due. Call it at node_deadline_ms; an early call costs little. */
void node_tick(struct node *n);
uint64_t node_deadline_ms(const struct node *n);
/* Call it before the loop sleeps: publishes what has changed, and keeps the status page fresh. */
void node_publish_changes(struct node *n);

/* Writes the proposal into the entry, with this node as the proposer, and proposes it. Returns as driver_propose, or
 * OC_EVERSION if its kind is above the cluster's level. */
int node_propose(struct node *n, struct entry *e, struct proposal *p, uint64_t *ret_index, uint64_t *ret_term);

/* The callbacks of Raft and of the peers (node_callbacks.c). */
struct driver_io node_driver_io(struct node *n);
struct peers_events node_peers_events(struct node *n);

/* ---- queries ---- */

/* The latest membership, maybe uncommitted. */
const struct membership *node_membership(const struct node *n);
/* Whether this server's cluster has a block or another member. If not, the cluster is not announced. So a server that
 * formed one by a needless --raft.bootstrap can still be added to the real one. */
bool node_cluster_is_established(const struct node *n);
bool node_has_blocks(const struct node *n);
/* The level that the cluster may use (level.h). Once the log has entries of a level, every member must know it. */
unsigned node_level(const struct node *n);
/* Gets a member's name, or "" if it is unknown. */
void node_server_name(const struct node *n, uint64_t id, char ret_name[SERVER_ID_SIZE]);
struct driver_view node_view(const struct node *n);
/* Returns 0 if this node leads and accepts requests, else OC_ETRANSFER or OC_ENOTLEADER. */
int node_check_leader(const struct node *n);

#endif
