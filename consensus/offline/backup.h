/* Backs up and restores the storage of a server, in case a cluster loses all its disks. The functions print
 * their own messages, and return an exit code.
 *
 * The server may have voted and acknowledged entries since the backup was made, and Raft is unsafe if a member forgets
 * either. A restored storage therefore gets a new storage ID, which makes it a different member (identity.h). That
 * member votes only after the leader has added it and it has caught up, or in a new cluster (force_new_cluster.h).
 */
#ifndef OC_CONSENSUS_OFFLINE_BACKUP_H
#define OC_CONSENSUS_OFFLINE_BACKUP_H

#include <stdbool.h>

/* Copies the storage directory `dir` to `to`, which must not exist. The server may be running. The copy is renamed to
 * `to` only if it is whole (check_copy.h), or with is_forced. */
int backup_make(const char *dir, const char *to, bool is_forced);

/* Restores the storage directory `dir` from a backup of this or an earlier release, which must be whole unless
 * is_forced is set. `dir` must be missing or empty, and be named after the server. When run as root, the files get the
 * owner of the parent directory. A dry run makes the same checks and prints which blocks would be lost, without
 * changing `dir`. It needs a temporary copy of the log, but reads the retained files where they are. */
int backup_restore(const char *from, const char *dir, bool is_dry_run, bool is_forced);
/* Calls `inspect` on a temporary copy of `dir`, and returns its exit code. Dry runs need the copy, because opening a
 * storage directory may repair it. */
int backup_inspect(const char *dir, int (*inspect)(const char *copy));

#endif
