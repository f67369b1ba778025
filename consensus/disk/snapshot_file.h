/* Snapshot files, named <index>.snap. Each holds a checksummed header, the membership, a table with the size and
 * checksum of each part, and the parts. A snapshot is written to a temporary file in small durable pieces, and renamed
 * when complete. The temporary file reuses the second-newest snapshot's file, because overwriting costs half as much as
 * writing to new space. */
#ifndef OC_CONSENSUS_DISK_SNAPSHOT_FILE_H
#define OC_CONSENSUS_DISK_SNAPSHOT_FILE_H

#include "consensus/entries/snapshot.h"

#include <stdbool.h>
#include <stdint.h>

#define SNAPSHOT_FILE_VERSION 2

/* Writes a snapshot durably. Unless it is NULL, `pause` is called after every 256 KiB so that more urgent work can run.
 * If `pause` returns false, the write ends with -ECANCELED. Returns 0 or -errno. An error leaves no partial file. */
int snapshot_file_write(int dir_fd, const struct snapshot *s, bool (*pause)(void *ctx), void *ctx);
/* Reads and checks a snapshot. Returns 0, OC_ECORRUPT, OC_EVERSION or -errno. */
int snapshot_file_read(int dir_fd, uint64_t index, struct snapshot **ret_snapshot);
/* Returns a snapshot file's version, for the error message after OC_EVERSION, or 0 if the file cannot be read. */
uint32_t snapshot_file_version(int dir_fd, uint64_t index);
/* Removes all snapshots but the two newest. Returns 0 or -errno. */
int snapshot_file_purge(int dir_fd);
/* Gets the newest snapshot's index, or 0 if there is none, and the disk space of all snapshots. Returns 0 or -errno. */
int snapshot_file_newest(int dir_fd, uint64_t *ret_index, uint64_t *ret_bytes);

#endif
