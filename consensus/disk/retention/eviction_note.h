/* The file `evicted` records up to which block payloads may be absent because of a retention cap, this member's or that
 * of the members from which it would have fetched them. A missing payload above that block is a loss, so a backup fails
 * on it and the cluster raises an alert. The number falls when those payloads are fetched again.
 *
 * Raft never reads the file, and releases up to 0.6.0 ignore it, so it needs no storage format. */
#ifndef OC_CONSENSUS_DISK_RETENTION_EVICTION_NOTE_H
#define OC_CONSENSUS_DISK_RETENTION_EVICTION_NOTE_H

#include <stdint.h>

#define EVICTION_NOTE_FILE "evicted"

/* Returns 0, -ENOENT if only earlier releases have used the storage, OC_ECORRUPT, or another -errno. After an error,
 * *ret_number is 0. */
int eviction_note_read(int dir_fd, uint64_t *ret_number);
/* Replaces the file atomically. Returns 0 when it is durable, else -errno. */
int eviction_note_write(int dir_fd, uint64_t number);

#endif
