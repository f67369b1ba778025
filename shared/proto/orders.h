/* The types for halts, drains and pauses that several processes share. Halts and drains are stored in the Raft log, so
 * they survive restarts and lost disks. The enum values are stored and sent to peers, so they must not change. */
#ifndef OC_SHARED_PROTO_ORDERS_H
#define OC_SHARED_PROTO_ORDERS_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define WHO_SIZE 128    /* The size of a readable description of who made a request. */
#define COMMAND_SIZE 48 /* The size of the command of conductorctl that made a request, such as "unpause --all". */
#define HALT_REASON_SIZE 256
#define REPLICA_LEVEL 7 /* The feature level that a replica needs. */

enum halt_kind {
    HALT_NONE,
    /* Under the next two kinds, every member counts as paused until one is resumed
     * (consensus/rules/halt_by_pausing.h). */
    HALT_PREPARED, /* All members are paused, but the chain still runs, so the status shows no halt. */
    HALT_PAUSED,   /* All members were paused, and the sequencer has stopped. */
    HALT_ORDERED,  /* Every commit is rejected, because an operator ran `halt` or the cluster is superseded. */
    HALT_KIND_COUNT
};

struct halt {
    uint64_t kind;   /* An enum halt_kind. With HALT_NONE, the whole struct is zero. */
    uint64_t serial; /* The serial number of the orders entry that began the halt. */
    uint64_t wall_ms;
    char by[WHO_SIZE];
    char reason[HALT_REASON_SIZE];
};

/* The author of the halt of a superseded cluster, which no caller's description can equal. That halt has no kind of its
 * own, and stored logs have this text, so it must not change. */
#define HALT_BY_SUPERSEDED "split-brain protection"
#define SUPERSEDED_REFUSAL_TEXT                                                                                        \
    "another cluster has superseded this one, so resuming it forks the chain (see conductorctl doctor). "              \
    "If that cluster is stopped, and its blocks are to be replaced, use --force"

enum order_verb {
    ORDER_VERB_NOOP,
    ORDER_VERB_HALT,
    ORDER_VERB_HALT_BY_PAUSING,
    ORDER_VERB_END_HALT,
    ORDER_VERB_DRAIN,
    ORDER_VERB_UNDRAIN,
    ORDER_VERB_PREPARE_HALT,
    /* The remaining verbs belong to shadow mode. An operator begins a switch with one of the first two. */
    ORDER_VERB_TAKE_OVER,
    ORDER_VERB_HAND_BACK,
    ORDER_VERB_IN_CHARGE,
    ORDER_VERB_GO_IN_CHARGE,
    ORDER_VERB_COUNT
};

struct order_command {
    /* An enum order_verb. ORDER_VERB_NOOP changes no orders, but its entry raises the cluster's feature level to
     * LEVEL_ORDERS. */
    uint64_t verb;
    char by[WHO_SIZE];
    /* The reason for a halt, the loss that its forced end has accepted, the name of the member to drain or undrain, or
     * why a switch was cancelled. */
    char text[HALT_REASON_SIZE];
};

/* A member's own pause state, as its status report gives it. */
enum pause_state {
    PAUSE_STATE_UNREPORTED, /* There is no report, or it has a value of a later release. */
    PAUSE_STATE_INITIAL,    /* The member was neither paused nor resumed since it started. */
    PAUSE_STATE_PAUSED,     /* The member was paused by conductor_pause. */
    PAUSE_STATE_RESUMED,    /* The member was resumed by conductor_resume. */
    PAUSE_STATE_INACTIVE,   /* The member is a witness, stopped, drained, or paused other than by conductor_pause. */
    PAUSE_STATE_COUNT
};

/* The halt and drain state of one member, as the orders define it. */
struct halt_drain_state {
    uint32_t halt; /* An enum halt_kind. */
    /* In a halt by pausing, this is 1 if the member had not been resumed when the leader wrote the halt to the log. A
     * resume of this member must then have come after the halt, and ends it. */
    uint32_t was_unresumed;
    uint64_t halt_serial;
    uint64_t is_drained;
    uint64_t shadow_mode; /* An enum shadow_mode. */
};

static inline bool pause_state_is_unpaused(enum pause_state state)
{
    return state == PAUSE_STATE_INITIAL || state == PAUSE_STATE_RESUMED;
}

static inline bool halt_is_of_superseded_cluster(const struct halt *halt)
{
    return halt->kind == HALT_ORDERED && strcmp(halt->by, HALT_BY_SUPERSEDED) == 0;
}

static inline bool halt_is_by_pausing(uint64_t kind)
{
    return kind == HALT_PREPARED || kind == HALT_PAUSED;
}

#endif
