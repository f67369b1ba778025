/* Encodes the field `batcher` of conductor_status. */
#ifndef OC_RPCD_STATUS_BATCHER_JSON_H
#define OC_RPCD_STATUS_BATCHER_JSON_H

#include "rpcd/status/text_buffer.h"
#include "shared/shm/page_contents.h"

/* Writes a comma and the field, which is null if the cluster knows of no op-batcher. */
void batcher_put_json(struct text *o, const struct page_consensus *p, const char *self_id, uint64_t now_s);

#endif
