#include "rpcd/ctl/rollout/plan.h"

#include "shared/proto/ready_reason.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A pod must be unready for this long before the guard acts on that. An election or a restart takes less time. */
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

/* /ready reports only the first reason why a node is not ready, so the metrics are consulted too. The reason "paused"
 * can mask a failed health check, and "unhealthy" can mask the loss of contact with all peers. */
static enum pod_state find_state(const char *ready, const char *metrics)
{
    if (strcmp(ready, "ready\n") == 0)
        return POD_READY;
    if (strstr(ready, "not ready: ") != ready)
        return POD_UNREACHABLE;
    if (has_reason(ready, READY_NO_LEADER) || has_reason(ready, READY_NOT_MEMBER) ||
        has_reason(ready, READY_NO_CONSENSUS) ||
        (strstr(metrics, "\nop_conductor_") != NULL && !has_peer_contact(metrics)))
        return POD_DOWN;
    if (has_reason(ready, READY_PAUSED) || has_reason(ready, READY_STOPPED) || has_reason(ready, READY_DRAINED) ||
        has_reason(ready, READY_HELD_DOWN))
        return strstr(metrics, "\nop_conductor_healthy 0\n") != NULL ? POD_UNHEALTHY : POD_IDLE;
    return has_reason(ready, READY_UNHEALTHY) ? POD_UNHEALTHY : POD_VOTING;
}

void rollout_classify(struct rollout_pod *pod, const char *ready, const char *metrics)
{
    pod->state = find_state(ready, metrics);
    pod->is_non_voter = pod->state == POD_READY && strstr(metrics, "\nop_conductor_ready 0\n") != NULL;
    pod->may_be_sequencing = pod->state != POD_DOWN && !has_reason(ready, READY_NODE_DOWN) &&
                             strstr(metrics, "\nop_conductor_sequencing 0\n") == NULL;
}

bool rollout_is_outdated(const struct rollout *r, const struct rollout_pod *pod)
{
    return pod->revision != NULL && strcmp(pod->revision, r->update_revision) != 0;
}

static bool is_settled(const struct rollout *r, const struct rollout_pod *pod, int64_t now_s)
{
    const bool is_ready = pod->state == POD_READY;
    return is_ready == (pod->has_ready_condition && !pod->is_terminating) &&
           now_s - pod->changed_s >= (is_ready ? r->min_ready_s : SETTLE_S);
}

/* ---- conditions for holding the rollout ---- */

static const struct rollout_pod *find_highest_outdated(const struct rollout *r)
{
    for (unsigned i = r->replicas; i-- > 0;)
        if (rollout_is_outdated(r, &r->pods[i]))
            return &r->pods[i];
    return NULL;
}

/* If an updated pod is failing, returns a working pod that still has an old revision. Otherwise returns NULL, as it
 * does while any pod is missing or terminating. Kubernetes recreates an evicted or force-deleted pod before the guard
 * sees it terminate, so the working revision must be selected in advance. */
static const struct rollout_pod *find_fallback(const struct rollout *r)
{
    const struct rollout_pod *fallback = NULL;
    bool is_update_suspect = false;
    for (const struct rollout_pod *pod = r->pods; pod < r->pods + r->replicas; pod++) {
        if (pod->name == NULL || pod->is_terminating)
            return NULL;
        if (!rollout_is_outdated(r, pod))
            is_update_suspect |= pod->state < POD_IDLE;
        else if (fallback == NULL && pod->state >= POD_IDLE)
            fallback = pod;
    }
    return is_update_suspect ? fallback : NULL;
}

static bool is_awaited_by_kubernetes(const struct rollout *r, const struct rollout_pod *pod)
{
    if (pod == &r->pods[r->replicas - 1])
        return pod->is_terminating || !pod->has_ready_condition;
    /* Kubernetes waits for a pod below the highest ordinal only until the template changes again, so such a pod
     * normally needs a hold. The exception is a pod that the rollout has just begun to terminate, while the StatefulSet
     * still counts all pods as ready. A hold at that moment would make kubectl and helm report the rollout as
     * complete. */
    return pod->is_terminating && pod == find_highest_outdated(r) && !r->is_held && r->ready_replicas >= r->replicas;
}

static bool is_scaling_down(const struct rollout *r)
{
    for (unsigned i = r->replicas; i < ROLLOUT_PODS_MAX; i++)
        if (r->pods[i].name != NULL)
            return true;
    return false;
}

/* Returns whether non-voters leave fewer than VOTERS_MIN voters among the replicas. For example, pod 4 has replaced pod
 * 0 as a voter, and then a scale-down to three removes pod 4. Until pod 0 is promoted again, all three pods are ready,
 * but the quorum needs both pod 1 and pod 2. */
static bool lacks_voters(const struct rollout *r)
{
    unsigned non_voters = 0;
    for (unsigned i = 0; i < r->replicas; i++)
        non_voters += r->pods[i].is_non_voter ? 1 : 0;
    return non_voters > 0 && r->replicas - non_voters < VOTERS_MIN;
}

bool rollout_scaling_loses_quorum(const struct rollout *r, unsigned next_replicas)
{
    unsigned running = 0, remaining = 0;
    for (unsigned i = 0; i < r->replicas; i++) {
        running += r->pods[i].state >= POD_VOTING ? 1 : 0;
        if (i < next_replicas)
            remaining = running;
    }
    return running > r->replicas / 2 && remaining <= r->replicas / 2;
}

bool rollout_needs_lock(const struct rollout *r, unsigned next_replicas)
{
    return next_replicas < r->replicas || find_highest_outdated(r) != NULL;
}

/* ---- choice of the pod to replace ---- */

/* Returns whether `pod` must be recreated with its old revision, because an updated pod that was created before `pod`
 * went down is failing. For example, a bad update breaks pod 2, and later pod 0 restarts. With the update, pod 0 would
 * break too, and the quorum would be lost permanently. In contrast, a pod that failed before the update was tried may
 * need the update as a repair. */
static bool must_keep_revision(const struct rollout *r, const struct rollout_pod *pod)
{
    for (const struct rollout_pod *other = r->pods; other < r->pods + r->replicas; other++)
        if (other->name != NULL && !other->is_terminating && !rollout_is_outdated(r, other) &&
            other->state < POD_IDLE && other->created_s < pod->changed_s)
            return true;
    return false;
}

static bool can_spare(const struct rollout *r, const struct rollout_pod *pod, int64_t now_s)
{
    bool is_stalled = true, are_others_as_healthy = true, has_successor = false;
    if (pod->state == POD_DOWN)
        return is_settled(r, pod, now_s);
    if (lacks_voters(r))
        return false;
    for (const struct rollout_pod *other = r->pods; other < r->pods + r->replicas; other++) {
        if (!is_settled(r, other, now_s))
            return false;
        is_stalled &= other->state < POD_IDLE && !other->may_be_sequencing;
        if (other == pod)
            continue;
        are_others_as_healthy &= other->state >= POD_IDLE || (other->state >= POD_VOTING && other->state >= pod->state);
        has_successor |= other->state == POD_READY;
    }
    const bool needs_successor = pod->state == POD_READY || (pod->may_be_sequencing && pod->state != POD_IDLE);
    return is_stalled || (are_others_as_healthy && (has_successor || !needs_successor));
}

/* Ranks a pod by the harm of stopping it. Among pods in the same state, the sequencer ranks highest, because stopping
 * it while all members are paused would halt the chain. */
static unsigned cost_of_stopping(const struct rollout_pod *pod)
{
    return 2 * (unsigned)pod->state + (pod->may_be_sequencing ? 1 : 0);
}

static const struct rollout_pod *choose_pod(const struct rollout *r, int64_t now_s)
{
    const struct rollout_pod *best = NULL;
    for (const struct rollout_pod *pod = r->pods; pod < r->pods + r->replicas; pod++)
        if (rollout_is_outdated(r, pod) && !pod->is_terminating && !must_keep_revision(r, pod) &&
            can_spare(r, pod, now_s) && (best == NULL || cost_of_stopping(pod) <= cost_of_stopping(best)))
            best = pod;
    return best;
}

/* Returns the revision for the pod that Kubernetes recreates next. That is assumed to be the terminating pod that went
 * down most recently, because a pod on a failed Kubernetes node stays terminating forever. */
static const char *choose_revision(const struct rollout *r)
{
    const struct rollout_pod *latest = NULL;
    for (const struct rollout_pod *pod = r->pods; pod < r->pods + r->replicas; pod++)
        if (pod->is_terminating && (latest == NULL || pod->changed_s > latest->changed_s))
            latest = pod;
    if (latest == NULL)
        return r->current_revision;
    return must_keep_revision(r, latest) ? latest->revision : r->update_revision;
}

struct rollout_plan rollout_decide(const struct rollout *r, int64_t now_s)
{
    const bool is_busy = now_s < r->locked_until_s || is_scaling_down(r);
    struct rollout_plan plan = {.is_held = is_busy || lacks_voters(r), .current_revision = r->current_revision};
    bool are_all_ready = true;
    for (const struct rollout_pod *pod = r->pods; pod < r->pods + r->replicas; pod++) {
        are_all_ready &= pod->state == POD_READY;
        plan.is_held |= pod->state != POD_READY && !is_awaited_by_kubernetes(r, pod);
    }
    if (!is_busy && !are_all_ready)
        plan.replace = choose_pod(r, now_s);
    plan.is_held |= plan.replace != NULL;
    /* The fallback revision takes effect only during a hold. No hold is made for a fallback pod from a chart without a
     * guard, because after a rollback to that chart nothing would release the hold. */
    const struct rollout_pod *fallback = is_busy ? NULL : find_fallback(r);
    plan.is_held |= fallback != NULL && !fallback->predates_guard;
    if (plan.replace != NULL)
        plan.current_revision = r->update_revision;
    else if (plan.is_held)
        plan.current_revision = fallback != NULL ? fallback->revision : choose_revision(r);
    return plan;
}
