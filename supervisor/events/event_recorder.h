/* Records the conductor's events, its history and the copies of the other members' histories in three rings in shared
 * memory (shared/events/event_ring.h). The consensus worker copies the rings to files (consensus/disk/event_file.h), so
 * that the supervisor never waits for a disk. The supervisor reads those files only once, before it starts the workers.
 */
#ifndef OC_SUPERVISOR_EVENTS_EVENT_RECORDER_H
#define OC_SUPERVISOR_EVENTS_EVENT_RECORDER_H

#include "shared/events/event_record.h"

#include <stdbool.h>
#include <stdint.h>

/* If an event repeats, its first RECORDER_REPEATS_MAX occurrences are stored, and then only the 16th, 32nd, 64th and so
 * on. A recurring failure therefore cannot push the event that explains its cause out of the ring. The
 * count restarts after RECORDER_REPEAT_RESET_NS without an occurrence. */
#define RECORDER_REPEATS_MAX 8
#define RECORDER_REPEAT_RESET_NS UINT64_C(60000000000)

struct recorder;

/* Creates a recorder that holds the events of earlier runs, from the files beside the node's storage directory. Returns
 * NULL, with errno set, when out of memory. */
struct recorder *recorder_new(const char *storage_dir);
void recorder_free(struct recorder *rec);    /* Accepts NULL. */
int recorder_fd(const struct recorder *rec); /* Returns the event ring's fd, which the recorder still owns. */
int recorder_history_fd(const struct recorder *rec);
int recorder_copies_fd(const struct recorder *rec);
/* Returns the key of the history's newest record. Accepts NULL. */
uint64_t recorder_history_key(const struct recorder *rec);
/* Adds the history records in a sealed memfd to the copies. Returns 0, OC_EPROTO or -errno. Accepts NULL. */
int recorder_keep_copies(struct recorder *rec, int fd);
/* Returns "first start", "the previous run shut down cleanly" or "the previous run did not shut down cleanly". */
const char *recorder_describe_previous_run(const struct recorder *rec);
/* Returns whether the previous run did not shut down cleanly. If `rec` is NULL, that is assumed. */
bool recorder_follows_unclean_end(const struct recorder *rec);
/* Returns whether the history's newest recover_mode event has turned that mode on. Accepts NULL. */
bool recorder_has_left_recover_mode_on(const struct recorder *rec);

/* Timestamps the event and stores it, unless the event repeats too often. Does nothing if `rec` is NULL. If
 * r->wall_ms is set, the history keeps that time, whereas the other events stay in the order of their times. */
void recorder_put(struct recorder *rec, uint64_t now_ns, struct event_record *r);

#endif
