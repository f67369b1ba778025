/* Writes the metrics that warn of failures which hit every sequencer at once (outlook_report.h). */
#ifndef OC_RPCD_METRICS_OUTLOOK_METRICS_H
#define OC_RPCD_METRICS_OUTLOOK_METRICS_H

#include "rpcd/status/text_buffer.h"
#include "shared/shm/page_contents.h"

/* `own` is the outlook in this node's own status report. */
void metrics_put_outlook(struct text *out, const struct page_consensus *p, const struct outlook_report *own,
                         uint64_t now_s);
void metrics_put_versions(struct text *out, const struct client_versions *own);

#endif
