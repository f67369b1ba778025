/* Reads and verifies every record of a log segment or a retained file, in large pieces and past any damage. */
#ifndef OC_CONSENSUS_OFFLINE_READ_RECORDS_H
#define OC_CONSENSUS_OFFLINE_READ_RECORDS_H

#include "consensus/disk/segment.h"

/* A record whose header is intact. */
struct found_record {
    struct segment_header header;
    uint64_t end;   /* The offset after the record. */
    bool is_intact; /* The whole entry is there, and has the right checksum. */
    /* The entry's first bytes, as far as they share a disk block with the header. */
    uint8_t start[DISK_BLOCK - ENTRY_HEADER_BYTES];
    size_t start_len;
};

/* Returns false to end the reading. */
typedef bool (*record_fn)(void *ctx, const struct found_record *record);

/* Calls `visit` for each record in the file that has this number and suffix. Unreadable sectors count as damage.
 * Returns 0, or a negative code if the file cannot be read for another reason. */
int records_read(int dir_fd, uint64_t number, const char *suffix, uint64_t salt, record_fn visit, void *ctx);

#endif
