/* The gate decides whether the relay forwards a flashblock to its clients. Its functions have no side effects outside
 * struct gate.
 *
 * Only a leader forwards, and only the flashblocks that arrived while it led. The relay reads continuously from its
 * source, so a flashblock has usually just arrived, and the gate opens as soon as this node leads. But if the relay
 * process was suspended, the source's socket may still hold flashblocks from this node's time as a follower. In that
 * case the gate discards flashblocks until the socket is empty. */
#ifndef OC_RPCD_RELAY_FLASHBLOCKS_GATE_H
#define OC_RPCD_RELAY_FLASHBLOCKS_GATE_H

#include <stdbool.h>
#include <stdint.h>

/* If the relay has not found its source's socket empty for GATE_SUSPENDED_MS, it assumes that its process was suspended
 * and that the socket holds old flashblocks. It normally checks every PAGE_BEAT_MS. */
#define GATE_SUSPENDED_MS 200
/* After this node becomes the leader, the relay discards the old flashblocks in its source's socket for at most this
 * long, even if the source sends so fast that the socket never empties. */
#define GATE_CATCH_UP_MAX_MS 1000

enum gate_state {
    GATE_CLOSED,      /* This node does not lead. */
    GATE_BEHIND,      /* This node leads, but the source's socket may still hold old flashblocks. */
    GATE_CATCHING_UP, /* This node leads, and the relay is discarding old flashblocks. */
    GATE_OPEN,
};

/* The state that decides whether the relay forwards flashblocks. It must start zeroed, which means GATE_CLOSED. */
struct gate {
    enum gate_state state;
    uint64_t since_ms; /* When the gate entered `state`. */
    uint64_t term;     /* The term in which this node leads, or 0 if it does not lead. */
    /* Counts the changes of `term`, and thus identifies one period of leadership. `term` alone cannot, because it is
     * STATUS_OVERRIDDEN during every leader override. */
    uint64_t changes;
    uint64_t drained_ms; /* When the relay last found its source's socket empty. */
};

void gate_on_term(struct gate *g, uint64_t term, uint64_t now_ms);
/* Records that the relay has read everything that the source has sent so far. */
void gate_on_drained(struct gate *g, uint64_t now_ms);
/* Returns whether to forward the flashblock that has just been read. */
bool gate_on_flashblock(struct gate *g, uint64_t now_ms);

#endif
