#include "supervisor/conductor/decide/course.h"

static struct course choose_by_place(const struct course_input *in)
{
    enum course_way astray = in->leads && !in->sequences ? WAY_OWN_HEAD : WAY_WAIT;
    enum course_way join = in->has_gone_back ? WAY_REJOIN : WAY_JOIN;
    bool holds = !in->leads || in->now_ns < in->went_back_ns + LIMIT_COMPARE_MS * MS_NS;
    switch (in->placement) {
    case PLACED_TOO_DEEP:
        astray = WAY_WAIT;
        /* fall through */
    case PLACED_IN_DOUBT:
        if (in->now_ns >= in->went_back_ns + LIMIT_NOTICE_MS * MS_NS)
            break;
        /* If the blocks are dead, the sequencer leaves them again, and then its block is news. That takes time, so a
         * voter that is ready goes first. */
        if (!holds && in->is_outdated)
            astray = WAY_REJOIN;
        return (struct course){.way = astray, .reason = holds ? READY_COMPARING : READY_OTHER_BRANCH};
    case PLACED_LEFT:
        return (struct course){.way = WAY_WAIT};
    case PLACED_DOOMED: /* a leader goes on, because its sequencer notices the reorg when it begins a block */
        return (struct course){.way = in->leads ? join : WAY_WAIT,
                               .reason = in->leads && in->now_ns >= in->placed_ns + LIMIT_NOTICE_MS * MS_NS
                                             ? READY_OTHER_BRANCH
                                             : READY_OK,
                               .must_reset = true};
    case PLACED_DEAD: /* after a refused commit, a sequencer does not look at L1 again until it is started anew */
        return (struct course){.way = in->leads && in->has_new_l1_head ? WAY_OWN_HEAD : astray,
                               .reason = READY_OTHER_BRANCH,
                               .must_reset = true};
    case PLACED_ELSEWHERE:
        return (struct course){.way = in->leads ? join : WAY_WAIT, .reason = READY_OTHER_BRANCH};
    case PLACED_ON_CHAIN:
        break;
    }
    return (struct course){.way = join};
}

/* Such a client leaves no block by itself, and its going back proves nothing. But it can be led anywhere. */
static struct course lead_by_posts(const struct course_input *in)
{
    switch (in->placement == PLACED_ON_CHAIN && in->is_off_the_head ? PLACED_ELSEWHERE : in->placement) {
    case PLACED_LEFT:
        return (struct course){.way = WAY_WAIT};
    case PLACED_DOOMED:
        return (struct course){
            .way = WAY_WAIT, .reason = choose_by_place(in).reason, .may_go_back = in->leads, .must_stop = true};
    case PLACED_DEAD:
    case PLACED_ELSEWHERE:
        return (struct course){.way = WAY_REJOIN, .reason = READY_OTHER_BRANCH, .may_go_back = true, .must_stop = true};
    default:
        return (struct course){.way = WAY_JOIN, .may_go_back = in->leads && in->is_alone_ahead};
    }
}

struct course course_choose(const struct course_input *in)
{
    struct course course = client_has(in->client_kind, HABIT_TAKES_ANY) ? lead_by_posts(in) : choose_by_place(in);
    course.must_reset &= !client_has(in->client_kind, HABIT_RESET_HARMS);
    course.may_go_back &= !in->is_safe_above; /* its execution client would refuse that for ever */
    /* On its own head, its commit is refused. */
    if (course.way == WAY_OWN_HEAD && client_has(in->client_kind, HABIT_GOSSIPS_REFUSED | HABIT_REPEATS_REFUSED))
        course.way = WAY_WAIT;
    return course;
}

/* Only of a managed client is it known that it has not gossiped such a block. */
static bool is_alone_ahead(const struct facts *f)
{
    const struct op_node *n = &f->node;
    bool is_alone = facts_head(f) != NULL && n->health.unsafe_head.number == facts_head(f)->number + 1 &&
                    n->is_managed && n->sequencer == SEQUENCER_IDLE &&
                    f->now_ns >= n->moved_ns + LIMIT_LAST_GOSSIP_MS * MS_NS;
    for (const struct page_server *s = NULL; is_alone && (s = cluster_next_other(&f->cluster, s)) != NULL;)
        is_alone = !block_id_equal(&s->record.unsafe_head, &n->health.unsafe_head);
    return is_alone;
}

struct course course_of(const struct facts *f)
{
    const struct msg_health *h = &f->node.health;
    const struct block_id *head = &f->cluster.view.head, *last_good = &f->cluster.view.last_good;
    const struct course_input in = {
        .now_ns = f->now_ns,
        .placement = f->place.placement,
        .placed_ns = limit_longer(f->place.since_ns, f->cluster.since_ns),
        .went_back_ns = f->place.went_back_ns,
        .leads = cluster_is_led_here(&f->cluster),
        .sequences = f->node.sequencer == SEQUENCER_RUNS,
        .has_gone_back = hash_is_known(h->unsafe_head.hash) && block_id_equal(&h->unsafe_head, &f->place.went_back) &&
                         h->unsafe_head.number < f->cluster.last.head.number,
        .is_outdated = place_is_outdated(&f->place, h),
        .has_new_l1_head = !block_id_equal(&f->place.began_on, &h->facts.node_l1.head),
        .is_alone_ahead = is_alone_ahead(f),
        .is_off_the_head = facts_is_ahead(f) && hash_is_known(h->facts.ancestor.hash) &&
                           h->facts.ancestor.number == head->number && !block_id_equal(&h->facts.ancestor, head),
        .is_safe_above = h->safe_head.number > (hash_is_known(last_good->hash) ? last_good : head)->number,
        .client_kind = h->client.kind,
    };
    return course_choose(&in);
}
