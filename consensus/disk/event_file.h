/* Copies the event ring into a file. This has its own thread, because neither the supervisor nor commits may wait for
 * it. Records are written at once and synced about a second later. If the file cannot be written, the log says so once,
 * events stay in memory, and the thread tries again from time to time. */
#ifndef OC_CONSENSUS_DISK_EVENT_FILE_H
#define OC_CONSENSUS_DISK_EVENT_FILE_H

#include "shared/events/event_record.h"

struct event_file;

/* Borrows ring_fd (an event ring). Returns NULL on failure, with errno set. */
struct event_file *event_file_start(int ring_fd, const char *path);
/* Copies the remaining records and ends the thread. Waits for a slow disk for one second at most. Accepts NULL. */
void event_file_stop(struct event_file *f);
/* Adds one event to a stopped server's file. The caller holds the lock of its storage directory. */
void event_file_append(const char *storage_dir, struct event_record *r);

#endif
