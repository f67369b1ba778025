#include "rpcd/conductorctl/kubernetes/rollout_plan.h"

#include "shared/proto/ready_reason.h"
#include "shared/proto/replication_report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The rollout guard replaces an unready pod only after it has been unready for this long. An election or a restart
 * takes less time. */
#define SETTLE_S 10
#define CONTACT_MAX_S 3.0
#define VOTERS_MIN 3

/* ---- pod classification ---- */

static bool has_reason(const char *ready, enum ready_reason reason)
{
    char line[64];
    snprintf(line, sizeof line, "not ready: %s\n", ready_reason_texts(reason)->name);
    return strcmp(ready, line) == 0;
}

static bool has_peer_contact(const char *metrics)
{
    static const char name[] = "\nop_conductor_peer_contact_age_seconds{";
    for (const char *line = strstr(metrics, name); line != NULL; line = strstr(line + 1, name)) {
        const char *value = strchr(line, ' ');
        if (value != NULL && strtod(value, NULL) < CONTACT_MAX_S)
            return true;
    }
    return false;
}

/* `name` has the newline before the metric and the space after it. Returns 0 for a missing metric. */
static double read_metric(const char *metrics, const char *name)
{
    const char *line = strstr(metrics, name);
    return line != NULL ? strtod(line + strlen(name), NULL) : 0;
}

/* Derives a pod's state from its conductor's /ready and /metrics pages. /ready alone is not enough, because it gives
 * only the first reason why a node is not ready. "paused" can mask a failed health check, and "unhealthy" can mask the
 * loss of contact with all peers. */
static enum pod_state find_state(const char *ready, const char *metrics)
{
    if (strcmp(ready, "ready\n") == 0)
        return POD_READY;
    if (strstr(ready, "not ready: ") != ready)
        return POD_UNREACHABLE;
    const bool is_outside_cluster = has_reason(ready, READY_NO_LEADER) || has_reason(ready, READY_NOT_MEMBER) ||
                                    has_reason(ready, READY_NO_CONSENSUS);
    const bool has_metrics = strstr(metrics, "\nop_conductor_") != NULL;
    if (is_outside_cluster || has_reason(ready, READY_DISK_HANGS) || (has_metrics && !has_peer_contact(metrics)))
        return POD_DOWN;
    if (has_reason(ready, READY_PAUSED) || has_reason(ready, READY_STOPPED) || has_reason(ready, READY_DRAINED) ||
        has_reason(ready, READY_HELD_DOWN))
        return strstr(metrics, "\nop_conductor_healthy 0\n") != NULL ? POD_UNHEALTHY : POD_IDLE;
    return has_reason(ready, READY_UNHEALTHY) ? POD_UNHEALTHY : POD_VOTING;
}

void rollout_classify(struct rollout_pod *pod, const char *ready, const char *metrics)
{
    pod->state = find_state(ready, metrics);
    pod->is_held_down = has_reason(ready, READY_HELD_DOWN);
    pod->log_lags = has_reason(ready, READY_LOG_LAGS) ||
                    replication_lags((uint64_t)(read_metric(metrics, "\nop_conductor_log_lag_seconds ") * 1000));
    pod->fetches_payloads = pod->state >= POD_VOTING && read_metric(metrics, "\nop_conductor_kept_awaited_blocks ") > 0;
    pod->is_non_voter = pod->state == POD_READY && strstr(metrics, "\nop_conductor_ready 0\n") != NULL;
    pod->may_be_sequencing = pod->state != POD_DOWN && !has_reason(ready, READY_NODE_DOWN) &&
                             strstr(metrics, "\nop_conductor_sequencing 0\n") == NULL;
}

bool rollout_is_outdated(const struct rollout *r, const struct rollout_pod *pod)
{
    return pod->revision != NULL && strcmp(pod->revision, r->update_revision) != 0;
}

/* Returns whether the pod's state is stable enough to act on. Kubernetes and the pod's conductor must agree on whether
 * the pod is ready, and the pod must have been ready or unready for a minimum time. */
static bool is_settled(const struct rollout *r, const struct rollout_pod *pod, int64_t now_s)
{
    const bool is_ready = pod->state == POD_READY;
    const bool is_ready_in_kubernetes = pod->has_ready_condition && !pod->is_terminating;
    const int64_t required_s = is_ready ? r->min_ready_s : SETTLE_S;
    return is_ready == is_ready_in_kubernetes && now_s - pod->changed_s >= required_s;
}

/* ---- reasons to hold back the rolling update ---- */

static const struct rollout_pod *find_highest_outdated(const struct rollout *r)
{
    for (unsigned i = r->replicas; i-- > 0;)
        if (rollout_is_outdated(r, &r->pods[i]))
            return &r->pods[i];
    return NULL;
}

bool rollout_is_unfinished(const struct rollout *r)
{
    return find_highest_outdated(r) != NULL;
}

/* If a pod that runs the new revision is failing, returns a healthy pod that still runs an old revision. Returns NULL
 * otherwise, and while any pod is missing or terminating. The caller makes Kubernetes use that old revision for any pod
 * that it recreates. This must be arranged in advance, because Kubernetes recreates an evicted or force-deleted pod
 * before the rollout guard notices. */
static const struct rollout_pod *find_fallback(const struct rollout *r)
{
    const struct rollout_pod *fallback = NULL;
    bool is_update_suspect = false;
    for (const struct rollout_pod *pod = r->pods; pod < r->pods + r->replicas; pod++) {
        if (pod->name == NULL || pod->is_terminating)
            return NULL;
        const bool is_outdated = rollout_is_outdated(r, pod), is_healthy = pod->state >= POD_IDLE;
        if (!is_outdated && !is_healthy)
            is_update_suspect = true;
        if (is_outdated && is_healthy && fallback == NULL)
            fallback = pod;
    }
    return is_update_suspect ? fallback : NULL;
}

/* Returns whether Kubernetes by itself waits for this unready pod before it stops another. If so, the rollout guard
 * need not hold back the rolling update. */
static bool is_awaited_by_kubernetes(const struct rollout *r, const struct rollout_pod *pod)
{
    if (pod == &r->pods[r->replicas - 1])
        return pod->is_terminating || !pod->has_ready_condition;
    /* Each new update starts at the highest ordinal, without waiting for the pods below. An unready lower pod therefore
     * normally requires holding back the update. The exception is the pod that a running update has just begun to
     * terminate, while the StatefulSet still counts all pods as ready. Holding back at that moment would make kubectl
     * and helm report the update as complete. Without the right to the status, the exception lasts until the pod is
     * gone, because every ordinary update would otherwise need OnDelete. */
    return pod->is_terminating && pod == find_highest_outdated(r) && !r->is_held &&
           (r->ready_replicas >= r->replicas || r->lacks_status_right);
}

/* The comparison is strict, so that the controller agrees even if its clock is up to a second behind. */
static bool is_available(const struct rollout *r, const struct rollout_pod *pod, int64_t now_s)
{
    return pod->state == POD_READY && pod->has_ready_condition && now_s - pod->changed_s > r->min_ready_s;
}

/* Returns whether the controller of Kubernetes 1.37 would delete a pod that is not available, while another pod is not
 * available either. For example, all members are resumed during an update. They are ready at once, but available only
 * about 9 s later, and ending the hold in between would stop all outdated pods together. If no update is running, the
 * next one makes every pod outdated.
 *
 * A running update also waits for a single such pod. Otherwise the controller deletes it out of order, the guard holds
 * the update back again, and the pod can return with its old revision and repeat this forever. */
static bool risks_joint_deletion(const struct rollout *r, int64_t now_s)
{
    const bool is_unfinished = rollout_is_unfinished(r);
    unsigned unavailable = 0, deletable = 0;
    /* If an update is running freely, the controller has already deleted such pods, and a hold would be too late. */
    if (r->updates_in_order || (is_unfinished && !r->is_held))
        return false;
    for (const struct rollout_pod *pod = r->pods; pod < r->pods + r->replicas; pod++) {
        if (is_available(r, pod, now_s))
            continue;
        unavailable++;
        if (!pod->is_terminating && (!is_unfinished || rollout_is_outdated(r, pod)))
            deletable++;
    }
    return deletable > 0 && (unavailable > 1 || is_unfinished);
}

static bool is_scaling_down(const struct rollout *r)
{
    for (unsigned i = r->replicas; i < ROLLOUT_PODS_MAX; i++)
        if (r->pods[i].name != NULL)
            return true;
    return false;
}

/* Returns whether some pods are non-voters and fewer than VOTERS_MIN pods are voters. Stopping a voter would then lose
 * the quorum, even though every pod is ready. This can happen when a scale-down has removed voters, and a remaining
 * non-voter has not been promoted yet. */
static bool lacks_voters(const struct rollout *r)
{
    unsigned non_voters = 0;
    for (unsigned i = 0; i < r->replicas; i++)
        if (r->pods[i].is_non_voter)
            non_voters++;
    return non_voters > 0 && r->replicas - non_voters < VOTERS_MIN;
}

bool rollout_scaling_loses_quorum(const struct rollout *r, unsigned next_replicas)
{
    unsigned running = 0, remaining = 0;
    for (unsigned i = 0; i < r->replicas; i++) {
        if (r->pods[i].state >= POD_VOTING)
            running++;
        if (i < next_replicas)
            remaining = running;
    }
    return running > r->replicas / 2 && remaining <= r->replicas / 2;
}

bool rollout_scaling_loses_payloads(const struct rollout *r, unsigned next_replicas)
{
    for (unsigned i = 0; i < next_replicas && next_replicas < r->replicas; i++)
        if (r->pods[i].fetches_payloads)
            return true;
    return false;
}

bool rollout_needs_lock(const struct rollout *r, unsigned next_replicas)
{
    return next_replicas < r->replicas || rollout_is_unfinished(r);
}

/* ---- choice of the pod to replace ---- */

/* Returns whether `pod` must be recreated with its old revision, because the update appears to be faulty. That is the
 * case if another pod runs the update, is failing, and was created before `pod` went down. The update would probably
 * break `pod` too, and the quorum could be lost permanently. If `pod` went down before the update was tried, it gets
 * the update, which may be meant to repair it. */
static bool must_keep_revision(const struct rollout *r, const struct rollout_pod *pod)
{
    for (const struct rollout_pod *other = r->pods; other < r->pods + r->replicas; other++) {
        const bool runs_update = other->name != NULL && !other->is_terminating && !rollout_is_outdated(r, other);
        if (runs_update && other->state < POD_IDLE && other->created_s < pod->changed_s)
            return true;
    }
    return false;
}

/* Returns whether the cluster can spare `pod`, so that the rollout guard may delete it now. A pod that is down can be
 * spared once its state is stable (is_settled). For any other pod, the cluster must not be short of voters, the states
 * of all pods must be stable, and one of these cases must apply:
 * - No pod is healthy, and none may be sequencing, so the chain has already stalled.
 * - Every other pod is healthy, or at least votes and is no worse off than `pod`. A pod whose log lags is worse off
 *   than any whose log does not, and so is one that fetches payloads. If `pod` is a ready voter or may be sequencing,
 * another voter must also be ready to take over. The exception is a cluster in which an operator has disabled every
 * voter. None would become ready, and the update would never finish.
 */
static bool can_spare(const struct rollout *r, const struct rollout_pod *pod, int64_t now_s)
{
    bool is_stalled = true, are_others_as_healthy = true, has_successor = false, is_any_held_down = false;
    if (pod->state == POD_DOWN)
        return is_settled(r, pod, now_s);
    if (lacks_voters(r))
        return false;
    for (const struct rollout_pod *other = r->pods; other < r->pods + r->replicas; other++) {
        if (!is_settled(r, other, now_s))
            return false;
        const bool is_healthy = other->state >= POD_IDLE;
        if (is_healthy || other->may_be_sequencing)
            is_stalled = false;
        if (other->is_held_down)
            is_any_held_down = true;
        if (other == pod)
            continue;
        if (!is_healthy && (other->state < POD_VOTING || other->state < pod->state))
            are_others_as_healthy = false;
        if ((other->log_lags && !pod->log_lags) || (other->fetches_payloads && !pod->fetches_payloads))
            are_others_as_healthy = false;
        if (other->state == POD_READY && !other->is_non_voter)
            has_successor = true;
    }
    if (is_stalled)
        return true;
    const bool are_all_disabled = pod->state == POD_IDLE && !has_successor && !is_any_held_down;
    const bool needs_successor =
        (pod->state == POD_READY && !pod->is_non_voter) || (pod->may_be_sequencing && !are_all_disabled);
    return are_others_as_healthy && (has_successor || !needs_successor);
}

/* Returns whether stopping pod `a` does more harm than stopping pod `b`. A healthier pod is the greater loss. If both
 * are equally healthy, a pod that may be sequencing is the greater loss, because no other pod takes over if all members
 * are paused. */
static bool is_costlier_to_stop(const struct rollout_pod *a, const struct rollout_pod *b)
{
    if (a->state != b->state)
        return a->state > b->state;
    return a->may_be_sequencing && !b->may_be_sequencing;
}

static const struct rollout_pod *choose_pod(const struct rollout *r, int64_t now_s)
{
    const struct rollout_pod *best = NULL;
    for (const struct rollout_pod *pod = r->pods; pod < r->pods + r->replicas; pod++) {
        if (!rollout_is_outdated(r, pod) || pod->is_terminating)
            continue;
        if (must_keep_revision(r, pod) || !can_spare(r, pod, now_s))
            continue;
        if (best == NULL || !is_costlier_to_stop(pod, best))
            best = pod;
    }
    return best;
}

/* Returns the revision, old or new, with which Kubernetes should create the next pod. If several pods are terminating,
 * the one that went down last is assumed to be recreated next. An earlier one may be on a failed machine, where it
 * stays terminating forever. */
static const char *choose_revision(const struct rollout *r)
{
    const struct rollout_pod *latest = NULL;
    for (const struct rollout_pod *pod = r->pods; pod < r->pods + r->replicas; pod++)
        if (pod->is_terminating && (latest == NULL || pod->changed_s > latest->changed_s))
            latest = pod;
    if (latest == NULL)
        return r->is_on_delete ? r->update_revision : r->current_revision;
    return must_keep_revision(r, latest) ? latest->revision : r->update_revision;
}

/* Adapts the plan to a guard that may not change the current revision. Only OnDelete then gives a pod the update. */
static void avoid_status_change(const struct rollout *r, struct rollout_plan *plan)
{
    plan->is_on_delete = strcmp(plan->current_revision, r->current_revision) != 0 &&
                         strcmp(plan->current_revision, r->update_revision) == 0;
    plan->current_revision = r->current_revision;
}

/* Returns whether Helm could take the StatefulSet for updated too early. With OnDelete, Helm waits for nothing. With
 * the partition, it waits only until Kubernetes counts all pods as ready, which follows a few seconds after they are.
 */
static bool looks_complete(const struct rollout *r, const struct rollout_plan *plan, bool must_wait)
{
    bool are_all_healthy = true, may_all_count_as_ready = true;
    for (const struct rollout_pod *pod = r->pods; pod < r->pods + r->replicas; pod++) {
        if (pod->state < POD_IDLE)
            are_all_healthy = false;
        if (pod->state != POD_READY && !pod->has_ready_condition)
            may_all_count_as_ready = false;
    }
    if ((plan->is_on_delete || r->is_on_delete) && (rollout_is_unfinished(r) || !are_all_healthy))
        return true;
    return plan->is_held && may_all_count_as_ready && (must_wait || rollout_is_unfinished(r));
}

struct rollout_plan rollout_decide(const struct rollout *r, int64_t now_s)
{
    const bool is_busy = now_s < r->locked_until_s || is_scaling_down(r);
    const bool must_wait = is_busy || risks_joint_deletion(r, now_s);
    struct rollout_plan plan = {.is_held = must_wait || lacks_voters(r), .current_revision = r->current_revision};
    bool are_all_ready = true;
    for (const struct rollout_pod *pod = r->pods; pod < r->pods + r->replicas; pod++) {
        /* Kubernetes would stop the next pod, because one that fetches payloads is ready to take over. */
        if (pod->state == POD_READY && pod->fetches_payloads)
            plan.is_held = true;
        if (pod->state == POD_READY)
            continue;
        are_all_ready = false;
        if (!is_awaited_by_kubernetes(r, pod))
            plan.is_held = true;
    }
    if (!is_busy && !are_all_ready)
        plan.replace = choose_pod(r, now_s);
    if (plan.replace != NULL)
        plan.is_held = true;
    /* If an updated pod is failing, `fallback` is a healthy pod with an old revision, and any recreated pod should get
     * that revision. Kubernetes creates pods with an old revision only while the update is held back, so hold the
     * update back. */
    const struct rollout_pod *fallback = is_busy ? NULL : find_fallback(r);
    if (fallback != NULL)
        plan.is_held = true;
    if (plan.replace != NULL)
        plan.current_revision = r->update_revision;
    else if (plan.is_held)
        plan.current_revision = fallback != NULL ? fallback->revision : choose_revision(r);
    if (r->lacks_status_right)
        avoid_status_change(r, &plan);
    plan.looks_complete = looks_complete(r, &plan, must_wait);
    return plan;
}
