/* Summarizes the state of the cluster in one sentence, for conductorctl status and the status page. This headline
 * states the impact first, and then the cause. The verdict is derived from doctor's findings: it is never good while
 * doctor warns, and it is bad only if doctor reports an error. */
#ifndef OC_RPCD_FINDINGS_VERDICT_H
#define OC_RPCD_FINDINGS_VERDICT_H

#include "rpcd/findings/findings.h"

enum verdict_level {
    VERDICT_GOOD,
    VERDICT_WARN, /* Something needs attention, or leadership is moving. */
    VERDICT_BAD,  /* No blocks are being committed, as far as this node can tell. */
};

struct verdict {
    enum verdict_level level;
    char text[1024];
};

void verdict_summarize(const struct conductor_status *s, const struct doctor_report *r, struct verdict *ret);
/* Returns "good", "warn" or "bad". */
const char *verdict_level_name(enum verdict_level level);

/* The state to display for a member. This is the member's readiness reason, unless the code "unreachable", "no_quorum"
 * or "no_leader" replaces it (`is_overruled`). The replacement is needed because a member reports only on its own
 * op-node, and thus calls itself ready even in a cluster that cannot commit. */
struct member_state {
    const char *code, *text;
    bool is_overruled;
};
struct member_state verdict_member_state(const struct conductor_status *s, const struct member_status *m);

#endif
