#include "consensus/rules/halt_by_pausing.h"

/* How many more blocks prove that the sequencer still runs. One is not enough, because its commit may have been in
 * progress when the sequencer was stopped. */
#define BLOCKS_THAT_SHOW_IT 2

static struct seen_sequencer see_sequencer(const struct pause_input *c, const struct pause_history *memory)
{
    struct seen_sequencer seen = memory->sequencer;
    if (c->is_sequencing)
        return (struct seen_sequencer){.id = c->leader_id, .term = c->term};
    /* A paused leader starts no sequencer, so the last sequencer stays the same through consecutive terms of paused
     * leaders. */
    if (c->is_paused && seen.term + 1 == c->term)
        seen.term = c->term;
    return seen;
}

/* Returns whether member `id` may be the last one that sequenced. If this member missed a term, any member may have led
 * it. */
static bool may_have_sequenced_last(const struct pause_input *c, const struct seen_sequencer *seen, uint64_t id)
{
    return seen->id == 0 || seen->id == id || seen->term + 1 < c->term;
}

/* Returns the number of paused voters if the first step of a halt is complete, otherwise 0. An unreachable voter cannot
 * be paused, so it is ignored, unless it may have sequenced last: the chain may have stopped only because that voter is
 * restarting. */
static unsigned count_paused(const struct pause_input *c, const struct seen_sequencer *seen)
{
    unsigned voters = 0, paused = 0;
    for (const struct pause_report *m = c->members; m < c->members + c->count; m++) {
        const bool is_aside = m->pause_state == PAUSE_STATE_PAUSED || m->pause_state == PAUSE_STATE_INACTIVE;
        if (m->is_voter && !is_aside && (m->is_recent || may_have_sequenced_last(c, seen, m->id)))
            return 0;
        voters += m->is_voter;
        paused += m->is_voter && m->pause_state == PAUSE_STATE_PAUSED;
    }
    return c->is_paused && paused > voters / 2 ? paused : 0;
}

/* Returns the position of a voter that is known not to be paused, or the number of members if there is none. An
 * unreachable voter still counts if it reported after the last pause, because the operator could have paused it too.
 * Otherwise two paused members, a network fault at the third and a crash of op-node would add up to a halt. */
static unsigned find_unpaused(const struct pause_input *c, const struct pause_history *memory)
{
    for (unsigned i = 0; i < c->count; i++) {
        const struct pause_report *m = &c->members[i];
        if (m->is_voter && pause_state_is_unpaused(m->pause_state) &&
            (m->is_recent || m->received_ms > memory->last_pause_ms))
            return i;
    }
    return c->count;
}

static struct halt_decision judge_prepared(const struct pause_input *c, struct pause_history *memory)
{
    const unsigned unpaused = find_unpaused(c, memory);
    const uint64_t proof_number = c->head_number + BLOCKS_THAT_SHOW_IT;
    if (!c->is_sequencing)
        return (struct halt_decision){.verb = ORDER_VERB_HALT_BY_PAUSING};
    if (unpaused == c->count)
        memory->ends_at_number = 0;
    /* The countdown starts now. It also restarts after a rewind, which would otherwise prolong it. */
    else if (memory->ends_at_number == 0 || memory->ends_at_number > proof_number)
        memory->ends_at_number = proof_number;
    else if (c->head_number >= memory->ends_at_number)
        return (struct halt_decision){.verb = ORDER_VERB_END_HALT, .member = unpaused};
    return (struct halt_decision){.verb = ORDER_VERB_NOOP};
}

static void remember(const struct pause_input *c, struct pause_history *memory)
{
    unsigned paused = 0;
    for (const struct pause_report *m = c->members; m < c->members + c->count; m++)
        paused += m->is_voter && m->pause_state == PAUSE_STATE_PAUSED;
    if (paused > memory->paused_count)
        memory->last_pause_ms = c->now_ms;
    memory->paused_count = paused;
    memory->sequencer = see_sequencer(c, memory);
}

void halt_by_pausing_observe(const struct pause_input *c, struct pause_history *memory)
{
    remember(c, memory);
    memory->are_all_paused = false;
    memory->ends_at_number = 0;
}

struct halt_decision halt_by_pausing_decide(const struct pause_input *c, const struct halt *halt,
                                            struct pause_history *memory)
{
    remember(c, memory);
    const unsigned paused = count_paused(c, &memory->sequencer);
    memory->are_all_paused = paused > 0;
    if (halt->kind != HALT_PREPARED)
        memory->ends_at_number = 0;
    if (halt->kind == HALT_NONE && c->saw_both_steps)
        return (struct halt_decision){.verb = ORDER_VERB_HALT_BY_PAUSING};
    if (halt->kind == HALT_NONE && find_unpaused(c, memory) < c->count)
        return (struct halt_decision){.verb = ORDER_VERB_NOOP};
    /* At least two voters must be paused, so that a single pause always ends at a restart, even in a cluster of one. */
    if (halt->kind == HALT_NONE)
        return (struct halt_decision){.verb = paused > 1 && c->has_head ? ORDER_VERB_PREPARE_HALT : ORDER_VERB_NOOP};
    for (unsigned i = 0; i < c->count && halt->kind != HALT_ORDERED; i++)
        if (c->members[i].resumed_halt_serial == halt->serial)
            return (struct halt_decision){.verb = ORDER_VERB_END_HALT, .member = i, .was_resumed = true};
    return halt->kind == HALT_PREPARED ? judge_prepared(c, memory) : (struct halt_decision){.verb = ORDER_VERB_NOOP};
}
