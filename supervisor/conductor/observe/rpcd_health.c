#include "supervisor/conductor/observe/rpcd_health.h"

#include "shared/base/time_limits.h"

void rpcd_health_note(struct rpcd_life *life, bool is_up, uint64_t now_ns)
{
    life->is_up = is_up;
    if (is_up)
        return;
    if (now_ns < life->repeats_until_ns)
        life->doubted_until_ns = now_ns + LIMIT_NO_BLOCK_MS * MS_NS;
    life->repeats_until_ns = limit_longer(life->doubted_until_ns, now_ns + LIMIT_CRASH_AGAIN_MS * MS_NS);
    life->down_ns = now_ns;
}

/* An exit delays a commit by milliseconds, but a hang by most of a second. So hangs are remembered for much longer. */
void rpcd_health_note_hang(struct rpcd_life *life, uint64_t now_ns)
{
    if (life->hung_ns != 0 && now_ns < life->hung_ns + LIMIT_MEMORY_MS * MS_NS)
        life->doubted_until_ns = now_ns + LIMIT_NO_BLOCK_MS * MS_NS;
    life->hung_ns = now_ns;
}

bool rpcd_health_serves(const struct rpcd_life *life, uint64_t now_ns)
{
    return (life->is_up || now_ns < life->down_ns + PACE_ANSWER_MS * MS_NS) && now_ns >= life->doubted_until_ns;
}
