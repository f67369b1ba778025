#include "consensus/rules/outside_head.h"

#include "consensus/rules/l1_evidence.h"
#include "consensus/rules/undo_rewind.h"
#include "shared/base/min_max.h"

/* How far a head can be from where it belongs for harmless reasons: a status report is older than the newest block, and
 * kona-node gossips a block or two whose commits a halt has rejected. */
#define SLACK_BLOCKS 2
/* One commit could have been in progress when the other sequencer started. */
#define FORK_PROOF_COMMITS 2
/* An accepted loss must last until the members have seen those commits. */
#define ACCEPTED_BLOCKS (FORK_PROOF_COMMITS + SLACK_BLOCKS)

bool accepted_loss_is_current(const struct accepted_loss *loss, uint64_t consensus_number)
{
    return loss->number != 0 && consensus_number >= loss->consensus_number &&
           consensus_number - loss->consensus_number < ACCEPTED_BLOCKS;
}

bool outside_history_shows_stranger(const struct outside_history *history)
{
    /* The last blocks of a member can arrive after its report that it has stopped. */
    return history->foreign_rises > SLACK_BLOCKS + 1;
}

static struct watched_head find_watched(const struct outside_history *history, uint64_t member_id)
{
    for (const struct watched_head *w = history->of; w < history->of + CLUSTER_SERVERS_MAX; w++)
        if (w->member_id == member_id)
            return *w;
    return (struct watched_head){.member_id = member_id};
}

static void note_head(const struct outside_input *in, const struct member_report *m, struct watched_head *w)
{
    if (m->is_on_other_chain) {
        *w = (struct watched_head){.member_id = w->member_id};
        return;
    }
    const bool is_derived = m->head.number <= m->derived.number && m->head.number != in->consensus_number;
    const bool is_pending = w->block.number > in->consensus_number;
    if (!hash_is_known(m->head.hash) || (is_derived && (is_pending || w->has_counted_derived)))
        return;
    w->block = m->head;
    w->origin = m->origin;
    /* op-node shows a block as its unsafe head a moment before it calls it safe. */
    w->may_be_derived = m->head.number <= m->derived.number + 1;
    if (is_derived && m->head.number > in->consensus_number)
        w->has_counted_derived = true;
}

static void update_history(const struct outside_input *in, struct outside_history *history)
{
    const struct member_reports *members = in->heads->members;
    const struct outside_history before = *history;
    const bool has_committed = before.acknowledged_number != 0 && in->acknowledged_number > before.acknowledged_number;
    /* The log of a follower may lag. */
    const uint64_t committed_number = max_u64(in->consensus_number, in->acknowledged_number);

    *history =
        (struct outside_history){.has_seen_commit = before.has_seen_commit || has_committed,
                                 .was_interrupted = in->is_interrupted || (before.was_interrupted && !has_committed),
                                 .acknowledged_number = in->acknowledged_number};
    for (unsigned i = 0; i < members->count; i++) {
        struct watched_head *w = &history->of[i];
        *w = find_watched(&before, members->of[i].id);
        if (has_committed)
            w->has_counted_derived = false;
        note_head(in, &members->of[i], w);
        w->was_paused = member_set_has(in->paused, i) || (w->was_paused && !has_committed);
        if (!hash_is_known(w->block.hash) && !hash_is_known(members->of[i].head.hash) &&
            hash_is_known(in->remembered[i].hash)) {
            w->block = in->remembered[i];
            w->was_paused = true;
        }
        if (w->block.number <= committed_number)
            w->commits_ahead = 0;
        else if (has_committed && w->commits_ahead < FORK_PROOF_COMMITS)
            w->commits_ahead++;
    }
}

static bool is_discarded(const struct head_input *heads, const struct member_report *m, const struct watched_head *w)
{
    struct member_report last = *m;
    last.head = w->block;
    last.origin = w->origin;
    /* The index does not know a block that kona-node has built on orphaned ones. Only its origin on L1 would show
     * that it is not such a block. */
    if (undo_rewind_may_be_orphaned(heads->block_index, &w->block) && !l1_evidence_has_own_origin(heads, &last))
        return true;
    return member_is_on_discarded(&last, heads->block_index) || l1_evidence_has_lost_own_origin(heads, &last);
}

static bool would_be_replaced(const struct outside_input *in, const struct outside_history *history, unsigned member)
{
    const struct member_report *m = &in->heads->members->of[member];
    const struct watched_head *w = &history->of[member];
    const bool has_seen_interruption = history->was_interrupted || w->was_paused;
    const uint64_t slack = has_seen_interruption && in->commits_first ? 0 : SLACK_BLOCKS;

    if (w->block.number <= in->consensus_number + slack || w->commits_ahead >= FORK_PROOF_COMMITS ||
        is_discarded(in->heads, m, w))
        return false;
    if (has_seen_interruption)
        return true;
    /* A process that has just started does not know who stayed ahead while the cluster committed. Such an op-node has
     * other blocks in place of committed ones. */
    return !history->has_seen_commit && !block_index_history_contradicts(in->heads->block_index, &m->facts.ancestor);
}

static bool is_followed_by_quorum(const struct outside_input *in, uint64_t number)
{
    const struct member_reports *members = in->heads->members;
    member_set followers = 0;
    for (unsigned i = 0; i < members->count; i++) {
        const uint64_t head = members->of[i].head.number;
        if (head > in->consensus_number && head + SLACK_BLOCKS >= number)
            member_set_add(&followers, i);
    }
    return member_reports_have_quorum(members, followers);
}

struct outside_head outside_head_find(const struct outside_input *in, struct outside_history *history,
                                      unsigned *ret_member)
{
    const unsigned count = in->heads->members->count;
    struct outside_head found = {0};
    uint64_t highest = 0;

    const uint64_t built_before = history->built_number, rises_before = history->foreign_rises;
    update_history(in, history);
    for (unsigned i = 0; i < count; i++)
        if (accepted_loss_is_current(&in->accepted[i], in->consensus_number))
            highest = max_u64(highest, in->accepted[i].number);
    for (unsigned i = 0; i < count; i++) {
        const struct block_id *block = &history->of[i].block;
        if (block->number <= highest || !would_be_replaced(in, history, i))
            continue;
        const bool is_safe = history->of[i].may_be_derived && in->heads->members->of[i].derived.number >= block->number;
        highest = block->number;
        found = (struct outside_head){.block = *block,
                                      .consensus_number = in->consensus_number,
                                      .is_safe = is_safe,
                                      .has_quorum = is_safe || is_followed_by_quorum(in, block->number)};
        *ret_member = i;
        history->built_number = history->of[i].may_be_derived ? 0 : block->number;
    }
    if (history->built_number != 0 && !in->is_any_sequencing)
        history->foreign_rises = history->built_number > built_before ? rises_before + 1 : rises_before;
    return found;
}
