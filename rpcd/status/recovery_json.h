/* Encodes the cost of discarding blocks, the recovery advice and the quarantined ranges as JSON. */
#ifndef OC_RPCD_STATUS_RECOVERY_JSON_H
#define OC_RPCD_STATUS_RECOVERY_JSON_H

#include "rpcd/status/text_buffer.h"
#include "shared/shm/page_contents.h"

void recovery_put_cost(struct text *out, const struct discard_cost *cost, bool needs_force);
/* Appends the recovery advice, the safe and finalized marks, and the quarantined ranges to the open JSON object of
 * conductor_status. */
void recovery_put_status(struct text *out, const struct page_consensus *page);

#endif
