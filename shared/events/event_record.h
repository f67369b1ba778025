/* The format of one event in a conductor's history (`conductorctl events`): what happened on this node, when, why, and
 * how long it took. Records have the same layout in memory and in the file. Each has its own checksum, so a torn record
 * does not affect the others. */
#ifndef OC_SHARED_EVENTS_EVENT_RECORD_H
#define OC_SHARED_EVENTS_EVENT_RECORD_H

#include "shared/proto/chain_facts.h"
#include "shared/proto/messages_common.h"
#include "shared/proto/orders.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define EVENT_RECORD_BYTES 1024
#define EVENT_DETAIL_SIZE 520

/* The kinds of event, as X(constant, public name). Add new kinds only at the end, because event files store the kinds
 * as numbers. Each kind uses the fields of struct event_record as follows:
 *
 *   STARTED       op-conductor started. `text` says how the previous run ended.
 *   STOPPING      op-conductor began its shutdown. `text` is the reason.
 *   ENDED         All children except consensus have stopped. `code` is op-conductor's exit code.
 *   PROCESS_UP    The child `subject` became ready after `duration_us`. `count` is its pid.
 *   PROCESS_DOWN  The child `subject` exited after running for `duration_us`. `code` is its exit code or the negated
 *                 signal, and `detail` its last output.
 *   LEADERSHIP    `subject` became the leader, or is "" if none is known. `code` is 1 if this node leads. If
 *                 this node leads or knows no leader, `text` is the cause, and `detail` the name of the cause.
 *   DECISION      The conductor decided on the action `subject`. `text` is the reason, and `detail` the inputs.
 *   SEQ_START     The conductor started the sequencer after replaying `count` payloads. `code` is 0 or the error.
 *   SEQ_ADOPT     The conductor accepted a sequencer that was already running. The fields are those of SEQ_START.
 *   SEQ_STOP      The conductor stopped the sequencer.
 *   SEQ_SEEN      op-node reported that it is sequencing (`code` 1) or is not (`code` 0).
 *   TRANSFER      This node transferred leadership to `subject`.
 *   TAKEN_OVER    After this node's leadership transfer, another node is sequencing.
 *   PERMIT        The commit permit was granted (`code` 1) or withdrawn (`code` 0).
 *   HEALTH        The node's health changed. `code` is an enum health_reason, and `text` says what failed.
 *   READY         The node's readiness changed. `code` is an enum ready_reason, and `text` describes it.
 *   MEMBERSHIP    The membership changed. `count` is its version, and `detail` lists the members.
 *   OPERATOR      An operator made the request `subject`. `text` has its arguments, or the error if `code` is not 0.
 *   HEAD          `subject` is "left" or "ahead" if a block was rejected, because op-node had left the committed chain
 *                 or was ahead of it. It is "adopted" or "rewound" if the consensus head moved without a commit, and
 *                 "withdrawn" for a rewind of unacknowledged blocks only. `code` is an enum evidence_kind. A rewind
 *                 has discarded the blocks from `count` to `last_number`.
 *   CONTACT       Contact with the member `subject` was lost (`code` 0), or regained (`code` 1) after `duration_us`.
 *   REPAIR        The cluster automatically repairs the membership of `subject`. `text` describes the action.
 *   ORDER         `subject` is halt, pause, resume, drain or undrain. `text` is the reason or the member, and `detail`
 *                 names the caller. `count` is the index of the log entry, which is the same on all members.
 *   STALL         No block followed `head` for `duration_us`. `subject` is "ended", "halted" if a halt ended the stall,
 *                 or "ongoing". `text` is the cause, and `detail` the name of the cause. `code` is 1 if the duration
 *                 is estimated from the block's timestamp. Only the history has the subjects "repeating" and
 * "repeated", for one or more stalls like the previous one (supervisor/conductor/incident/stall_series.h), and the
 *                 subject "paused", for the whole gap around a halt or pause.
 *   HOLE          No follower seems to have received the blocks from `count` to `last_number` by gossip. If the hole
 *                 has not ended yet, `last_number` is 0.
 *   HOLE_END      Such a hole has ended. The fields are those of HOLE.
 *   SEQUENCER     The chain has changed to this node's blocks, beginning with block `count`. `subject` is the member
 *                 that built the previous block, or "" if that is unknown. `duration_us` is the gap after `head`, or 0
 *                 if that is unknown. `text`, `detail` and `code` are those of STALL.
 *   RECOVER_MODE  This conductor is turning op-node's recover mode on (`code` 1), or has turned it off (`code` 0).
 *   SAFE_STALL    op-batcher did not post, so the safe head stood still at `head` for `duration_us`. `subject` is
 *                 "ongoing" or "ended". `text` is the cause, and `detail` the name of the cause.
 *   MILESTONE     Something has changed that does no harm by itself. `subject` is one of the MILESTONE_ names below,
 *                 `text` says what has happened, and `detail` names the caller, if there was one. Several members may
 *                 record one milestone if they agree on `subject`, `text` and a `count` other than 0. */
#define EVENT_KINDS(X)                                                                                                 \
    X(STARTED, "started")                                                                                              \
    X(STOPPING, "stopping")                                                                                            \
    X(ENDED, "ended")                                                                                                  \
    X(PROCESS_UP, "process_up")                                                                                        \
    X(PROCESS_DOWN, "process_down")                                                                                    \
    X(LEADERSHIP, "leadership")                                                                                        \
    X(DECISION, "decision")                                                                                            \
    X(SEQ_START, "sequencer_start")                                                                                    \
    X(SEQ_ADOPT, "sequencer_adopt")                                                                                    \
    X(SEQ_STOP, "sequencer_stop")                                                                                      \
    X(SEQ_SEEN, "sequencer_seen")                                                                                      \
    X(TRANSFER, "transfer")                                                                                            \
    X(TAKEN_OVER, "taken_over")                                                                                        \
    X(PERMIT, "permit")                                                                                                \
    X(HEALTH, "health")                                                                                                \
    X(READY, "ready")                                                                                                  \
    X(MEMBERSHIP, "membership")                                                                                        \
    X(OPERATOR, "operator")                                                                                            \
    X(HEAD, "unsafe_head")                                                                                             \
    X(CONTACT, "contact")                                                                                              \
    X(REPAIR, "repair")                                                                                                \
    X(ORDER, "order")                                                                                                  \
    X(STALL, "stall")                                                                                                  \
    X(HOLE, "hole")                                                                                                    \
    X(HOLE_END, "hole_end")                                                                                            \
    X(SEQUENCER, "sequencer_change")                                                                                   \
    X(RECOVER_MODE, "recover_mode")                                                                                    \
    X(SAFE_STALL, "safe_head_stall")                                                                                   \
    X(MILESTONE, "milestone")

enum event_kind {
    RECORDED_NONE,
#define X(name, text) RECORDED_##name,
    EVENT_KINDS(X)
#undef X
        EVENT_KIND_COUNT
};

/* The subjects of milestones. All but the last three are also kinds of line in `conductorctl history`. */
#define MILESTONE_BATCHER "batcher" /* op-batcher has moved. */
#define MILESTONE_FORK "fork"       /* A hard fork has activated. */
#define MILESTONE_MEMBERS "members"
#define MILESTONE_VERSION "version" /* A member runs another version of the conductor or of a client. */
#define MILESTONE_DEPLOY "deploy"
#define MILESTONE_ORDER "order" /* An operator has given an order that has no line of its own, such as a drain. */
/* The leader is about to transfer leadership on request. `text` is only the caller's reason, which may be empty. The
 * change of sequencer that follows shows it. */
#define MILESTONE_TRANSFER "transfer"
/* The version at a member's first start, which later ones are compared with. It gets no line. */
#define MILESTONE_FIRST_VERSION "first_version"
/* The earlier records of this run have the time of a wrong clock. Their monotonic times and this record's date them. */
#define MILESTONE_CLOCK "clock"

/* The evidence in an unsafe_head event whose code is not 0. This struct shares its bytes with the text field `detail`
 * of struct event_record, so a release that predates the struct shows only the first field, the voters' names. */
struct event_evidence {
    char attesting_voters[TEXT_SIZE]; /* The attesting voters' names, separated by ", ". JSON calls them `witnesses`. */
    uint32_t attesting_count, voters;
    /* The block or L1 origin that the evidence speaks against, and the block that was found instead. The comments of
     * enum evidence_kind give the exact meaning for each kind. */
    struct block_id lost, found;
    uint64_t log_index; /* The log entry that has moved the head. It is 0 in the records of 0.6.0. */
    /* The first discarded block is not known yet. A later record of the same entry may name fewer blocks. */
    uint64_t is_upper_bound;
};

/* The end of a sequencer_change event. This struct shares its bytes with the text field `detail`. */
struct event_change {
    char cause[TEXT_SIZE];
    /* The key of the newest record that the previous sequencer was known to have, or 0. Whoever has a copy of that
     * record has all that it has recorded as the sequencer (history_record.h). */
    uint64_t predecessor_key;
};

/* The parameters and the caller of the request in an operator event. This struct shares its bytes with the text field
 * `detail` of struct event_record. A release that predates the struct therefore shows only `params`, and writes events
 * with an empty `by`. */
struct event_request {
    char params[TEXT_SIZE];
    char by[WHO_SIZE];
    char command[COMMAND_SIZE]; /* The command of conductorctl that made the request, or "". */
};

/* In a history record (history_record.h), this struct takes the place of the text field `detail`. */
struct event_origin {
    char note[WHO_SIZE]; /* The caller of an order, a request or a milestone, or else the name of the cause. */
    char author[SERVER_ID_SIZE];
    uint64_t key;
    uint64_t previous_key;  /* The key of the author's record before this one, or HISTORY_KEY_NONE or _LOST. */
    uint64_t sequence, run; /* In the author's history. */
    uint64_t log_index, predecessor_key, is_upper_bound;
};

struct event_record {
    uint64_t sequence; /* The event's number, from 1 and without gaps. 0 marks an empty slot. */
    uint64_t mono_ns;  /* The monotonic time, which is comparable only between events with the same `run`. */
    uint64_t wall_ms;
    uint32_t run;  /* The number of the run, which increases with each start of op-conductor. */
    uint32_t kind; /* The event's enum event_kind. */
    uint64_t term;
    struct block_id head; /* The block that the event concerns, or all zero if there is none. */
    uint64_t duration_us; /* How long the event took, or 0 if it has no duration. */
    uint64_t count;
    int32_t code;
    /* How often the same event has recently occurred. This includes occurrences that were not stored, because only a
     * few of an event's frequent repeats are. */
    uint32_t repeats;
    uint64_t last_number; /* The last block of a range that begins with block `count`, or 0. */
    char subject[SERVER_ID_SIZE];
    char text[TEXT_SIZE];
    union {
        char detail[EVENT_DETAIL_SIZE]; /* Free text, which may have several lines. */
        struct event_evidence evidence;
        struct event_request request;
        struct event_change change;
        struct event_origin origin;
    };
    uint32_t has_cluster_time; /* In the history: `wall_ms` is the time of a majority, and not of one clock. */
    uint32_t checksum;         /* The CRC-32C of all preceding bytes of the record. */
};
_Static_assert(sizeof(struct event_record) == EVENT_RECORD_BYTES, "records have one size");
_Static_assert(sizeof(struct event_evidence) < EVENT_DETAIL_SIZE, "the detail ends with a NUL");
_Static_assert(sizeof(struct event_request) < EVENT_DETAIL_SIZE, "the detail ends with a NUL");

/* Returns the public name of an event kind, such as "leadership", or "unknown" for a kind that this release does not
 * have. */
const char *event_kind_name(uint32_t kind);

/* Copies the name of the caller who requested an operator or order event to `ret`, or "" if the caller is unknown. */
void event_get_by(const struct event_record *r, char ret[WHO_SIZE]);
/* Stores the caller's name in an operator event. `who` need not be NUL-terminated. */
void event_set_by(struct event_record *r, const char who[WHO_SIZE]);
/* Copies the command of an operator event to `ret`, or "" if there is none. */
void event_get_command(const struct event_record *r, char ret[COMMAND_SIZE]);
/* Stores the command in an operator event. `command` need not be NUL-terminated. */
void event_set_command(struct event_record *r, const char command[COMMAND_SIZE]);

/* The subjects of the operator events after which blocks can be lost without a rewind in the Raft log. */
#define EVENT_FORCE_NEW_CLUSTER "force a new cluster of this server alone"
#define EVENT_OVERRIDE "override leader"
#define EVENT_ACCEPT_LOSS "conductor_acceptLoss"

/* Returns whether the event concerns the chain that users see, so that the history keeps it (event_ring.h). */
bool event_belongs_in_history(const struct event_record *r);

bool event_has_evidence(const struct event_record *r);
/* Returns the name of the event's evidence kind, such as "l1_hash", or "unknown" for a kind that this release does not
 * have. */
const char *event_evidence_name(const struct event_record *r);

/* NUL-terminates the record's strings and sets its checksum. */
void event_record_seal(struct event_record *r);
/* Returns whether the record has a correct checksum, a sequence number other than 0, and NUL-terminated strings. */
bool event_record_is_valid(const struct event_record *r);

/* Copies a text and replaces its control characters, except newlines, by spaces. A text that does not fit is cut
 * between two UTF-8 characters. */
void event_copy_text(char *dst, size_t size, const char *text);

/* Returns a record with the given kind, subject and text, which are copied with event_copy_text. All other fields are
 * zero. */
struct event_record event_record_make(enum event_kind kind, const char *subject, const char *text);

#endif
