#include "consensus/rules/slow_commits.h"

#include "shared/base/min_max.h"

/* Any large block waits for its link at first. If a follower's disk or process is the cause, the link then soon has
 * delivered everything, because the follower's kernel acknowledges the data. */
static bool was_held_up(const struct ended_commit *commit)
{
    return commit->held_up_ms >= commit->began_ms + LIMIT_SLOW_COMMIT_MS / 2;
}

void slow_commits_note(struct slow_commits *s, const struct ended_commit *commit)
{
    const uint64_t took_ms = commit->ended_ms - commit->began_ms;
    if (took_ms <= LIMIT_SLOW_COMMIT_MS || !was_held_up(commit))
        return;
    s->took_ms = took_ms;
    s->prior_ended_ms = s->ended_ms;
    s->ended_ms = commit->ended_ms;
    if (commit->has_timed_out)
        s->timed_out_ms = commit->ended_ms;
}

static bool is_recent(uint64_t at_ms, uint64_t now_ms)
{
    return at_ms != 0 && now_ms - at_ms < LIMIT_SLOW_COMMIT_AGE_MS;
}

struct slow_commit_report slow_commits_report(const struct slow_commits *s, uint64_t now_ms)
{
    if (!is_recent(s->prior_ended_ms, now_ms))
        return (struct slow_commit_report){0};
    return (struct slow_commit_report){.took_ms = (uint32_t)min_u64(s->took_ms, UINT32_MAX),
                                       .has_timed_out = is_recent(s->timed_out_ms, now_ms)};
}
