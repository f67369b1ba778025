/* Reads the system clocks. Only event loops and their callbacks call these functions. Decision code receives the time
 * as an argument, so that tests can control it. */
#ifndef OC_SHARED_BASE_CLOCK_H
#define OC_SHARED_BASE_CLOCK_H

#include <stdint.h>

/* These read CLOCK_MONOTONIC. All processes on a machine share that clock, so they may exchange its values. */
uint64_t clock_mono_ns(void);
uint64_t clock_mono_ms(void);

/* These read CLOCK_REALTIME, which can jump. Use them only for log lines and for comparisons with block timestamps. */
uint64_t clock_wall_ns(void);
uint64_t clock_wall_ms(void);

#endif
