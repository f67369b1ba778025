/* Implements `conductorctl rollout guard` and `conductorctl rollout prepare`, which keep a Kubernetes rolling update
 * from costing the quorum. Both apply the decisions of rollout_plan.c to the conductors' StatefulSet. `rollout guard`
 * runs continuously, and `rollout prepare` runs once before Helm applies an update.
 *
 * All state is stored in the StatefulSet, so several instances may run concurrently. Each write that can lead to a
 * stopped pod is conditional on the StatefulSet's resource version, and therefore fails if another instance has acted
 * first.
 */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/kubernetes/observe.h"
#include "shared/base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define POLL_MS 500
/* The rollout guard exits after failing for this long, so that operators notice the problem as a crashing pod. */
#define FAILING_MAX_MS 20000
/* Before a pod is deleted or Helm applies an update, an annotation on the StatefulSet tells all rollout guards to wait.
 * It lasts this long, so that the deletion or the update is visible in the Kubernetes API before any guard acts
 * again. */
#define DELETE_LOCK_S 3
#define UPDATE_LOCK_S 20
#define LINE_SIZE 1024
#define PLATFORM_MAX_AGE_MS 60000
/* While this file exists, the readiness probe of the guard's pod fails. The Deployment shows that within the delay. */
#define UNREADY_FILE "/run/rollout/unfinished"
#define UNREADY_DELAY_MS 3000

/* The parts of a merge patch for the StatefulSet. */
#define PARTITION(number) "{\"type\":\"RollingUpdate\",\"rollingUpdate\":{\"partition\":" PARTITION_TEXT(number) "}}"
#define PARTITION_TEXT(number) #number
#define ON_DELETE "{\"type\":\"OnDelete\",\"rollingUpdate\":null}"
#define MARK_ON_DELETE(value) "\"" ROLLOUT_ON_DELETE_ANNOTATION "\":" value

struct guard {
    struct kube_client client;
    /* For `rollout prepare`, the number of pods after the Helm update. 0 for `rollout guard`. */
    unsigned next_replicas;
    struct rollout_platform platform;
    uint64_t platform_expires_ms;
    uint64_t unready_since_ms; /* When UNREADY_FILE was created, or 0. */
    char last_line[LINE_SIZE];
};

static void print_if_changed(struct guard *g, const char *line)
{
    char now[CTL_TIME_SIZE];
    if (strcmp(line, g->last_line) == 0)
        return;
    snprintf(g->last_line, sizeof g->last_line, "%s", line);
    ctl_format_time(clock_wall_ms(), now, sizeof now);
    printf("%s %s\n", now, line);
}

static void report(struct guard *g, const struct rollout *r, const struct rollout_plan *plan)
{
    static const char *const states[] = {
        [POD_DOWN] = "down",           [POD_UNREACHABLE] = "unreachable", [POD_VOTING] = "unable to sequence",
        [POD_UNHEALTHY] = "unhealthy", [POD_IDLE] = "paused or drained",  [POD_READY] = "ready",
    };
    char line[LINE_SIZE];
    size_t used = (size_t)snprintf(line, sizeof line, "Updates %s", plan->is_held ? "are held" : "may proceed");
    if (plan->is_on_delete)
        used += (size_t)snprintf(line + used, sizeof line - used, " with OnDelete");
    for (unsigned i = 0; i < r->replicas && used < sizeof line; i++) {
        const struct rollout_pod *pod = &r->pods[i];
        const char *note = "";
        if (pod == plan->replace)
            note = " (replacing it)";
        else if (rollout_is_outdated(r, pod))
            note = " (outdated)";
        const char *state = pod->is_non_voter ? "a standby" : states[pod->state];
        used += (size_t)snprintf(line + used, sizeof line - used, "; pod %u is %s%s", i, state, note);
    }
    print_if_changed(g, line);
}

static int patch(struct guard *g, const struct rollout_observation *o, const char *subresource, const char *body)
{
    char path[128];
    snprintf(path, sizeof path, "statefulsets/%s%s", o->name, subresource);
    return kube_call(&g->client, "PATCH", "apis/apps/v1", path, body, NULL);
}

/* Holds back the rolling update. Kubernetes updates only the pods whose ordinal is at least the StatefulSet's
 * partition, so this raises the partition above all ordinals. That never stops a pod, so the patch need not fail if the
 * StatefulSet has changed since it was read. */
static int hold_rollout(struct guard *g, const struct rollout_observation *o)
{
    char body[128];
    snprintf(body, sizeof body, "{\"spec\":{\"updateStrategy\":{\"rollingUpdate\":{\"partition\":%d}}}}",
             ROLLOUT_HOLD_PARTITION);
    return patch(g, o, "", body);
}

/* Sets the update strategy and annotations. Fails if the StatefulSet has changed since it was read. */
static int set_strategy(struct guard *g, const struct rollout_observation *o, const char *strategy,
                        const char *annotations)
{
    char body[512];
    snprintf(body, sizeof body,
             "{\"metadata\":{\"resourceVersion\":\"%s\",\"annotations\":{%s}},\"spec\":{\"updateStrategy\":%s}}",
             o->resource_version, annotations, strategy);
    return patch(g, o, "", body);
}

static int release(struct guard *g, const struct rollout_observation *o)
{
    return set_strategy(g, o, PARTITION(0), "\"" ROLLOUT_LOCK_ANNOTATION "\":null," MARK_ON_DELETE("null"));
}

/* Holds back the rolling update, and annotates the StatefulSet with the time `until_s`. Until then, no rollout guard
 * lets the update continue or deletes a pod. */
static int lock(struct guard *g, const struct rollout_observation *o, int64_t until_s)
{
    char annotation[128];
    snprintf(annotation, sizeof annotation, "\"" ROLLOUT_LOCK_ANNOTATION "\":\"%" PRId64 "\"", until_s);
    return set_strategy(g, o, o->rollout.is_on_delete ? ON_DELETE : PARTITION(ROLLOUT_HOLD_PARTITION), annotation);
}

/* Manifests other than the chart's may lack the file's directory, so a failure is no error. */
static void set_unready(struct guard *g, bool is_unready)
{
    if (!is_unready) {
        (void)unlink(UNREADY_FILE);
        g->unready_since_ms = 0;
    } else if (g->unready_since_ms == 0) {
        const int fd = open(UNREADY_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        if (fd >= 0)
            (void)close(fd);
        g->unready_since_ms = clock_mono_ms();
    }
}

/* Changes between the two kinds of hold. OnDelete would end `helm --wait` at once, so during an update it must wait
 * until the guard's pod counts as unready. */
static int change_hold(struct guard *g, const struct rollout_observation *o, bool is_on_delete)
{
    if (!is_on_delete)
        return set_strategy(g, o, PARTITION(ROLLOUT_HOLD_PARTITION), MARK_ON_DELETE("null"));
    if (rollout_is_unfinished(&o->rollout) && clock_mono_ms() - g->unready_since_ms < UNREADY_DELAY_MS)
        return 0;
    return set_strategy(g, o, ON_DELETE, MARK_ON_DELETE("\"true\""));
}

/* Chooses the revision (pod template) with which Kubernetes recreates pods while the rolling update is held back. This
 * lets the rollout guard update any single pod, whereas Kubernetes would start with the highest ordinal. Pods that are
 * held back are created from status.currentRevision. Kubernetes changes that field only when a rolling update is
 * complete, so the value set here remains until then. */
static int set_current_revision(struct guard *g, const struct rollout_observation *o, const char *revision)
{
    char body[256];
    snprintf(body, sizeof body, "{\"status\":{\"currentRevision\":\"%s\"}}", revision);
    const int rc = patch(g, o, "/status", body);
    if (rc == -EPERM)
        g->platform.lacks_status_right = true;
    return rc;
}

static int replace(struct guard *g, const struct rollout_observation *o, const struct rollout_pod *pod, int64_t now_s)
{
    char path[128], body[128];
    snprintf(path, sizeof path, "pods/%s", pod->name);
    snprintf(body, sizeof body, "{\"preconditions\":{\"uid\":\"%s\"}}", pod->uid);
    const int rc = lock(g, o, now_s + DELETE_LOCK_S);
    return rc < 0 ? rc : kube_call(&g->client, "DELETE", "api/v1", path, body, NULL);
}

static int guard_once(struct guard *g, const struct rollout_observation *o, int64_t now_s)
{
    const struct rollout *r = &o->rollout;
    const struct rollout_plan plan = rollout_decide(r, now_s);
    const bool changes_revision = !o->is_stale && strcmp(plan.current_revision, r->current_revision) != 0;
    report(g, r, &plan);
    set_unready(g, plan.looks_complete);
    const int rc = changes_revision ? set_current_revision(g, o, plan.current_revision) : 0;
    if (plan.is_held && !r->is_held)
        return hold_rollout(g, o);
    if (changes_revision || o->is_stale)
        return rc;
    if (plan.is_held && plan.is_on_delete != r->is_on_delete)
        return change_hold(g, o, plan.is_on_delete);
    if (plan.replace != NULL)
        return replace(g, o, plan.replace, now_s);
    return r->is_held && !plan.is_held ? release(g, o) : 0;
}

static int prepare_once(struct guard *g, const struct rollout_observation *o, int64_t now_s)
{
    if (rollout_scaling_loses_quorum(&o->rollout, g->next_replicas)) {
        snprintf(g->client.error, sizeof g->client.error,
                 "scaling down would lose the quorum: keep replicas at %u until the first %u pods run",
                 o->rollout.replicas, g->next_replicas);
        return -EBUSY;
    }
    if (rollout_scaling_loses_payloads(&o->rollout, g->next_replicas)) {
        snprintf(g->client.error, sizeof g->client.error,
                 "scaling down could lose unsafe blocks, because a pod that stays is still fetching their payloads: "
                 "keep replicas at %u until conductorctl wait-ready succeeds on the first %u pods",
                 o->rollout.replicas, g->next_replicas);
        return -EBUSY;
    }
    const bool needs_lock = rollout_needs_lock(&o->rollout, g->next_replicas);
    const struct rollout_plan plan = {.is_held = needs_lock || rollout_decide(&o->rollout, now_s).is_held};
    report(g, &o->rollout, &plan);
    if (needs_lock)
        return lock(g, o, now_s + UPDATE_LOCK_S);
    return plan.is_held && !o->rollout.is_held ? hold_rollout(g, o) : 0;
}

static int run_once(struct guard *g, const char *name)
{
    struct rollout_observation o;
    if (clock_mono_ms() >= g->platform_expires_ms && rollout_observe_platform(&g->client, name, &g->platform))
        g->platform_expires_ms = clock_mono_ms() + PLATFORM_MAX_AGE_MS;
    int rc = rollout_observe(&g->client, name, &g->platform, &o);
    const int64_t now_s = (int64_t)(clock_wall_ms() / 1000);
    if (rc == -ENOENT) {
        print_if_changed(g, "The StatefulSet does not exist yet");
        rc = 0;
    } else if (rc == 0 && o.is_manual) {
        print_if_changed(g, "Updates are NOT guarded, because an operator has set a partition or OnDelete");
        set_unready(g, false);
    } else if (rc == 0) {
        rc = g->next_replicas != 0 ? prepare_once(g, &o, now_s) : guard_once(g, &o, now_s);
    }
    if (rc < 0 && rc != -EAGAIN)
        print_if_changed(g, g->client.error);
    rollout_free_observation(&o);
    return rc;
}

static int repeat(struct guard *g, const char *name)
{
    uint64_t worked_ms = clock_mono_ms();
    for (;;) {
        const int rc = run_once(g, name);
        const bool is_prepare = g->next_replicas != 0;
        if (rc == 0) {
            worked_ms = clock_mono_ms();
            if (is_prepare)
                return 0;
        } else if (clock_mono_ms() - worked_ms > FAILING_MAX_MS) {
            return rc;
        }
        ctl_sleep_ms(POLL_MS);
    }
}

static int run(const char *name, unsigned next_replicas)
{
    struct guard g = {.next_replicas = next_replicas};
    if (*name == '\0' || strlen(name) > 63 || name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-")] != '\0') {
        fprintf(stderr, "conductorctl: STATEFULSET must be a name of lowercase letters, digits and dashes\n");
        return CTL_USAGE;
    }
    int rc = kube_open(&g.client);
    if (rc == 0)
        rc = repeat(&g, name);
    if (rc < 0)
        fprintf(stderr, "conductorctl: %s\n", g.client.error);
    kube_close(&g.client);
    return rc < 0 ? CTL_REFUSED : CTL_OK;
}

static void on_terminate(int signal_number)
{
    (void)signal_number;
    _exit(CTL_OK);
}

int ctl_rollout_guard(const struct ctl_request *req)
{
    (void)signal(SIGTERM, on_terminate); /* PID 1 in a container ignores signals for which it has no handler. */
    return run(req->words[0], 0);
}

int ctl_rollout_prepare(const struct ctl_request *req)
{
    char *end = NULL;
    const unsigned long replicas = strtoul(req->words[1], &end, 10);
    if (*end != '\0' || replicas == 0 || replicas > ROLLOUT_PODS_MAX) {
        fprintf(stderr, "conductorctl: COUNT must be a number from 1 to %d\n", ROLLOUT_PODS_MAX);
        return CTL_USAGE;
    }
    return run(req->words[0], (unsigned)replicas);
}
