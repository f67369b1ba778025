/* Encodes the fields of conductor_status that warn of failures which hit every sequencer at once (outlook_report.h).
 * Each function appends fields to an open JSON object. */
#ifndef OC_RPCD_STATUS_OUTLOOK_JSON_H
#define OC_RPCD_STATUS_OUTLOOK_JSON_H

#include "rpcd/status/text_buffer.h"
#include "shared/shm/page_contents.h"

void outlook_put_cluster(struct text *o, const struct page_consensus *p, uint64_t now_s);
void outlook_put_member(struct text *o, const struct outlook_report *r, uint64_t now_s);
/* Writes the time settings that do not fit, and the limit for the safe head's lag. */
void outlook_put_times(struct text *o, struct time_settings times, const struct page_consensus *p);

#endif
