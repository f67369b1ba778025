/* Decides how far the rollout of a StatefulSet may go.
 *
 * Kubernetes replaces the outdated pod with the highest ordinal once all pods above it are available. It ignores the
 * pods below, so with pod 0 down it stops pod 2 and the quorum is lost. While that would be unsafe, the guard holds the
 * rollout by raising its partition, and itself replaces the pods that can be spared. The strategy is not OnDelete,
 * because kubectl rollout status rejects it and helm --wait would not wait. */
#ifndef OC_RPCD_CTL_ROLLOUT_PLAN_H
#define OC_RPCD_CTL_ROLLOUT_PLAN_H

#include <stdbool.h>
#include <stdint.h>

#define ROLLOUT_PODS_MAX 16

/* In ascending order of what the cluster loses if the pod stops. */
enum pod_state {
    POD_DOWN,        /* does not vote: missing, terminating, crashed or cut off */
    POD_UNREACHABLE, /* runs but does not answer the guard, so it may or may not vote */
    POD_VOTING,      /* votes, but cannot sequence */
    POD_UNHEALTHY,   /* fails a health check, but may be able to sequence */
    POD_IDLE,        /* healthy, but paused, stopped, drained or in hold-down */
    POD_READY,
};

/* All times are Unix seconds. */
struct rollout_pod {
    const char *name, *uid, *revision; /* NULL if the pod is missing */
    enum pod_state state;
    bool is_terminating;
    bool may_be_sequencing;
    bool is_non_voter;        /* known only while the pod is ready */
    bool has_ready_condition; /* Kubernetes' view, which lags behind `state` */
    bool predates_guard;      /* created by chart 0.2.0 or earlier */
    int64_t created_s;
    int64_t changed_s; /* when that condition last changed, or when the pod was deleted while it was ready */
};

struct rollout {
    struct rollout_pod pods[ROLLOUT_PODS_MAX]; /* by ordinal, including those that a scale-down is removing */
    unsigned replicas, ready_replicas;
    const char *update_revision;
    const char *current_revision; /* Kubernetes creates the pods below the partition from this revision */
    bool is_held;
    int64_t min_ready_s;
    int64_t locked_until_s; /* a change has been announced, and may not be visible yet */
};

struct rollout_plan {
    bool is_held;
    const char *current_revision;
    const struct rollout_pod *replace; /* NULL: none */
};

struct rollout_plan rollout_decide(const struct rollout *r, int64_t now_s);
/* A scale-down stops its pods at once, and removing them from the membership needs the old quorum. */
bool rollout_scaling_loses_quorum(const struct rollout *r, unsigned next_replicas);
/* Whether applying an update with this number of replicas could stop two pods before the guard reacts. */
bool rollout_needs_lock(const struct rollout *r, unsigned next_replicas);
bool rollout_is_outdated(const struct rollout *r, const struct rollout_pod *pod);
/* Classifies the pod by the bodies of GET /ready and GET /metrics, which are "" if unavailable. */
void rollout_classify(struct rollout_pod *pod, const char *ready, const char *metrics);

#endif
