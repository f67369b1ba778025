/* Reads a conductor's private state. Its header cannot be included beside those of consensus. */
#ifndef OC_TESTS_SIMULATION_INSPECT_CONDUCTOR_H
#define OC_TESTS_SIMULATION_INSPECT_CONDUCTOR_H

#include "shared/events/event_record.h"

struct conductor;

/* When the newest block that the conductor has learned of was applied. */
int64_t inspect_newest_block_ms(const struct conductor *c);
/* The block time that the conductor has measured, or UINT64_MAX if it has seen too few blocks. */
uint64_t inspect_block_time_ms(const struct conductor *c);
/* The present time, on the clock from which the record has its time. */
uint64_t inspect_wall_ms(const struct conductor *c, const struct event_record *r);

#endif
