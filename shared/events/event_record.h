/* The records of the event record: what happened on this node, when, why, and how long it took. Every record has a
 * checksum, so a torn one does not affect the others. Records are the same in memory and in the file. */
#ifndef OC_SHARED_EVENTS_EVENT_RECORD_H
#define OC_SHARED_EVENTS_EVENT_RECORD_H

#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define EVENT_RECORD_BYTES 1024
#define EVENT_DETAIL_SIZE 520

/* X(name, name for users). Add new kinds at the end, because files contain their numbers. */
#define EVENT_KINDS(X)                                                                                                 \
    X(STARTED, "started")           /* op-conductor started; text: how the previous run ended */                       \
    X(STOPPING, "stopping")         /* op-conductor began to stop; text: why */                                        \
    X(ENDED, "ended")               /* everything except consensus has stopped; code: exit code */                     \
    X(PROCESS_UP, "process_up")     /* subject: process; count: pid; duration: from spawn to ready */                  \
    X(PROCESS_DOWN, "process_down") /* code: exit code or -signal; duration: its life; detail: its last output */      \
    X(LEADERSHIP, "leadership")     /* subject: the leader, "" if unknown; code: 1 if it is this node */               \
    X(DECISION, "decision")         /* subject: the action; text: why; detail: the inputs */                           \
    X(SEQ_START, "sequencer_start") /* code: 0 or what failed; count: payloads posted */                               \
    X(SEQ_ADOPT, "sequencer_adopt") /* the same, for a sequencer that was already running */                           \
    X(SEQ_STOP, "sequencer_stop")                                                                                      \
    X(SEQ_SEEN, "sequencer_seen") /* op-node reports that it sequences (code 1) or does not (code 0) */                \
    X(TRANSFER, "transfer")       /* subject: the target */                                                            \
    X(TAKEN_OVER, "taken_over")   /* after a handover: another node sequences */                                       \
    X(PERMIT, "permit")           /* code: 1 granted, 0 withdrawn */                                                   \
    X(HEALTH, "health")           /* code: enum health_reason; text: what failed */                                    \
    X(READY, "ready")             /* code: enum ready_reason; text: the reason in words */                             \
    X(MEMBERSHIP, "membership")   /* count: version; detail: the servers */                                            \
    X(OPERATOR, "operator")       /* subject: the request; text: its arguments, or the error if there is a code */     \
    X(HEAD, "unsafe_head")        /* subject: left, ahead, rewound or adopted; code: enum evidence_kind */             \
    X(CONTACT, "contact")         /* subject: a member; code: 1 regained, 0 lost; duration: without contact */         \
    X(REPAIR, "repair")           /* subject: a server; text: what the cluster does about it by itself */              \
    X(ORDER, "order") /* subject: halt, pause, resume, drain or undrain; text: reason or member; detail: who asked */

enum event_kind {
    RECORDED_NONE,
#define X(name, text) RECORDED_##name,
    EVENT_KINDS(X)
#undef X
        EVENT_KIND_COUNT
};

/* Of an unsafe_head event whose code is not 0. A release that does not know it reads only the names, as the detail. */
struct event_evidence {
    char attesting_voters[TEXT_SIZE]; /* their names, with ", " between them */
    uint32_t attesting_count, voters;
    struct block_id lost, found; /* see enum evidence_kind */
};

/* Of an operator event. A release that does not know it reads only the parameters, as the detail, and leaves `by`
 * empty. */
struct event_request {
    char params[TEXT_SIZE];
    char by[WHO_SIZE];
};

struct event_record {
    uint64_t sequence; /* starts at 1 and has no gaps; 0: an empty slot */
    uint64_t mono_ns;  /* only comparable within a run */
    uint64_t wall_ms;
    uint32_t run;  /* counts the starts of op-conductor */
    uint32_t kind; /* enum event_kind */
    uint64_t term;
    struct block_id head; /* all zero: none */
    uint64_t duration_us; /* 0: none */
    uint64_t count;
    int32_t code;
    uint32_t repeats; /* how often this event happened in a row; some of these were not recorded */
    uint64_t reserved;
    char subject[SERVER_ID_SIZE];
    char text[TEXT_SIZE];
    union {
        char detail[EVENT_DETAIL_SIZE]; /* may have several lines */
        struct event_evidence evidence;
        struct event_request request;
    };
    uint32_t reserved2;
    uint32_t checksum; /* CRC-32C of everything before it */
};
_Static_assert(sizeof(struct event_record) == EVENT_RECORD_BYTES, "records have one size");
_Static_assert(sizeof(struct event_evidence) < EVENT_DETAIL_SIZE, "the detail ends with a NUL");
_Static_assert(sizeof(struct event_request) < EVENT_DETAIL_SIZE, "the detail ends with a NUL");

/* "leadership", …; "unknown" for a kind that this version does not have. */
const char *event_kind_name(uint32_t kind);

/* Gets who asked for what the event records; "" if that is not known. */
void event_get_by(const struct event_record *r, char ret[WHO_SIZE]);
/* For an operator event. `who` need not end with a NUL. */
void event_set_by(struct event_record *r, const char who[WHO_SIZE]);

bool event_has_evidence(const struct event_record *r);
/* "l1_hash", …; "unknown" for a kind that this version does not have. */
const char *event_evidence_name(const struct event_record *r);

/* Terminates the strings and sets the checksum. */
void event_record_seal(struct event_record *r);
/* Checks the checksum, the sequence and the ends of the strings. */
bool event_record_is_valid(const struct event_record *r);

/* Copies a text and replaces its control characters, except newlines, by spaces. A text that does not fit is cut
 * between two UTF-8 characters. */
void event_copy_text(char *dst, size_t size, const char *text);

/* Makes a record with two texts (see event_copy_text). The other fields are zero. */
struct event_record event_record_make(enum event_kind kind, const char *subject, const char *text);

#endif
