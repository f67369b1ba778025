#include "supervisor/conductor/decide/give_way.h"

/* A batch reaches one node before the other, and a disk has its bad moments. So one look at these says little. */
#define GROUNDS_PASSING (GROUND_BIT(GROUND_SAFE) | GROUND_BIT(GROUND_DISK))
/* Nodes also learn of L1 at different times. */
#define GROUNDS_SLOW (GROUNDS_PASSING | GROUND_BIT(GROUND_L1))

/* When the first of the grounds has lasted for long enough. */
static uint64_t find_settled_ns(const struct give_way_input *in)
{
    uint64_t settled_ns = UINT64_MAX;
    for (unsigned g = 0; g < GROUND_COUNT; g++) {
        uint64_t ms =
            limit_longer(limit_settle_ms(&in->pace), (GROUNDS_SLOW & GROUND_BIT(g)) != 0 ? LIMIT_NOTICE_MS : 0);
        if ((in->grounds & GROUND_BIT(g)) != 0)
            settled_ns = limit_shorter(settled_ns, in->outranked_ns[g] + ms * MS_NS);
    }
    return settled_ns;
}

static const char *explain(const struct give_way_input *in)
{
    static const char *const by_ability[ABILITY_COUNT] = {
        [ABILITY_NONE] = "this node cannot sequence, and another voter may be able to",
        [ABILITY_TRIED] = "this node commits no blocks, and another voter may be able to",
        [ABILITY_MAYBE] = "this node cannot build blocks now, and another voter can",
        [ABILITY_SHAKY] = "this node is still building blocks but is not ready, and another voter is ready",
    };
    static const char *const by_ground[GROUND_COUNT] = {
        [GROUND_CHECKS] = "this node fails more health checks than another voter",
        [GROUND_HEAD] = "this node's unsafe head is stale and is not catching up",
        [GROUND_L1] = "this node's L1 head is behind that of another voter",
        [GROUND_SAFE] = "this node's safe head is stale, and another voter's is not",
        [GROUND_BUILDER] = "the builder of another voter is healthier",
        [GROUND_DISK] = "this node's disk is slow, and another voter's is not",
    };
    if (in->is_drained)
        return "this node is drained";
    unsigned first = (unsigned)__builtin_ctz(in->grounds);
    return first == GROUND_ABILITY ? by_ability[in->ability] : by_ground[first];
}

struct give_way give_way_judge(const struct give_way_input *in)
{
    bool is_urgent = in->ability < ABILITY_MAYBE || (in->ability == ABILITY_MAYBE && !in->is_drained) || in->is_lost;
    bool passes_on = in->is_drained || (in->is_about_to_start && (in->grounds & ~GROUNDS_PASSING) != 0);
    if (in->grounds == 0)
        return (struct give_way){.why = ""};
    /* Each failed transfer stops the sequencer for a moment. A leader that builds can afford to try less often. */
    uint64_t pause_ms = is_urgent ? limit_backoff_ms(in->transfers, LIMIT_RETRY_MS, LIMIT_TRANSFER_MS)
                                  : limit_backoff_ms(in->transfers, LIMIT_DOUBT_FIRST_MS, LIMIT_DOUBT_MAX_MS);
    const struct wait waits[] = {
        in->kept,
        {WAIT_RETRY, in->transfers > 0 ? in->transfer_ns + pause_ms * MS_NS : 0},
        {WAIT_LASTING_FAULT, is_urgent || passes_on ? 0 : find_settled_ns(in)},
    };
    for (size_t i = 0; i < sizeof waits / sizeof waits[0]; i++)
        if (in->now_ns < waits[i].until_ns)
            return (struct give_way){.why = "", .wait = waits[i]};
    return (struct give_way){.is_due = true, .is_urgent = is_urgent, .why = explain(in)};
}
