/* Checks that the cluster does not spin: neither elections nor starts of a sequencer may follow each other without a
 * pause. The check applies in both modes, and knows nothing of the failover policy. */
#ifndef OC_TESTS_SIMULATION_CHECK_RATES_H
#define OC_TESTS_SIMULATION_CHECK_RATES_H

#include <stdint.h>

/* More events than any limit allows. */
#define RATE_EVENTS_MAX 256

struct world;

/* The newest events of one kind, in a ring. */
struct rate {
    uint64_t count;
    struct {
        uint64_t at_ms, faults; /* `faults` is the number that had begun by then. */
    } events[RATE_EVENTS_MAX];
};

/* Notes an event, and fails the run if there were too many. `what` names the events, in the plural. */
void check_rate_note(struct world *w, struct rate *rate, const char *what);

#endif
