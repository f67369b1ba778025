/* Reads the system clocks. Code that makes decisions does not call these functions. It receives the time as an argument
 * instead, so that tests can control the time. */
#ifndef OC_SHARED_BASE_CLOCK_H
#define OC_SHARED_BASE_CLOCK_H

#include <stdint.h>

/* These two functions read CLOCK_MONOTONIC. All processes on a machine share that clock, so they may exchange its
 * values. */
uint64_t clock_mono_ns(void);
uint64_t clock_mono_ms(void);

/* Reads CLOCK_BOOTTIME, which unlike CLOCK_MONOTONIC also runs while the machine is suspended. */
uint64_t clock_boot_ms(void);

/* These two functions read CLOCK_REALTIME, which can jump. Use them only where the calendar time is needed, as for log
 * lines or for comparisons with block timestamps, and never to measure durations. */
uint64_t clock_wall_ns(void);
uint64_t clock_wall_ms(void);

#endif
