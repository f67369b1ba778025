#include "consensus/rules/halt_by_pausing.h"

/* How many more blocks prove that the sequencer still runs. One is not enough, because its commit may have been in
 * progress when the sequencer was stopped. */
#define PROOF_BLOCKS 2

static const struct halt_decision NO_CHANGE = {.verb = ORDER_VERB_NOOP};

static struct seen_sequencer find_last_sequencer(const struct pause_input *in, const struct pause_history *history)
{
    struct seen_sequencer seen = history->sequencer;
    if (in->is_sequencing)
        return (struct seen_sequencer){.id = in->leader_id, .term = in->term};
    /* A paused leader starts no sequencer, so the last sequencer stays the same through consecutive terms of paused
     * leaders. */
    if (in->is_paused && seen.term + 1 == in->term)
        seen.term = in->term;
    return seen;
}

/* Returns whether member `id` may be the last one that sequenced. If this member missed a term, any member may have led
 * it. */
static bool may_have_sequenced_last(const struct pause_input *in, const struct seen_sequencer *seen, uint64_t id)
{
    return seen->id == 0 || seen->id == id || seen->term + 1 < in->term;
}

/* Returns the number of paused voters if the first step of a halt is complete, otherwise 0. An unreachable voter cannot
 * be paused, so it is ignored, unless it may have sequenced last: the chain may have stopped only because that voter is
 * restarting. */
static unsigned count_paused(const struct pause_input *in, const struct seen_sequencer *seen)
{
    unsigned voters = 0, paused = 0;
    for (const struct pause_report *m = in->members; m < in->members + in->count; m++) {
        if (!m->is_voter)
            continue;
        voters++;
        if (m->pause_state == PAUSE_STATE_PAUSED)
            paused++;
        const bool cannot_sequence = m->pause_state == PAUSE_STATE_PAUSED || m->pause_state == PAUSE_STATE_INACTIVE;
        if (!cannot_sequence && (m->is_recent || may_have_sequenced_last(in, seen, m->id)))
            return 0;
    }
    return in->is_paused && paused > voters / 2 ? paused : 0;
}

/* Returns the position of a voter that is known not to be paused, or the number of members if there is none. An
 * unreachable voter still counts if it reported after the last pause, because the operator could have paused it too.
 * Otherwise two paused members, a network fault at the third and a crash of op-node would add up to a halt. */
static unsigned find_unpaused(const struct pause_input *in, const struct pause_history *history)
{
    for (unsigned i = 0; i < in->count; i++) {
        const struct pause_report *m = &in->members[i];
        if (m->is_voter && pause_state_is_unpaused(m->pause_state) &&
            (m->is_recent || m->received_ms > history->last_pause_ms))
            return i;
    }
    return in->count;
}

static struct halt_decision decide_without_halt(const struct pause_input *in, const struct pause_history *history,
                                                unsigned paused)
{
    if (in->saw_both_steps)
        return (struct halt_decision){.verb = ORDER_VERB_HALT_BY_PAUSING};
    if (find_unpaused(in, history) < in->count)
        return NO_CHANGE;
    /* At least two voters must be paused, so that a single pause always ends at a restart, even in a cluster of one. */
    if (paused > 1 && in->has_head)
        return (struct halt_decision){.verb = ORDER_VERB_PREPARE_HALT};
    return NO_CHANGE;
}

/* Completes the halt if the sequencer has stopped. Cancels the halt if PROOF_BLOCKS more blocks are committed while a
 * voter is not paused. */
static struct halt_decision decide_while_prepared(const struct pause_input *in, struct pause_history *history)
{
    if (!in->is_sequencing)
        return (struct halt_decision){.verb = ORDER_VERB_HALT_BY_PAUSING};
    const unsigned unpaused = find_unpaused(in, history);
    if (unpaused == in->count) {
        history->ends_at_number = 0;
        return NO_CHANGE;
    }
    /* The cancellation waits for PROOF_BLOCKS more blocks. If a rewind has lowered the head meanwhile, the count
     * restarts from the new head. */
    const uint64_t proof_number = in->head_number + PROOF_BLOCKS;
    if (history->ends_at_number == 0 || history->ends_at_number > proof_number) {
        history->ends_at_number = proof_number;
        return NO_CHANGE;
    }
    if (in->head_number >= history->ends_at_number)
        return (struct halt_decision){.verb = ORDER_VERB_END_HALT, .member = unpaused};
    return NO_CHANGE;
}

static void update_history(const struct pause_input *in, struct pause_history *history)
{
    unsigned paused = 0;
    for (const struct pause_report *m = in->members; m < in->members + in->count; m++)
        if (m->is_voter && m->pause_state == PAUSE_STATE_PAUSED)
            paused++;
    if (paused > history->paused_count)
        history->last_pause_ms = in->now_ms;
    history->paused_count = paused;
    history->sequencer = find_last_sequencer(in, history);
}

void halt_by_pausing_observe(const struct pause_input *in, struct pause_history *history)
{
    update_history(in, history);
    history->are_all_paused = false;
    history->ends_at_number = 0;
}

struct halt_decision halt_by_pausing_decide(const struct pause_input *in, const struct halt *halt,
                                            struct pause_history *history)
{
    update_history(in, history);
    const unsigned paused = count_paused(in, &history->sequencer);
    history->are_all_paused = paused > 0;
    if (halt->kind != HALT_PREPARED)
        history->ends_at_number = 0;
    if (halt->kind == HALT_NONE)
        return decide_without_halt(in, history, paused);
    if (halt->kind == HALT_ORDERED)
        return NO_CHANGE;
    for (unsigned i = 0; i < in->count; i++)
        if (in->members[i].resumed_halt_serial == halt->serial)
            return (struct halt_decision){.verb = ORDER_VERB_END_HALT, .member = i, .was_resumed = true};
    if (halt->kind == HALT_PREPARED)
        return decide_while_prepared(in, history);
    return NO_CHANGE;
}
