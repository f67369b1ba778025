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
    /* In the next two, every member counts as paused, until one of them is resumed (consensus/head/judge_pauses.h). */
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
    VERB_OPEN,
    VERB_HALT,
    VERB_PAUSE_ALL,
    VERB_END_HALT,
    VERB_DRAIN,
    VERB_UNDRAIN,
    VERB_PREPARE,
    VERB_COUNT
};

struct order {
    uint64_t verb; /* enum order_verb. VERB_OPEN changes nothing: it raises the cluster to the level of orders */
    char by[WHO_SIZE];
    char text[HALT_REASON_SIZE]; /* the reason of a halt, or the name of a member */
};

/* What a member says about its own pause. */
enum pause_word {
    WORD_UNTOLD, /* an earlier release */
    WORD_NONE,   /* nobody has paused or resumed it since its start */
    WORD_PAUSE,  /* by conductor_pause */
    WORD_RESUME, /* by conductor_resume */
    WORD_ASIDE,  /* it does not sequence for another reason: a flag, a drain, or it is a witness */
    WORD_COUNT
};

/* What the orders mean for one member. */
struct own_orders {
    uint32_t halt;         /* enum halt_kind */
    uint32_t counts_on_it; /* of a halt by pauses: this member had not been resumed when the halt was written */
    uint64_t halt_serial;
    uint64_t is_drained;
};

static inline bool pause_word_is_unpaused(enum pause_word word)
{
    return word == WORD_NONE || word == WORD_RESUME;
}

static inline bool halt_is_by_pauses(uint64_t kind)
{
    return kind == HALT_PREPARED || kind == HALT_PAUSED;
}

#endif
