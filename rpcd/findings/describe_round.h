/* Describes the current round of failover (docs/reference/failover.md) for the findings about a stall. */
#ifndef OC_RPCD_FINDINGS_DESCRIBE_ROUND_H
#define OC_RPCD_FINDINGS_DESCRIBE_ROUND_H

#include "rpcd/findings/findings.h"

/* Appends a clause that begins with "; " to `ret`, or nothing if no round is running or the status does not show it. */
void describe_round(const struct conductor_status *s, char ret[DOCTOR_TEXT_SIZE]);

#endif
