#include "consensus/rules/halt_by_pausing.h"

/* The number of further committed blocks that prove that the sequencer still runs. One block is not enough, because its
 * commit may have been in progress when the sequencer was stopped. */
#define PROOF_BLOCKS 2

static const struct halt_decision NO_CHANGE = {.verb = ORDER_VERB_NOOP};

static struct seen_sequencer find_last_sequencer(const struct pause_input *in, const struct pause_history *history)
{
    struct seen_sequencer seen = history->sequencer;
    if (in->is_sequencing)
        return (struct seen_sequencer){.id = in->leader_id, .term = in->term};
    /* A paused leader starts no sequencer. If no member other than `seen.id` can have sequenced up to the previous
     * term, the same therefore holds for the current term. */
    if (in->is_paused && seen.term + 1 == in->term)
        seen.term = in->term;
    return seen;
}

/* Returns whether member `id` may be the last one that sequenced. That is true of every member if no sequencer was
 * seen, or if a whole term has passed in which this node does not know who sequenced. */
static bool may_have_sequenced_last(const struct pause_input *in, const struct seen_sequencer *seen, uint64_t id)
{
    return seen->id == 0 || seen->id == id || seen->term + 1 < in->term;
}

/* Returns the number of paused voters if the operator has paused every voter that could sequence, otherwise 0. The
 * leader and a quorum must be among the paused. An unreachable voter cannot be paused, so it is ignored, unless it may
 * have been the last to sequence. In that case the chain may have stopped merely because that voter is restarting, and
 * not because the operator wants a halt. */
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
 * unreachable voter counts as unpaused if its last report arrived after the most recent pause of any voter, because the
 * operator then had the chance to pause it and did not. Otherwise a halt that nobody intended could arise: two of three
 * voters are paused, the third loses its network, and the leader's op-node crashes. */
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

static bool is_any_voter_resumed(const struct pause_input *in)
{
    for (const struct pause_report *m = in->members; m < in->members + in->count; m++)
        if (m->is_voter && m->is_recent && m->pause_state == PAUSE_STATE_RESUMED)
            return true;
    return false;
}

static struct halt_decision decide_without_halt(const struct pause_input *in, const struct pause_history *history,
                                                unsigned paused)
{
    /* The supervisor withdraws its report of both steps when a voter is resumed, but it learns of that later than
     * consensus does. Suppose that a voter is resumed right after the sequencer has stopped, which ends the halt. The
     * outdated report would begin a second halt, and that resume would not end it. */
    if (in->saw_both_steps && !is_any_voter_resumed(in))
        return (struct halt_decision){.verb = ORDER_VERB_HALT_BY_PAUSING};
    if (find_unpaused(in, history) < in->count)
        return NO_CHANGE;
    /* At least two voters must be paused, so a cluster with one voter never prepares a halt. A single `pause` command
     * must not become a halt, because operators expect a restart to end a pause, whereas a halt survives restarts. */
    if (paused > 1 && in->has_head)
        return (struct halt_decision){.verb = ORDER_VERB_PREPARE_HALT};
    return NO_CHANGE;
}

/* Decides the next step once the log records that all voters are paused (HALT_PREPARED). The halt is completed if the
 * sequencer has stopped. It is cancelled if PROOF_BLOCKS more blocks are committed while a voter is not paused. */
static struct halt_decision decide_while_prepared(const struct pause_input *in, struct pause_history *history)
{
    if (!in->is_sequencing)
        return (struct halt_decision){.verb = ORDER_VERB_HALT_BY_PAUSING};
    const unsigned unpaused = find_unpaused(in, history);
    if (unpaused == in->count) {
        history->ends_at_number = 0;
        return NO_CHANGE;
    }
    /* All voters were paused, which is the first step of a halt by pausing (HALT_PREPARED), but the sequencer still
     * runs. Now one voter is no longer paused, so that step is cancelled once PROOF_BLOCKS more blocks are committed.
     * If a rewind lowers the head meanwhile, the count restarts from the new head. */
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
