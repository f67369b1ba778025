/* Picks the time settings that have an effect on this node. */
#ifndef OC_SUPERVISOR_CONFIG_TIME_SETTINGS_H
#define OC_SUPERVISOR_CONFIG_TIME_SETTINGS_H

#include "shared/proto/time_settings.h"
#include "supervisor/config/options.h"

/* The chain's times are 0 if they are unknown. */
struct time_settings options_find_times(const struct options *o, uint64_t block_ms, uint64_t l1_block_ms,
                                        uint64_t window_blocks);

#endif
