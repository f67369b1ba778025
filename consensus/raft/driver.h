/* The Raft driver wraps libraft and adds this project's rules for elections, leases and message validation. The driver
 * does no I/O and reads no clock: the disk, the network and the state machine are callbacks in struct driver_io, and
 * the time is an argument. The simulators can therefore run the production code. The driver is not thread-safe.
 *
 * A "server" is a conductor in its role as a Raft server. Section numbers in this folder refer to Diego Ongaro's
 * dissertation, "Consensus: Bridging Theory and Practice".
 */
#ifndef OC_CONSENSUS_RAFT_DRIVER_H
#define OC_CONSENSUS_RAFT_DRIVER_H

#include "consensus/entries/entry.h"
#include "consensus/entries/snapshot.h"
#include "shared/proto/messages_supervisor_consensus.h"

#include <stdbool.h>
#include <stdint.h>

/* ---- messages between drivers ---- */

enum wire_kind {
    WIRE_REQUEST_VOTE = 1,
    WIRE_VOTE_RESULT,
    /* An AppendEntries message. It carries at most one entry, because libraft mishandles a configuration entry that is
     * not the first of its message. */
    WIRE_APPEND,
    WIRE_APPEND_RESULT,
    WIRE_INSTALL_SNAPSHOT,
    /* Asks the receiver to campaign now. If last_log_index is 0, which matches no voter's log, the message instead
     * announces that the sender has stepped down as leader. */
    WIRE_TIMEOUT_NOW,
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
                uint64_t round_trip_ms; /* In a lease request: the leader's measured round trip to the receiver. */
            };
            /* The log entry, or NULL in a heartbeat. driver_io.send borrows it, and driver_receive takes ownership. */
            struct entry *entry;
            /* In a lease request: the sender's driver_view.leader_ready. */
            uint32_t is_leader_ready;
        } append;
        struct {
            uint64_t rejected, last_log_index;
            /* In a lease grant: the grant's duration, and whether the sender has also given another server a grant that
             * has not expired. */
            uint64_t grant_ms, has_other_grant;
            uint32_t features;
            uint16_t capacity;
        } append_result;
        struct {
            struct snapshot *snapshot; /* driver_io.send borrows the snapshot, and driver_receive takes ownership. */
            uint64_t conf_index;
        } install;
        struct {
            uint64_t last_log_index, last_log_term;
            uint8_t by_operator; /* Whether an operator chose the receiver as the transfer target. */
        } timeout_now;
    };
    /* The `version` field of the corresponding libraft message, which says which of its fields are valid. */
    uint8_t version;
};

/* Releases the message's entry or snapshot, and clears the message. */
void wire_msg_clear(struct wire_msg *m);

/* No real log reaches this index. A message with a log index at or above it requests, grants or releases the leader
 * lease (lease.c). */
#define LEASE_INDEX_BASE (UINT64_C(1) << 61)
bool wire_msg_is_lease(const struct wire_msg *m);

/* The driver's callbacks. A callback must not call into the driver, except for driver_limit_log,
 * driver_note_vote_written and the queries at the end of this header. */
struct driver_io {
    void *ctx;
    /* Writes the term and the vote, which must be durable on return. A negative code stops the driver permanently. */
    int (*save_term_vote)(void *ctx, uint64_t term, uint64_t voted_for);
    /* Queues an entry for writing, and takes its own reference to the entry. Once the entry is on disk, the I/O layer
     * must call driver_entries_durable. */
    void (*append)(void *ctx, uint64_t index, struct entry *e);
    /* Queues the removal of the entry at from_index and all later entries. Pending appends of those entries must no
     * longer be reported as durable. */
    void (*truncate)(void *ctx, uint64_t from_index);
    /* Queues the write of a snapshot, followed by the removal of the log entries below keep_from, or of the whole log
     * if `install` is set. The callback takes its own reference to the snapshot. The I/O layer reports success with
     * driver_snapshot_durable. It may report failure with driver_snapshot_failed only if `install` is not set. */
    void (*save_snapshot)(void *ctx, struct snapshot *s, uint64_t keep_from, bool install);
    /* Sends the message, or drops it if the peer is not connected or its queue is full. */
    void (*send)(void *ctx, uint64_t peer_id, const struct wire_msg *msg);
    /* Applies a committed entry to the state machine. It is called for entries of every type, in log order. A negative
     * code stops the driver, so that no later snapshot can cover an entry that was never applied. */
    int (*apply)(void *ctx, uint64_t index, uint64_t term, struct entry *e);
    /* Replaces the state machine's state with the snapshot's. A negative code stops the driver. */
    int (*restore)(void *ctx, const struct snapshot *s);
    /* Adds the state machine's current state to an empty snapshot. A negative code postpones the snapshot. */
    int (*take_snapshot)(void *ctx, struct snapshot *s);
    /* Reports a change of the term, role, leader, membership, `leader_ready` or `transferring` in driver_view. It is
     * also called when this server releases its lease, before the release is sent to any peer. */
    void (*changed)(void *ctx);
    /* Reports, once, that the driver has stopped permanently. `why` is the error message to log. */
    void (*failed)(void *ctx, int rc, const char *why);
    /* Both callbacks check whether the state machine can decode a command or snapshot from another member, before
     * anything is stored. A negative code makes the driver drop the message. */
    int (*check_command)(void *ctx, struct entry *command);
    int (*check_snapshot)(void *ctx, const struct snapshot *s);
    /* Reports that storage which was a copy (driver_recovered.is_copy) needs no check at the next start. */
    void (*adopt_copy)(void *ctx);
};

/* How long a server delays its campaign after the leader is lost, so that better candidates win first. The delay does
 * not apply to the target of a leadership transfer. */
enum campaign_delay {
    CAMPAIGN_DELAY_NONE,  /* For a node that is ready to sequence. */
    CAMPAIGN_DELAY_SHORT, /* For a witness or a node that is not ready, which would only transfer leadership again. */
    CAMPAIGN_DELAY_LONG,  /* For a paused, stopped or drained node, which would lead without sequencing. */
};

struct driver_options {
    uint64_t self_id;
    char self_address[MEMBER_ADDRESS_SIZE];
    unsigned election_timeout_ms;
    uint64_t snapshot_threshold; /* The number of applied entries that triggers a snapshot. */
    uint64_t snapshot_threshold_bytes;
    /* The time after the last snapshot at which even a single applied entry triggers the next one, or 0 for never. */
    uint64_t snapshot_interval_ms;
    uint64_t trailing_entries; /* The number of snapshotted entries that stay in the log for slow followers. */
    uint64_t trailing_bytes;   /* The maximum total size of the entries that trailing_entries keeps. */
    uint64_t random_seed;
    enum campaign_delay campaign_delay; /* The initial campaign delay, which driver_set_campaign_delay can change. */
};

/* The Raft state that was read from disk at startup. */
struct driver_recovered {
    uint64_t term;
    uint64_t voted_for;
    struct snapshot *snapshot; /* The newest snapshot, or NULL if there is none. */
    uint64_t first_index;
    struct entry **entries; /* The log, without gaps, starting at first_index. */
    unsigned entry_count;
    /* If this server has a lost log tail (lost_log_tail.c), the term and index at which the log used to end. The index
     * may be LOG_END_UNKNOWN. Both fields are 0 if no entries were lost. */
    uint64_t lost_tail_term, lost_tail_index;
    bool is_copy; /* The storage is a file copy, which may have forgotten entries and votes (copied_storage.c). */
};

struct driver;

int driver_open(const struct driver_options *options, const struct driver_io *io, struct driver **ret_driver);
void driver_close(struct driver *d);
/* Starts the driver from the state that was read from disk. It takes ownership of the references to the snapshot and
 * the entries, but not of the array of entries. */
int driver_start(struct driver *d, uint64_t now_ms, const struct driver_recovered *recovered);

/* ---- inputs (now_ms is always monotonic time) ---- */

/* Processes a message from a peer, and takes ownership of its entry or snapshot. Returns 0, or a reason to close the
 * connection: OC_EPROTO or OC_ETERM if no correct member would send the message, or OC_EUNKNOWN if the message was
 * ignored because the sender is not a member. */
int driver_receive(struct driver *d, uint64_t now_ms, uint64_t from_id, struct wire_msg *msg);
/* Runs the election and heartbeat timers. Call it at driver_deadline_ms or later. An earlier call is cheap and does
 * nothing. */
void driver_tick(struct driver *d, uint64_t now_ms);
uint64_t driver_deadline_ms(const struct driver *d);
void driver_entries_durable(struct driver *d, uint64_t now_ms, uint64_t index);
/* Reports that a snapshot passed to driver_io.save_snapshot is on disk. Takes ownership of the caller's reference. */
void driver_snapshot_durable(struct driver *d, uint64_t now_ms, struct snapshot *s);
/* Reports that a snapshot of this server's own state could not be written. The driver takes another one later. Takes
 * ownership of the caller's reference. */
void driver_snapshot_failed(struct driver *d, uint64_t now_ms, struct snapshot *s);
/* Reports that the peer's process has exited. */
void driver_peer_gone(struct driver *d, uint64_t now_ms, uint64_t peer_id);
/* Reports that a large message to or from the peer is still being transmitted, which shows that the peer is alive. */
void driver_peer_progress(struct driver *d, uint64_t now_ms, uint64_t peer_id);
void driver_peer_connected(struct driver *d, uint64_t now_ms, uint64_t peer_id);
/* Sets how long this server delays its campaign after the leader is lost. If a campaign is being delayed, and the new
 * delay is shorter and has already elapsed, that campaign starts now. */
void driver_set_campaign_delay(struct driver *d, uint64_t now_ms, enum campaign_delay campaign_delay);
/* Sets the preferred voter. When the leader is lost, this server briefly delays its own campaign so that the preferred
 * voter can win. An ID of 0 means that no voter is preferred. */
void driver_set_preferred(struct driver *d, uint64_t id);
/* Records the write latency (driver_disk_ms) that a member has reported. 0 means unknown. */
void driver_set_peer_disk(struct driver *d, uint64_t peer_id, uint64_t disk_ms);
/* Records whether a member runs as a replica. While it has no vote, it is sent only committed entries (send.c). */
void driver_set_peer_replica(struct driver *d, uint64_t peer_id, bool is_replica);
/* Records how long the write of the term and vote took. Call it from driver_io.save_term_vote, because the driver has
 * no clock to measure that blocking call. */
void driver_note_vote_written(struct driver *d, uint64_t took_ms);

/* Lowers the options snapshot_threshold_bytes and trailing_bytes to the given values. Higher values are ignored. */
void driver_limit_log(struct driver *d, uint64_t threshold_bytes, uint64_t trailing_bytes);

/* Reports that an entry of the log on disk is damaged. The next start tolerates that only if a snapshot covers the
 * entry, so snapshots are taken until one covers the whole current log. The entries in memory are still intact. */
void driver_log_damaged(struct driver *d, uint64_t now_ms);

/* Stops the driver permanently, for example because the disk failed. */
void driver_fail(struct driver *d, int rc, const char *why);

/* ---- requests ---- */

/* Appends an entry to the log as leader, and takes ownership of the caller's reference on success. The entry is
 * committed when driver_io.apply is called with *ret_index and *ret_term. Returns 0, OC_ENOTLEADER, OC_ETRANSFER,
 * OC_ESHUTDOWN, -ENOMEM, or OC_EFULL if too many entries are waiting for this server's disk. */
int driver_propose(struct driver *d, uint64_t now_ms, struct entry *e, uint64_t *ret_index, uint64_t *ret_term);
/* Proposes a no-op entry. Returns the same codes as driver_propose. */
int driver_barrier(struct driver *d, uint64_t now_ms, uint64_t *ret_index, uint64_t *ret_term);
/* Like driver_barrier, for a barrier that answers the commit call of a block which the chain already has. Other members
 * must be able to recognize such a barrier (state/acknowledgements.h). */
int driver_commit_barrier(struct driver *d, uint64_t now_ms, uint64_t *ret_index, uint64_t *ret_term);
/* Returns whether the entry is a barrier that may answer a commit call. */
bool driver_is_commit_barrier(struct entry *e);
/* These three functions each change one server of the configuration: they add a non-voter, change a role, or remove a
 * member. An added server replaces the member old_id, unless old_id is 0. Besides 0, the usual results are
 * OC_ENOTLEADER, OC_ETRANSFER, OC_ECHANGING, OC_EUNKNOWN, -EEXIST and OC_ERANGE. A change fails with OC_ERANGE if, for
 * example, it would leave no voter, or would remove or demote this leader and leave a single voter. In the second case,
 * transfer leadership first. */
int driver_member_add(struct driver *d, uint64_t now_ms, const struct member *added, uint64_t old_id);
int driver_member_set_role(struct driver *d, uint64_t now_ms, uint64_t id, enum member_role role);
int driver_member_remove(struct driver *d, uint64_t now_ms, uint64_t id);
/* Changes two roles in one log entry. The member demoted_id becomes a MEMBER_NON_VOTER, and the non-voter non_voter_id
 * becomes a MEMBER_SPARE, which is a non-voter that awaits promotion. Only the demotion can change the set of voters,
 * so this is still a single-server change. The cluster's feature level must be at least LEVEL_VOTER_SWAP. */
int driver_member_swap(struct driver *d, uint64_t now_ms, uint64_t demoted_id, uint64_t non_voter_id);
/* If this server is the only voter, updates its address in the configuration to options.self_address. Returns -EEXIST
 * if there are other voters or the address is up to date. */
int driver_renew_address(struct driver *d, uint64_t now_ms);
/* Returns whether this server leads, and the member `id` has no vote and has caught up with the log (catch_up.c). */
bool driver_is_caught_up(const struct driver *d, uint64_t now_ms, uint64_t id);
/* Starts or resumes a catch-up, which replicates the log to a member without a vote before its promotion. Until
 * driver_catch_up_cancel ends it, changes of the configuration may fail with OC_ECHANGING. */
int driver_catch_up_start(struct driver *d, uint64_t now_ms, uint64_t id);
void driver_catch_up_cancel(struct driver *d);
enum catch_up_state {
    CATCH_UP_NONE, /* No catch-up has started, or libraft has stopped replicating. Call driver_catch_up_start. */
    CATCH_UP_RUNNING,
    CATCH_UP_FINISHED, /* The member has stored an entry that is newer than the start, and is caught up. */
};
enum catch_up_state driver_catch_up_state(const struct driver *d, uint64_t now_ms, uint64_t id);
/* Starts a leadership transfer to the voter `id`, or to the most up-to-date voter if `id` is 0. `by_operator` tells the
 * target that an operator chose it. The transfer is in progress while driver_view().transferring is true. Returns 0,
 * OC_ENOTLEADER, OC_ETRANSFER, OC_ESHUTDOWN, -ENOMEM, or OC_EUNKNOWN if libraft rejects the target. */
int driver_transfer(struct driver *d, uint64_t now_ms, uint64_t id, bool by_operator);
/* Makes this leader step down immediately, even during a transfer, and asks the voter target_id to campaign with the
 * log that it has. If target_id is 0 or cannot win, the most up-to-date voter is asked instead. Uncommitted entries may
 * be lost. Returns 0, OC_ENOTLEADER, or OC_EUNKNOWN if there is no other voter. */
int driver_step_down(struct driver *d, uint64_t now_ms, uint64_t target_id);

/* Records an operator's decision that this server's lost log tail cannot be recovered. From then on, the server votes
 * and leads with its remaining log. Returns OC_EUNKNOWN if no lost tail is restricting the server. */
int driver_accept_lost_tail(struct driver *d);

/* ---- queries ---- */

struct driver_view {
    enum raft_role state;
    /* This server leads, has applied an entry of its own term, and all earlier leaders' leases have ended. */
    bool leader_ready;
    bool transferring;
    bool by_operator; /* This server leads because an operator transferred leadership to it. */
    /* Why this server was elected, or why it knows no leader. It is ELECTION_UNKNOWN while another server leads. */
    enum election_cause election_cause;
    uint64_t term;
    uint64_t leader_id; /* The leader of the current term, or 0 if none is known. */
    uint64_t commit_index, applied_index, last_index, durable_index, first_index, snapshot_index;
    /* While a lost log tail keeps this server from leading, the index at which the log used to end, or last_index + 1
     * if that end is unknown. Otherwise 0. */
    uint64_t lost_index;
    bool is_unchecked_copy; /* The log tail counts as lost because the storage is a copy (copied_storage.c). */
    uint64_t elections;     /* How often this server has turned from follower to candidate since it started. */
    const struct membership *membership; /* The latest configuration, which may be uncommitted. */
    const struct membership *committed_membership;
};
/* Returns the driver's state. The pointers in the result are valid until the next call into the driver. */
struct driver_view driver_view(const struct driver *d);
/* Returns when the last accepted Raft message from the peer arrived, or 0 if none has. */
uint64_t driver_last_contact_ms(const struct driver *d, uint64_t peer_id);
/* Returns whether this server leads, and the peer has answered an AppendEntries in the current term on its current
 * connection. Until then, the peer would ignore a leadership transfer. */
bool driver_is_followed_by(const struct driver *d, uint64_t peer_id);
/* Returns the highest log index that the peer has acknowledged to this leader, or 0 if this server does not lead. */
uint64_t driver_match_index(const struct driver *d, uint64_t peer_id);
/* Returns whether this leader has waited longer than limit_entry_ms for a voter to store its next entry. A peer_id of 0
 * selects the most up-to-date voter. */
bool driver_is_replication_overdue(const struct driver *d, uint64_t now_ms, uint64_t peer_id);
/* Returns this server's write latency: the median of the last few durable writes, or the age of the write in progress
 * if that is longer. Returns 0 if there was no recent write. */
uint64_t driver_disk_ms(const struct driver *d, uint64_t now_ms);
/* Returns the end of the leader lease with a safety margin, or 0 if there is no lease. The result is half an election
 * timeout before a quorum's grants expire. The flashblocks relay and the /leader endpoint use it as it is, while the
 * RPC method conductor_leader adds the margin back. The lease is valid only while driver_view.leader_ready is true. */
uint64_t driver_lease_end_ms(const struct driver *d);
/* Returns the time since this server sent the newest lease request that the peer has answered, or UINT64_MAX if the
 * peer has answered none. */
uint64_t driver_round_trip_age_ms(const struct driver *d, uint64_t now_ms, uint64_t id);
/* Returns whether this server has a lost log tail, and must wait for the given voter before it can lead again. At
 * first, it waits for every voter that has not reported where its log ends. Once all have reported, it waits for those
 * whose log is more up to date than its own. */
bool driver_awaits_log_end_of(const struct driver *d, uint64_t peer_id);
/* Returns a borrowed reference to the log entry at `index`, or NULL if that entry is not in memory. */
struct entry *driver_entry_at(const struct driver *d, uint64_t index);

#endif
