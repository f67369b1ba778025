/* The member mark, a file named NAME.joined, which records that this server has been a member of a cluster with blocks.
 * The file is outside the storage directory, because an operator empties that directory after corruption. Without the
 * mark, --raft.bootstrap would then form a second cluster for the same chain. */
#ifndef OC_CONSENSUS_DISK_WAS_MEMBER_FILE_H
#define OC_CONSENSUS_DISK_WAS_MEMBER_FILE_H

#include "shared/config/worker_config.h"

#include <stdbool.h>

#define MEMBER_MARK_SUFFIX ".joined"
#define MEMBER_MARK_PATH_SIZE (CONFIG_PATH_SIZE + sizeof MEMBER_MARK_SUFFIX)

void member_mark_path(const char *storage_dir, char ret_path[MEMBER_MARK_PATH_SIZE]);
bool member_mark_exists(const char *storage_dir);
/* Creates the file if it is missing. Returns 0 or a negative errno. */
int member_mark_create(const char *storage_dir);

#endif
