/* The keeper holds the blocks that the log no longer needs. No block is written twice: a file that the log lets go is
 * renamed to <serial>.kept. Blocks from other members go into files of the same kind. Its own thread finds the blocks
 * after a start, reads them, and deletes files, so that neither the loop nor the log waits for that. No error here
 * stops anything: the block is then not kept.
 *
 * The loop's side is in storage.h. The disk thread calls the functions below, which all accept NULL. */
#ifndef OC_CONSENSUS_DISK_KEEPER_H
#define OC_CONSENSUS_DISK_KEEPER_H

#include "consensus/disk/segment.h"
#include "consensus/disk/storage.h"

/* Takes the log as recovery has left it. wake_fd is an eventfd of the loop. Returns 0 or -errno. */
int keeper_start(const struct segments *log, storage_peek_fn peek, int wake_fd, struct keeper **ret_keeper);
/* Stores the blocks that are queued, and ends the thread. */
void keeper_stop(struct keeper *k);

/* From now on, the files that the log lets go are kept. */
void keeper_turn_on(struct keeper *k);
bool keeper_is_on(const struct keeper *k);

/* The log's file `first` has this entry at this offset now. */
void keeper_note_entry(struct keeper *k, uint64_t first, uint64_t offset, uint64_t index, struct entry *e);
/* That file ends at this offset now; 0: it is deleted. */
void keeper_note_cut(struct keeper *k, uint64_t first, uint64_t offset);
/* Renames that file, if it has or may have blocks. Returns whether it is out of the log. The caller syncs the
 * directory. */
bool keeper_take_file(struct keeper *k, uint64_t first, uint64_t bytes);
/* If rc says that the disk is full, deletes the kept file whose loss costs least. Returns whether to try again. */
bool keeper_make_room(struct keeper *k, int rc);
uint64_t keeper_bytes(struct keeper *k);

#endif
