#include "rpcd/relay/gate.h"

void gate_set_term(struct gate *g, uint64_t term, uint64_t now_ms)
{
    if (term == g->term)
        return;
    g->term = term;
    g->opens_ms = now_ms - g->drained_ms < GATE_HELD_UP_MS ? now_ms : now_ms + GATE_CATCH_UP_MAX_MS;
}

void gate_note_drained(struct gate *g, uint64_t now_ms)
{
    g->drained_ms = now_ms;
    if (g->opens_ms > now_ms)
        g->opens_ms = now_ms;
}

bool gate_is_open(const struct gate *g, uint64_t now_ms)
{
    return g->term != 0 && now_ms >= g->opens_ms;
}
