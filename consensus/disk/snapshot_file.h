/* Snapshots on disk, <index>.snap: a checksummed header, the membership, a table of the parts with their checksums, the
 * parts. A snapshot is written to a temporary file in small durable pieces, and renamed when complete. It overwrites
 * the file of the last snapshot but one, which costs half as much as writing to new space. */
#ifndef OC_CONSENSUS_DISK_SNAPSHOT_FILE_H
#define OC_CONSENSUS_DISK_SNAPSHOT_FILE_H

#include "consensus/entries/snapshot.h"

#include <stdbool.h>
#include <stdint.h>

#define SNAPSHOT_FILE_VERSION 2

/* Writes a snapshot durably. `pause` (may be NULL) is called after every 256 KiB, for more urgent work. If it returns
 * false, the write ends with -ECANCELED. Returns 0 or -errno; then no file is left. */
int snapshot_file_write(int dir_fd, const struct snapshot *s, bool (*pause)(void *ctx), void *ctx);
/* Reads and checks a snapshot. Returns 0, OC_ECORRUPT, OC_EVERSION or -errno. */
int snapshot_file_read(int dir_fd, uint64_t index, struct snapshot **ret_snapshot);
/* For a message after OC_EVERSION. 0: the file cannot be read. */
uint32_t snapshot_file_version(int dir_fd, uint64_t index);
/* Removes all snapshots but the two newest. Returns 0 or -errno. */
int snapshot_file_purge(int dir_fd);
/* Gets the newest snapshot's index (0: none) and the disk space of all snapshots. Returns 0 or -errno. */
int snapshot_file_newest(int dir_fd, uint64_t *ret_index, uint64_t *ret_bytes);

#endif
