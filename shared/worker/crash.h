/* Crash reports. A worker that crashes writes one line to standard error, with the signal, the faulting address, the
 * build ID and a backtrace, and then dies of the same signal. The supervisor adds that line to the event for the
 * worker's exit. No core dump is written (memory_policy.h). */
#ifndef OC_SHARED_WORKER_CRASH_H
#define OC_SHARED_WORKER_CRASH_H

/* Installs the crash handler for each fatal signal that has no handler yet, so that sanitizers keep theirs. `build`
 * must stay valid for the life of the process. */
void crash_install(const char *build);

#endif
