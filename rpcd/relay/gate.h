/* Decides whether the relay forwards a flashblock to its clients. The functions have no side effects outside the
 * struct.
 *
 * Only a leader forwards, and only the flashblocks that arrived while it led. The relay reads continuously, so a
 * flashblock has usually just arrived, and the gate opens as soon as the node leads. But if the relay process was
 * suspended, its socket may still hold flashblocks from the node's time as a follower. In that case the gate discards
 * flashblocks until the socket is empty. */
#ifndef OC_RPCD_RELAY_GATE_H
#define OC_RPCD_RELAY_GATE_H

#include <stdbool.h>
#include <stdint.h>

/* The relay counts as suspended if it has not found its socket empty for this long. It normally checks every
 * PAGE_BEAT_MS. */
#define GATE_SUSPENDED_MS 200
/* The gate discards old flashblocks for at most this long, even if the source sends so fast that the socket never
 * empties. */
#define GATE_CATCH_UP_MAX_MS 1000

enum gate_state {
    GATE_CLOSED,      /* This node does not lead. */
    GATE_BEHIND,      /* This node leads, but the socket may still hold old flashblocks. */
    GATE_CATCHING_UP, /* This node leads, and the relay is discarding old flashblocks. */
    GATE_OPEN,
};

/* The gate must start zeroed, which means closed. */
struct gate {
    enum gate_state state;
    uint64_t since_ms; /* When the gate entered `state`. */
    uint64_t term;     /* The term in which this node leads, or 0 if it does not lead. */
    /* Counts the changes of `term`. This distinguishes two leader overrides, which have the same `term`. */
    uint64_t changes;
    uint64_t drained_ms; /* When the relay last found its socket empty. */
};

void gate_on_term(struct gate *g, uint64_t term, uint64_t now_ms);
/* Records that the relay has read everything that the source has sent so far. */
void gate_on_drained(struct gate *g, uint64_t now_ms);
/* Returns whether to forward the flashblock that has just been read. */
bool gate_on_flashblock(struct gate *g, uint64_t now_ms);

#endif
