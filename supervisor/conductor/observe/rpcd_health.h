/* Tracks whether rpcd is stable enough for this node to lead, because op-node commits its blocks through rpcd. The
 * functions change only struct rpcd_health. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_RPCD_HEALTH_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_RPCD_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

struct rpcd_health {
    bool is_up;
    bool is_cut_off;              /* rpcd is running, but has no channel to consensus. */
    uint64_t hung_ns;             /* When rpcd was last killed because it hung, or 0 if it never was. */
    uint64_t up_ns;               /* When rpcd last began to serve. */
    uint64_t down_ns;             /* When rpcd last exited. */
    uint64_t crash_loop_until_ns; /* If rpcd exits again before this time, it is in a crash loop. */
    uint64_t unstable_until_ns;   /* rpcd counts as unstable until this time, after a crash loop or a repeated hang. */
};

void rpcd_health_note_hang(struct rpcd_health *rpcd, uint64_t now_ns);
void rpcd_health_note(struct rpcd_health *rpcd, bool is_up, uint64_t now_ns);
bool rpcd_health_is_stable(const struct rpcd_health *rpcd, uint64_t now_ns);

#endif
