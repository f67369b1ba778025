/* Finds out which payloads a storage directory lacks.
 *
 * A payload is needed if the block index lists its block above the safe mark, because no server deletes such a payload
 * unless its retention cap forces it to. Adopted blocks and the oldest block of the index never had one.
 *
 * The eviction note says up to which block the cap may have removed payloads. Storage of 0.6.0 and earlier has no note,
 * and storage below feature level 5 has no safe mark. Files are deleted oldest first, so in such storage only the
 * payloads below the oldest one of which there is any trace may be absent. */
#ifndef OC_CONSENSUS_OFFLINE_CHECK_PAYLOADS_H
#define OC_CONSENSUS_OFFLINE_CHECK_PAYLOADS_H

#include "consensus/offline/offline.h"

#define LACKING_RANGES_MAX 16

struct payload_report {
    uint64_t verified;      /* The number of needed payloads that are intact. */
    uint64_t lacking;       /* The number of needed payloads that are absent or damaged. */
    uint64_t damaged_safe;  /* The number of damaged payloads that are not needed, because their blocks are safe. */
    uint64_t evicted_up_to; /* The highest block above the safe mark whose payload may be absent, and is; or 0. */
    bool is_eviction_known; /* If false, a lost file could explain evicted_up_to as well. */
    /* The blocks whose payloads are lacking. If there are more ranges, the last one also spans the others. */
    struct block_range ranges[LACKING_RANGES_MAX];
    unsigned range_count;
};

/* Reads every payload of the recovered storage `s`, whose directory is dir_fd. The retained files in other_fd count as
 * well, unless it is -1. Returns an exit code, which is EXIT_DONE even if payloads are lacking. */
int payloads_check(const struct offline_storage *s, uint64_t salt, int dir_fd, int other_fd,
                   struct payload_report *ret_report);
/* Prints a line to stderr that names the lacking payloads, of which there must be some. */
void payloads_print_lacking(const struct payload_report *p);

#endif
