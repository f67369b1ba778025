/* Finds record headers (segment.h) in a file without verifying the records' data or their chain of checksums. Damage
 * therefore hides only the records that it hits. */
#ifndef OC_CONSENSUS_DISK_SEGMENT_SCAN_H
#define OC_CONSENSUS_DISK_SEGMENT_SCAN_H

#include "consensus/disk/segment.h"

/* Receives a record's header, and in `start` the record's first DISK_BLOCK bytes. Returns false to end the scan. */
typedef bool (*segment_scan_fn)(void *ctx, uint64_t offset, const struct segment_header *h, const uint8_t *start);
/* Calls `visit` for each record that begins in the byte range [from, to), and skips unreadable data. Only the first
 * block of a large record is read. Returns the offset at which a further scan should continue. */
uint64_t segment_scan(int fd, uint64_t salt, uint64_t from, uint64_t to, segment_scan_fn visit, void *ctx);

/* Bisects a segment for the last record whose log index is at most `index`. Damage can make the search end at an
 * earlier record. Returns the record's offset, with its log index in *ret_index. Both are 0 if none was found. */
uint64_t segment_seek(int fd, uint64_t salt, uint64_t size, uint64_t index, uint64_t *ret_index);

#endif
