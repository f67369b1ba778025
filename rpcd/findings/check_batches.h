/* Describes the blocks that a halt keeps from L1, for doctor, status and halt. During a halt, op-batcher finds no
 * active sequencer among its URLs, and loads no more blocks. That is deliberate, because the last blocks may hold an
 * exploit.
 */
#ifndef OC_RPCD_FINDINGS_CHECK_BATCHES_H
#define OC_RPCD_FINDINGS_CHECK_BATCHES_H

#include "rpcd/findings/findings.h"

/* Returns whether blocks wait for a batch while no sequencer runs. */
bool batches_are_held_back(const struct conductor_status *s);
/* These append a sentence, without a capital letter or a full stop. The first says how many blocks are not on L1 and
 * when op-node replaces them, and the second how to post them. */
void batches_describe_unposted(const struct conductor_status *s, char *buf, size_t size);
void batches_describe_posting(const struct conductor_status *s, char *buf, size_t size);

#endif
