#include "supervisor/conductor/batcher/safe_stall.h"

#include "shared/shm/batcher_overview.h"
#include "supervisor/conductor/batcher/chain_view.h"

#include <string.h>

/* The cause for POSTING_UNKNOWN also stands for every state that explains nothing. */
static const struct safe_stall_cause causes[POSTING_STATE_COUNT] = {
    [POSTING_UNKNOWN] = {"no_batches", "no batch arrived within --healthcheck.safe-interval"},
    [POSTING_STOPPED] = {"batcher_stopped", "an operator had stopped op-batcher"},
    [POSTING_NOT_RUNNING] = {"batcher_not_running", "op-batcher was not running"},
    [POSTING_NOT_LOADING] = {"batcher_not_loading", "op-batcher loaded no blocks"},
    [POSTING_NOT_LANDING] = {"batcher_not_landing", "op-batcher's batches made no block safe"},
    [POSTING_NO_FUNDS] = {"batcher_funds_empty", "op-batcher's account was empty"},
};

void safe_stall_inherit(struct safe_stall *s, uint64_t number, uint64_t begin_ms, const char *cause_name)
{
    *s = (struct safe_stall){0};
    if (cause_name == NULL)
        return;
    *s = (struct safe_stall){.cause = &causes[POSTING_UNKNOWN], .number = number, .inherited_ms = begin_ms};
    for (size_t i = 0; i < POSTING_STATE_COUNT; i++)
        if (causes[i].name != NULL && strcmp(causes[i].name, cause_name) == 0)
            s->cause = &causes[i];
}

/* A member that is cut off, or has just started, has an outdated safe head. A replica does not get every report. */
static bool has_current_view(const struct facts *f)
{
    const struct page_consensus *view = &f->cluster.view;
    const struct page_server *leader = cluster_find_member(&f->cluster, view->leader_id);
    return f->cluster.view_valid && view->head_valid != 0 && !f->opts->raft_replica && leader != NULL &&
           heads_are_usable(view, leader) && hash_is_known(leader->report.safe_head.hash);
}

static uint64_t measure_ms(const struct safe_stall *s, const struct facts *f)
{
    return s->earlier_ms + (f->now_ns - s->since_ns) / MS_NS;
}

static void take_first_look(struct safe_stall *s, const struct facts *f, uint64_t safe)
{
    if (safe > s->number)
        *s = (struct safe_stall){.number = safe};
    s->since_ns = f->now_ns;
    if (s->cause != NULL)
        s->earlier_ms = saturating_sub(facts_cluster_wall_ms(f), s->inherited_ms);
    else
        s->earlier_ms = saturating_sub(f->cluster.view.head.number, safe) * facts_intervals(f).block_ms;
}

/* Returns how long a managed op-batcher may keep its channel open, or 0 if none has started. */
static uint64_t find_channel_ms(const struct facts *f)
{
    uint64_t l1_blocks = 0;
    FOR_EACH_PAGE_SERVER (s, &f->cluster.view)
        l1_blocks = max_u64(l1_blocks, s->report.batcher.process.channel_duration);
    return min_u64(l1_blocks, UINT32_MAX) * max_u64(f->node.health.outlook.l1_block_ms, L1_SLOT_S * 1000);
}

static bool is_overdue(const struct safe_stall *s, const struct facts *f, bool is_managed)
{
    const uint64_t channel_ms = is_managed ? find_channel_ms(f) : 0;
    if (s->waiting_ns == 0 || (is_managed && channel_ms == 0))
        return false;
    uint64_t waited_ms = (f->now_ns - s->waiting_ns) / MS_NS;
    /* The time before the first look counts once all reports have arrived. */
    if (s->waiting_ns == s->since_ns && waited_ms >= LIMIT_BATCHER_SETTLE_MS)
        waited_ms += s->earlier_ms;
    const uint64_t allowed_ms = f->opts->safe_interval_ms + channel_ms;
    return waited_ms > allowed_ms && f->cluster.view.head.number - s->number > chain_view_blocks_in(f, allowed_ms);
}

static const struct safe_stall_cause *find_cause(struct safe_stall *s, const struct facts *f)
{
    const struct batcher_overview o = batcher_overview_find(&f->cluster.view, f->opts->server_id);
    const uint64_t head = f->cluster.view.head.number;
    const bool do_blocks_wait = head > s->number, has_fault = posting_has_fault(o.state);
    if (s->fault_ns == 0)
        s->fault_head = head;
    condition_track(&s->fault_ns, has_fault || (s->fault_ns != 0 && o.state == POSTING_STARTING), f->now_ns);
    condition_track(&s->stopped_ns, do_blocks_wait && o.state == POSTING_STOPPED, f->now_ns);
    condition_track(&s->waiting_ns, do_blocks_wait && !facts_is_halted(f), f->now_ns);
    /* The state of an unmanaged op-batcher has been confirmed already. */
    const bool is_confirmed =
        condition_has_lasted(s->fault_ns, o.is_managed ? LIMIT_BATCHER_CONFIRM_MS : 0, f->now_ns) &&
        condition_has_lasted(s->since_ns, LIMIT_BATCHER_SETTLE_MS, f->now_ns);
    if (has_fault && is_confirmed && do_blocks_wait && s->number <= s->fault_head && !facts_is_shadowing(f))
        return &causes[o.state];
    if (s->waiting_ns != 0 && condition_has_lasted(s->stopped_ns, f->opts->safe_interval_ms, f->now_ns))
        return &causes[POSTING_STOPPED];
    if (!is_overdue(s, f, o.is_managed))
        return NULL;
    return causes[o.state].name != NULL ? &causes[o.state] : &causes[POSTING_UNKNOWN];
}

struct safe_stall_news safe_stall_observe(struct safe_stall *s, const struct facts *f)
{
    struct safe_stall_news news = {0};
    if (!has_current_view(f))
        return news;
    const uint64_t safe = chain_view_safe_number(f);
    if (s->since_ns == 0)
        take_first_look(s, f, safe);
    if (safe > s->number) {
        news = (struct safe_stall_news){s->cause, true, s->number, measure_ms(s, f)};
        *s = (struct safe_stall){
            .number = safe, .since_ns = f->now_ns, .fault_ns = s->fault_ns, .fault_head = s->fault_head};
        return news;
    }
    const struct safe_stall_cause *cause = find_cause(s, f);
    if (cause == NULL || s->cause != NULL)
        return news;
    s->cause = cause;
    return (struct safe_stall_news){cause, false, s->number, measure_ms(s, f)};
}
