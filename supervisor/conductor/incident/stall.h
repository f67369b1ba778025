/* Measures stalls for events and metrics. No decision depends on this module, and its functions change only struct
 * stall.
 *
 * A stall is a gap of more than two block times between two blocks, outside a halt. Its length is the whole gap. Any
 * member may end up building the block that ends it, so every member measures. Only that builder reports the end, so
 * each stall is reported once, and a follower that was merely cut off reports none.
 *
 * The builder may have restarted, or have been suspended, during the stall. Members therefore exchange their
 * measurements (stall_merge). No member can have seen a block before it was committed, so the greatest age is the best
 * one. If all members have restarted, the leader falls back on the block's timestamp. */
#ifndef OC_SUPERVISOR_CONDUCTOR_INCIDENT_STALL_H
#define OC_SUPERVISOR_CONDUCTOR_INCIDENT_STALL_H

#include "supervisor/conductor/incident/cause.h"

/* The time since the last block, whether or not it is a stall yet. */
struct gap {
    struct block_id head; /* The consensus head, or all zero. */
    /* The monotonic time of the last block, or of the end of a halt. It is negative if that was before the boot. */
    int64_t since_ms;
    enum stall_basis basis;
    bool follows_halt;
    bool lacked_quorum;
    struct cause cause;
};

struct stall {
    struct gap gap;
    struct gap ended; /* The gap before the last block, and its length. */
    int64_t ended_length_ms;
    /* When the last block was committed, or 0 if this node has not seen that. Unlike gap.since_ms, it outlasts a halt.
     */
    int64_t block_ms;
    /* This node has just built the first block after a halt or pause, and the whole time since the previous block, or
     * 0 if it has not seen that block. Both hold only until the next stall_update(). */
    bool has_continued;
    int64_t whole_gap_ms;
    bool is_blind;       /* This node has missed part of the gap, so it takes the cause from the other members. */
    bool is_announced;   /* STALL_CONTINUES was returned for this head. */
    uint64_t block_term; /* The term of the leader that built the last block. */
    char block_leader[SERVER_ID_SIZE]; /* The leader under which the gap began, or empty. */
    int64_t leaderless_ms;             /* The last time at which no leader was known. */
    /* The last stall that was returned with STALL_ENDED_BY_BLOCK. */
    int64_t reported_length_ms, reported_at_ms;
    uint64_t reported_term;
    /* The previous input. */
    int64_t updated_ms;
    uint64_t commits, ready_term;
};

struct stall_input {
    int64_t now_ms, block_time_ms;
    bool is_consensus_up;
    struct block_id head;    /* The consensus head, or all zero. */
    int64_t head_changed_ms; /* When it changed. */
    int64_t head_age_ms;     /* Its age according to its timestamp, or 0 if that is unknown. */
    uint64_t term;
    uint64_t commits; /* The number of this node's successful commits. */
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
    STALL_ENDED_BY_BLOCK, /* This node has committed or adopted a block. */
    STALL_REPEATED,       /* The same, but the stall is like one that was just reported, so it is only counted. */
    STALL_ENDED_BY_HALT,
};

struct stall_result {
    enum stall_news news;
    int64_t length_ms;
    struct gap gap;
};

struct stall_result stall_update(struct stall *s, const struct stall_input *in);
/* Merges another member's measurement. Call this before stall_update(). */
void stall_merge(struct stall *s, const struct stall_input *in, const struct gap *other);
bool stall_is_ongoing(const struct stall *s, const struct stall_input *in);

#endif
