/* Writes the metrics about the chain's op-batcher, which are the same on every member. */
#ifndef OC_RPCD_METRICS_BATCHER_METRICS_H
#define OC_RPCD_METRICS_BATCHER_METRICS_H

#include "rpcd/status/text_buffer.h"
#include "shared/shm/page_contents.h"

/* `self` is this node's entry in the page, or an empty one. */
void metrics_put_batcher(struct text *out, const struct page_consensus *p, const struct page_server *self);

#endif
