/* Extracts the L1 origin of an L2 block from the block's first transaction, the L1 attributes deposit. All L2 blocks
 * with the same L1 origin form an epoch. */
#ifndef OC_SHARED_PAYLOAD_L1_ORIGIN_H
#define OC_SHARED_PAYLOAD_L1_ORIGIN_H

#include "shared/payload/record.h"

#include <stdbool.h>

struct l1_origin {
    bool is_known; /* False if the first transaction is not an L1 attributes deposit with a recognized layout. */
    bool is_epoch_start;
    uint64_t number;
    uint8_t hash[32];
};

/* Returns the payload's L1 origin. The view must come from payload_view_parse or payload_view_open. */
struct l1_origin l1_origin_read(const struct payload_view *payload);

#endif
