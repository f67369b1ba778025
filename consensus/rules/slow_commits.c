#include "consensus/rules/slow_commits.h"

#include "shared/base/time_limits.h"

void slow_commits_note(struct slow_commits *s, uint64_t term, uint64_t took_ms, uint64_t now_ms)
{
    if (took_ms <= LIMIT_SLOW_COMMIT_MS)
        return;
    const uint64_t prior_ended_ms = s->term == term ? s->ended_ms : 0;
    *s = (struct slow_commits){.term = term, .took_ms = took_ms, .ended_ms = now_ms, .prior_ended_ms = prior_ended_ms};
}

uint64_t slow_commits_find_ms(const struct slow_commits *s, uint64_t term, uint64_t now_ms)
{
    return s->term == term && s->prior_ended_ms != 0 && now_ms - s->prior_ended_ms < LIMIT_SLOW_COMMIT_AGE_MS
               ? s->took_ms
               : 0;
}
