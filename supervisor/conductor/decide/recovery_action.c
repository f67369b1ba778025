#include "supervisor/conductor/decide/recovery_action.h"

#include "shared/base/min_max.h"

static struct recovery_action choose_by_place(const struct recovery_action_input *in)
{
    enum recovery_method astray = in->leads && !in->sequences ? RECOVER_BY_OWN_HEAD_START : RECOVER_BY_WAITING;
    enum recovery_method join = in->is_at_rewind_target ? RECOVER_BY_STOP_AND_REPLAY : RECOVER_BY_REPLAY;
    bool holds = !in->leads || in->now_ns < in->rewound_ns + LIMIT_AWAIT_REORG_MS * MS_NS;
    switch (in->position) {
    case POSITION_REWOUND_BELOW_INDEX:
        astray = RECOVER_BY_WAITING;
        /* fall through */
    case POSITION_REWOUND:
        if (in->now_ns >= in->rewound_ns + LIMIT_L1_NOTICE_MS * MS_NS)
            break;
        /* If the blocks are dead, the sequencer leaves them again, and then its block is news. That takes time, so a
         * voter that is ready goes first. */
        if (!holds && in->is_rewind_outdated)
            astray = RECOVER_BY_STOP_AND_REPLAY;
        return (struct recovery_action){.method = astray, .reason = holds ? READY_AWAITS_EVIDENCE : READY_OTHER_BRANCH};
    case POSITION_BELOW_ORPHANED:
        return (struct recovery_action){.method = RECOVER_BY_WAITING};
    case POSITION_ON_ORPHANED: /* a leader goes on, because its sequencer notices the reorg when it begins a block */
        return (struct recovery_action){
            .method = in->leads ? join : RECOVER_BY_WAITING,
            .reason = in->leads && in->now_ns >= in->position_since_ns + LIMIT_L1_NOTICE_MS * MS_NS ? READY_OTHER_BRANCH
                                                                                                    : READY_OK,
            .must_reset = true};
    case POSITION_ON_DISCARDED: /* after a refused commit, a sequencer does not look at L1 again until it is started
                                   anew */
        return (struct recovery_action){.method = in->leads && in->has_new_l1_head ? RECOVER_BY_OWN_HEAD_START : astray,
                                        .reason = READY_OTHER_BRANCH,
                                        .must_reset = true};
    case POSITION_DIVERGED:
        return (struct recovery_action){.method = in->leads ? join : RECOVER_BY_WAITING, .reason = READY_OTHER_BRANCH};
    case POSITION_ON_CHAIN:
        break;
    }
    return (struct recovery_action){.method = join};
}

/* Such a client leaves no block by itself, and its going back proves nothing. But it can be led anywhere. */
static struct recovery_action lead_by_posts(const struct recovery_action_input *in)
{
    switch (in->position == POSITION_ON_CHAIN && in->is_ahead_on_other_branch ? POSITION_DIVERGED : in->position) {
    case POSITION_BELOW_ORPHANED:
        return (struct recovery_action){.method = RECOVER_BY_WAITING};
    case POSITION_ON_ORPHANED:
        return (struct recovery_action){.method = RECOVER_BY_WAITING,
                                        .reason = choose_by_place(in).reason,
                                        .may_rewind = in->leads,
                                        .must_stop = true};
    case POSITION_ON_DISCARDED:
    case POSITION_DIVERGED:
        return (struct recovery_action){
            .method = RECOVER_BY_STOP_AND_REPLAY, .reason = READY_OTHER_BRANCH, .may_rewind = true, .must_stop = true};
    default:
        return (struct recovery_action){.method = RECOVER_BY_REPLAY, .may_rewind = in->leads && in->is_alone_ahead};
    }
}

struct recovery_action recovery_action_choose(const struct recovery_action_input *in)
{
    struct recovery_action course =
        client_has(in->client_kind, QUIRK_ACCEPTS_ANY_BLOCK) ? lead_by_posts(in) : choose_by_place(in);
    course.must_reset &= !client_has(in->client_kind, QUIRK_RESET_HARMS);
    course.may_rewind &= !in->would_rewind_safe_head; /* its execution client would refuse that for ever */
    /* On its own head, its commit is refused. */
    if (course.method == RECOVER_BY_OWN_HEAD_START &&
        client_has(in->client_kind, QUIRK_GOSSIPS_REFUSED | QUIRK_REPEATS_REFUSED))
        course.method = RECOVER_BY_WAITING;
    return course;
}

/* Only of a managed client is it known that it has not gossiped such a block. */
static bool is_alone_ahead(const struct facts *f)
{
    const struct op_node *n = &f->node;
    bool is_alone = facts_consensus_head(f) != NULL &&
                    n->health.unsafe_head.number == facts_consensus_head(f)->number + 1 && n->is_managed &&
                    n->sequencer == SEQUENCER_IDLE && f->now_ns >= n->moved_ns + LIMIT_LAST_GOSSIP_MS * MS_NS;
    for (const struct page_server *s = NULL; is_alone && (s = cluster_next_other(&f->cluster, s)) != NULL;)
        is_alone = !block_id_equal(&s->report.unsafe_head, &n->health.unsafe_head);
    return is_alone;
}

struct recovery_action recovery_action_of(const struct facts *f)
{
    const struct msg_health *h = &f->node.health;
    const struct block_id *head = &f->cluster.view.head, *last_good = &f->cluster.view.last_good;
    const struct recovery_action_input in = {
        .now_ns = f->now_ns,
        .position = f->position.kind,
        .position_since_ns = max_u64(f->position.since_ns, f->cluster.since_ns),
        .rewound_ns = f->position.rewound_ns,
        .leads = cluster_is_led_here(&f->cluster),
        .sequences = f->node.sequencer == SEQUENCER_RUNS,
        .is_at_rewind_target = hash_is_known(h->unsafe_head.hash) &&
                               block_id_equal(&h->unsafe_head, &f->position.rewound_to) &&
                               h->unsafe_head.number < f->cluster.last.head.number,
        .is_rewind_outdated = position_is_rewind_outdated(&f->position, h),
        .has_new_l1_head = !block_id_equal(&f->position.own_head_start_l1, &h->facts.node_l1.head),
        .is_alone_ahead = is_alone_ahead(f),
        .is_ahead_on_other_branch = facts_is_ahead(f) && hash_is_known(h->facts.ancestor.hash) &&
                                    h->facts.ancestor.number == head->number &&
                                    !block_id_equal(&h->facts.ancestor, head),
        .would_rewind_safe_head = h->safe_head.number > (hash_is_known(last_good->hash) ? last_good : head)->number,
        .client_kind = h->client.kind,
    };
    return recovery_action_choose(&in);
}
