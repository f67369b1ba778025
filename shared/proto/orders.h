/* What operators have ordered for the whole cluster. Orders stand in the log, so they outlast restarts and lost disks.
 * The numbers here are stored and sent to peers. */
#ifndef OC_SHARED_PROTO_ORDERS_H
#define OC_SHARED_PROTO_ORDERS_H

#include <stdbool.h>
#include <stdint.h>

#define WHO_SIZE 128 /* who has asked for something, for people */
#define HALT_REASON_SIZE 256

enum halt_kind {
    HALT_NONE,
    /* In the next two, every member counts as paused, until one of them is resumed (consensus/rules/halt_by_pausing.h).
     */
    HALT_PREPARED, /* operators have paused all members. The chain still runs, so people are shown no halt */
    HALT_PAUSED,   /* and then the sequencer has stopped */
    HALT_ORDERED,  /* no commit is accepted */
    HALT_KIND_COUNT
};

struct halt {
    uint64_t kind;   /* enum halt_kind. With HALT_NONE, all is zero */
    uint64_t serial; /* of the orders that began it */
    uint64_t wall_ms;
    char by[WHO_SIZE];
    char reason[HALT_REASON_SIZE];
};

enum order_verb {
    ORDER_VERB_NOOP,
    ORDER_VERB_HALT,
    ORDER_VERB_HALT_BY_PAUSING,
    ORDER_VERB_END_HALT,
    ORDER_VERB_DRAIN,
    ORDER_VERB_UNDRAIN,
    ORDER_VERB_PREPARE_HALT,
    ORDER_VERB_COUNT
};

struct order_command {
    uint64_t verb; /* enum order_verb. ORDER_VERB_NOOP changes nothing: it raises the cluster to the level of orders */
    char by[WHO_SIZE];
    char text[HALT_REASON_SIZE]; /* the reason of a halt, or the name of a member */
};

/* What a member says about its own pause. */
enum pause_state {
    PAUSE_STATE_UNREPORTED, /* an earlier release */
    PAUSE_STATE_INITIAL,    /* nobody has paused or resumed it since its start */
    PAUSE_STATE_PAUSED,     /* by conductor_pause */
    PAUSE_STATE_RESUMED,    /* by conductor_resume */
    PAUSE_STATE_INACTIVE,   /* it does not sequence for another reason: a flag, a drain, or it is a witness */
    PAUSE_STATE_COUNT
};

/* What the orders mean for one member. */
struct halt_drain_state {
    uint32_t halt;          /* enum halt_kind */
    uint32_t was_unresumed; /* of a halt by pauses: this member had not been resumed when the halt was written */
    uint64_t halt_serial;
    uint64_t is_drained;
};

static inline bool pause_state_is_unpaused(enum pause_state state)
{
    return state == PAUSE_STATE_INITIAL || state == PAUSE_STATE_RESUMED;
}

static inline bool halt_is_by_pausing(uint64_t kind)
{
    return kind == HALT_PREPARED || kind == HALT_PAUSED;
}

#endif
