/* Decides what monitoring should do about a finding. The alert rules only select by this decision, and add how long a
 * finding must last.
 *
 * Every warning and error raises an alert, unless it is a symptom of another finding in the same report. Symptoms form
 * no cycle, so a report with any problem has at least one finding that raises an alert. */
#ifndef OC_RPCD_FINDINGS_RESPONSE_H
#define OC_RPCD_FINDINGS_RESPONSE_H

#include "rpcd/findings/findings.h"

enum response {
    RESPONSE_NONE,     /* Nothing is wrong, or another finding names the cause. */
    RESPONSE_REMINDER, /* Planned work causes this state, which matters only if it lasts. */
    RESPONSE_FALLBACK, /* A ticket, unless the member itself reports a finding, which then names the cause. */
    RESPONSE_TICKET,
    RESPONSE_PAGE, /* Users are affected or are about to be, and the rules for a stall would not notice. */
};

/* Returns the response to `f`, which is one of the findings that `r` has for the status `s`. */
enum response response_choose(const struct conductor_status *s, const struct doctor_report *r,
                              const struct doctor_finding *f, uint64_t now_s);
/* Returns "none", "reminder", "fallback", "ticket" or "page". */
const char *response_name(enum response response);

#endif
