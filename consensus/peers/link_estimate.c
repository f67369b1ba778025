#include "consensus/peers/link_estimate.h"

#include "shared/base/min_max.h"

#define DISTANT_US (LIMIT_DISTANT_MS * 1000)
/* From this round trip on, the distance alone makes commits slow. */
#define TOO_DISTANT_US (LIMIT_SLOW_COMMIT_MS * 1000 * 3 / 4)
#define MEMORY_MS 30000.0 /* The weight of a packet falls to about a third in this time. */
/* The loss is a share of at least this many packets, so that one lost packet on a quiet link is not reported as 100%.
 */
#define PACKETS_MIN 100.0

/* TCP's round trip includes the time until a busy peer reads. That delay varies widely, and distance does not, so the
 * deviation is subtracted. A member stays distant until the round trip is clearly short, because each change restarts
 * the congestion control. */
void link_estimate_note_round_trip(struct link_estimate *e, const struct tcp_sample *control)
{
    e->round_trip_us = control->round_trip_us;
    if (saturating_sub(control->round_trip_us, control->deviation_us) >= DISTANT_US)
        e->is_distant = true;
    else if (control->round_trip_us < DISTANT_US / 2)
        e->is_distant = false;
}

void link_estimate_note_packets(struct link_estimate *e, const struct tcp_sample *before, const struct tcp_sample *now,
                                uint64_t now_ms)
{
    const double weight = MEMORY_MS / (MEMORY_MS + (double)(now_ms - e->counted_ms));
    e->counted_ms = now_ms;
    e->sent = e->sent * weight + (double)(now->sent - before->sent);
    e->resent = e->resent * weight + (double)(now->resent - before->resent);
    if (now->is_held_up || now->resent != before->resent || now->round_trip_us >= TOO_DISTANT_US)
        e->held_up_ms = now_ms;
}

struct link_quality link_estimate_quality(const struct link_estimate *e)
{
    const double loss = e->resent / (e->sent > PACKETS_MIN ? e->sent : PACKETS_MIN);
    return (struct link_quality){.round_trip_ms = (uint16_t)min_u64(e->round_trip_us / 1000, UINT16_MAX),
                                 .loss_per_10000 = (uint16_t)min_u64((uint64_t)(loss * 10000), 10000)};
}
