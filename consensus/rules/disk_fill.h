/* Estimates how fast the disk of the Raft storage fills. The estimate is the smaller fall of the free space in the last
 * two periods of LIMIT_DISK_FILL_PERIOD_MS, so that one copied file or one compaction does not count as a trend. */
#ifndef OC_CONSENSUS_RULES_DISK_FILL_H
#define OC_CONSENSUS_RULES_DISK_FILL_H

#include <stdbool.h>
#include <stdint.h>

/* Initialize it with zeros. */
struct disk_fill {
    uint64_t began_ms, began_bytes; /* When the current period began, and the free space at that time. */
    uint64_t falls[2];              /* The falls in the last two periods, in bytes an hour. */
};

/* Notes the free space. Returns by how many bytes it falls in an hour, or 0 if it does not fall steadily. */
uint64_t disk_fill_note(struct disk_fill *d, uint64_t free_bytes, uint64_t now_ms);

#endif
