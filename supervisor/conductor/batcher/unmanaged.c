#include "supervisor/conductor/batcher/unmanaged.h"

#include "supervisor/conductor/batcher/chain_view.h"

#define CALLS_NEEDED 3

void unmanaged_on_calls(struct unmanaged_watch *u, const struct facts *f, const struct msg_batcher_calls *calls)
{
    const uint64_t head = f->cluster.last.head.number;
    if (condition_has_lasted(u->call_ns, LIMIT_BATCHER_SILENT_MS, f->now_ns))
        u->calls = 0;
    u->calls = (unsigned)min_u64(u->calls + 1, CALLS_NEEDED);
    u->call_ns = f->now_ns;
    if (u->calls < CALLS_NEEDED && u->report.state == UNMANAGED_NONE)
        return;
    u->report.called_at = max_u64(u->report.called_at, head);
    if (calls->has_twins != 0)
        u->twins_ns = f->now_ns;
    if (calls->loaded_number == 0)
        return;
    u->load_ns = f->now_ns;
    u->report.advanced_at = max_u64(u->report.advanced_at, head);
    u->report.loaded_number = calls->loaded_number;
    u->report.loaded_s = f->wall_ms / 1000;
}

/* A date far beyond the head would hide every later silence. */
static void merge(struct unmanaged_batcher *own, const struct unmanaged_batcher *heard, uint64_t latest)
{
    if (heard->called_at > own->called_at && heard->called_at <= latest)
        own->called_at = heard->called_at;
    if (heard->advanced_at <= own->advanced_at || heard->advanced_at > latest)
        return;
    own->advanced_at = heard->advanced_at;
    own->loaded_number = heard->loaded_number;
    own->loaded_s = heard->loaded_s;
}

/* While the chain stands, only the leader can tell, and only if it has had the polls itself. */
static bool has_stopped_polling(const struct unmanaged_watch *u, const struct facts *f,
                                const struct page_server *leader)
{
    if (!cluster_is_led_here(&f->cluster))
        return leader != NULL && leader->report.batcher.unmanaged.state == UNMANAGED_SILENT;
    const bool has_had_polls = u->load_ns > max_u64(f->cluster.since_ns, f->rpcd.up_ns);
    return has_had_polls && chain_view_safe_number(f) < f->cluster.last.head.number &&
           block_id_equal(&f->node.health.unsafe_head, &f->cluster.last.head) &&
           condition_has_lasted(u->call_ns, LIMIT_BATCHER_BEHIND_MS + LIMIT_BATCHER_CONFIRM_MS, f->now_ns);
}

static enum unmanaged_state judge(struct unmanaged_watch *u, const struct facts *f, bool has_holder)
{
    const struct unmanaged_batcher *r = &u->report;
    const uint64_t head = f->cluster.last.head.number, safe = chain_view_safe_number(f);
    const uint64_t behind = chain_view_blocks_in(f, LIMIT_BATCHER_BEHIND_MS);
    /* A leader of 0.6.0 does not tell of the calls that it gets. */
    const struct page_server *leader = cluster_find_member(&f->cluster, f->cluster.view.leader_id);
    const bool sees_calls = leader == NULL || leader->report.batcher.fitness != FITNESS_UNREPORTED;
    /* After a stall, the chain makes up for it within seconds, so the number of blocks alone proves nothing. */
    condition_track(&u->silent_ns, sees_calls && head > r->called_at + behind, f->now_ns);
    condition_track(&u->stuck_ns, sees_calls && r->advanced_at != 0 && head > r->advanced_at + behind, f->now_ns);
    const uint64_t margin = chain_view_blocks_in(f, LIMIT_BATCHER_SETTLE_MS);
    /* It is forgotten for good, because the safe head seems lower for a moment after a restart of consensus. */
    if (safe > r->called_at + margin)
        u->report = (struct unmanaged_batcher){0};
    if (r->called_at == 0)
        return UNMANAGED_NONE;
    if (condition_has_lasted(u->silent_ns, LIMIT_BATCHER_CONFIRM_MS, f->now_ns) || has_stopped_polling(u, f, leader))
        return has_holder ? UNMANAGED_NONE : UNMANAGED_SILENT;
    const bool is_stuck = u->silent_ns == 0 && safe <= r->advanced_at + margin &&
                          condition_has_lasted(u->stuck_ns, LIMIT_BATCHER_CONFIRM_MS, f->now_ns);
    return is_stuck ? UNMANAGED_NOT_LOADING : UNMANAGED_WORKING;
}

void unmanaged_observe(struct unmanaged_watch *u, const struct facts *f, bool has_holder)
{
    const struct page_consensus *view = &f->cluster.view;
    FOR_EACH_PAGE_SERVER (s, view)
        merge(&u->report, &s->report.batcher.unmanaged,
              view->head.number + chain_view_blocks_in(f, LIMIT_BATCHER_BEHIND_MS));
    if (f->cluster.view_valid)
        u->report.state = judge(u, f, has_holder);
    u->report.has_twins = u->twins_ns != 0 && !condition_has_lasted(u->twins_ns, LIMIT_BATCHER_SILENT_MS, f->now_ns);
}
