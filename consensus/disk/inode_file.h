/* The file `inodes`, which shows whether a storage directory is a file copy (raft/copied_storage.c). It holds the inode
 * numbers and birth times of itself and of the files `meta` and `end`. No copying tool preserves those. Renaming a
 * directory, changing its owner and attaching its volume to another machine all do. Device numbers are not compared,
 * because they can change at any boot, nor are change times, because Kubernetes may set the owner at each start.
 *
 * A copy that overwrites the files in place keeps their inodes. The file is therefore replaced at each start and stop,
 * after which its older contents no longer describe it. */
#ifndef OC_CONSENSUS_DISK_INODE_FILE_H
#define OC_CONSENSUS_DISK_INODE_FILE_H

#include "consensus/entries/identity.h"

#include <stdbool.h>
#include <stdint.h>

#define INODE_FILE "inodes"

/* Durably records that the directory's present files are the originals. A failure is only logged, because a server must
 * start on a full disk, and the previous file stays valid. */
void inode_file_write(int dir_fd, const uint8_t storage_id[STORAGE_UUID_BYTES]);
/* Does the same unless the directory is a copy, which must stay recognizable. */
void inode_file_renew(int dir_fd, const uint8_t storage_id[STORAGE_UUID_BYTES]);
/* Returns false if the file is missing, as it is in the storage of 0.6.0. It also does if the file has another storage
 * ID, because a restored backup is a new member, which has promised nothing. A file that cannot be read proves no
 * original, so it counts as a copy. */
bool inode_file_shows_copy(int dir_fd, const uint8_t storage_id[STORAGE_UUID_BYTES]);

#endif
