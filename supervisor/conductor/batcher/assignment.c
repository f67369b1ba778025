#include "supervisor/conductor/batcher/assignment.h"

#include "shared/base/err.h"
#include "shared/shm/sequencing_window.h"
#include "supervisor/conductor/batcher/chain_view.h"

#include <stdio.h>
#include <string.h>

#define SERIAL_TERM_SHIFT 20
#define DOUBLINGS_MAX 16

static bool is_heard(const struct page_server *s)
{
    return s->report_age_ms <= LIMIT_UNREACHABLE_MS;
}

static enum batcher_fitness fitness_of(const struct page_server *s)
{
    const uint32_t fitness = s->report.batcher.fitness;
    return is_heard(s) && fitness < FITNESS_COUNT ? (enum batcher_fitness)fitness : FITNESS_UNREPORTED;
}

static bool has_holder(const struct assignment_state *a)
{
    return a->known.holder[0] != '\0';
}

/* ---- changing the assignment ---- */

static void adopt(struct assignment_state *a, const struct batcher_assignment *next)
{
    if (next->run != a->known.run)
        a->trouble_ns = a->calm_ns = 0;
    a->known = *next;
    a->known.holder[SERVER_ID_SIZE - 1] = '\0';
}

static uint64_t next_serial(const struct assignment_state *a, const struct facts *f)
{
    return max_u64(a->known.serial + 1, f->cluster.view.term << SERIAL_TERM_SHIFT);
}

/* `holder` is "" for a vacancy. Naming the present holder restarts its op-batcher. */
static void assign(struct assignment_state *a, const struct facts *f, const char *holder, enum batcher_reason reason)
{
    struct batcher_assignment next = {.serial = next_serial(a, f),
                                      .run = next_serial(a, f),
                                      .flush_number = a->known.flush_number,
                                      .reason = reason,
                                      .failed_moves = reason == ASSIGNED_FAILING ? a->known.failed_moves + 1 : 0};
    if (a->known.reason == ASSIGNED_NEVER)
        next.flush_number = f->cluster.last.head.number;
    snprintf(next.holder, sizeof next.holder, "%s", holder);
    adopt(a, &next);
}

static void vacate(struct assignment_state *a, const struct facts *f, enum batcher_reason reason)
{
    if (a->known.reason != reason)
        assign(a, f, "", reason);
}

void assignment_flush(struct assignment_state *a, const struct facts *f)
{
    a->known.serial = next_serial(a, f);
    a->known.flush_number = f->cluster.last.head.number;
}

/* ---- observing ---- */

static bool is_newer(const struct batcher_assignment *heard, const struct batcher_assignment *known)
{
    if (heard->serial != known->serial)
        return heard->serial > known->serial;
    const int order = strncmp(heard->holder, known->holder, SERVER_ID_SIZE);
    return order != 0 ? order > 0 : heard->run > known->run;
}

static bool hears_quorum(const struct page_consensus *view)
{
    unsigned voters = 0, heard = 0;
    FOR_EACH_PAGE_SERVER (s, view) {
        if (s->suffrage != SUFFRAGE_VOTER)
            continue;
        voters++;
        if (is_heard(s))
            heard++;
    }
    return heard > voters / 2;
}

/* No move cures an empty account. Nor does one help if op-node has not read the L1 blocks in which the batches are, and
 * a new op-batcher would pay for them again. */
static bool may_land_elsewhere(const struct page_consensus *view, const struct msg_status_report *holder)
{
    FOR_EACH_PAGE_SERVER (s, view)
        if (is_heard(s) && s->report.batcher.account.funds == FUNDS_EMPTY)
            return false;
    return !chain_view_reads_old_l1(holder->derivation.current_l1, holder->outlook.clients.l1_number);
}

/* A reason to move op-batcher. */
struct trouble {
    enum batcher_reason reason; /* ASSIGNED_NEVER if there is none. */
    uint64_t grace_ms;
    enum batcher_fitness needed; /* What a successor must offer to be the better choice. */
};

static struct trouble find_trouble(const struct assignment_state *a, const struct facts *f)
{
    const struct page_server *holder = cluster_find_member(&f->cluster, a->known.holder);
    if (holder == NULL || (is_heard(holder) && !batcher_is_candidate(&holder->report.batcher)))
        return (struct trouble){ASSIGNED_HOLDER_GONE, 0, FITNESS_SOURCE_BEHIND};
    const struct batcher_report *r = &holder->report.batcher;
    if (!is_heard(holder))
        return (struct trouble){ASSIGNED_HOLDER_GONE, r->fitness == FITNESS_LEAVING ? 0 : LIMIT_BATCHER_GONE_MS,
                                FITNESS_SOURCE_BEHIND};
    if (r->fitness == FITNESS_LEAVING)
        return (struct trouble){ASSIGNED_HOLDER_LEFT, 0, FITNESS_FULL};
    if (r->fitness != FITNESS_FULL)
        return (struct trouble){ASSIGNED_NO_SOURCE, LIMIT_BATCHER_SOURCE_MS, r->fitness + 1};
    const bool fails =
        r->process.state == BATCHER_FAILING || r->process.state == BATCHER_NOT_LOADING ||
        (r->process.state == BATCHER_NOT_LANDING && may_land_elsewhere(&f->cluster.view, &holder->report));
    const uint64_t backoff_ms = LIMIT_BATCHER_MOVE_MS << min_u64(a->known.failed_moves, DOUBLINGS_MAX);
    if (fails)
        return (struct trouble){ASSIGNED_FAILING, min_u64(backoff_ms, LIMIT_BATCHER_MOVE_MAX_MS), FITNESS_FULL};
    return (struct trouble){.reason = ASSIGNED_NEVER};
}

static bool has_candidate(const struct page_consensus *view)
{
    FOR_EACH_PAGE_SERVER (s, view)
        if (batcher_is_candidate(&s->report.batcher))
            return true;
    return false;
}

void assignment_observe(struct assignment_state *a, const struct facts *f)
{
    const struct page_consensus *view = &f->cluster.view;
    FOR_EACH_PAGE_SERVER (s, view)
        if (is_newer(&s->report.batcher.assignment, &a->known))
            adopt(a, &s->report.batcher.assignment);
    const bool can_judge = hears_quorum(view);
    const bool has_trouble = has_holder(a) && find_trouble(a, f).reason != ASSIGNED_NEVER;
    condition_track(&a->trouble_ns, can_judge && has_trouble, f->now_ns);
    condition_track(&a->calm_ns, can_judge && !has_trouble, f->now_ns);
    condition_track(&a->quorum_ns, can_judge && view->head_valid != 0, f->now_ns);
    if (has_holder(a) || has_candidate(view) || a->vacant_number == 0)
        a->vacant_number = f->cluster.last.head.number;
}

/* ---- the leader's decision ---- */

/* Returns the fittest other candidate that offers `needed`, or NULL. The search starts after the holder, so that
 * repeated moves try each candidate. With `spares_leader`, the leader loses a tie, because it has the least time to
 * spare. */
static const struct page_server *choose(const struct assignment_state *a, const struct facts *f,
                                        enum batcher_fitness needed, bool spares_leader)
{
    const struct page_consensus *view = &f->cluster.view;
    const struct page_server *holder = cluster_find_member(&f->cluster, a->known.holder), *best = NULL;
    const size_t first = holder != NULL ? (size_t)(holder - view->servers) + 1 : 0;
    for (size_t i = 0; i < view->server_count; i++) {
        const struct page_server *s = &view->servers[(first + i) % view->server_count];
        if (s == holder || fitness_of(s) < needed)
            continue;
        if (best == NULL || fitness_of(s) > fitness_of(best) ||
            (fitness_of(s) == fitness_of(best) && spares_leader && strcmp(best->id, view->leader_id) == 0))
            best = s;
    }
    return best;
}

/* A drained candidate is better than none. */
static const struct page_server *choose_any(const struct assignment_state *a, const struct facts *f)
{
    const struct page_server *fit = choose(a, f, FITNESS_SOURCE_BEHIND, true);
    if (fit != NULL)
        return fit;
    FOR_EACH_PAGE_SERVER (s, &f->cluster.view)
        if (fitness_of(s) == FITNESS_LEAVING && s->is_drained != 0)
            return s;
    return NULL;
}

static void review_holder(struct assignment_state *a, const struct facts *f)
{
    const struct trouble trouble = find_trouble(a, f);
    if (a->known.failed_moves > 0 && condition_has_lasted(a->calm_ns, LIMIT_BATCHER_FORGIVE_MS, f->now_ns)) {
        a->known.serial = next_serial(a, f);
        a->known.failed_moves = 0;
    }
    /* The exceptions for a start by hand end with the quorum's return. */
    if (a->known.reason == ASSIGNED_BY_HAND) {
        a->known.serial = next_serial(a, f);
        a->known.reason = ASSIGNED_BY_OPERATOR;
    }
    if (!condition_has_lasted(a->trouble_ns, trouble.grace_ms, f->now_ns))
        return;
    const struct page_server *next = trouble.reason == ASSIGNED_HOLDER_GONE
                                         ? choose_any(a, f)
                                         : choose(a, f, trouble.needed, a->known.failed_moves == 0);
    if (next != NULL)
        assign(a, f, next->id, trouble.reason);
    else if (trouble.reason == ASSIGNED_FAILING)
        assign(a, f, a->known.holder, trouble.reason);
    else if (trouble.reason == ASSIGNED_HOLDER_GONE &&
             !batcher_is_candidate(&cluster_member_or_blank(&f->cluster, a->known.holder)->report.batcher))
        vacate(a, f, VACANT_NO_CANDIDATE);
}

/* The operator's op-batcher is left alone while it works, but not until the blocks are lost. */
static bool defers_to_unmanaged(const struct facts *f, enum unmanaged_state unmanaged)
{
    const struct sequencing_window window = sequencing_window_find(&f->cluster.view);
    return unmanaged == UNMANAGED_WORKING && (window.size == 0 || 3 * window.used < 2 * window.size);
}

static void review_vacancy(struct assignment_state *a, const struct facts *f, enum unmanaged_state unmanaged)
{
    if (!has_candidate(&f->cluster.view)) {
        /* Somebody else posts the blocks, so the operator has taken op-batcher out of the cluster on purpose. */
        if (unmanaged == UNMANAGED_WORKING ||
            chain_view_safe_number(f) > a->vacant_number + chain_view_blocks_in(f, LIMIT_BATCHER_BEHIND_MS))
            vacate(a, f, ASSIGNED_NEVER);
        return;
    }
    /* After a start, the members' reports and the next call of an unmanaged op-batcher have yet to arrive. A chain
     * without a safe block has had no op-batcher. */
    const uint64_t settle_ms = chain_view_safe_number(f) > 0 ? LIMIT_BATCHER_SETTLE_MS : LIMIT_UNREACHABLE_MS;
    if (a->known.reason == ASSIGNED_NEVER && !condition_has_lasted(a->quorum_ns, settle_ms, f->now_ns))
        return;
    const struct page_server *first = choose_any(a, f);
    const bool was_ordered = a->known.reason == VACANT_STOPPED || a->known.reason == VACANT_WITHHELD;
    if (!was_ordered && defers_to_unmanaged(f, unmanaged))
        vacate(a, f, VACANT_UNMANAGED);
    else if (first != NULL)
        assign(a, f, first->id, ASSIGNED_FIRST);
    else
        vacate(a, f, VACANT_NO_CANDIDATE);
}

static bool leads(const struct facts *f)
{
    return cluster_is_led_here(&f->cluster) && f->cluster.view.leader_ready != 0 && hears_quorum(&f->cluster.view);
}

void assignment_review(struct assignment_state *a, const struct facts *f, enum unmanaged_state unmanaged)
{
    const struct page_consensus *view = &f->cluster.view;
    if (!leads(f) || (a->known.reason == ASSIGNED_NEVER && !has_candidate(view)))
        return;
    const bool is_managed = has_holder(a) || has_candidate(view);
    if (is_managed && view->is_batcher_stopped != 0)
        vacate(a, f, VACANT_STOPPED);
    else if (is_managed && view->withholds_blocks != 0)
        vacate(a, f, VACANT_WITHHELD);
    else if (has_holder(a))
        review_holder(a, f);
    else
        review_vacancy(a, f, unmanaged);
}

/* ---- operators' requests ---- */

#define REFUSE(...) (snprintf(ret_text, TEXT_SIZE, __VA_ARGS__), OC_ECONFLICT)
#define WITHHELD_TEXT "the halt withholds the blocks from op-batcher. To post them: conductorctl halt --post"

static int take(struct assignment_state *a, const struct facts *f, char ret_text[TEXT_SIZE])
{
    if (f->opts->batcher_argv == NULL)
        return REFUSE("this member has no --batcher.command");
    if (chain_view_is_outsider(f))
        return REFUSE("this node is no member of the cluster");
    if (chain_view_has_leader(f))
        return REFUSE("the cluster has a leader, which assigns op-batcher: use conductorctl batcher move");
    if (f->cluster.view.withholds_blocks != 0)
        return REFUSE(WITHHELD_TEXT);
    assign(a, f, f->opts->server_id, ASSIGNED_BY_HAND);
    return 0;
}

static int move(struct assignment_state *a, const struct facts *f, const char *name, char ret_text[TEXT_SIZE])
{
    static const char *const obstacles[FITNESS_COUNT] = {
        [FITNESS_UNREPORTED] = "it is unreachable, or runs an earlier release",
        [FITNESS_NO_COMMAND] = "it has no --batcher.command",
        [FITNESS_LEAVING] = "it is drained or shutting down",
        [FITNESS_NO_SOURCE] = "its clients are down, or do not follow the committed chain",
        [FITNESS_SOURCE_BEHIND] = "its op-node is still catching up"};
    const struct page_server *next =
        name[0] != '\0' ? cluster_find_member(&f->cluster, name) : choose(a, f, FITNESS_FULL, true);
    if (next == NULL && name[0] == '\0')
        return REFUSE("no other candidate can run op-batcher now (see conductorctl batcher)");
    if (next == NULL) {
        snprintf(ret_text, TEXT_SIZE, "no member is called %.128s", name);
        return OC_EUNKNOWN;
    }
    if (strcmp(next->id, a->known.holder) == 0)
        return 0;
    if (fitness_of(next) != FITNESS_FULL)
        return REFUSE("%.128s cannot run op-batcher: %s", next->id, obstacles[fitness_of(next)]);
    assign(a, f, next->id, ASSIGNED_BY_OPERATOR);
    return 0;
}

int assignment_on_request(struct assignment_state *a, const struct facts *f, const struct msg_admin *request,
                          char ret_text[TEXT_SIZE])
{
    const struct page_consensus *view = &f->cluster.view;
    if (request->verb == ADMIN_BATCHER_TAKE)
        return take(a, f, ret_text);
    if (!cluster_is_led_here(&f->cluster))
        return OC_ENOTLEADER;
    if (!has_candidate(view))
        return REFUSE("the cluster manages no op-batcher, because no member has --batcher.command");
    if (view->is_batcher_stopped != 0)
        return REFUSE("an operator has stopped op-batcher. To start it: conductorctl batcher start");
    if (view->withholds_blocks != 0)
        return REFUSE(WITHHELD_TEXT);
    if (request->verb == ADMIN_BATCHER_MOVE)
        return move(a, f, request->id, ret_text);
    if (a->known.reason == VACANT_UNMANAGED)
        return REFUSE("the cluster manages no op-batcher while an unmanaged one is working");
    if (request->verb == ADMIN_BATCHER_FLUSH)
        assignment_flush(a, f);
    else if (has_holder(a))
        assign(a, f, a->known.holder, ASSIGNED_BY_OPERATOR);
    else
        return REFUSE("no candidate can run op-batcher now (see conductorctl batcher)");
    return 0;
}
