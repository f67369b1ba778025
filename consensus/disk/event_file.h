/* Saves the supervisor's ring of events (shared/events/event_ring.h) to a file. A separate thread
 * does this, because neither the supervisor nor commits may wait for the writes. Records are written immediately and
 * synced about a second later. If the file cannot be written, the thread logs one warning and retries periodically,
 * while the events stay in memory. */
#ifndef OC_CONSENSUS_DISK_EVENT_FILE_H
#define OC_CONSENSUS_DISK_EVENT_FILE_H

#include "shared/events/event_record.h"

struct event_file;

/* Starts the thread that writes the events to `path`. ring_fd is the shared memory of the event ring, and the caller
 * still owns it. Returns NULL on failure, with errno set. */
struct event_file *event_file_start(int ring_fd, const char *path);
/* Writes the ring's remaining records to the file, and ends the thread. Waits at most one second for a slow disk.
 * Accepts NULL. */
void event_file_stop(struct event_file *f);
/* Adds one event to the files of a stopped conductor. The caller holds the lock of the storage directory. */
void event_file_append(const char *storage_dir, struct event_record *r);

#endif
