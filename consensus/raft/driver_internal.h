/* What the files of the driver share. Only they include the Raft library. */
#ifndef OC_CONSENSUS_RAFT_DRIVER_INTERNAL_H
#define OC_CONSENSUS_RAFT_DRIVER_INTERNAL_H

#include "consensus/entries/configuration.h"
#include "consensus/raft/driver.h"
#include "consensus/raft/libraft_workarounds.h"
#include "consensus/raft/log_cache.h"

#include <raft.h>

_Static_assert(RAFT_VERSION_MAJOR == 0 && RAFT_VERSION_MINOR == 22, "the driver is written for libraft 0.22");

/* More peers than members: some may have left, some may be about to join. */
#define DRIVER_PEERS_MAX (2 * CLUSTER_SERVERS_MAX)
/* An entry is sent again after this time without a sign that it is still arriving. */
#define ENTRY_RESEND_MS 1000
#define BARRIER_BYTES 8
#define DRIVER_NOTIFIED_COUNT 7
#define DISK_WRITE_SAMPLES 5

struct driver_peer {
    uint64_t id;
    uint64_t contact_ms, progress_ms; /* 0: never */
    uint64_t answered_ms;             /* its newest append result */
    uint64_t follows_term;            /* of its newest append result on this connection; 0: none yet */
    /* The highest entry sent in sent_term, and when. */
    uint64_t sent_term, sent_index, sent_ms;
    /* Where its log ended when it last rejected an append that made us send entries again, and when. */
    uint64_t rejected_last, rejected_ms;
    uint64_t snapshot_term, snapshot_index, snapshot_ms;
    /* The highest entry sent again because the peer had acknowledged it and then lost it, and when; 0: none. */
    uint64_t resent_index, resent_ms;
    /* Where its log ended when it last asked for votes. */
    bool is_end_known;
    uint64_t end_term, end_index;
    uint64_t end_sent_ms; /* when it was told where our own log ends; 0: never */
    uint64_t disk_ms;     /* see driver_set_peer_disk */
    /* What it has stored of this leader's log, and since when it lacks the next entry. */
    struct {
        uint64_t term, match, since_ms;
        bool is_behind;
    } backlog;
    struct {            /* the lease grant that this leader holds from the peer */
        uint64_t round; /* next_tick_ms at the last request; 0: none was sent */
        uint64_t end_ms;
        uint64_t requested_ms; /* when the newest request that it has answered was sent */
        uint64_t round_trips_ms[2];
        bool is_exclusive; /* the peer has no grant to an earlier leader */
    } grant_from;
    struct {                  /* the lease grant that this server gave to the peer */
        uint64_t term, index; /* of the newest request */
        uint64_t end_ms;
    } grant_to;
};

struct driver {
    struct raft raft;
    struct driver_options options;
    struct driver_io io;
    bool started, failed;
    uint64_t now_ms;

    struct logcache log;
    uint64_t snapshot_index, snapshot_term; /* of the newest durable snapshot; 0: none */
    struct snapshot *taking;                /* of our own state, being written */
    struct snapshot *installing;            /* from the leader, being written */
    unsigned taking_trailing;
    uint64_t snapshot_ms;          /* when the last snapshot began */
    uint64_t bytes_since_snapshot; /* applied */
    uint64_t snapshot_backoff_ms;  /* how long the next one waits because the last one failed; 0: it did not fail */

    uint64_t commit_index; /* after the previous step; only for the invariants */
    uint64_t applied;
    bool applying;
    uint64_t ready_term;          /* the last term in which this server led and applied an entry of its own */
    bool is_transfer_by_operator; /* an operator chose the target of the transfer under way */
    uint64_t transfer_end_ms;     /* when that transfer has failed */
    uint64_t by_operator_term;    /* the term of the election that such a transfer to this server begins */
    struct membership latest, committed;
    uint64_t latest_committed_index, latest_uncommitted_index; /* what `latest` was made from */
    uint64_t membership_revision;                              /* counts the changes of `latest` */

    /* What the present step of the core is about. */
    struct entry *step_entry;
    struct snapshot *step_snapshot;
    void *step_batch;       /* given to the core in place of the payload's memory, because it frees that */
    uint64_t covered_index; /* if not 0: answer this append, which is below our log, with success up to here */

    struct { /* the highest entry that this follower has acknowledged, and to the leader of which term */
        uint64_t term, index;
    } acknowledged;

    /* A vote that the core does not know of, because it would not have given it (votes.c). */
    struct {
        uint64_t term, candidate;
        bool granting, unsaved; /* in this step */
    } relaxed_vote;

    struct { /* what the disk holds; only for the invariants */
        uint64_t term, voted_for;
    } saved;

    struct {
        uint64_t term;             /* in which this server requests grants; 0: it does not */
        uint64_t exclusive_term;   /* the last term in which it learned that all earlier leases have ended */
        uint64_t released_ms;      /* grants for requests up to this time are void */
        uint64_t forgotten_end_ms; /* a grant from before the restart may be in use until then */
    } lease;

    uint64_t elections;
    int last_state;
    uint64_t next_tick_ms;      /* as leader */
    uint64_t leader_contact_ms; /* last append or snapshot from the leader */
    uint64_t leader_contact_term;
    uint64_t leaderless_ms;        /* since when no leader is known; 0: one is known */
    bool has_suppressed_pre_votes; /* has held back vote requests since then, so that others go first */
    uint64_t preferred_id;         /* see driver_set_preferred */
    uint64_t lost_tail_term, lost_tail_index;
    struct {                /* an election that does not wait for the core's timer */
        uint64_t leader_id; /* the lost leader; 0: no early election */
        uint64_t next_ms;
        uint64_t yields_until_ms; /* to the preferred voter */
        unsigned tries;
        bool is_silence; /* the leader only fell silent and may come back */
    } fast_election;
    struct {           /* the last write of term and vote */
        uint64_t term; /* 0: none since the start */
        uint64_t voted_for, took_ms, end_ms;
        unsigned terms_in_a_row; /* begun since a leader last committed an entry */
    } vote;
    struct { /* to a better candidate that asked at the same time; once in each election */
        uint64_t term, until_ms;
    } yield;
    struct {           /* the last term that this server ended by stepping down */
        uint64_t term; /* 0: none */
        uint64_t target_id, target_index;
        bool campaigns_last; /* no leader was known since */
    } step_down;
    struct {
        uint64_t took_ms[DISK_WRITE_SAMPLES], count; /* the last writes */
        uint64_t measured_ms;                        /* when the last one ended */
        uint64_t began_ms;                           /* of the entry that is being written */
    } disk;

    struct driver_peer peers[DRIVER_PEERS_MAX];
    unsigned peer_count;

    uint64_t notified[DRIVER_NOTIFIED_COUNT]; /* the state at the last call of `changed` */
};

/* ---- driver.c ---- */
/* Call at the start of each input and request. Returns false if the driver does not run. */
bool driver_enter(struct driver *d, uint64_t now_ms);
/* Call at their end: takes a snapshot if one is due, and reports changes. */
void driver_leave(struct driver *d);
uint64_t driver_leader_id(const struct driver *d);
bool driver_is_leader(const struct driver *d);
bool driver_is_ready(const struct driver *d); /* see leader_ready in struct driver_view */
bool driver_is_member(const struct driver *d, uint64_t id);
bool driver_is_voter(const struct driver *d, uint64_t id);
/* The term of a log entry; 0: unknown. */
uint64_t driver_term_of(const struct driver *d, uint64_t index);

/* ---- peer_state.c ---- */
struct driver_peer *driver_peer(struct driver *d, uint64_t id);                  /* adds the peer if it is new */
const struct driver_peer *driver_find_peer(const struct driver *d, uint64_t id); /* NULL: not there */
/* A connection began or ended: what was sent on the old one may be lost. */
struct driver_peer *driver_forget_connection(struct driver *d, uint64_t peer_id);

/* ---- lease.c ---- */
void driver_start_lease(struct driver *d, uint64_t term);
/* Call after each step, before its messages are sent. Releases the lease if this server may no longer hold it. */
void driver_update_lease(struct driver *d);
/* Sends a request, at most once in each round of heartbeats. */
void driver_request_lease(struct driver *d, struct driver_peer *p);
/* Answers a request, after the core has taken it as a heartbeat. */
void driver_grant_lease(struct driver *d, struct driver_peer *p, const struct wire_msg *request);
/* Takes a grant or a release. */
void driver_receive_lease(struct driver *d, uint64_t from, const struct wire_msg *m);
/* Whether a quorum has confirmed to this leader that it has no grant to another server. */
bool driver_has_exclusive_quorum(const struct driver *d);

/* ---- step.c ----
 * Steps the core and carries out its update. If the core returns an error, driver_step returns that code and has
 * changed nothing; driver_step_or_fail stops the driver. */
int driver_step(struct driver *d, struct raft_event *event);
void driver_step_or_fail(struct driver *d, struct raft_event *event, const char *what);

/* ---- proposals.c ---- */
/* Like driver_enter, for requests to a leader. Returns 0, OC_ESHUTDOWN, OC_ENOTLEADER or OC_ETRANSFER. */
int driver_enter_as_leader(struct driver *d, uint64_t now_ms);
/* Appends an entry to the log as leader. Takes over the caller's reference if it returns 0. */
int driver_submit(struct driver *d, struct entry *e, uint64_t *ret_index, uint64_t *ret_term);
/* The same, but always takes over the reference. e may be NULL: -ENOMEM. */
int driver_submit_own(struct driver *d, struct entry *e);
int driver_submit_barrier(struct driver *d);

/* ---- membership_changes.c ---- */
int driver_configuration_from(const struct membership *m, struct raft_configuration *ret_configuration);
/* Updates d->latest from the core. */
void driver_refresh_membership(struct driver *d, bool has_new_change);
/* Tells the core that this configuration is committed. */
void driver_confirm_membership(struct driver *d, const struct membership *m);

/* ---- message_check.c ---- */
/* Returns 0, or OC_EPROTO or OC_ETERM if no correct member sends such a message. */
int driver_check_message(const struct driver *d, uint64_t from, const struct wire_msg *m);
/* Whether the state machine cannot use the message. The sender may be a correct member of a later version. */
bool driver_is_unreadable(const struct driver *d, const struct wire_msg *m);

/* ---- send.c ---- */
void driver_send_messages(struct driver *d, const struct raft_message *messages, unsigned n);
/* The log of this member ends at last_index, although it acknowledged entries up to `match` in this term. Sends it some
 * of the missing ones, unless they are already on their way. */
void driver_resend_lost(struct driver *d, struct driver_peer *p, uint64_t last_index, uint64_t match);

/* ---- snapshots.c ---- */
void driver_maybe_snapshot(struct driver *d);
/* A snapshot of the present state, with one reference. NULL: out of memory. */
struct snapshot *driver_snapshot_now(struct driver *d);
/* Fills in the metadata for the core. False: out of memory, and the driver has stopped. */
bool driver_describe_snapshot(struct driver *d, const struct snapshot *s, struct raft_snapshot_metadata *ret_metadata);

/* ---- votes.c ---- */
/* Whether this server accepts this kind of message from that sender. */
bool driver_accepts_sender(const struct driver *d, uint64_t from, const struct wire_msg *m);
/* Whether this candidate may ask for votes although a leader is known. */
bool driver_may_disrupt(const struct driver *d, uint64_t candidate);
/* Whether to vote although the core would not: this server is not a voter in its configuration, or stepped down. */
bool driver_grants_relaxed_vote(const struct driver *d, const struct wire_msg *m);

/* ---- lost_log_tail.c ---- */
/* The log on disk now ends here. It may be as long again as before it lost its end. */
void driver_note_durable(struct driver *d, uint64_t term, uint64_t index);
/* Remembers where a peer's log ends, from its vote request. */
void driver_note_log_end(struct driver *d, struct driver_peer *p, const struct wire_msg *m);
/* Whether a log with this end has everything that this server acknowledged, as far as it can tell. If not, the server
 * must not vote for its owner. */
bool driver_trusts_log(const struct driver *d, uint64_t term, uint64_t index);
/* Whether this server must not lead because its own log has lost its end. It still asks for votes, but only so that the
 * others learn where its log ends. */
bool driver_lacks_log_tail(const struct driver *d);

/* ---- elections.c ---- */
bool driver_suppresses_pre_votes(const struct driver *d);
void driver_note_state(struct driver *d, bool became_leader);
/* That server does not lead any more. If this one follows it, the election begins now. */
void driver_note_leader_lost(struct driver *d, uint64_t id);
/* This server has granted the pre-vote of that peer. */
void driver_note_pre_vote(struct driver *d, uint64_t candidate_id);
/* A peer that asks for a pre-vote in this candidate's term has not voted: it still had a leader when it was asked. */
void driver_repeat_vote_request(struct driver *d, uint64_t peer_id, const struct wire_msg *request);
/* Whether this pre-vote, or answer to one, would disturb an election that is under way. */
bool driver_disturbs_election(const struct driver *d, const struct wire_msg *m);

/* ---- step_down.c ---- */
/* Call on a leader after each input. */
void driver_note_backlogs(struct driver *d);
/* Steps down if this leader's first entry gets nowhere. Returns whether it did. */
bool driver_step_down_if_uncommitted(struct driver *d);
/* Tells the other voters that the core has stepped down. */
void driver_announce_step_down(struct driver *d);
/* The heir may store another entry after it was asked to stand. It is then asked again. */
void driver_repeat_timeout_now(struct driver *d, uint64_t from, const struct wire_msg *result);
/* The end of the log without the entries of that term that are not committed. */
uint64_t driver_last_needed_index(const struct driver *d, uint64_t term);

/* ---- disk_latency.c ---- */
void driver_note_entries_written(struct driver *d);
/* How long the voters that an election needs take for a write. */
uint64_t driver_voters_disk_ms(const struct driver *d);
/* The least time that the present election gets. */
uint64_t driver_election_ms(const struct driver *d);

#endif
