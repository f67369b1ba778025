/* See stubs.c. */
#ifndef OC_TESTS_SIMULATION_STUBS_H
#define OC_TESTS_SIMULATION_STUBS_H

#include "tests/conductor_simulator/world.h"

/* Whose time the clock tells. */
void stubs_set_world(struct world *w);
struct world *stubs_world(void);
/* Makes allocations cheaper, but not under a sanitizer, which must see each one. */
void stubs_tune_memory(void);

#endif
