/* Backs up and restores the storage of a stopped server, in case a cluster loses all its disks. The functions print
 * their own messages, and return an exit code.
 *
 * The server may have voted and acknowledged entries since the backup was made, and Raft is unsafe if a member forgets
 * either. A restored storage therefore gets a new storage ID, which makes it a different member (identity.h). That
 * member votes only after the leader has added it and it has caught up, or in a new cluster (force_new_cluster.h).
 */
#ifndef OC_CONSENSUS_OFFLINE_BACKUP_H
#define OC_CONSENSUS_OFFLINE_BACKUP_H

#include <stdbool.h>

/* Copies the storage directory `dir` to `to`, which must not exist. The copy is renamed to `to` only after it has been
 * verified. */
int backup_make(const char *dir, const char *to);

/* Restores the storage directory `dir` from a backup of this or an earlier release. `dir` must be missing or empty, and
 * be named after the server. When run as root, the files get the owner of the parent directory. A dry run verifies a
 * temporary copy and prints which blocks would be lost, without changing `dir`. */
int backup_restore(const char *from, const char *dir, bool is_dry_run);
/* Calls `inspect` on a temporary copy of `dir`, and returns its exit code. Dry runs need the copy, because opening a
 * storage directory may repair it. */
int backup_inspect(const char *dir, int (*inspect)(const char *copy));

#endif
