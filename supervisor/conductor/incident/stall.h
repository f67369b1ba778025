/* Measures stalls for events and metrics. No decision depends on this module, and its functions change only struct
 * stall.
 *
 * A stall is a gap of more than two block times between two blocks, outside a halt. Its length is the whole gap. Any
 * member may end up building the block that ends it, so every member measures. Only that builder reports the end, so
 * each stall is reported once, and a follower that was merely cut off reports none.
 *
 * The builder may have restarted, or have been suspended, during the stall. Members therefore exchange their
 * measurements (stall_merge). No member can have seen a block before it was committed, so the greatest age is the best
 * one. A member claims to have seen a commit only if consensus vouches for its time (head_run.h). If none has, the
 * leader falls back on the block's timestamp, and if the clocks do not allow that, it reports a stall of unknown
 * length.
 *
 * Adopted blocks were built somewhere else, at times that no member has seen. The gap after them is therefore counted
 * from the timestamp of the last one, and the gap before them only as far as op-node has shown it. */
#ifndef OC_SUPERVISOR_CONDUCTOR_INCIDENT_STALL_H
#define OC_SUPERVISOR_CONDUCTOR_INCIDENT_STALL_H

#include "shared/proto/head_run.h"
#include "supervisor/conductor/incident/stall_and_election_cause.h"

/* The time since the last block, whether or not it is a stall yet. */
struct gap {
    struct block_id head; /* The consensus head, or all zero. */
    /* The monotonic time of the last block, or of the end of a halt. It is negative if that was before the boot. */
    int64_t since_ms;
    enum stall_basis basis;
    bool is_unmeasured; /* since_ms is a guess, because neither a member nor the clocks can tell. */
    bool follows_halt;
    bool lacked_quorum;
    struct cause cause;
};

struct stall {
    struct gap gap;
    struct gap before_halt; /* If the gap follows a halt or pause, what it was until then. */
    struct gap ended;       /* The gap before the newest run of blocks, and its length. */
    int64_t ended_length_ms;
    /* If the last stall_follow_run() has shown this node's first block after a halt or pause, the whole gap since the
     * previous block. Its length is 0 otherwise, or if it was too short for a stall. */
    struct gap whole;
    int64_t whole_length_ms;
    uint64_t term, index;    /* The last log entry that has changed the head. */
    int64_t changed_ms;      /* When this node learned of the last block, which cannot be newer than that. */
    uint64_t timestamp;      /* The timestamp of that block, or 0. */
    int64_t quiet_ms;        /* The last time at which op-node had nothing newer either. */
    bool has_outside_blocks; /* op-node has newer blocks now. */
    bool is_blind;           /* This node has missed part of the gap, so it takes the cause from the other members. */
    bool is_announced;       /* STALL_CONTINUES was returned for this head. */
    uint64_t block_term;     /* The term of the leader that built the last block. */
    uint64_t led_term;       /* The last term in which this node has led. */
    bool has_transferred;    /* That term has ended with a transfer or a step-down. */
    char block_leader[SERVER_ID_SIZE]; /* The leader under which the gap began, or empty. */
    /* The last stall that was returned with STALL_ENDED_BY_BLOCK. */
    int64_t reported_length_ms, reported_at_ms;
    uint64_t reported_term;
    int64_t updated_ms; /* The time of the previous input. */
};

struct stall_input {
    int64_t now_ms, block_time_ms;
    int64_t wall_ms; /* The time of a majority. If there is none, the latest time that a member has. */
    bool is_wall_confirmed;
    bool is_consensus_up;
    /* op-node's unsafe head, or 0, with its timestamp and the time at which op-node had it. */
    uint64_t node_number, node_timestamp;
    int64_t node_ms;
    uint64_t term;
    bool knows_leader;
    bool is_elected; /* This node is the Raft leader, but may not have applied its log yet. */
    bool is_leader;  /* This node leads, and has applied its log. */
    bool lacks_quorum;
    bool is_halted;
    /* How long it can take to notice that an operator has stopped the sequencer of a paused leader, which begins a
     * halt. It is 0 if the leader is not paused. */
    int64_t halt_notice_ms;
    bool awaits_resume;    /* The leader has been paused since it started, as in a new cluster. */
    struct cause election; /* Why this node knows no leader, or why it was elected. */
    struct cause leader;   /* The current leader and its fault, if any. */
};

enum stall_news {
    STALL_NO_NEWS,
    STALL_CONTINUES,      /* A stall has lasted long enough to be reported before its end. */
    STALL_ENDED_BY_BLOCK, /* This node has committed a block, or has adopted blocks. */
    STALL_REPEATED,       /* The same, but the stall is like one that was just reported, so it is only counted. */
    STALL_ENDED_BY_HALT,
};

struct stall_result {
    enum stall_news news;
    int64_t length_ms;
    struct gap gap;
};

/* For each input, call stall_follow_run() with each run that stall_is_news() accepts, oldest first, and then
 * stall_update(). Before each of these calls, merge the other members' measurements. */
bool stall_is_news(const struct stall *s, const struct head_run *run);
struct stall_result stall_follow_run(struct stall *s, const struct stall_input *in, const struct head_run *run);
struct stall_result stall_update(struct stall *s, const struct stall_input *in);
void stall_merge(struct stall *s, const struct stall_input *in, const struct gap *other);
bool stall_is_ongoing(const struct stall *s, const struct stall_input *in);

#endif
