/* The decisions of the rollout guard: how far the rolling update of a StatefulSet may proceed without losing the quorum
 * or the sequencer. The functions are pure. observe.c collects their input, and guard.c applies the result.
 *
 * A pod is outdated if it does not run the StatefulSet's newest revision (pod template). Kubernetes replaces the
 * outdated pod with the highest ordinal once all pods above it are available. It ignores the pods below. In a cluster
 * of three with pod 0 down, it therefore stops pod 2, and the quorum is lost. The rollout guard prevents that:
 *
 * 1. While a pod is unready and Kubernetes would not wait for it, the guard holds back the update. It raises the
 *    StatefulSet's partition above all ordinals, and Kubernetes replaces no pod below the partition.
 * 2. While the update is held back, the guard itself deletes the outdated pods that the cluster can spare, one at a
 *    time and the least healthy first. An update can therefore still repair a broken pod.
 * 3. The guard chooses the revision with which Kubernetes recreates a pod. While an updated pod is failing, a working
 *    pod that restarts keeps its old revision, so that a bad update does not spread to a quorum.
 *
 * The chart does not use the OnDelete strategy instead, because `kubectl rollout status` rejects that strategy, and
 * `helm --wait` would not wait for the update.
 */
#ifndef OC_RPCD_CTL_ROLLOUT_PLAN_H
#define OC_RPCD_CTL_ROLLOUT_PLAN_H

#include <stdbool.h>
#include <stdint.h>

#define ROLLOUT_PODS_MAX 16

/* The states are ordered by how much the cluster loses if the pod stops, from least to most. */
enum pod_state {
    POD_DOWN,        /* The pod does not vote: it is missing, terminating, crashed or cut off from its peers. */
    POD_UNREACHABLE, /* The pod runs but does not answer the rollout guard, so it may or may not vote. */
    POD_VOTING,      /* The pod votes, but cannot sequence. */
    POD_UNHEALTHY,   /* The pod fails a health check, but may be able to sequence. */
    POD_IDLE,        /* The pod is healthy, but paused, stopped, drained or in hold-down. */
    POD_READY,
};

/* The observed state of one pod. All times are in Unix seconds. */
struct rollout_pod {
    const char *name, *uid, *revision; /* All three are NULL if the pod does not exist. */
    enum pod_state state;
    bool is_terminating;
    bool may_be_sequencing;
    bool is_held_down;
    bool is_non_voter;        /* The member is a non-voter. This is detected only in the state POD_READY. */
    bool has_ready_condition; /* The pod's Ready condition in Kubernetes, which lags behind `state`. */
    bool predates_guard;      /* The pod was created by Helm chart 0.2.0 or earlier, which has no rollout guard. */
    int64_t created_s;
    /* When the pod's Ready condition last changed. For a pod that was still ready when it was deleted, this is the time
     * of the deletion. */
    int64_t changed_s;
};

struct rollout {
    struct rollout_pod pods[ROLLOUT_PODS_MAX]; /* Indexed by ordinal. Includes pods that a scale-down is removing. */
    unsigned replicas, ready_replicas;
    const char *update_revision;
    const char *current_revision; /* The revision with which Kubernetes recreates pods while the update is held back. */
    bool is_held;
    int64_t min_ready_s;
    /* Until this time, the update stays held back, because a pod deletion or Helm update may have begun that the pods
     * do not show yet. The value comes from an annotation of the StatefulSet. */
    int64_t locked_until_s;
};

struct rollout_plan {
    bool is_held;
    const char *current_revision;
    const struct rollout_pod *replace; /* The outdated pod that the rollout guard should delete now, or NULL. */
};

struct rollout_plan rollout_decide(const struct rollout *r, int64_t now_s);
/* Returns whether scaling down to `next_replicas` pods would lose a quorum that exists now. Kubernetes stops the
 * surplus pods immediately, but they remain Raft voters until a quorum of the old cluster size has removed them. */
bool rollout_scaling_loses_quorum(const struct rollout *r, unsigned next_replicas);
/* Returns whether the rolling update must be held back before Helm applies a change with `next_replicas` pods. It must
 * if the change scales down, or if an earlier update is unfinished. In both cases, Kubernetes could stop two pods
 * before the rollout guard reacts. */
bool rollout_needs_lock(const struct rollout *r, unsigned next_replicas);
bool rollout_is_outdated(const struct rollout *r, const struct rollout_pod *pod);
/* Sets the pod's state from the response bodies of GET /ready and GET /metrics. Each is "" if it is unavailable. */
void rollout_classify(struct rollout_pod *pod, const char *ready, const char *metrics);

#endif
