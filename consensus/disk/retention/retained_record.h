/* Reads and writes single records in the files that hold kept blocks. They are records of the log (segment.h), but each
 * stands alone: damage costs only the blocks that it hits. */
#ifndef OC_CONSENSUS_DISK_RETENTION_RETAINED_RECORD_H
#define OC_CONSENSUS_DISK_RETENTION_RETAINED_RECORD_H

#include "consensus/disk/segment.h"

/* Reads and checks a record of `bytes` bytes. Returns 0, OC_ECORRUPT, -ENOMEM, or why the file cannot be read. */
int retained_record_read(int fd, uint64_t salt, uint64_t offset, uint64_t bytes, struct entry **ret_entry);
/* Only checks it, in small pieces. Returns the same codes. */
int retained_record_verify(int fd, uint64_t salt, uint64_t offset, uint64_t bytes);
/* Writes a record with the index 0, and fills in its header in e's buffer. Returns 0 or -errno. */
int retained_record_write(int fd, uint64_t salt, uint64_t offset, struct entry *e);

#endif
