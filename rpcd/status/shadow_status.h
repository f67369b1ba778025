/* Describes shadow mode from the members' status reports, and decides whether a takeover or hand-back would work. */
#ifndef OC_RPCD_STATUS_SHADOW_STATUS_H
#define OC_RPCD_STATUS_SHADOW_STATUS_H

#include "rpcd/status/status.h"

/* Returns the member whose Go conductor leads, or NULL unless there is exactly one. Both switches happen there. */
const struct page_server *shadow_find_go_leader(const struct page_consensus *p);
/* Writes why a takeover, or else a hand-back, would be refused now, and returns whether there is such an obstacle. The
 * place of our own leader is none, because conductorctl transfers leadership first. */
bool shadow_find_obstacle(const struct page_consensus *p, bool is_takeover, char ret_text[TEXT_SIZE]);
/* Writes the `shadow` field of conductor_status. */
void shadow_put_json(const struct status *s, const struct page_consensus *p, struct text *out);
/* Writes which blocks a hand-back could lose now, or "". This is the only obstacle that an operator can override. */
void shadow_describe_missing_blocks(const struct page_consensus *p, char ret_text[TEXT_SIZE]);

#endif
