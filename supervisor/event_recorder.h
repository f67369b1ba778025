/* Writes events to a ring in memory. consensus copies the ring to a file (consensus/disk/event_file.h), so that the
 * supervisor never waits for a disk. The supervisor reads that file only once, before it starts the workers. */
#ifndef OC_SUPERVISOR_EVENT_RECORDER_H
#define OC_SUPERVISOR_EVENT_RECORDER_H

#include "shared/events/event_record.h"

#include <stdint.h>

/* Of an event that repeats, the first RECORDER_REPEATS_MAX are kept, then the 16th, 32nd, 64th and so on, so that a
 * loop does not push its cause out of the ring. After a pause, the count starts again. */
#define RECORDER_REPEATS_MAX 8
#define RECORDER_REPEAT_RESET_NS UINT64_C(60000000000)

struct recorder;

/* Loads the events of earlier runs from the file at `path`. NULL when out of memory, errno set. */
struct recorder *recorder_new(const char *path);
void recorder_free(struct recorder *rec);    /* accepts NULL */
int recorder_fd(const struct recorder *rec); /* the ring's fd; borrowed */
/* "first start", "the previous run shut down cleanly" or "the previous run did not shut down cleanly". */
const char *recorder_describe_previous_run(const struct recorder *rec);

/* Adds the time and stores the event, unless it repeats too often. No effect if `rec` is NULL. */
void recorder_put(struct recorder *rec, uint64_t now_ns, struct event_record *r);

#endif
