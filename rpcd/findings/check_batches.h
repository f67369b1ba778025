/* Describes the blocks that are not on L1, for doctor and for the commands that keep them from it. */
#ifndef OC_RPCD_FINDINGS_CHECK_BATCHES_H
#define OC_RPCD_FINDINGS_CHECK_BATCHES_H

#include "rpcd/findings/findings.h"

/* Returns whether blocks wait for a batch in a halt, and no other sequencer has continued the chain. */
bool batches_wait_in_halt(const struct conductor_status *s);
/* These append a sentence, without a full stop. The first says how many blocks are not on L1 and
 * when op-node replaces them, and the second whether op-batcher gets them. */
void batches_describe_unposted(const struct conductor_status *s, char *buf, size_t size);
void batches_describe_posting(const struct conductor_status *s, char *buf, size_t size);
/* Returns the first step of a fix for blocks that do not become safe. If another finding names op-batcher's fault, the
 * step only refers to that. */
const char *batches_advise_on_batcher(const struct conductor_status *s);

#endif
