/* Which L1 block an L2 block builds on. Its first transaction, the L1 attributes deposit, names that block. All L2
 * blocks with the same L1 origin form an epoch. */
#ifndef OC_SHARED_PAYLOAD_L1_ORIGIN_H
#define OC_SHARED_PAYLOAD_L1_ORIGIN_H

#include "shared/payload/record.h"

#include <stdbool.h>

struct l1_origin {
    bool is_known; /* false: the first transaction is no L1 attributes deposit, or has an unknown layout */
    bool is_epoch_start;
    uint64_t number;
    uint8_t hash[32];
};

/* The view must come from payload_view_parse or payload_view_open. */
struct l1_origin l1_origin_read(const struct payload_view *payload);

#endif
