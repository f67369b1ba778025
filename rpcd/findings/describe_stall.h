/* Describes a stall in the same words for doctor and for the headline, on the leader and on the followers. */
#ifndef OC_RPCD_FINDINGS_DESCRIBE_STALL_H
#define OC_RPCD_FINDINGS_DESCRIBE_STALL_H

#include "rpcd/findings/findings.h"

/* Appends "the chain is stalled for 26 s" to `ret`, or a phrase without a length if the stall has only just begun. */
void describe_stall_impact(const struct conductor_status *s, char ret[DOCTOR_TEXT_SIZE]);
/* Appends the most likely reason why the leader commits no blocks. */
void describe_stall_cause(const struct conductor_status *s, char ret[DOCTOR_TEXT_SIZE]);
/* Appends the impact and the cause, separated by a colon. */
void describe_stall(const struct conductor_status *s, char ret[DOCTOR_TEXT_SIZE]);

#endif
