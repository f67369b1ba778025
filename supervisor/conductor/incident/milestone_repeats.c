#include "supervisor/conductor/incident/milestone_repeats.h"

#include "shared/base/crc32c.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <string.h>

#define DOUBLINGS_MAX 16

/* Each transfer that succeeds is the last of its term, and its change of sequencer must name the caller. */
static uint64_t key_of(const struct event_record *r)
{
    uint32_t who = crc32c(crc32c(0, r->subject, strlen(r->subject)), r->detail, strlen(r->detail));
    if (strcmp(r->subject, MILESTONE_TRANSFER) == 0)
        who = crc32c(who, &r->term, sizeof r->term);
    return (uint64_t)who << 32 | crc32c(0, r->text, strlen(r->text));
}

bool milestone_repeats_too_often(const struct milestone_repeats *m, const struct event_record *r, uint64_t now_ms)
{
    const uint64_t key = key_of(r);
    uint64_t count = 0, youngest_ms = UINT64_MAX;
    for (size_t i = 0; i < min_u64(m->count, EVENT_SLOTS); i++) {
        const uint64_t age_ms = saturating_sub(now_ms, m->recorded[i].wall_ms);
        if (m->recorded[i].key != key || age_ms > LIMIT_MILESTONE_MEMORY_MS)
            continue;
        count++;
        youngest_ms = min_u64(youngest_ms, age_ms);
    }
    return count >= MILESTONE_REPEATS_FREE &&
           youngest_ms < LIMIT_MILESTONE_REPEAT_MS << min_u64(count - MILESTONE_REPEATS_FREE, DOUBLINGS_MAX);
}

void milestone_repeats_add(struct milestone_repeats *m, const struct event_record *r, uint64_t wall_ms)
{
    const size_t slot = m->count++ % EVENT_SLOTS;
    m->recorded[slot].key = key_of(r);
    m->recorded[slot].wall_ms = wall_ms;
}
