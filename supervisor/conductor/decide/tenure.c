#include "supervisor/conductor/decide/tenure.h"

void tenure_begin(struct tenure *t, uint64_t head_number, bool is_named, uint64_t now_ns)
{
    *t = (struct tenure){.begin_number = head_number,
                         .allowed_ns = now_ns,
                         .tried_as = ABILITY_NONE,
                         .failures = is_named ? 0 : t->failures,
                         .failed_ns = t->failed_ns,
                         .failed_as = t->failed_as,
                         .stepped_down_ns = t->stepped_down_ns};
}

void tenure_end(struct tenure *t, uint64_t now_ns)
{
    if (!t->gives_way && t->tried_as <= ABILITY_NONE)
        return;
    t->failures += t->failures < UINT8_MAX;
    t->failed_ns = now_ns;
    t->failed_as = t->tried_as;
}

void tenure_take_look(struct tenure *t, const struct tenure_look *look, uint64_t now_ns)
{
    /* Only the first start earns time. Else a sequencer that is started again and again would never be late. */
    if (look->is_excused || (look->sequences && !t->has_started))
        tenure_allow(t, now_ns);
    if (look->needs_time)
        t->needed_ns = now_ns;
    t->has_started |= look->sequences;
    if (look->is_held_back)
        t->batch_due_ns = now_ns + LIMIT_TRY_MS * MS_NS;
    t->tried_as = look->tried_as;
    if (look->has_succeeded)
        t->failures = 0;
    for (unsigned g = 0; g < GROUND_COUNT; g++)
        if ((t->grounds & GROUND_BIT(g)) == 0)
            t->outranked_ns[g] = now_ns;
    t->grounds = look->grounds;
}

void tenure_allow(struct tenure *t, uint64_t from_ns)
{
    t->allowed_ns = limit_longer(t->allowed_ns, from_ns);
}

void tenure_note_resume(struct tenure *t, uint64_t now_ns)
{
    tenure_allow(t, now_ns);
    t->has_started = false;
    t->transfers = 0;
    t->failures = 0; /* it has given way because it was told to, and the operator wants it again */
}

void tenure_note_rewind(struct tenure *t, uint64_t now_ns)
{
    tenure_allow(t, now_ns + PACE_ANSWER_MS * MS_NS); /* op-node pauses after a refused commit */
    tenure_note_repair(t);
}

void tenure_note_repair(struct tenure *t)
{
    t->failed_as = ABILITY_NONE;
}

void tenure_note_fed(struct tenure *t, uint64_t now_ns)
{
    t->fed_ns = now_ns;
}

void tenure_note_giving_way(struct tenure *t, bool gives_way)
{
    t->gives_way = gives_way;
}

void tenure_note_failed_transfer(struct tenure *t, unsigned place, uint64_t now_ns)
{
    uint32_t bit = place < CLUSTER_SERVERS_MAX ? UINT32_C(1) << place : 0;
    t->gives_way = false;
    t->transfers += t->transfers < UINT8_MAX;
    t->transfer_ns = now_ns;
    /* A target that fails again was chosen because all had failed. Then the round begins anew. */
    t->failed_places = (t->failed_places & bit) != 0 ? bit : t->failed_places | bit;
}

void tenure_note_step_down(struct tenure *t, uint64_t now_ns)
{
    t->stepped_down_ns = now_ns;
}

static uint64_t doubt_ns(const struct tenure *t, uint64_t max_ms)
{
    return limit_backoff_ms(t->failures, LIMIT_DOUBT_FIRST_MS, max_ms) * MS_NS;
}

unsigned tenure_count_failures(const struct tenure *t, uint64_t steady_ns, uint64_t now_ns)
{
    uint64_t forgotten_ns = t->failed_ns + doubt_ns(t, LIMIT_DOUBT_MAX_MS) + LIMIT_TRIED_MAX_MS * MS_NS;
    return steady_ns > t->failed_ns && now_ns >= forgotten_ns ? 0 : t->failures;
}

bool tenure_is_doubted(const struct tenure *t, uint64_t now_ns)
{
    return t->failures > 0 && now_ns < t->failed_ns + doubt_ns(t, LIMIT_DOUBT_MAX_MS);
}

bool tenure_may_step_down(const struct tenure *t, uint64_t now_ns)
{
    return t->failures == 0 || t->stepped_down_ns == 0 ||
           now_ns >= t->stepped_down_ns + doubt_ns(t, LIMIT_TRIED_MAX_MS);
}

enum ability tenure_judge(const struct tenure *t, enum ability looks, uint64_t steady_ns, uint64_t now_ns)
{
    /* A node that looks better than when it failed has lost the cause of that. */
    bool has_tried = t->failures > 0 && steady_ns <= t->failed_ns && looks > ABILITY_NONE && looks <= t->failed_as;
    if (has_tried)
        return now_ns < t->failed_ns + doubt_ns(t, LIMIT_TRIED_MAX_MS) ? ABILITY_TRIED : ABILITY_MAYBE;
    return looks == ABILITY_FULL && tenure_is_doubted(t, now_ns) ? ABILITY_DOUBTED : looks;
}
