/* What all features of the consensus worker (commit/, rewind/, halt/ and so on) share: the configuration, the handles
 * of the lower layers, and the means to propose entries, wait for them and reply. A feature includes this header and
 * the headers of other features. It never includes wiring/, which it calls only through struct core_io.
 *
 * Features read the fields of struct core directly, and change them only through the functions below. */
#ifndef OC_CONSENSUS_CORE_CORE_H
#define OC_CONSENSUS_CORE_CORE_H

#include "consensus/core/log_wait.h"
#include "consensus/disk/storage.h"
#include "consensus/peers/peers.h"
#include "consensus/raft/driver.h"
#include "consensus/state/state_machine.h"
#include "shared/base/min_max.h"
#include "shared/config/worker_config.h"
#include "shared/ipc/chan.h"
#include "shared/proto/head_run.h"

#include <stdbool.h>
#include <stdint.h>

/* Callbacks into the worker's main loop. Each is documented at its wrapper below, such as core_send_rpcd. */
struct core_io {
    void *ctx;
    void (*send_supervisor)(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd);
    void (*send_rpcd)(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd);
    bool (*has_rpcd)(void *ctx);
    void (*publish_page)(void *ctx);
    void (*exit)(void *ctx, int code);
};

struct core {
    struct core_io io;              /* Set by node_wire. */
    struct config_consensus config; /* Received at startup. Only core_apply_settings changes it later. */

    /* Written by node_start.c. The storage and the driver are replaced when formation/ restarts Raft. */
    uint64_t raft_id;
    char advertised[SERVER_ADDR_SIZE]; /* This server's consensus address, as host:port. */
    struct storage *storage;
    struct state_machine *state;
    struct driver *driver;
    struct peers *peers;
    uint64_t startup_last_index; /* The last index of the log that was recovered at startup. */

    /* Written by log_wait.c. */
    struct log_wait *waits; /* All requests that wait for a log entry, oldest first. */

    /* Written by core.c. */
    /* The head and the chain that the last such entries of the recovered log name, or all zeros. */
    struct block_id startup_head;
    struct chain_id startup_chain;
    uint64_t head_changed_ms;         /* When the consensus head last changed, or the time of startup. */
    uint64_t built_term, built_first; /* See struct page_consensus. */
    struct head_runs head_runs;
    uint64_t started_ms, block_time_ms;
    uint64_t burst_began_ms;            /* When the latest burst of closely spaced consensus head changes began. */
    uint64_t doubt_from_ms;             /* See core_set_doubt. It is 0 until that is first called. */
    bool has_logged_block;              /* The log has contained a block, applied or not. */
    bool was_member_before_first_block; /* At some time since startup, this server was in the cluster and had no block.
                                         */
    /* The conductor is paused. Its op-node may still sequence, for example for an old cluster that this one is
     * replacing. */
    bool is_paused;
    bool is_stopped; /* The conductor is stopped, so it starts no membership changes. */
    bool is_exiting; /* core_exit has been called. */
    bool is_dirty;   /* The state that this worker publishes for other processes is out of date. */
};

/* ---- queries ---- */

/* Whether another cluster may have continued the chain without this node's knowledge (rules/superseded.h). */
bool core_is_in_doubt(const struct core *core);
/* Returns the driver's view, except that a leader in doubt is not ready. */
struct driver_view core_view(const struct core *core);
/* Returns the newest configuration in the log, which may be uncommitted. */
const struct membership *core_membership(const struct core *core);
/* Whether this server's cluster has a block or a second member. Until then, the server does not announce its cluster ID
 * to peers. A server that was started with --raft.bootstrap by mistake can thus still be added to the real cluster. */
bool core_cluster_is_established(const struct core *core);
/* Whether this node has applied the log with which it started. */
static inline bool core_has_applied_stored_log(const struct core *core)
{
    const struct driver_view view = core_view(core);
    return view.applied_index >= min_u64(core->startup_last_index, view.last_index);
}
/* These return the number of the consensus head plus 1, or 0 if there is none, and the chain. A node applies nothing
 * after a restart until it has a leader, so until then they answer from the recovered log. */
uint64_t core_known_height(const struct core *core);
const struct chain_id *core_known_chain(const struct core *core);
/* Whether this server has a block, in the log or in the state machine. */
bool core_has_blocks(const struct core *core);
/* Returns the feature level that the cluster may use (feature_level.h): the lowest that a member announces, or the
 * level of the entries already applied if that is higher. */
unsigned core_level(const struct core *core);
/* Writes which member keeps the cluster below feature level `level`, and what to do about it. */
void core_explain_level(const struct core *core, unsigned level, char ret_text[TEXT_SIZE]);
/* Returns whether a member has announced --raft.replica, or the orders list it as a replica. Only a voter can give that
 * role up. A non-voter keeps it until its removal, so that a flag which was lost cannot lead to its promotion. */
bool core_is_replica(const struct core *core, uint64_t id);
/* Returns the newest orders in the log, committed or not. If they are not applied yet, the result points to
 * ret_scratch. */
const struct orders *core_find_newest_orders(const struct core *core, struct orders *ret_scratch);
/* Gets the name of the member with this Raft ID, or "" if there is none. */
void core_server_name(const struct core *core, uint64_t id, char ret_name[SERVER_ID_SIZE]);
/* Returns 0 if this node leads, OC_ETRANSFER if it leads but is transferring leadership, or OC_ENOTLEADER. */
int core_check_leader(const struct core *core);

/* ---- actions ---- */

/* Writes the proposal into the entry, with this node as the proposer, and appends the entry to the log, which owns it
 * on success. Returns the result of driver_propose, OC_EVERSION if the proposal needs a higher feature level, or
 * OC_ECONFLICT if it concerns the head while the chain is left to the Go op-conductor. */
int core_propose(struct core *core, struct entry *e, struct proposal *p, uint64_t *ret_index, uint64_t *ret_term);
int core_propose_orders(struct core *core, const struct orders *orders, uint64_t *ret_index, uint64_t *ret_term);
/* These two functions queue a message, or drop it if the channel is full or closed. `fd` is a descriptor to attach,
 * which the caller keeps, or -1. */
void core_send_supervisor(struct core *core, enum msg_type type, uint64_t request_id, const void *body, int fd);
void core_send_rpcd(struct core *core, enum msg_type type, uint64_t request_id, const void *body, int fd);
bool core_has_rpcd(const struct core *core);
/* Replies to an operator's request with MSG_MEMBER_RESULT. If `text` is NULL or empty, a failure gets the error code's
 * standard text. A success is published on the shared page first. */
void core_reply(struct core *core, uint64_t request_id, int rc, const char *text);
/* Rewrites this worker's shared page now, for a change that must be visible before the next message is sent. */
void core_publish_page(struct core *core);
/* Makes the worker exit after the current loop iteration. Only the first call's exit code counts. */
void core_exit(struct core *core, int code);

/* ---- updates ---- */

/* Makes the event loop publish the worker's state before it sleeps. */
void core_mark_dirty(struct core *core);
void core_clear_dirty(struct core *core);
/* Puts this node in doubt from a time on clock_boot_ms. A time in the future covers a freeze, after which a commit
 * may be handled before anything else has noticed the freeze. */
void core_set_doubt(struct core *core, uint64_t from_ms);
/* Applies a reloaded configuration. Only --raft.replace-voter-after can change without a restart of this worker. */
void core_apply_settings(struct core *core, const struct config_consensus *config);
/* Records the time at which an applied entry has changed the consensus head. */
void core_note_head_changed(struct core *core, uint64_t now_ms);
/* Adds the consensus head to `head_runs`, after the entry or snapshot with this index and term has set it. */
void core_note_head_source(struct core *core, enum head_source source, uint64_t index, uint64_t term);
/* Makes the consensus head count as having changed at `now_ms`. It is called at startup, and when a snapshot is
 * installed. */
void core_reset_head_time(struct core *core, uint64_t now_ms);
/* Records whether the log has ever contained a block. Call it for each entry that is recovered from the log or appended
 * to it. */
void core_note_logged_entry(struct core *core, struct entry *e);
/* Notes an entry of the recovered log, in the order of the log. */
void core_note_recovered_entry(struct core *core, struct entry *e);
/* Records whether this server is a member while it has no block yet. Call it with the newest Raft configuration
 * whenever the worker publishes its state. */
void core_note_membership(struct core *core, const struct membership *m);
/* Records whether the conductor is paused or stopped. Call it with each status report from this node's supervisor. */
void core_note_status_report(struct core *core, const struct msg_status_report *report);

#endif
