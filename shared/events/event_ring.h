/* Events in memory: a ring of the newest records in a sealed memfd. The supervisor is the only writer. rpcd
 * reads the ring, and consensus copies it to a file.
 *
 * A conductor has three such rings. One has all events, for `conductorctl events`. The second is the history. It has
 * only the few events that concern the chain, so routine events cannot push them out. The third has copies of the other
 * members' histories (history_record.h).
 *
 * The writer never blocks, and a new record overwrites the oldest
 * one without regard to readers. Readers take no lock. A reader copies a slot, and accepts the copy only if its
 * sequence number is the expected one and its checksum is correct, which detects a concurrent overwrite. The same
 * checks detect records that a crash has torn in the file. */
#ifndef OC_SHARED_EVENTS_EVENT_RING_H
#define OC_SHARED_EVENTS_EVENT_RING_H

#include "shared/events/event_record.h"

#define EVENT_SLOTS 1024 /* The number of events that the ring and the file hold. */
#define COPIES_SLOTS 4096

/* ---- the event file ---- */

/* The file has a header, followed by one record for each slot. It uses native byte order, because it never leaves its
 * machine. */
#define EVENT_FILE_BYTES_FOR(slots) ((size_t)EVENT_RECORD_BYTES * ((slots) + 1))
#define EVENT_FILE_BYTES EVENT_FILE_BYTES_FOR(EVENT_SLOTS)
#define EVENT_FILE_VERSION 1
/* The file is <raft.storage.dir>/<raft.server.id>.events, next to the storage directory. */
#define EVENT_FILE_SUFFIX ".events"
/* The history's file lies beside it, and has the same format. Its first record is a copy of the RECORDED_STARTED event
 * with which the history began, whose `code` is 1 if the node had no earlier events. */
#define HISTORY_FILE_SUFFIX ".history"
#define COPIES_FILE_SUFFIX ".copies"

/* Returns the slot of the record with this sequence number, which is the same in the file and in the ring. */
size_t event_slot_of(uint64_t sequence, unsigned slots);

/* Writes the event file's header, which has EVENT_RECORD_BYTES bytes, to `ret_header`. */
void event_header_make(void *ret_header, unsigned slots);
/* Validates an event file's header. Returns 0, OC_EVERSION or OC_ECORRUPT. */
int event_header_check(const void *header, unsigned slots);

/* ---- writer ---- */
struct event_ring;
/* Creates an empty ring of EVENT_SLOTS slots. Returns NULL on failure, with errno set. */
struct event_ring *event_ring_new(void);
/* The same with COPIES_SLOTS slots. Most clusters never fill those, so their memory is allocated when they are used. */
struct event_ring *event_ring_new_for_copies(void);
unsigned event_ring_slots(const struct event_ring *g);
void event_ring_free(struct event_ring *g);    /* Accepts NULL. */
int event_ring_fd(const struct event_ring *g); /* Returns the fd to send to readers. The ring still owns it. */

/* Loads the records of earlier runs from `file`, the event file's contents, and skips torn records. Call this before
 * the first event_ring_put. Returns the number of loaded records, OC_ECORRUPT or OC_EVERSION. */
int event_ring_load(struct event_ring *g, const void *file, size_t len);

/* Sets the record's sequence, run and checksum, stores it, and wakes the readers. Returns the sequence, or 0 if a ring
 * for copies gets no memory. */
uint64_t event_ring_put(struct event_ring *g, struct event_record *r);

/* ---- reader ---- */
struct event_reader;
/* Maps an event ring after checking its seals, size and version. `fd` is borrowed. Returns NULL on failure, with errno
 * set. */
struct event_reader *event_reader_open(int fd);
void event_reader_close(struct event_reader *g); /* Accepts NULL. */
unsigned event_reader_slots(const struct event_reader *g);
/* Returns the sequence number of the newest record, or 0 if the ring is empty. */
uint64_t event_reader_newest(const struct event_reader *g);
/* Returns the lowest sequence number that the ring may still hold. */
uint64_t event_reader_oldest(const struct event_reader *g);
/* Returns the number of the current run of op-conductor. *ret_first is the sequence number of that run's first record,
 * even if the record has not been written yet. */
uint32_t event_reader_run(const struct event_reader *g, uint64_t *ret_first);
/* Copies the record with this sequence number. Returns 0, or OC_ESTALE if the record is overwritten, torn or not yet
 * written. */
int event_reader_get(const struct event_reader *g, uint64_t sequence, struct event_record *ret);
/* Blocks until there is a record newer than `seen`, event_reader_wake is called, or the time is up. */
void event_reader_wait(const struct event_reader *g, uint64_t seen, unsigned timeout_ms);
/* Wakes the threads in event_reader_wait. */
void event_reader_wake(const struct event_reader *g);

#endif
