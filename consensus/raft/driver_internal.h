/* The state and functions that the files of the Raft driver share. Only these files include libraft. */
#ifndef OC_CONSENSUS_RAFT_DRIVER_INTERNAL_H
#define OC_CONSENSUS_RAFT_DRIVER_INTERNAL_H

#include "consensus/entries/configuration.h"
#include "consensus/raft/driver.h"
#include "consensus/raft/libraft_workarounds.h"
#include "consensus/raft/log_cache.h"

#include <raft.h>

_Static_assert(RAFT_VERSION_MAJOR == 0 && RAFT_VERSION_MINOR == 22, "the driver is written for libraft 0.22");

/* The peer table is larger than any configuration, because it also holds removed servers and those about to join. */
#define DRIVER_PEERS_MAX (2 * CLUSTER_SERVERS_MAX)

/* The leader resends an unacknowledged entry once its transmission has shown no progress for this long. */
#define ENTRY_RESEND_MS 1000
#define BOOTSTRAP_TERM 1 /* The term of a new cluster's first configuration, in which no lease is granted. */

/* The payload size of a barrier, which is libraft's name for a no-op entry. */
#define BARRIER_BYTES 8

#define DRIVER_NOTIFIED_COUNT 7
#define DISK_WRITE_SAMPLES 5

/* The current round of replication to a member without a vote. Only catch_up.c writes this. */
struct catch_up_round {
    uint64_t term;
    uint64_t end_index; /* The round ends when the member has stored this entry. It is 0 if the member lacks none. */
    uint64_t began_ms;
    bool has_kept_up; /* The previous round was short enough, or left the member with the whole log. */
};

struct driver_peer {
    uint64_t id;
    uint64_t contact_ms;   /* When the last accepted message from the peer arrived, or 0 if none has. */
    uint64_t progress_ms;  /* When a large message to or from the peer last made progress, or 0 if none has. */
    uint64_t answered_ms;  /* When the peer's last AppendEntries result arrived. */
    uint64_t follows_term; /* The term of the peer's last AppendEntries result on this connection, or 0 for none. */
    uint64_t led_term;     /* The last term in which this server has followed the peer, or 0. */
    uint64_t disk_ms;      /* The write latency that the peer has reported, or 0 if it is unknown. */
    bool is_replica;       /* The peer runs with --raft.replica. */

    /* The entries from `first` to `last`, which libraft has sent in `term` as far as it knows, but which wait for their
     * commit. There are none if `first` is 0 or above `last`. Only send.c adds entries. */
    struct {
        uint64_t term, first, last;
    } withheld;
    /* The highest entry that was sent to the peer in sent_term, and when it was sent. */
    uint64_t sent_term, sent_index, sent_ms;
    /* The log end that the peer reported when it last rejected an AppendEntries and so caused a resend, and when that
     * rejection arrived. */
    uint64_t rejected_last, rejected_ms;
    /* The leader's term and snapshot index when it last sent the peer a snapshot, and the time of sending. */
    uint64_t snapshot_term, snapshot_index, snapshot_ms;
    /* If the peer has lost entries after acknowledging them, the highest index that was resent and the time of sending.
     * Otherwise the index is 0. */
    uint64_t resent_index, resent_ms;

    /* The end of the peer's log, according to its last vote request. Only lost_log_tail.c writes these fields. */
    bool is_end_known;
    uint64_t end_term, end_index;
    /* When this server, as a non-voter, last told the peer where its own log ends, or 0 if it never has. */
    uint64_t end_sent_ms;

    /* How far the peer lags behind this leader: its match index in `term`, whether it lacks later entries, and since
     * when it has lacked the next one. Only step_down.c writes this. */
    struct {
        uint64_t term, match, since_ms;
        bool is_behind;
    } backlog;

    struct catch_up_round round;

    /* The lease grant that this leader holds from the peer. Only lease.c writes this. */
    struct {
        /* The value of next_tick_ms when the last lease request was sent, or 0 if none was. It limits the requests to
         * one per round of heartbeats. */
        uint64_t round;
        uint64_t end_ms;
        uint64_t requested_ms; /* When the newest request that the peer has answered was sent. */
        uint64_t round_trips_ms[2];
        bool is_exclusive; /* The peer has confirmed that it has no unexpired grant to another server. */
    } grant_from;
    /* The lease grant that this server has given to the peer. Only lease.c writes this. */
    struct {
        /* The term and log index of the newest granted lease request. The index encodes the leader's timestamp. */
        uint64_t term, index;
        uint64_t end_ms;
    } grant_to;
};

enum copy_state {
    COPY_NONE,
    COPY_UNCHECKED,   /* What the storage has forgotten is unknown. */
    COPY_CATCHING_UP, /* What it has forgotten is known, and is handled as a lost log tail. */
};

struct driver {
    struct raft raft;
    struct driver_options options;
    struct driver_io io;
    bool started, failed;
    uint64_t now_ms;
    uint64_t notified[DRIVER_NOTIFIED_COUNT]; /* The state that driver_leave last reported to driver_io.changed. */

    struct driver_peer peers[DRIVER_PEERS_MAX];
    unsigned peer_count;

    /* ---- log and configuration ---- */

    struct logcache log;
    uint64_t commit_index; /* The commit index after the previous step, kept to check that it never falls. */
    uint64_t applied;
    bool applying;
    uint64_t ready_term; /* The last term in which this server led and applied an entry of that term. */
    /* Where the log ended before it lost its tail. The index is 0 if no tail is missing (see lost_log_tail.c). */
    uint64_t lost_tail_term, lost_tail_index;
    /* The highest entry that this follower has acknowledged to the leader of `term`. */
    struct {
        uint64_t term, index;
    } acknowledged;

    struct membership latest, committed;
    /* The log indexes of libraft's committed and uncommitted configurations when `latest` was last copied from
     * libraft. */
    uint64_t latest_committed_index, latest_uncommitted_index;
    uint64_t membership_revision; /* A counter that increases whenever `latest` is updated. */
    /* The member that driver_catch_up_start was called for in `term`, or 0, and the entry that it must store. */
    struct {
        uint64_t id, term, index;
    } catch_up;

    /* ---- data of the libraft step in progress ---- */

    struct entry *step_entry;
    struct snapshot *step_snapshot;
    /* libraft frees the `batch` pointer of each entry that it is given. It gets this dummy allocation as the batch, so
     * that it does not free step_entry's memory. */
    void *step_batch;
    /* If this server's snapshot already covers the AppendEntries being handled, the snapshot's index, which the answer
     * acknowledges. Otherwise 0. */
    uint64_t covered_index;

    /* ---- written only by snapshots.c ---- */

    struct {
        uint64_t index, term;        /* The last entry of the newest durable snapshot, or 0 if there is none. */
        struct snapshot *taking;     /* The snapshot of this server's own state that is being written, or NULL. */
        struct snapshot *installing; /* The leader's snapshot that is being written, or NULL. */
        unsigned taking_trailing;    /* The number of entries covered by `taking` that will stay in the log. */
        uint64_t began_ms;           /* The time from which snapshot_interval_ms or backoff_ms is counted. */
        uint64_t applied_bytes;      /* The size of the entries that were applied since the last snapshot. */
        uint64_t backoff_ms;         /* The wait before a failed snapshot is retried, or 0 if none has failed. */
        uint64_t damaged_index;      /* The log on disk may be damaged up to this entry, or 0 if no damage is known. */
    } snapshot;

    /* ---- written only by lease.c ---- */

    struct {
        uint64_t term;             /* The term in which this leader requests grants, or 0 while it requests none. */
        uint64_t exclusive_term;   /* The last term in which a quorum confirmed that earlier leases had ended. */
        uint64_t released_ms;      /* When the lease was last released. Grants for earlier requests are void. */
        uint64_t forgotten_end_ms; /* A grant that this server gave before its restart may be in use until this time. */
    } lease;

    /* ---- written only by elections.c ---- */

    struct {
        uint64_t count;               /* How often this server has turned from follower to candidate. */
        int last_state;               /* libraft's role after the previous step. */
        uint64_t leader_contact_ms;   /* When the last AppendEntries or snapshot from the leader arrived. */
        uint64_t leader_contact_term; /* The last term in which a message from that term's leader arrived. */
        uint64_t won_term;            /* The last term that this server has led. */
        /* The last term in which a voter refused this candidate, and the last whose result it stopped waiting for. */
        uint64_t refused_term, abandoned_term;
        uint64_t leaderless_ms;        /* Since when no leader has been known, or 0 while one is known. */
        bool has_suppressed_pre_votes; /* A pre-vote request was suppressed since a leader was last known. */
        bool campaigns_last;           /* This server stepped down, and no leader has been known since. */
        uint64_t preferred_id;         /* The voter that gets a head start when the leader is lost, or 0 for none. */
        /* Why this server needs a new leader, and that cause when it last won. They are only reported to operators. */
        enum election_cause cause, won_for;
    } election;
    /* The running fast election, in which the voters replace a lost leader without waiting for libraft's random
     * timeout. */
    struct {
        uint64_t leader_id; /* The lost leader, or 0 if no fast election is running. */
        uint64_t next_ms;
        uint64_t head_start_end_ms; /* The end of the preferred voter's head start, or 0 if there is none. */
        unsigned tries;
        bool is_silence; /* The leader has only fallen silent, and may come back. */
    } fast_election;
    /* The term in which this server last held back its own campaign in favour of a better candidate, and until when. */
    struct {
        uint64_t term, until_ms;
    } yield;
    struct {
        bool is_by_operator; /* An operator chose the target of this leader's transfer. */
        uint64_t end_ms;     /* The time at which this leader aborts its transfer. */
        /* The term in which this server campaigns because an operator chose it as the transfer target. */
        uint64_t by_operator_term;
    } transfer;
    uint64_t next_tick_ms; /* The time of this leader's next round of heartbeats. */

    /* ---- written only by votes.c ---- */

    /* The last write of the term and vote. */
    struct {
        uint64_t term; /* The written term, or 0 if nothing was written since startup. */
        uint64_t voted_for;
        uint64_t end_ms; /* The time at which the write completed. */
        /* The number of new terms written since the last successful election, which is one whose leader has committed
         * an entry. */
        unsigned terms_in_a_row;
    } vote;
    /* The term and vote on disk, including those found at startup. Only INVARIANT() checks read them. */
    struct {
        uint64_t term, voted_for;
    } saved;
    /* The last relaxed vote, which is a vote that the driver grants although libraft rejects the request (see votes.c).
     * libraft has no record of such a vote. */
    struct {
        uint64_t term, candidate;
        bool granting; /* The step in progress must answer with a granted vote or pre-vote. */
        bool unsaved;  /* The step in progress must write the vote to disk. */
    } relaxed_vote;

    /* ---- written only by copied_storage.c ---- */

    struct {
        enum copy_state state;
        uint64_t unused_term; /* A term above that of every server that has asked for a vote or pre-vote. */
        uint64_t leader_term; /* The highest term of any leader that has sent a message. */
        uint64_t rounds;      /* How many of that leader's rounds of heartbeats have gone unanswered. */
    } copy;

    /* ---- written only by step_down.c ---- */

    struct {
        uint64_t term;         /* The last term that this server ended by stepping down, or 0 if there is none. */
        uint64_t target_id;    /* The voter that was asked to campaign, or 0 if none was responding. */
        uint64_t target_index; /* The log index in the last TimeoutNow that was sent to the target. */
    } step_down;

    /* ---- written only by disk_latency.c ---- */

    struct {
        uint64_t took_ms[DISK_WRITE_SAMPLES]; /* A ring buffer with the durations of the latest writes. */
        uint64_t count;                       /* The total number of measured writes. */
        uint64_t measured_ms;                 /* When the last write completed. */
        uint64_t began_ms;                    /* When the write of the oldest pending entry began. */
        uint64_t vote_write_ms;               /* The duration of the last write of the term and vote. */
        bool has_pending_entries;
    } disk;
};

/* ---- driver.c ---- */

/* Advances the driver's time. Call it at the start of each driver.h function that handles an input (such as a message
 * or a tick) or a request. Returns false if the driver has not started or has stopped. */
bool driver_enter(struct driver *d, uint64_t now_ms);
/* Takes a snapshot if one is due, and reports state changes. Call it at the end of each driver.h function that handles
 * an input (such as a message or a tick) or a request. */
void driver_leave(struct driver *d);
uint64_t driver_leader_id(const struct driver *d);
bool driver_is_leader(const struct driver *d);
/* Returns whether this server leads, has applied an entry of its own term, and all earlier leases have ended. */
bool driver_is_ready(const struct driver *d);
bool driver_is_member(const struct driver *d, uint64_t id);
bool driver_is_voter(const struct driver *d, uint64_t id);
/* Returns the term of the log entry at `index`, or 0 if that entry is compacted or does not exist. */
uint64_t driver_term_of(const struct driver *d, uint64_t index);

/* ---- peer_state.c ---- */

/* Returns the peer's record, and creates it if there is none. */
struct driver_peer *driver_peer(struct driver *d, uint64_t id);
/* Returns the peer's record, or NULL if there is none. */
const struct driver_peer *driver_find_peer(const struct driver *d, uint64_t id);
/* Forgets what was in flight to the peer, and returns its record. Call it when a connection starts or ends, because
 * messages on the old connection may have been lost. */
struct driver_peer *driver_forget_connection(struct driver *d, uint64_t peer_id);

/* ---- lease.c ---- */

void driver_start_lease(struct driver *d, uint64_t term);
/* Releases the lease if this server may no longer hold it. Call it after each step, before sending any message. */
void driver_update_lease(struct driver *d);
/* Sends the peer a lease request, at most once per round of heartbeats. */
void driver_request_lease(struct driver *d, struct driver_peer *p);
/* Answers a lease request. Call it after libraft has processed the request as a heartbeat. */
void driver_grant_lease(struct driver *d, struct driver_peer *p, const struct wire_msg *request);
/* Handles a received lease grant or lease release. */
void driver_receive_lease(struct driver *d, uint64_t from, const struct wire_msg *m);
/* Sets lease.exclusive_term once a quorum has confirmed that all earlier leaders' leases have ended. */
void driver_check_earlier_leases(struct driver *d);
/* Ends the grants to and from a peer whose process has exited, since that process can neither use nor honour them. */
void driver_end_grants(struct driver_peer *p);

/* ---- step.c ---- */

/* Feeds an event to libraft and executes the resulting update. If libraft fails, driver_step returns libraft's error
 * code and has changed nothing, while driver_step_or_fail stops the driver. */
int driver_step(struct driver *d, struct raft_event *event);
void driver_step_or_fail(struct driver *d, struct raft_event *event, const char *what);

/* ---- proposals.c ---- */

/* Advances the driver's time, and checks that this server can take a request that only a leader may serve. Returns 0,
 * OC_ESHUTDOWN if the driver is not running, OC_ENOTLEADER, or OC_ETRANSFER during a leadership transfer. */
int driver_enter_as_leader(struct driver *d, uint64_t now_ms);
/* Appends an entry to the log as leader. Takes ownership of the caller's reference if it returns 0. */
int driver_submit(struct driver *d, struct entry *e, uint64_t *ret_index, uint64_t *ret_term);
/* Appends an entry to the log as leader, and takes ownership of the reference even on failure. Returns -ENOMEM if `e`
 * is NULL. */
int driver_submit_own(struct driver *d, struct entry *e);
int driver_submit_barrier(struct driver *d);

/* ---- catch_up.c ---- */

/* Ends and begins the rounds of the members without a vote. Call it after every step. */
void driver_update_catch_up(struct driver *d);

/* ---- membership_changes.c ---- */

/* Like driver_enter_as_leader, but returns OC_ECHANGING if this leader has not yet applied an entry of its own term or
 * outlasted the earlier leaders' leases, or if another change or a catch-up is in progress. */
int driver_enter_for_change(struct driver *d, uint64_t now_ms);
int driver_configuration_from(const struct membership *m, struct raft_configuration *ret_configuration);
/* Copies libraft's configuration to d->latest if it has changed. */
void driver_refresh_membership(struct driver *d, bool has_new_change);
/* Tells libraft that the configuration `m` is committed. */
void driver_confirm_membership(struct driver *d, const struct membership *m);

/* ---- message_check.c ---- */

/* Returns 0 for a valid message, or OC_EPROTO or OC_ETERM for one that no correct member would send. */
int driver_check_message(const struct driver *d, uint64_t from, const struct wire_msg *m);
/* Returns whether the state machine cannot decode the message's command or snapshot. That is not a protocol error,
 * because the sender may be a correct member that runs a later release. */
bool driver_is_unreadable(const struct driver *d, const struct wire_msg *m);

/* ---- send.c ---- */

void driver_send_messages(struct driver *d, const struct raft_message *messages, unsigned n);
/* Sends the withheld entries that need not wait any longer. Call it after each step. */
void driver_send_withheld(struct driver *d);
/* Resends lost entries to a member that has acknowledged entries up to `match` in this term, but whose log now ends at
 * last_index. Each call sends one batch, unless the previous batch is still in flight. */
void driver_resend_lost(struct driver *d, struct driver_peer *p, uint64_t last_index, uint64_t match);

/* ---- snapshots.c ---- */

void driver_start_snapshots(struct driver *d);
/* Restores the state machine from the snapshot that was found at startup. Returns the code of driver_io.restore. */
int driver_restore_recovered_snapshot(struct driver *d, const struct snapshot *s);
void driver_close_snapshots(struct driver *d);
/* Counts an applied entry's size towards snapshot_threshold_bytes. */
void driver_count_applied_bytes(struct driver *d, size_t bytes);
void driver_maybe_snapshot(struct driver *d);
/* Returns a new reference to a snapshot of the current state, or NULL if the snapshot could not be created. */
struct snapshot *driver_snapshot_now(struct driver *d);
/* Drops the log, and starts writing a snapshot from the leader. Takes ownership of the caller's reference. */
void driver_install_snapshot(struct driver *d, struct snapshot *s);
/* Fills in libraft's metadata for a snapshot. If memory runs out, it stops the driver and returns false. */
bool driver_describe_snapshot(struct driver *d, const struct snapshot *s, struct raft_snapshot_metadata *ret_metadata);

/* ---- votes.c ---- */

/* Returns whether the role of server `from` in this server's configuration allows it to send `m`. For example, only a
 * voter may send a vote, and only a member may send an AppendEntries result. */
bool driver_accepts_sender(const struct driver *d, uint64_t from, const struct wire_msg *m);
/* A vote request after a TimeoutNow asks to be granted even though a leader is known. Returns whether `candidate` may
 * ask for that. The leader allows only its transfer target, and any other server allows every voter. */
bool driver_may_disrupt(const struct driver *d, uint64_t candidate);
/* Returns whether the request gets a relaxed vote, which the driver grants even if libraft rejects the request (see
 * votes.c). If so, the next step saves and sends that vote. Call driver_end_relaxed_vote after that step. */
bool driver_begin_relaxed_vote(struct driver *d, const struct wire_msg *request);
void driver_end_relaxed_vote(struct driver *d);
/* Makes this server behave as if it had voted for the candidate in this term. The next step must be in that term, and
 * saves the vote. */
void driver_assume_vote(struct driver *d, uint64_t term, uint64_t candidate);
/* Records the term and vote that are on disk at startup. */
void driver_start_votes(struct driver *d, uint64_t term, uint64_t voted_for);
/* Writes the current term and vote to disk. If libraft has not voted in this term, the vote is the one that the driver
 * itself has granted (d->relaxed_vote), if any. Returns 0 or the code of driver_io.save_term_vote. */
int driver_save_term_vote(struct driver *d);
/* Resets the count of failed elections. Call it when an entry of the current term has been applied. */
void driver_note_term_committed(struct driver *d);

/* ---- lost_log_tail.c ---- */

/* Reports the new end of the durable log. If this server had a lost log tail and the log has now caught up with its old
 * end, the server may vote and lead normally again. */
void driver_note_durable(struct driver *d, uint64_t term, uint64_t index);
/* Records where a peer's log ends, from its vote or pre-vote request. If this server is a non-voter and knows no
 * leader, it answers a pre-vote request by telling the peer where its own log ends. */
void driver_note_log_end(struct driver *d, struct driver_peer *p, const struct wire_msg *m);
/* Returns whether a log that ends at this term and index can be assumed to contain every committed entry that this
 * server has lost. If not, this server must not vote for a candidate with that log. */
bool driver_trusts_log(const struct driver *d, uint64_t term, uint64_t index);
/* Returns whether this server must not lead, because its own log has lost its tail. */
bool driver_lacks_log_tail(const struct driver *d);
/* Returns whether every other voter has reported where its log ends. */
bool driver_are_all_ends_known(const struct driver *d);
/* Records that the log may once have reached this term and index. */
void driver_note_lost_tail(struct driver *d, uint64_t term, uint64_t index);

/* ---- copied_storage.c ---- */

/* Call it once libraft has started. */
void driver_start_copy_check(struct driver *d, bool is_copy);
/* Learns from a peer's message what a copy may have forgotten. Call it before the message is dropped or handled. */
void driver_check_copy(struct driver *d, uint64_t from, const struct wire_msg *m);
/* Ends the check of a copy with what is known so far. */
void driver_end_copy_check(struct driver *d);
/* Returns the log index to report when this server rejects an AppendEntries. */
uint64_t driver_reported_log_end(struct driver *d);
/* Calls driver_io.adopt_copy if a copy has regained all that it may have forgotten. */
void driver_adopt_copy(struct driver *d);

/* ---- elections.c ---- */

void driver_start_elections(struct driver *d, uint64_t term);
/* Records why this server needs a new leader, unless it has already recorded a cause since it last heard from one. */
void driver_note_election_cause(struct driver *d, enum election_cause cause);
/* Updates the election state from libraft's role and leader. Call it after each step. */
void driver_note_state(struct driver *d, bool became_leader);
/* Records that an AppendEntries or snapshot with this term has arrived from the current leader. */
void driver_note_leader_contact(struct driver *d, uint64_t term);
/* Reports that the server `id` has exited or stepped down. If this server is a voter and `id` was its leader, it starts
 * a fast election, which does not wait for the election timeout. */
void driver_note_leader_lost(struct driver *d, uint64_t id, enum election_cause cause);
/* Reports that the server leader_id is reachable again. If this server was replacing it as a lost leader, it cancels
 * its remaining early campaigns and returns to the normal election timeout. */
void driver_cancel_fast_election(struct driver *d, uint64_t leader_id);
/* Delays this server's campaign until all other voters have had their chance. The delay ends when a leader is known. */
void driver_campaign_last(struct driver *d);
/* Returns whether an outgoing pre-vote request must be dropped because this server's campaign is delayed. If so, it
 * sets election.has_suppressed_pre_votes. */
bool driver_suppress_pre_vote(struct driver *d);
/* Reports that this server has granted a pre-vote to candidate_id. If that server would be the better leader, this
 * server holds back its own campaign for the length of one election. */
void driver_note_pre_vote(struct driver *d, uint64_t candidate_id);
/* If this server is a candidate, repeats its vote request to a peer that asks for a pre-vote for the same term. Such a
 * peer has not voted in that term, probably because it still followed the old leader when the first request arrived. */
void driver_repeat_vote_request(struct driver *d, uint64_t peer_id, const struct wire_msg *request);
/* Lets a candidate notice from a vote result or request that its election is over. */
void driver_watch_election(struct driver *d, const struct wire_msg *m);
/* Returns whether a pre-vote request or result must be dropped, because it would disturb an election in progress. */
bool driver_disturbs_election(const struct driver *d, const struct wire_msg *m);
/* Records whether a received TimeoutNow belongs to a transfer whose target an operator chose. */
void driver_note_timeout_now(struct driver *d, const struct wire_msg *m);

/* ---- step_down.c ---- */

/* Records which voters lack entries of this leader's log, and since when. Call it on a leader after each input. */
void driver_note_backlogs(struct driver *d);
/* Steps down if this new leader's first entry makes no replication progress. Returns whether it stepped down. */
bool driver_step_down_if_uncommitted(struct driver *d);
/* Tells the other voters that this server no longer leads, so that they start an election immediately. */
void driver_announce_step_down(struct driver *d);
/* After a step-down, resends TimeoutNow to the chosen successor if it acknowledges another entry. A server obeys
 * TimeoutNow only if the message names the current end of its log. */
void driver_repeat_timeout_now(struct driver *d, uint64_t from, const struct wire_msg *result);
/* Returns the index at which the log would end without the uncommitted entries of `term`. */
uint64_t driver_last_needed_index(const struct driver *d, uint64_t term);

/* ---- disk_latency.c ---- */

/* Reports that the entries from first_index on are about to be queued for the disk. */
void driver_note_entries_queued(struct driver *d, uint64_t first_index);
void driver_note_entries_written(struct driver *d, uint64_t last_index);
void driver_note_install_queued(struct driver *d);
/* Returns the write latency of the slowest voter whose vote an election is likely to need. */
uint64_t driver_voters_disk_ms(const struct driver *d);
/* Returns the minimum time that the current election is given before this server starts another. */
uint64_t driver_election_ms(const struct driver *d);

#endif
