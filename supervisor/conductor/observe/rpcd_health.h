/* Whether rpcd is stable enough for this node to lead: op-node commits blocks through rpcd. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_RPCD_HEALTH_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_RPCD_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

struct rpcd_life {
    uint64_t down_ns;          /* since when rpcd is down; 0: it is up */
    uint64_t ended_ns;         /* when rpcd last ended; 0: never */
    uint64_t doubted_until_ns; /* rpcd does not count as stable before this time */
};

void rpcd_health_note(struct rpcd_life *life, bool is_up, uint64_t now_ns);
bool rpcd_health_serves(const struct rpcd_life *life, uint64_t now_ns);

#endif
