#include "supervisor/conductor/observe/rpcd_health.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

void rpcd_health_note(struct rpcd_health *rpcd, bool is_up, uint64_t now_ns)
{
    rpcd->is_up = is_up;
    if (is_up) {
        rpcd->up_ns = now_ns;
        return;
    }
    if (now_ns < rpcd->crash_loop_until_ns)
        rpcd->unstable_until_ns = now_ns + LIMIT_RPCD_PENALTY_MS * MS_NS;
    rpcd->crash_loop_until_ns = max_u64(rpcd->unstable_until_ns, now_ns + LIMIT_CRASH_LOOP_MS * MS_NS);
    rpcd->down_ns = now_ns;
}

/* Notes that rpcd hung. A second hang within LIMIT_HISTORY_MS makes rpcd count as unstable. Hangs are remembered for
 * much longer than exits, because an exit delays a commit by milliseconds, but a hang delays it by most of a second. */
void rpcd_health_note_hang(struct rpcd_health *rpcd, uint64_t now_ns)
{
    if (rpcd->hung_ns != 0 && now_ns < rpcd->hung_ns + LIMIT_HISTORY_MS * MS_NS)
        rpcd->unstable_until_ns = now_ns + LIMIT_RPCD_PENALTY_MS * MS_NS;
    rpcd->hung_ns = now_ns;
}

bool rpcd_health_is_stable(const struct rpcd_health *rpcd, uint64_t now_ns)
{
    if (now_ns < rpcd->unstable_until_ns)
        return false;
    /* An rpcd that has exited is restarted immediately, so it counts as stable until it has been down for as long as
     * op-node would wait for a commit. */
    return rpcd->is_up || now_ns < rpcd->down_ns + LIMIT_RESPONSE_MS * MS_NS;
}
