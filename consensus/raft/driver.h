/* The Raft driver: wraps the Raft library ("the core") and adds our own rules. It does no I/O and reads no clock: disk,
 * network and state machine are callbacks in struct driver_io, and the time is an argument. So the simulator runs the
 * production code. Not thread-safe.
 */
#ifndef OC_CONSENSUS_RAFT_DRIVER_H
#define OC_CONSENSUS_RAFT_DRIVER_H

#include "consensus/entries/entry.h"
#include "consensus/entries/snapshot.h"
#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stdint.h>

/* ---- messages between drivers ---- */

enum wire_kind {
    WIRE_REQUEST_VOTE = 1,
    WIRE_VOTE_RESULT,
    WIRE_APPEND, /* at most one entry: the core mishandles a CHANGE that is not the first one */
    WIRE_APPEND_RESULT,
    WIRE_INSTALL_SNAPSHOT,
    WIRE_TIMEOUT_NOW, /* with last_log_index 0, which matches no voter's log: the sender has ceased to lead */
};

struct wire_msg {
    enum wire_kind kind;
    uint64_t term;
    union {
        struct {
            uint64_t candidate_id, last_log_index, last_log_term;
            uint8_t disrupt_leader, pre_vote;
        } request_vote;
        struct {
            uint8_t granted, pre_vote;
            uint32_t features;
            uint16_t capacity;
        } vote_result;
        struct {
            uint64_t prev_log_index, prev_log_term;
            union {
                uint64_t leader_commit;
                uint64_t round_trip_ms; /* in a lease request */
            };
            struct entry *entry;      /* NULL: a heartbeat. driver_io.send borrows it, driver_receive takes it over. */
            uint32_t is_leader_ready; /* in a lease request */
        } append;
        struct {
            uint64_t rejected, last_log_index;
            uint64_t grant_ms, has_other_grant; /* in a lease grant */
            uint32_t features;
            uint16_t capacity;
        } append_result;
        struct {
            struct snapshot *snapshot; /* driver_io.send borrows it, driver_receive takes it over */
            uint64_t conf_index;
        } install;
        struct {
            uint64_t last_log_index, last_log_term;
            uint8_t by_operator; /* an operator chose this target */
        } timeout_now;
    };
    uint8_t version; /* of the library's message */
};

/* Releases the message's entry or snapshot, and clears the message. */
void wire_msg_clear(struct wire_msg *m);

/* No log reaches this index. A message with such an index requests, grants or releases the leader lease (lease.c). */
#define LEASE_INDEX_BASE (UINT64_C(1) << 61)
bool wire_msg_is_lease(const struct wire_msg *m);

/* ---- callbacks. They must not call the driver, except for driver_limit_log, driver_note_vote_written and those
 * under "state" below. ---- */

struct driver_io {
    void *ctx;
    /* Term and vote must be durable when this returns. A negative code stops the driver for good. */
    int (*save_term_vote)(void *ctx, uint64_t term, uint64_t voted_for);
    /* Queues an entry for writing. driver_entries_durable reports that it is written. Takes its own reference. */
    void (*append)(void *ctx, uint64_t index, struct entry *e);
    /* Queues the removal of from_index and everything after it. Pending appends of these entries must no longer be
     * reported as durable. */
    void (*truncate)(void *ctx, uint64_t from_index);
    /* Queues the write of a snapshot, and then the removal of log entries below keep_from (of the whole log if
     * `install` is set). driver_snapshot_durable reports success. driver_snapshot_failed reports failure, only without
     * `install`. Takes its own reference. */
    void (*save_snapshot)(void *ctx, struct snapshot *s, uint64_t keep_from, bool install);
    /* Sends the message, or drops it if the peer is not connected or its queue is full. */
    void (*send)(void *ctx, uint64_t peer_id, const struct wire_msg *msg);
    /* Gives the state machine every committed entry of every type, in order. A negative code stops the driver, so that
     * no snapshot claims that the entry was applied. */
    int (*apply)(void *ctx, uint64_t index, uint64_t term, struct entry *e);
    /* Replaces the state with the snapshot's. A negative code stops the driver. */
    int (*restore)(void *ctx, const struct snapshot *s);
    /* Adds the present state to an empty snapshot. A negative code: no snapshot this time. */
    int (*take_snapshot)(void *ctx, struct snapshot *s);
    /* Something in driver_view changed: term, state, leader, membership or readiness. Also called when the
     * lease is given up, before any peer learns of that. */
    void (*changed)(void *ctx);
    /* The driver stopped for good. Called once; `why` is for the log. */
    void (*failed)(void *ctx, int rc, const char *why);
    /* Whether the state machine can use a command or a snapshot from another member. Called before anything is stored.
     * If the code is negative, the driver drops the message. */
    int (*check_command)(void *ctx, struct entry *command);
    int (*check_snapshot)(void *ctx, const struct snapshot *s);
};

/* How soon a server asks for votes after the leader is lost. A leadership transfer does not wait for this. */
enum campaign_delay {
    CAMPAIGN_DELAY_NONE,  /* at once: it is ready to sequence */
    CAMPAIGN_DELAY_SHORT, /* after those: it is not ready, or a witness, and would only pass leadership on */
    CAMPAIGN_DELAY_LONG,  /* after all others: it is paused, and would lead without sequencing */
};

struct driver_options {
    uint64_t self_id;
    char self_address[MEMBER_ADDRESS_SIZE];
    unsigned election_timeout_ms;
    uint64_t snapshot_threshold; /* entries */
    uint64_t snapshot_threshold_bytes;
    uint64_t snapshot_interval_ms; /* also take one after this time if entries were applied; 0: do not */
    uint64_t trailing_entries;     /* how many entries before a snapshot to keep for slow followers … */
    uint64_t trailing_bytes;       /* … and their maximum size */
    uint64_t random_seed;
    enum campaign_delay campaign_delay; /* until driver_set_campaign_delay */
};

/* What was found on disk. */
struct driver_recovered {
    uint64_t term;
    uint64_t voted_for;
    struct snapshot *snapshot; /* NULL: none */
    uint64_t first_index;
    struct entry **entries; /* contiguous */
    unsigned entry_count;
    /* Where the log ended before it lost its last entries (see lost_log_tail.c). 0, 0: it lost none. The index may be
     * LOG_END_UNKNOWN. */
    uint64_t lost_tail_term, lost_tail_index;
};

struct driver;

int driver_open(const struct driver_options *options, const struct driver_io *io, struct driver **ret_driver);
void driver_close(struct driver *d);
/* Takes over the references to the snapshot and the entries, but not the array of entries. */
int driver_start(struct driver *d, uint64_t now_ms, const struct driver_recovered *recovered);

/* ---- inputs; now_ms is monotonic ---- */

/* Takes over msg's entry or snapshot. Returns 0, or why the connection should be closed: OC_EPROTO or OC_ETERM if no
 * correct member sends such a message, OC_EUNKNOWN if the message was ignored because the sender is not a member. */
int driver_receive(struct driver *d, uint64_t now_ms, uint64_t from_id, struct wire_msg *msg);
/* Call at driver_deadline_ms or later; cheap when early. */
void driver_tick(struct driver *d, uint64_t now_ms);
uint64_t driver_deadline_ms(const struct driver *d);
void driver_entries_durable(struct driver *d, uint64_t now_ms, uint64_t index);
/* Takes over the caller's reference. */
void driver_snapshot_durable(struct driver *d, uint64_t now_ms, struct snapshot *s);
/* A snapshot of our own state could not be written: the driver takes another one later. Takes over the caller's
 * reference. */
void driver_snapshot_failed(struct driver *d, uint64_t now_ms, struct snapshot *s);
void driver_peer_gone(struct driver *d, uint64_t now_ms, uint64_t peer_id);     /* its process has ended */
void driver_peer_progress(struct driver *d, uint64_t now_ms, uint64_t peer_id); /* part of a long message arrived */
void driver_peer_connected(struct driver *d, uint64_t now_ms, uint64_t peer_id);
/* If the new turn is earlier and has come already, the driver asks for the votes that it had held back. */
void driver_set_campaign_delay(struct driver *d, uint64_t now_ms, enum campaign_delay campaign_delay);
/* When the leader is lost, this server gives that voter a short head start. 0: none. */
void driver_set_preferred(struct driver *d, uint64_t id);
/* What that member reports as its driver_disk_ms. 0: not known. */
void driver_set_peer_disk(struct driver *d, uint64_t peer_id, uint64_t disk_ms);
/* Call it from save_term_vote: the driver cannot see how long that call blocks. */
void driver_note_vote_written(struct driver *d, uint64_t took_ms);

/* Lowers snapshot_threshold_bytes and trailing_bytes of the options to these. */
void driver_limit_log(struct driver *d, uint64_t threshold_bytes, uint64_t trailing_bytes);

/* Stops the driver for good, for example because the disk failed. */
void driver_fail(struct driver *d, int rc, const char *why);

/* ---- requests ---- */

/* Takes over the caller's reference if it returns 0. The entry is committed when apply() gets *ret_index with
 * *ret_term. Errors: OC_ENOTLEADER, OC_ETRANSFER, OC_ESHUTDOWN, OC_EFULL (this server's disk is too far behind),
 * -ENOMEM. */
int driver_propose(struct driver *d, uint64_t now_ms, struct entry *e, uint64_t *ret_index, uint64_t *ret_term);
/* Proposes an entry that changes nothing. */
int driver_barrier(struct driver *d, uint64_t now_ms, uint64_t *ret_index, uint64_t *ret_term);
/* One server at a time: add one without a vote, change a role, or remove one. The added server takes the place of
 * old_id, unless that is 0. Errors: OC_ENOTLEADER, OC_ECHANGING, OC_EUNKNOWN, -EEXIST, OC_ERANGE (the last voter; or
 * this leader itself, with only one other voter: transfer leadership first). */
int driver_member_add(struct driver *d, uint64_t now_ms, const struct member *added, uint64_t old_id);
int driver_member_set_role(struct driver *d, uint64_t now_ms, uint64_t id, enum member_role role);
int driver_member_remove(struct driver *d, uint64_t now_ms, uint64_t id);
/* Makes a voter or spare a standby, and a standby a spare. Only the demotion changes the set of voters, so this is
 * still a single-server change. Needs LEVEL_VOTER_SWAP. */
int driver_member_swap(struct driver *d, uint64_t now_ms, uint64_t demoted_id, uint64_t standby_id);
/* If this server is the only voter, changes its address in the configuration to the one in its options. -EEXIST:
 * nothing to do. */
int driver_renew_address(struct driver *d, uint64_t now_ms);
/* Lets a member catch up with the log. Do this before you promote it. */
int driver_catch_up_start(struct driver *d, uint64_t now_ms, uint64_t id);
void driver_catch_up_cancel(struct driver *d);
enum catch_up_state { CATCH_UP_NONE, CATCH_UP_RUNNING, CATCH_UP_FINISHED }; /* NONE also if it was too slow */
enum catch_up_state driver_catch_up_state(const struct driver *d, uint64_t id);
/* id 0: the most up-to-date voter. `by_operator`: an operator chose this target; the target is told so. The transfer
 * runs while driver_view().transferring is true. Errors: OC_ENOTLEADER, OC_ETRANSFER, OC_EUNKNOWN. */
int driver_transfer(struct driver *d, uint64_t now_ms, uint64_t id, bool by_operator);
/* Ends this leader's term at once, also during a transfer. That voter is asked to stand with the log that it has; if it
 * cannot win, or target_id is 0, the most up-to-date one. Entries that are not committed may be lost. Errors:
 * OC_ENOTLEADER, OC_EUNKNOWN (there is no other voter). */
int driver_step_down(struct driver *d, uint64_t now_ms, uint64_t target_id);

/* An operator confirms that the lost end of this server's log is gone for good. The server then votes and leads with
 * what it has. OC_EUNKNOWN: nothing is missing. */
int driver_accept_lost_tail(struct driver *d);

/* ---- state ---- */

struct driver_view {
    enum raft_role state;
    bool leader_ready; /* leader, has applied an entry of its own term, and all earlier leaders' leases have ended */
    bool transferring;
    bool by_operator; /* leader because an operator transferred leadership to this server */
    uint64_t term;
    uint64_t leader_id; /* 0: unknown */
    uint64_t commit_index, applied_index, last_index, durable_index, first_index, snapshot_index;
    uint64_t lost_index; /* if not 0: this server cannot lead yet, because its log ended here and lost its end */
    uint64_t elections;  /* how often this server became a candidate since its start */
    const struct membership *membership; /* the latest, maybe uncommitted */
    const struct membership *committed_membership;
};
/* Borrowed until the next call into the driver. */
struct driver_view driver_view(const struct driver *d);
/* When this peer was last heard from; 0: never. */
uint64_t driver_last_contact_ms(const struct driver *d, uint64_t peer_id);
/* Whether the peer has answered this leader in this term on its present connection. Before that, it would ignore a
 * transfer. */
bool driver_is_followed_by(const struct driver *d, uint64_t peer_id);
/* Up to where this leader knows that the peer has stored its log. */
uint64_t driver_match_index(const struct driver *d, uint64_t peer_id);
/* Whether this leader has waited too long for that voter to store an entry. 0: the most up-to-date voter. */
bool driver_is_replication_overdue(const struct driver *d, uint64_t now_ms, uint64_t peer_id);
/* How long a durable write takes lately: the median of the last few, or the time of the one that is under way if that
 * is longer. 0 if there was none lately. */
uint64_t driver_disk_ms(const struct driver *d, uint64_t now_ms);
/* When the lease ends for the relay and /leader; 0: there is none. That is half an election timeout before a quorum's
 * grants expire, and conductor_leader uses the remainder too. The lease is valid only together with leader_ready. */
uint64_t driver_lease_end_ms(const struct driver *d);
/* How long ago the newest lease request that this peer has answered was sent; UINT64_MAX: it has answered none. */
uint64_t driver_round_trip_age_ms(const struct driver *d, uint64_t now_ms, uint64_t id);
/* Whether lost_index waits for this voter, which has not reported yet where its log ends. If all voters have reported:
 * whether its log is longer than ours. */
bool driver_awaits_log_end_of(const struct driver *d, uint64_t peer_id);
/* Borrowed; NULL if not in memory. */
struct entry *driver_entry_at(const struct driver *d, uint64_t index);

#endif
