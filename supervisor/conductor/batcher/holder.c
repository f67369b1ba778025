#include "supervisor/conductor/batcher/holder.h"

#include "shared/shm/sequencing_window.h"
#include "supervisor/conductor/batcher/chain_view.h"

#include <stdio.h>
#include <string.h>

#define FAILURES_TOLERATED 2
#define DOUBLINGS_MAX 16
/* op-batcher can drop a flush, so it is repeated. Each one costs a transaction, which takes a few L1 blocks to show. */
#define FLUSHES_MAX 5
#define FLUSH_L1_BLOCKS 4

/* ---- the source ---- */

static uint64_t own_safe_number(const struct facts *f)
{
    return max_u64(f->node.health.safe_head.number, f->node.health.local_safe_head.number);
}

static uint64_t own_window(const struct facts *f)
{
    return rollup_rules_get_number(&f->node.health.outlook.rules, ROLLUP_WINDOW_SIZE);
}

/* Without a quorum, an operator may have continued the chain on another branch, which is then the one to post. */
static bool is_off_chain(const struct facts *f, bool is_by_hand)
{
    const bool is_operators_chain = (is_by_hand || f->controls.overridden) && !chain_view_has_leader(f);
    return facts_ownership(f).reason == READY_OTHER_CHAIN ||
           (f->position.kind != POSITION_ON_CHAIN && !is_operators_chain);
}

/* An op-node whose L1 endpoint has stopped seems to have read all of L1, so the other members' heads count too. */
static uint64_t find_l1_head(const struct facts *f)
{
    uint64_t number = f->node.health.outlook.l1_number;
    FOR_EACH_PAGE_SERVER (s, &f->cluster.view)
        if (heads_are_usable(&f->cluster.view, s))
            number = max_u64(number, s->report.outlook.clients.l1_number);
    return number;
}

static enum batcher_fitness assess_source(const struct facts *f, bool is_by_hand)
{
    const struct msg_health *h = &f->node.health;
    if (!f->rpcd.is_up || !op_node_is_reached(&f->node) || op_node_fails(&f->node, HEALTH_EL_GONE) ||
        h->el_syncing == NODE_YES || own_window(f) == 0 || is_off_chain(f, is_by_hand))
        return FITNESS_NO_SOURCE;
    /* After each reset, op-node moves its safe head back, and derives those blocks again. If it is still below the safe
     * mark when it has read all of L1, an L1 reorg has dropped batches, which op-batcher must then post again. */
    const bool derives_again =
        own_safe_number(f) < f->cluster.view.marks.safe && chain_view_reads_old_l1(h->derived_l1, find_l1_head(f));
    const bool lacks_blocks = facts_measure_lag(f) > chain_view_blocks_in(f, LIMIT_BATCHER_BEHIND_MS);
    return derives_again || lacks_blocks ? FITNESS_SOURCE_BEHIND : FITNESS_FULL;
}

enum batcher_fitness holder_find_fitness(const struct facts *f)
{
    if (f->opts->batcher_argv == NULL)
        return FITNESS_NO_COMMAND;
    return f->controls.is_shutting_down || facts_is_drained(f) ? FITNESS_LEAVING : assess_source(f, false);
}

/* ---- whether it may run ---- */

/* Returns why this member must not run op-batcher, or NULL. The orders count before the leader has drawn its
 * conclusion from them. A lost quorum or a drain is no reason, because nobody else may be able to take over. */
static const char *find_bar(const struct holder *h, const struct facts *f, const struct batcher_assignment *a)
{
    const struct page_consensus *view = &f->cluster.view;
    const bool is_by_hand = a->reason == ASSIGNED_BY_HAND;
    if (f->controls.is_shutting_down)
        return "the conductor is shutting down";
    if (view->withholds_blocks != 0)
        return "a halt withholds the blocks";
    if (view->is_batcher_stopped != 0 && !is_by_hand)
        return "an operator has stopped it";
    if (f->opts->batcher_argv == NULL || strcmp(a->holder, f->opts->server_id) != 0)
        return "this member is not its holder any more";
    /* In the remaining cases, this node would not hear of another assignment. */
    if (chain_view_is_outsider(f))
        return "this node is no member any more";
    if (!is_by_hand && !f->controls.overridden && condition_has_lasted(h->blind_ns, LIMIT_BATCHER_GONE_MS, f->now_ns))
        return "the consensus worker is down, so the others replace this holder";
    if (!chain_view_has_leader(f) && view->other_cluster.height > view->head.number + 1)
        return "another cluster has continued the chain";
    return NULL;
}

/* Returns why the running process must be replaced, or NULL. */
static const char *find_outdated(const struct holder *h, const struct facts *f, const struct batcher_assignment *a)
{
    const struct rollup_rules *rules = &f->node.health.outlook.rules;
    if (h->run != a->run)
        return "it is to be restarted";
    if (h->has_discarded_blocks || is_off_chain(f, a->reason == ASSIGNED_BY_HAND))
        return "it may have loaded blocks that are not on the committed chain";
    if (rollup_rules_are_known(rules) && memcmp(rules, &h->rules, sizeof *rules) != 0)
        return "op-node's rollup config has changed";
    return NULL;
}

/* ---- whether it works ---- */

/* A start fails without a source, which is no fault of op-batcher. */
static void note_failure(struct holder *h, const struct facts *f, const char *how)
{
    if (assess_source(f, false) != FITNESS_NO_SOURCE)
        h->failures++;
    snprintf(h->report.failure, sizeof h->report.failure, "%s", how);
    const uint64_t delay_ms = LIMIT_BATCHER_RESTART_MS << min_u64(h->failures, DOUBLINGS_MAX);
    h->start_ns = f->now_ns + min_u64(delay_ms, LIMIT_BATCHER_RESTART_MAX_MS) * MS_NS;
}

static bool has_run_for(const struct holder *h, const struct facts *f, uint64_t duration_ms)
{
    return h->phase == PHASE_CALLING && condition_has_lasted(h->start_ns, duration_ms, f->now_ns);
}

static uint64_t l1_blocks_ms(const struct facts *f, uint64_t count)
{
    const uint64_t block_ms = f->node.health.outlook.l1_block_ms;
    return count * min_u64(block_ms != 0 ? block_ms : UINT64_MAX, L1_SLOT_S * 1000);
}

static void track_progress(struct holder *h, const struct facts *f, const struct batcher_assignment *a,
                           enum batcher_fitness source)
{
    const struct msg_health *health = &f->node.health;
    const bool is_served = h->phase == PHASE_CALLING && source == FITNESS_FULL;
    const uint64_t head = min_u64(health->unsafe_head.number, f->cluster.last.head.number);
    const uint64_t done = max_u64(h->report.loaded_number, own_safe_number(f));
    condition_track(&h->silent_ns, (h->phase == PHASE_SPAWNED || h->phase == PHASE_CALLING) && f->rpcd.is_up,
                    f->now_ns);
    condition_track(&h->idle_ns, is_served && head > done, f->now_ns);
    /* op-batcher counts its channel's duration from the safe head's L1 origin, as the window does. */
    const struct sequencing_window w =
        is_served ? sequencing_window_find(&f->cluster.view) : (struct sequencing_window){0};
    const bool is_due =
        w.used > h->report.channel_duration || (h->flush_serial != 0 && w.safe_number < min_u64(a->flush_number, head));
    const bool is_overdue = w.unsafe_blocks > 0 && is_due && w.safe_number <= h->safe_number;
    condition_track(&h->overdue_ns, is_overdue, f->now_ns);
    h->safe_number = w.safe_number;
    if (has_run_for(h, f, LIMIT_BATCHER_STABLE_MS))
        h->failures = 0;
}

static enum batcher_state judge(const struct holder *h, const struct facts *f, bool may_start)
{
    if (h->phase == PHASE_DOWN && !may_start)
        return BATCHER_WAITING;
    if (h->failures > FAILURES_TOLERATED && !has_run_for(h, f, LIMIT_BATCHER_RECOVERED_MS))
        return BATCHER_FAILING;
    if (h->phase != PHASE_CALLING)
        return BATCHER_STARTING;
    if (condition_has_lasted(h->idle_ns, LIMIT_BATCHER_SILENT_MS, f->now_ns))
        return BATCHER_NOT_LOADING;
    const uint64_t landing_ms = limit_batch_landing_ms(l1_blocks_ms(f, 1));
    return condition_has_lasted(h->overdue_ns, landing_ms, f->now_ns) ? BATCHER_NOT_LANDING : BATCHER_RUNNING;
}

/* ---- actions ---- */

static struct holder_step start(struct holder *h, const struct facts *f)
{
    h->phase = PHASE_SPAWNED;
    h->start_ns = f->now_ns;
    h->rules = f->node.health.outlook.rules;
    h->has_discarded_blocks = false;
    h->silent_ns = 0;
    h->flush_serial = 0;
    h->report.starts++;
    h->report.started_s = f->wall_ms / 1000;
    h->report.loaded_number = 0;
    h->report.channel_duration = facts_find_times(f).channel_blocks;
    return (struct holder_step){.action = HOLDER_START};
}

static struct holder_step stop(struct holder *h, const char *why)
{
    h->phase = PHASE_STOPPING;
    return (struct holder_step){HOLDER_STOP, why};
}

/* A flush closes only the blocks that op-batcher has loaded. The assignment keeps an old target, which must not look
 * unmet while consensus restarts. */
static struct holder_step flush_if_due(struct holder *h, const struct facts *f, const struct batcher_assignment *a)
{
    const uint64_t target = min_u64(a->flush_number, f->cluster.last.head.number);
    const bool is_wanted = max_u64(chain_view_safe_number(f), own_safe_number(f)) < target;
    const bool is_possible = h->phase == PHASE_CALLING && f->healthd_up && h->report.loaded_number >= target;
    const bool is_new = h->flush_serial != a->serial;
    const bool is_repeat_due =
        h->flushes < FLUSHES_MAX && condition_has_lasted(h->flush_ns, l1_blocks_ms(f, FLUSH_L1_BLOCKS), f->now_ns);
    if (!is_wanted || !is_possible || !(is_new || is_repeat_due))
        return (struct holder_step){.action = HOLDER_WAIT};
    h->flushes = is_new ? 1 : h->flushes + 1;
    h->flush_serial = a->serial;
    h->flush_ns = f->now_ns;
    return (struct holder_step){.action = HOLDER_FLUSH};
}

static struct holder_step advance_process(struct holder *h, const struct facts *f, const struct batcher_assignment *a,
                                          const char *bar)
{
    const char *why = bar != NULL ? bar : find_outdated(h, f, a);
    if (why != NULL)
        return stop(h, why);
    if (!condition_has_lasted(h->silent_ns, LIMIT_BATCHER_SILENT_MS, f->now_ns))
        return flush_if_due(h, f, a);
    why = "it has made no call to the conductor for a minute";
    /* A hang costs far more time than an exit, so it counts twice. */
    h->failures++;
    note_failure(h, f, why);
    return stop(h, why);
}

struct holder_step holder_advance(struct holder *h, const struct facts *f, const struct batcher_assignment *a)
{
    if (f->opts->batcher_argv == NULL)
        return (struct holder_step){.action = HOLDER_WAIT};
    /* A consensus worker that keeps crashing shows a page now and then, but hears nothing of the successor. */
    const bool is_replaced = condition_has_lasted(h->blind_ns, LIMIT_BATCHER_GONE_MS, f->now_ns);
    condition_track(&h->blind_ns, !f->cluster.view_valid || (is_replaced && !chain_view_has_leader(f)), f->now_ns);
    const char *bar = find_bar(h, f, a);
    const bool is_by_hand = a->reason == ASSIGNED_BY_HAND;
    const enum batcher_fitness source = assess_source(f, is_by_hand);
    condition_track(&h->behind_ns, source == FITNESS_SOURCE_BEHIND, f->now_ns);
    track_progress(h, f, a, source);
    /* A source that stays behind is used after all, because paying twice is better than missing the window. Without the
     * consensus page, the orders are unknown. */
    const bool has_source = source == FITNESS_FULL ||
                            condition_has_lasted(h->behind_ns, is_by_hand ? 0 : LIMIT_BATCHER_CATCH_UP_MS, f->now_ns);
    const bool may_start = has_source && (f->cluster.view_valid || is_by_hand);
    struct holder_step step = {.action = HOLDER_WAIT};
    if (h->phase == PHASE_SPAWNED || h->phase == PHASE_CALLING) {
        step = advance_process(h, f, a, bar);
    } else if (h->phase == PHASE_DOWN && bar == NULL) {
        /* Each assignment gets a fresh attempt. */
        if (h->run != a->run) {
            h->run = a->run;
            h->failures = 0;
            h->start_ns = 0;
        }
        if (may_start && f->now_ns >= h->start_ns)
            step = start(h, f);
    }
    h->report.state = bar != NULL ? BATCHER_OFF : judge(h, f, may_start);
    /* A former holder's failure stays while op-batcher keeps moving, so that a common cause shows. */
    if (bar != NULL ? a->failed_moves == 0 : has_run_for(h, f, LIMIT_BATCHER_RECOVERED_MS))
        memset(h->report.failure, 0, sizeof h->report.failure);
    return step;
}

void holder_on_calls(struct holder *h, const struct facts *f, const struct msg_batcher_calls *calls)
{
    if (h->phase != PHASE_SPAWNED && h->phase != PHASE_CALLING)
        return;
    h->phase = PHASE_CALLING;
    h->silent_ns = 0;
    if (calls->throttle.is_set != 0)
        h->report.throttle = calls->throttle;
    if (calls->loaded_number == 0)
        return;
    h->idle_ns = 0;
    h->report.loaded_number = calls->loaded_number;
    h->report.loaded_s = f->wall_ms / 1000;
}

void holder_on_exit(struct holder *h, const struct facts *f, const char *how)
{
    if (h->phase == PHASE_SPAWNED || h->phase == PHASE_CALLING)
        note_failure(h, f, how);
    h->phase = PHASE_DOWN;
}

void holder_on_suspension(struct holder *h)
{
    h->silent_ns = h->idle_ns = h->overdue_ns = 0;
}
