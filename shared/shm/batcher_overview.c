#include "shared/shm/batcher_overview.h"

#include "shared/shm/page_members.h"
#include "shared/shm/sequencing_window.h"

#include <string.h>

/* A gap counts as a restart for as long as a move may take. A rolling restart causes one if there is no other
 * candidate. */
#define RESTART_GAP_S 30
/* The leader replaces a silent holder long before this. */
#define MOVE_OVERDUE_MS 60000
/* A holder gives an overdue channel at most this long to land (supervisor/conductor/batcher/holder.c). */
#define LANDING_S 240

static const struct page_server no_member = {.report_age_ms = UINT64_MAX};

static const struct page_server *find_member(const struct page_consensus *c, const char *id)
{
    FOR_EACH_PAGE_SERVER (s, c)
        if (strcmp(s->id, id) == 0)
            return s;
    return &no_member;
}

static bool is_current(const struct page_server *s)
{
    return s->report_age_ms <= LIMIT_UNREACHABLE_MS;
}

uint64_t batcher_overview_age_s(const struct page_server *member, uint64_t time_s)
{
    if (time_s == 0 || member->report_age_ms == UINT64_MAX)
        return BATCHER_AGE_UNKNOWN;
    return saturating_sub(member->report.wall_ms / 1000 + member->report_age_ms / 1000, time_s);
}

uint64_t batcher_overview_funds_left_s(const struct batcher_account *account)
{
    if (account->funds == FUNDS_EMPTY)
        return 0;
    return account->funds != FUNDS_UNKNOWN && account->left_s != 0 ? account->left_s : BATCHER_AGE_UNKNOWN;
}

static void note_load(struct batcher_overview *o, uint64_t number, uint64_t age_s)
{
    if (age_s >= o->loaded_age_s)
        return;
    o->loaded_number = number;
    o->loaded_age_s = age_s;
}

static void survey_members(const struct page_consensus *c, struct batcher_overview *o)
{
    FOR_EACH_PAGE_SERVER (s, c) {
        const struct batcher_report *r = &s->report.batcher;
        if (batcher_is_candidate(r))
            o->candidates++;
        if (r->assignment.serial > o->assignment.serial)
            o->assignment = r->assignment;
        if (!is_current(s))
            continue;
        if (r->refusal != BATCHER_REFUSED_NOTHING)
            o->is_refused = true;
        const bool is_better = o->account.funds == FUNDS_UNKNOWN || r->account.observed_s > o->account.observed_s;
        if (r->account.funds != FUNDS_UNKNOWN && is_better)
            o->account = r->account;
        o->posted_age_s = min_u64(o->posted_age_s, batcher_overview_age_s(s, r->posted_s));
    }
}

static void count_unsafe_blocks(const struct page_consensus *c, struct batcher_overview *o)
{
    const struct sequencing_window window = sequencing_window_find(c);
    o->safe_number = max_u64(window.safe_number, c->marks.safe);
    FOR_EACH_PAGE_SERVER (s, c)
        if (window.size == 0 && heads_are_usable(c, s))
            o->safe_number = max_u64(o->safe_number, heads_derived_number(&s->report));
    o->unsafe_blocks = c->head_valid != 0 ? saturating_sub(c->head.number, o->safe_number) : window.unsafe_blocks;
}

static bool has_lately_worked(const struct page_consensus *c)
{
    FOR_EACH_PAGE_SERVER (s, c)
        if (batcher_overview_age_s(s, s->report.batcher.process.loaded_s) <= RESTART_GAP_S)
            return true;
    return false;
}

/* Returns whether the leader is about to give op-batcher to another member than `holder`. */
static bool is_move_due(const struct page_consensus *c, const struct page_server *holder)
{
    const struct page_server *leader = find_member(c, c->leader_id);
    const bool is_overdue = holder->report_age_ms != UINT64_MAX && holder->report_age_ms > MOVE_OVERDUE_MS;
    if (!is_current(leader) || leader->report.batcher.fitness == FITNESS_UNREPORTED || is_overdue)
        return false;
    FOR_EACH_PAGE_SERVER (s, c)
        if (s != holder && is_current(s) && s->report.batcher.fitness >= FITNESS_SOURCE_BEHIND)
            return true;
    return false;
}

static enum posting_state judge_absence(const struct page_consensus *c, const struct batcher_overview *o)
{
    if (is_move_due(c, find_member(c, o->assignment.holder)) || has_lately_worked(c))
        return POSTING_STARTING;
    return o->unsafe_blocks > 0 ? POSTING_NOT_RUNNING : POSTING_IDLE;
}

/* Each new holder waits for minutes before it reports that nothing lands. The fault has not ended meanwhile, and its
 * alert would otherwise begin again with each move. */
static bool has_moved_in_vain(const struct page_consensus *c, const struct batcher_overview *o,
                              const struct page_server *holder)
{
    if (o->assignment.failed_moves == 0 || o->unsafe_blocks == 0 || o->posted_age_s < LANDING_S)
        return false;
    const struct batcher_process *p = &holder->report.batcher.process;
    return p->loaded_number > o->safe_number && sequencing_window_find(c).used > p->channel_duration;
}

/* A move for a failure has cured nothing until op-batcher loads again, so the finding must not lapse with it. */
static enum posting_state judge_start(const struct page_consensus *c, const struct batcher_overview *o)
{
    return o->assignment.failed_moves > 0 && o->unsafe_blocks > 0 && !has_lately_worked(c) ? POSTING_NOT_RUNNING
                                                                                           : POSTING_STARTING;
}

static enum posting_state judge_managed(const struct page_consensus *c, const struct batcher_overview *o)
{
    const struct page_server *holder = find_member(c, o->assignment.holder);
    if (!is_current(holder))
        return judge_absence(c, o);
    switch ((enum batcher_state)holder->report.batcher.process.state) {
    case BATCHER_RUNNING:
        /* Its holder does not blame op-batcher for the lack of a source, but it loads nothing all the same. */
        if (holder->report.batcher.fitness == FITNESS_NO_SOURCE && judge_absence(c, o) == POSTING_NOT_RUNNING)
            return POSTING_NOT_LOADING;
        return has_moved_in_vain(c, o, holder) ? POSTING_NOT_LANDING : POSTING_RUNNING;
    case BATCHER_STARTING:
        return judge_start(c, o);
    case BATCHER_NOT_LOADING:
        return POSTING_NOT_LOADING;
    case BATCHER_NOT_LANDING:
        return POSTING_NOT_LANDING;
    case BATCHER_FAILING:
        return POSTING_NOT_RUNNING;
    default:
        /* A fit holder has yet to hear of its assignment. */
        return holder->report.batcher.fitness >= FITNESS_SOURCE_BEHIND ? judge_start(c, o) : judge_absence(c, o);
    }
}

static bool is_calling(enum unmanaged_state state)
{
    return state == UNMANAGED_WORKING || state == UNMANAGED_NOT_LOADING;
}

static enum posting_state judge(const struct page_consensus *c, const struct batcher_overview *o)
{
    if (o->candidates == 0 && o->unmanaged == UNMANAGED_NONE && !o->is_managed)
        return POSTING_UNKNOWN;
    if (c->withholds_blocks != 0)
        return POSTING_WITHHELD;
    if (!o->is_managed && is_calling(o->unmanaged))
        return o->unmanaged == UNMANAGED_WORKING ? POSTING_RUNNING : POSTING_NOT_LOADING;
    /* `batcher start --here` can override a stop, and the holder needs a moment to obey one. */
    const struct page_server *holder = find_member(c, o->assignment.holder);
    const bool has_process = is_current(holder) && holder->report.batcher.process.state > BATCHER_WAITING;
    if (o->is_managed && c->is_batcher_stopped != 0 && !has_process)
        return POSTING_STOPPED;
    return judge_managed(c, o);
}

static bool is_duplicated(const struct page_consensus *c, const struct unmanaged_batcher *unmanaged)
{
    unsigned running = 0;
    FOR_EACH_PAGE_SERVER (s, c) {
        const struct batcher_report *r = &s->report.batcher;
        if (!is_current(s))
            continue;
        if (r->unmanaged.has_twins != 0)
            return true;
        if (!batcher_is_running(r))
            continue;
        /* An unmanaged op-batcher counts as working for a minute after its end, and `batcher move` need not wait. */
        if (unmanaged->state == UNMANAGED_WORKING && unmanaged->loaded_s > r->process.started_s)
            return true;
        running++;
    }
    return running > 1;
}

/* A member that has not told its fitness, as during an upgrade, may turn out to be the spare. */
static bool lacks_spare(const struct page_consensus *c, const struct batcher_overview *o)
{
    unsigned with_clients = 0;
    FOR_EACH_PAGE_SERVER (s, c) {
        if (s->report.batcher.fitness == FITNESS_UNREPORTED)
            return false;
        if (s->report.reason != READY_WITNESS)
            with_clients++;
    }
    return o->is_managed && o->candidates == 1 && with_clients > 1 && c->head_valid != 0;
}

struct batcher_overview batcher_overview_find(const struct page_consensus *c, const char *self_id)
{
    const struct page_server *self = find_member(c, self_id);
    const struct unmanaged_batcher *unmanaged = &self->report.batcher.unmanaged;
    struct batcher_overview o = {
        .unmanaged = unmanaged->state, .loaded_age_s = BATCHER_AGE_UNKNOWN, .posted_age_s = BATCHER_AGE_UNKNOWN};
    survey_members(c, &o);
    count_unsafe_blocks(c, &o);
    /* After the last candidate has left, the leader keeps this reason until somebody else posts the blocks. */
    const bool is_wanted = o.candidates > 0 || o.assignment.reason == VACANT_NO_CANDIDATE;
    o.is_managed = o.assignment.holder[0] != '\0' || (is_wanted && !is_calling(o.unmanaged));
    FOR_EACH_PAGE_SERVER (s, c) {
        const struct batcher_process *p = &s->report.batcher.process;
        if (o.is_managed)
            note_load(&o, p->loaded_number, batcher_overview_age_s(s, p->loaded_s));
    }
    if (!o.is_managed)
        note_load(&o, unmanaged->loaded_number, batcher_overview_age_s(self, unmanaged->loaded_s));
    o.state = judge(c, &o);
    const bool tries_to_post = o.state == POSTING_RUNNING || o.state == POSTING_NOT_LANDING;
    if (tries_to_post && o.account.funds == FUNDS_EMPTY)
        o.state = POSTING_NO_FUNDS;
    o.is_duplicated = is_duplicated(c, unmanaged);
    o.lacks_spare = lacks_spare(c, &o);
    return o;
}
