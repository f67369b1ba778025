/* Exports the warnings and errors of conductorctl doctor as the metric op_conductor_finding. */
#ifndef OC_RPCD_METRICS_FINDING_METRICS_H
#define OC_RPCD_METRICS_FINDING_METRICS_H

#include "rpcd/findings/findings.h"
#include "rpcd/status/status.h"

/* Derives the findings from the same JSON that doctor would get, and writes them. */
void metrics_put_findings(const struct status *status, struct text *out);
/* Writes one series for each code and member in the report. */
void metrics_put_report(const struct conductor_status *s, const struct doctor_report *r, uint64_t now_s,
                        struct text *out);

#endif
