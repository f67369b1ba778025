/* Decides whether a flashblock goes out to the clients. Pure.
 *
 * Only a leader forwards, and only what reached it as leader. The relay reads all the time, so a flashblock has usually
 * just arrived, and the gate opens as soon as the node leads. But if the relay was held up, a follower's flashblocks
 * may still wait in its socket. Then it discards those first. */
#ifndef OC_RPCD_RELAY_GATE_H
#define OC_RPCD_RELAY_GATE_H

#include <stdbool.h>
#include <stdint.h>

/* The relay was held up if it has not seen its socket empty for this long. It looks every PAGE_BEAT_MS. */
#define GATE_SUSPENDED_MS 200
/* It discards no longer than this, even if the source never pauses. */
#define GATE_CATCH_UP_MAX_MS 1000

enum gate_state {
    GATE_CLOSED,      /* this node does not lead */
    GATE_BEHIND,      /* it leads, but old flashblocks may wait */
    GATE_CATCHING_UP, /* it has begun to discard them */
    GATE_OPEN,
};

/* Starts zeroed. */
struct gate {
    enum gate_state state;
    uint64_t since_ms;   /* in this state */
    uint64_t term;       /* in which this node leads; 0: it does not */
    uint64_t changes;    /* of `term`. Tells two overrides apart, which have the same one. */
    uint64_t drained_ms; /* when the relay last saw its socket empty */
};

void gate_on_term(struct gate *g, uint64_t term, uint64_t now_ms);
/* The relay has read all that the source has sent. */
void gate_on_drained(struct gate *g, uint64_t now_ms);
/* Returns whether to forward it. */
bool gate_on_flashblock(struct gate *g, uint64_t now_ms);

#endif
