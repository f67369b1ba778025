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
#define GATE_HELD_UP_MS 200
/* The gate opens after this time even if the source never pauses. */
#define GATE_CATCH_UP_MAX_MS 1000

/* Starts zeroed. */
struct gate {
    uint64_t term;       /* in which this node leads; 0: it does not */
    uint64_t opens_ms;   /* in that term */
    uint64_t drained_ms; /* when the relay last saw its socket empty */
};

void gate_set_term(struct gate *g, uint64_t term, uint64_t now_ms);
/* The relay has read all that the source has sent. */
void gate_note_drained(struct gate *g, uint64_t now_ms);
bool gate_is_open(const struct gate *g, uint64_t now_ms);

#endif
