/* Describes the blocks that are not on L1 during a halt, for doctor, status and halt. */
#ifndef OC_RPCD_FINDINGS_CHECK_BATCHES_H
#define OC_RPCD_FINDINGS_CHECK_BATCHES_H

#include "rpcd/findings/findings.h"

/* Returns whether blocks wait for a batch in a halt, and no other sequencer has continued the chain. */
bool batches_wait_in_halt(const struct conductor_status *s);
/* These append a sentence, without a full stop. The first says how many blocks are not on L1 and
 * when op-node replaces them, and the second whether op-batcher gets them. */
void batches_describe_unposted(const struct conductor_status *s, char *buf, size_t size);
void batches_describe_posting(const struct conductor_status *s, char *buf, size_t size);

#endif
