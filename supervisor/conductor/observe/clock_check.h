/* Decides whether this machine's wall clock can be trusted, by comparing it with the times in the other members' status
 * reports. The functions change only struct clock_check. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_CLOCK_CHECK_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_CLOCK_CHECK_H

#include "supervisor/conductor/observe/cluster.h"

/* Computes how far this machine's clock is ahead of the median clock of this node and all other members with a current
 * status report. With an even number of clocks, the middle value that is further from the local clock counts, because
 * either of two clocks may be wrong. Returns false if no other member has a current report. */
bool clock_compare(const struct page_consensus *page, const char *self_id, uint64_t wall_ms, int64_t *ret_offset_ms);

/* Returns whether a clock that is `offset_ms` ahead of the members' median is trusted. A clock that was not trusted
 * before must come closer to the median, so that the result does not flap. */
bool clock_is_trusted(int64_t offset_ms, bool was_trusted);

/* Two clocks cannot show which of them is wrong, but the timestamp of L1's head can. Returns the time that fits it, or
 * 0 if neither does. */
uint64_t clock_choose_by_l1(const struct page_consensus *page, uint64_t a_ms, uint64_t b_ms);

struct clock_check {
    bool has_two_peers;      /* With a single other clock, a difference does not show which of the two is wrong. */
    bool has_confirmed_peer; /* Unless that clock agrees with a third, which this node does not reach. */
    bool is_wrong;
    int64_t offset_ms;
    uint64_t changed_ns; /* When is_wrong last changed, or when there last was no other clock to compare with. */
    /* The value of is_wrong after it has been stable for LIMIT_UNREACHABLE_MS. The delay hides false alarms: after a
     * suspension or a partition, this node reads old status reports first, so its clock briefly seems to be ahead. */
    bool stays_wrong;
    /* healthd has the current value of is_wrong, which it needs because a wrong clock makes op-node's head look
     * stale. */
    bool healthd_is_informed;
    uint64_t informed_ns; /* When is_wrong was last sent to healthd. */
    /* By how much the time of a majority was ahead of the monotonic clock when it was last known, or 0. Unlike
     * `offset_ms`, it stays right if this machine's clock jumps or the other members fall silent. */
    int64_t cluster_time_lead_ms;
};

static inline bool clock_check_is_confirmed(const struct clock_check *clock)
{
    return clock->has_two_peers && !clock->is_wrong;
}

/* Returns whether `offset_ms` leads to the time of a majority. */
static inline bool clock_check_knows_time(const struct clock_check *clock)
{
    return clock->has_two_peers || clock->has_confirmed_peer;
}

/* Returns the time of a majority of the reachable clocks, among which L1 breaks a tie, or 0 if that has not been known
 * since the start. */
static inline uint64_t clock_check_cluster_time_ms(const struct clock_check *clock, uint64_t now_ns)
{
    return clock->cluster_time_lead_ms != 0 ? now_ns / MS_NS + (uint64_t)clock->cluster_time_lead_ms : 0;
}

void clock_check_on_page(struct clock_check *clock, const struct known_cluster *k, uint64_t wall_ms, uint64_t now_ns);
/* Call this when healthd starts or exits. A new healthd trusts the clock until it receives MSG_CLOCK. */
void clock_check_on_healthd(struct clock_check *clock);
void clock_check_note_informed(struct clock_check *clock, uint64_t now_ns);
/* Returns whether a health check whose result arrives now may have relied on a wrong clock. */
bool clock_check_taints_health(const struct clock_check *clock, uint64_t now_ns);

#endif
