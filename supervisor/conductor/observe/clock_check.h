/* Compares this machine's clock with the times in the peers' records, to find out whether it can be trusted. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_CLOCK_CHECK_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_CLOCK_CHECK_H

#include "supervisor/conductor/observe/cluster.h"

/* Computes how far this machine's clock is ahead of the median clock of all members that were heard lately, itself
 * included. If there are two in the middle, the one that is further off counts: with two clocks, either may be wrong.
 * Returns false when no other member was heard. */
bool clock_compare(const struct page_consensus *page, const char *self_id, uint64_t wall_ms, int64_t *ret_offset_ms);

/* The limit for trusting the clock again is lower, so that the verdict does not flicker. */
bool clock_is_trusted(int64_t offset_ms, bool was_trusted);

struct clock_check {
    bool is_wrong;
    int64_t offset_ms;
    uint64_t changed_ns; /* when is_wrong last changed */
    /* is_wrong, once that has lasted. After this machine stood still or was cut off, it reads old records first, and
     * its clock seems to be ahead for a moment. */
    bool stays_wrong;
    bool healthd_is_informed; /* it must, because a wrong clock makes op-node's blocks look old */
    uint64_t informed_ns;     /* when healthd was last told */
};

void clock_check_on_page(struct clock_check *clock, const struct known_cluster *k, uint64_t wall_ms, uint64_t now_ns);
/* healthd has started or ended. A new healthd trusts the clock until it is told otherwise. */
void clock_check_on_healthd(struct clock_check *clock);
void clock_check_note_informed(struct clock_check *clock, uint64_t now_ns);
/* Whether a health check whose result arrives now may have used a wrong clock. */
bool clock_check_taints_health(const struct clock_check *clock, uint64_t now_ns);

#endif
