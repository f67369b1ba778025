/* Reads and writes the records of retained files. These records have the log's format (segment.h), but each is
 * checked on its own, without the chain of checksums. Damage therefore loses only the blocks that it hits. */
#ifndef OC_CONSENSUS_DISK_RETENTION_RETAINED_RECORD_H
#define OC_CONSENSUS_DISK_RETENTION_RETAINED_RECORD_H

#include "consensus/disk/segment.h"

/* Reads and verifies the record at `offset`, whose padded size is `bytes`. Returns 0, OC_ECORRUPT, -ENOMEM, or the
 * error of the read. */
int retained_record_read(int fd, uint64_t salt, uint64_t offset, uint64_t bytes, struct entry **ret_entry);
/* The same for a record that has been read together with others. */
int retained_record_copy(const uint8_t *record, uint64_t salt, uint64_t bytes, struct entry **ret_entry);
/* Verifies a record in small pieces, without keeping it in memory. Returns 0, OC_ECORRUPT, or the error of the read. */
int retained_record_verify(int fd, uint64_t salt, uint64_t offset, uint64_t bytes);
/* Makes the entry's buffer a record with log index 0, which marks a block that did not come through the log. Returns
 * that buffer. */
const uint8_t *retained_record_seal(uint64_t salt, struct entry *e, size_t *ret_bytes);

#endif
