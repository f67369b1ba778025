/* Crash reports. A process that crashes writes one line to standard error, with the signal, the address, the build and
 * a backtrace. The supervisor adds this line to the event record. The process then dies of the same signal. There
 * is no core dump (memory_policy.h). */
#ifndef OC_SHARED_WORKER_CRASH_H
#define OC_SHARED_WORKER_CRASH_H

/* Borrows `build` for ever. Does not replace existing signal handlers, such as those of sanitizers. */
void crash_install(const char *build);

#endif
