/* What operators have ordered for the whole cluster. Orders stand in the log, so they outlast restarts and lost disks.
 * The numbers here are stored and sent to peers. */
#ifndef OC_SHARED_PROTO_ORDERS_H
#define OC_SHARED_PROTO_ORDERS_H

#include <stdint.h>

#define WHO_SIZE 128 /* who has asked for something, for people */
#define HALT_REASON_SIZE 256

enum halt_kind {
    HALT_NONE,
    /* Operators have paused the members, and then stopped the sequencer, as they do with the Go op-conductor. Every
     * member counts as paused, until one of them is resumed. */
    HALT_PAUSED,
    HALT_ORDERED, /* no commit is accepted */
    HALT_KIND_COUNT
};

struct halt {
    uint64_t kind;   /* enum halt_kind. With HALT_NONE, all is zero */
    uint64_t serial; /* of the orders that began it */
    uint64_t wall_ms;
    char by[WHO_SIZE];
    char reason[HALT_REASON_SIZE];
};

enum order_verb { VERB_OPEN, VERB_HALT, VERB_PAUSE_ALL, VERB_END_HALT, VERB_DRAIN, VERB_UNDRAIN, VERB_COUNT };

struct order {
    uint64_t verb; /* enum order_verb. VERB_OPEN changes nothing: it raises the cluster to the level of orders */
    char by[WHO_SIZE];
    char text[HALT_REASON_SIZE]; /* the reason of a halt, or the name of a member */
};

/* What a member has last been told by conductor_pause and conductor_resume, since its start. */
enum pause_word { WORD_UNTOLD /* an earlier release */, WORD_NONE, WORD_PAUSE, WORD_RESUME, WORD_COUNT };

/* What the orders mean for one member. */
struct own_orders {
    uint32_t halt;         /* enum halt_kind */
    uint32_t counts_on_it; /* HALT_PAUSED: this member had not been resumed when the halt was written */
    uint64_t halt_serial;
    uint64_t is_drained;
};

#endif
