/* Runs the rollout guard's decisions against a mock of kubelet and of the StatefulSet controller, in simulated time.
 *
 * The controller follows pkg/controller/statefulset/stateful_set_control.go of Kubernetes for parallel pod management:
 * updateStatefulSet of 1.34.1, and updateStatefulSetAfterInvariantEstablished of 1.37.3 with a maxUnavailable of 1.
 * Each scenario runs under both rules, with and without the right to the status, with three and five pods, and with its
 * event at many moments of the update. */
#include "rpcd/conductorctl/kubernetes/rollout_plan.h"
#include "tests/unit/shared/testing.h"

#include <string.h>

#define TICK_MS 100
#define UPDATE_MS 30000 /* When the update is applied. */
#define EVENT_MAX_MS 60000
#define EVENT_STEP_MS 1300 /* No multiple of the periods of the guard and the probes. */
#define END_MS (UPDATE_MS + 150000)
#define GUARD_MS 500
#define LOCK_S 3
/* These are the chart's settings. */
#define MIN_READY_S 5
#define SUCCESS_THRESHOLD 4
#define FAILURE_THRESHOLD 3
#define STOP_MS 5000
#define QUICK_STOP_MS 2000
#define ON_DELETE_DELAY_MS 3000 /* The guard first makes its own pods unready. */
#define START_MS 4000
#define OUTAGE_MS 4000

enum scenario {
    HEALTHY,
    RESUME,    /* All members are paused before the update, and resumed at the event. */
    PAUSE,     /* All members are paused at the event, and the pause ends only with a restart. */
    CRASH,     /* Member 1 is down for a moment after the event. */
    RECOVERY,  /* All members were down until shortly before the update. */
    EVICTION,  /* Pods stop quickly, and pod 0 was evicted shortly before the update. */
    REPAIR,    /* Pod 0 cannot start with the old revision. */
    BAD_UPDATE /* No pod can start with the update, and pod 0 is evicted after the event. */
};

struct pod {
    const char *revision;
    int64_t created_ms, deleted_ms, changed_ms;
    bool is_ready, is_paused;
    unsigned streak; /* The number of consecutive probes that contradict `is_ready`. */
};

struct world {
    enum scenario scenario;
    bool is_1_37, assumes_order, lacks_status_right;
    unsigned replicas;
    int64_t event_ms, now_ms, locked_until_s, guard_ready_ms;
    struct pod pods[5];
    const char *current_revision, *update_revision;
    bool is_held, is_on_delete, is_guard_ready;
    bool has_lost_quorum, has_used_on_delete, has_misled_helm;
};

static bool is_outdated(const struct world *w, const struct pod *pod)
{
    return strcmp(pod->revision, w->update_revision) != 0;
}

static bool is_running(const struct world *w, const struct pod *pod, int64_t at_ms)
{
    const bool is_new = strcmp(pod->revision, "new") == 0;
    if (pod->deleted_ms != 0 || at_ms < pod->created_ms + START_MS)
        return false;
    if (w->scenario == CRASH && pod == &w->pods[1])
        return at_ms < w->event_ms || at_ms >= w->event_ms + OUTAGE_MS;
    if (w->scenario == RECOVERY)
        return at_ms >= UPDATE_MS - (w->event_ms - UPDATE_MS) / 4;
    if (w->scenario == REPAIR && pod == &w->pods[0])
        return is_new;
    return w->scenario != BAD_UPDATE || !is_new;
}

static unsigned count_running(const struct world *w, int64_t at_ms)
{
    unsigned count = 0;
    for (unsigned i = 0; i < w->replicas; i++)
        if (is_running(w, &w->pods[i], at_ms))
            count++;
    return count;
}

static enum pod_state find_state(const struct world *w, const struct pod *pod)
{
    if (!is_running(w, pod, w->now_ms) || count_running(w, w->now_ms) <= w->replicas / 2)
        return POD_DOWN;
    return pod->is_paused ? POD_IDLE : POD_READY;
}

static bool is_available(const struct world *w, const struct pod *pod)
{
    return pod->is_ready && pod->deleted_ms == 0 && pod->changed_ms / 1000 + MIN_READY_S <= w->now_ms / 1000;
}

/* A deletion is to blame for a lost quorum unless a member has failed since the guard last looked. */
static void delete_pod(struct world *w, struct pod *pod)
{
    const bool was_running = is_running(w, pod, w->now_ms);
    pod->deleted_ms = w->now_ms;
    if (was_running && count_running(w, w->now_ms) <= w->replicas / 2 &&
        count_running(w, w->now_ms - GUARD_MS) <= w->replicas / 2)
        w->has_lost_quorum = true;
}

static void run_kubelet(struct world *w, struct pod *pod)
{
    if (pod->deleted_ms != 0 && w->now_ms >= pod->deleted_ms + (w->scenario == EVICTION ? QUICK_STOP_MS : STOP_MS)) {
        const char *revision = w->is_held && !w->is_on_delete ? w->current_revision : w->update_revision;
        *pod = (struct pod){.revision = revision, .created_ms = w->now_ms, .changed_ms = w->now_ms};
    }
    if ((w->now_ms - pod->created_ms) % 1000 != 0)
        return;
    pod->streak = (find_state(w, pod) == POD_READY) != pod->is_ready ? pod->streak + 1 : 0;
    if (pod->streak >= (pod->is_ready ? FAILURE_THRESHOLD : SUCCESS_THRESHOLD)) {
        pod->is_ready = !pod->is_ready;
        pod->changed_ms = w->now_ms;
        pod->streak = 0;
    }
}

static void update_as_1_34(struct world *w)
{
    for (unsigned i = w->replicas; i-- > 0;) {
        struct pod *pod = &w->pods[i];
        if (is_outdated(w, pod) && pod->deleted_ms == 0)
            delete_pod(w, pod);
        if (!is_available(w, pod))
            return;
    }
}

static void update_as_1_37(struct world *w)
{
    bool has_budget = true;
    for (unsigned i = w->replicas; i-- > 0;) {
        struct pod *pod = &w->pods[i];
        if (is_available(w, pod))
            continue;
        has_budget = false;
        if (is_outdated(w, pod) && pod->deleted_ms == 0)
            delete_pod(w, pod);
    }
    for (unsigned i = w->replicas; has_budget && i-- > 0;) {
        if (is_outdated(w, &w->pods[i])) {
            delete_pod(w, &w->pods[i]);
            has_budget = false;
        }
    }
}

static bool is_complete(const struct world *w)
{
    for (const struct pod *pod = w->pods; pod < w->pods + w->replicas; pod++)
        if (is_outdated(w, pod) || pod->deleted_ms != 0 || !pod->is_ready)
            return false;
    return true;
}

static void run_controller(struct world *w)
{
    if (is_complete(w))
        w->current_revision = w->update_revision;
    if (w->is_held)
        return;
    if (w->is_1_37)
        update_as_1_37(w);
    else
        update_as_1_34(w);
}

static struct rollout observe(const struct world *w)
{
    struct rollout r = {
        .replicas = w->replicas,
        .update_revision = w->update_revision,
        .current_revision = w->current_revision,
        .is_held = w->is_held,
        .is_on_delete = w->is_on_delete,
        .lacks_status_right = w->lacks_status_right,
        .updates_in_order = w->assumes_order,
        .min_ready_s = MIN_READY_S,
        .locked_until_s = w->locked_until_s,
    };
    for (unsigned i = 0; i < w->replicas; i++) {
        const struct pod *pod = &w->pods[i];
        const bool was_deleted_first = pod->deleted_ms != 0 && (pod->is_ready || pod->deleted_ms < pod->changed_ms);
        r.pods[i] = (struct rollout_pod){
            .name = "pod",
            .revision = pod->revision,
            .state = find_state(w, pod),
            .is_terminating = pod->deleted_ms != 0,
            .has_ready_condition = pod->is_ready,
            .created_s = pod->created_ms / 1000,
            .changed_s = (was_deleted_first ? pod->deleted_ms : pod->changed_ms) / 1000,
        };
        if (pod->is_ready)
            r.ready_replicas++;
    }
    return r;
}

static void run_guard(struct world *w)
{
    const struct rollout r = observe(w);
    const struct rollout_plan plan = rollout_decide(&r, w->now_ms / 1000);
    /* Helm accepts any StatefulSet with OnDelete, and one with the partition once all of its pods are ready. */
    const bool satisfies_helm = w->is_on_delete || (w->is_held && r.ready_replicas == r.replicas);
    if (satisfies_helm && w->is_guard_ready && rollout_is_unfinished(&r))
        w->has_misled_helm = true;
    if (w->lacks_status_right)
        assert_string_equal(plan.current_revision, w->current_revision);
    w->current_revision = plan.current_revision;
    w->is_held = plan.is_held;
    w->is_guard_ready = !plan.looks_complete;
    if (w->is_guard_ready)
        w->guard_ready_ms = w->now_ms;
    if (plan.is_on_delete && !w->is_on_delete && rollout_is_unfinished(&r) &&
        w->now_ms < w->guard_ready_ms + ON_DELETE_DELAY_MS)
        return;
    w->is_on_delete = plan.is_on_delete;
    if (plan.is_on_delete)
        w->has_used_on_delete = true;
    if (plan.replace != NULL) {
        w->locked_until_s = w->now_ms / 1000 + LOCK_S;
        delete_pod(w, &w->pods[plan.replace - r.pods]);
    }
}

static void apply_events(struct world *w)
{
    for (struct pod *pod = w->pods; pod < w->pods + w->replicas; pod++) {
        if (w->scenario == RESUME && (w->now_ms == 0 || w->now_ms == w->event_ms))
            pod->is_paused = w->now_ms == 0;
        if (w->scenario == PAUSE && w->now_ms == w->event_ms && is_outdated(w, pod))
            pod->is_paused = true;
    }
    if (w->scenario == BAD_UPDATE && w->now_ms == w->event_ms + STOP_MS + 1000)
        w->pods[0].deleted_ms = w->now_ms - STOP_MS;
    if (w->scenario == EVICTION && w->now_ms == UPDATE_MS - 1000 - (w->event_ms - UPDATE_MS) / 4 / TICK_MS * TICK_MS)
        w->pods[0].deleted_ms = w->now_ms;
    if (w->now_ms == UPDATE_MS)
        w->update_revision = "new";
}

static struct world simulate(struct world w)
{
    w.current_revision = w.update_revision = "old";
    for (unsigned i = 0; i < w.replicas; i++)
        w.pods[i] = (struct pod){.revision = "old", .created_ms = (int64_t)i * 200};
    for (w.now_ms = 0; w.now_ms < END_MS; w.now_ms += TICK_MS) {
        apply_events(&w);
        for (unsigned i = 0; i < w.replicas; i++)
            run_kubelet(&w, &w.pods[i]);
        run_controller(&w);
        if (w.now_ms % GUARD_MS == 200)
            run_guard(&w);
        if (w.now_ms > w.event_ms && is_complete(&w) && !w.is_held)
            break;
    }
    return w;
}

static const char *find_fault(const struct world *w)
{
    if (w->has_lost_quorum)
        return "a deletion lost the quorum";
    if (w->scenario == BAD_UPDATE)
        return count_running(w, w->now_ms) == w->replicas - 1 ? NULL : "the bad update spread";
    if (!is_complete(w) || w->is_held || !w->is_guard_ready)
        return "the update did not finish";
    if (w->has_used_on_delete && (w->scenario == HEALTHY || !w->lacks_status_right))
        return "the guard used OnDelete needlessly";
    /* The guard cannot anticipate a failure, so the manual lists the moment after one as a limit. */
    if (w->has_misled_helm && w->scenario != CRASH && w->scenario != PAUSE && w->scenario != EVICTION)
        return "helm --wait returned early";
    return NULL;
}

static void check_all_times(struct world start)
{
    for (start.event_ms = UPDATE_MS; start.event_ms < UPDATE_MS + EVENT_MAX_MS; start.event_ms += EVENT_STEP_MS) {
        const struct world end = simulate(start);
        if (find_fault(&end) != NULL)
            fail_msg("%s: scenario %d at %lld ms, 1.37 %d, lacks the right %d, %u pods", find_fault(&end),
                     (int)end.scenario, (long long)(end.event_ms - UPDATE_MS), end.is_1_37, end.lacks_status_right,
                     end.replicas);
    }
}

static void test_updates_keep_the_quorum(void **state)
{
    (void)state;
    for (int scenario = HEALTHY; scenario <= BAD_UPDATE; scenario++) {
        for (unsigned variant = 0; variant < 8; variant++) {
            check_all_times((struct world){
                .scenario = (enum scenario)scenario,
                .is_1_37 = (variant & 1U) != 0,
                .assumes_order = (variant & 1U) == 0,
                .lacks_status_right = (variant & 2U) != 0,
                .replicas = (variant & 4U) != 0 ? 5 : 3,
            });
        }
        /* The guard may not know the version. */
        check_all_times((struct world){.scenario = (enum scenario)scenario, .replicas = 3});
    }
}

/* Shows that the mock can tell the rules apart. */
static void test_the_old_assumption_loses_the_quorum_on_1_37(void **state)
{
    static const enum scenario scenarios[] = {RESUME, CRASH, RECOVERY};
    (void)state;
    for (size_t i = 0; i < sizeof scenarios / sizeof scenarios[0]; i++) {
        const struct world start = {.scenario = scenarios[i],
                                    .is_1_37 = true,
                                    .assumes_order = true,
                                    .replicas = 3,
                                    .event_ms = UPDATE_MS + 6000};
        assert_true(simulate(start).has_lost_quorum);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_updates_keep_the_quorum),
                                       cmocka_unit_test(test_the_old_assumption_loses_the_quorum_on_1_37)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
