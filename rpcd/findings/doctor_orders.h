/* What a halt or a drain explains, so that the other checks blame nobody for it. */
#ifndef OC_RPCD_FINDINGS_DOCTOR_ORDERS_H
#define OC_RPCD_FINDINGS_DOCTOR_ORDERS_H

#include <cjson/cJSON.h>
#include <stdbool.h>

/* Whether there is a halt of any kind. conductorctl resume ends it, so no other finding may advise that. */
bool orders_halt(const cJSON *status);
/* Whether no blocks are due: the chain is halted, or all voters that could sequence are drained or away. */
bool orders_stop_chain(const cJSON *status);
/* Whether every member counts as paused, because of a halt. */
bool orders_pause_all(const cJSON *status);
/* The first failing health check of the member that a standing chain does not cause. NULL: there is none. */
const char *orders_find_other_failure(const cJSON *server);
/* Whether a chain that stands makes this health check fail. */
bool orders_explain_failure(const char *health_reason);
/* Whether the member is ready, or would be without the halt and its drain. */
bool orders_leave_ready(const cJSON *status, const cJSON *server);

#endif
