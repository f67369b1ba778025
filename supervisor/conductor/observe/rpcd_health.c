#include "supervisor/conductor/observe/rpcd_health.h"

#include "shared/base/time_limits.h"

void rpcd_health_note(struct rpcd_life *life, bool is_up, uint64_t now_ns)
{
    bool again = life->ended_ns != 0 && now_ns < life->ended_ns + LIMIT_CRASH_AGAIN_MS * MS_NS;
    if (is_up) {
        life->down_ns = 0;
        return;
    }
    if (again || now_ns < life->doubted_until_ns)
        life->doubted_until_ns = now_ns + LIMIT_NO_BLOCK_MS * MS_NS;
    life->down_ns = life->ended_ns = now_ns;
}

bool rpcd_health_serves(const struct rpcd_life *life, uint64_t now_ns)
{
    bool is_gone = life->down_ns != 0 && now_ns >= life->down_ns + PACE_ANSWER_MS * MS_NS;
    return !is_gone && now_ns >= life->doubted_until_ns;
}
