/* Copies of a stopped server's storage, for the day when all of them are lost. Both functions return an exit code.
 *
 * Since a copy was made, its server may have voted and acknowledged blocks. So a restored storage gets a new UUID,
 * which makes it another member (see identity.h). It votes only after the leader has added it again and it has caught
 * up, or in a cluster of its own (see force_new_cluster.h). */
#ifndef OC_CONSENSUS_OFFLINE_BACKUP_H
#define OC_CONSENSUS_OFFLINE_BACKUP_H

#include <stdbool.h>

/* Copies the storage directory `dir` to `to`, which must not exist. The copy gets that name only after it was read
 * back.
 */
int backup_make(const char *dir, const char *to);

/* Makes the storage directory `dir` from a backup of this or an earlier release. `dir` must be missing or empty, and
 * have the server's name. If root runs this, the files get the owner of the directory above. A dry run
 * checks and prices a temporary copy, and leaves `dir` alone. */
int backup_restore(const char *from, const char *dir, bool is_dry_run);
/* Opening a storage directory repairs it, so a dry run inspects a temporary copy. Returns an exit code. */
int backup_inspect(const char *dir, int (*inspect)(const char *copy));

#endif
