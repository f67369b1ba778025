#include "healthd/checks/forks.h"

static bool is_more_urgent(uint64_t time_s, uint64_t other_s, uint64_t now_s)
{
    const bool is_other_upcoming = other_s > now_s;
    if (is_other_upcoming)
        return time_s > now_s && time_s < other_s;
    return time_s > other_s;
}

struct hard_fork forks_find_unknown(const struct rollup_rules *rules, uint64_t now_s)
{
    struct hard_fork found = {0};
    FOR_EACH_FORK (fork, rules->forks)
        if (!fork_is_known(fork->name) && is_more_urgent(fork->time_s, found.time_s, now_s))
            found = *fork;
    return found;
}
