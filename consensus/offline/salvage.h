/* Makes a copy of a storage directory usable although its log or its snapshot is damaged, by giving up everything
 * from the damage on. The result has forgotten entries and perhaps a vote, so it must get a new storage ID before a
 * server runs on it (backup.h). */
#ifndef OC_CONSENSUS_OFFLINE_SALVAGE_H
#define OC_CONSENSUS_OFFLINE_SALVAGE_H

#include "consensus/disk/identity_file.h"

/* Keeps the newest intact snapshot, and the log up to the first entry after it that is damaged or missing. Returns 0 or
 * a negative code. */
int salvage_copy(int dir_fd, const struct identity_file *identity);

#endif
