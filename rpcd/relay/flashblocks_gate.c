#include "rpcd/relay/flashblocks_gate.h"

static void enter(struct gate *g, enum gate_state state, uint64_t now_ms)
{
    g->state = state;
    g->since_ms = now_ms;
}

void gate_on_term(struct gate *g, uint64_t term, uint64_t now_ms)
{
    const bool was_suspended = now_ms - g->drained_ms >= GATE_SUSPENDED_MS;
    if (term == g->term)
        return;
    g->term = term;
    g->changes++;
    if (term == 0)
        enter(g, GATE_CLOSED, now_ms);
    else if (was_suspended)
        enter(g, GATE_BEHIND, now_ms);
    else
        enter(g, GATE_OPEN, now_ms);
}

void gate_on_drained(struct gate *g, uint64_t now_ms)
{
    g->drained_ms = now_ms;
    if (g->state == GATE_BEHIND || g->state == GATE_CATCHING_UP)
        enter(g, GATE_OPEN, now_ms);
}

bool gate_on_flashblock(struct gate *g, uint64_t now_ms)
{
    if (g->state == GATE_BEHIND)
        enter(g, GATE_CATCHING_UP, now_ms);
    else if (g->state == GATE_CATCHING_UP && now_ms - g->since_ms >= GATE_CATCH_UP_MAX_MS)
        enter(g, GATE_OPEN, now_ms);
    return g->state == GATE_OPEN;
}
