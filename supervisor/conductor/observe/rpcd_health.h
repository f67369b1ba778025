/* Whether rpcd is stable enough for this node to lead: op-node commits blocks through rpcd. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_RPCD_HEALTH_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_RPCD_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

struct rpcd_health {
    bool is_up;
    bool is_cut_off;              /* it has no channel to consensus */
    uint64_t hung_ns;             /* when it was last killed because it hung; 0: never */
    uint64_t down_ns;             /* when it last ended */
    uint64_t crash_loop_until_ns; /* another exit before then is a crash loop */
    uint64_t unstable_until_ns;   /* the end of the penalty for that */
};

void rpcd_health_note_hang(struct rpcd_health *rpcd, uint64_t now_ns);
void rpcd_health_note(struct rpcd_health *rpcd, bool is_up, uint64_t now_ns);
bool rpcd_health_is_stable(const struct rpcd_health *rpcd, uint64_t now_ns);

#endif
