/* The decisions of the rollout guard: how far the rolling update of a StatefulSet may proceed without losing the quorum
 * or the sequencer. The functions are pure. observe.c collects their input, and rollout_guard.c applies the result.
 *
 * A pod is outdated if it does not run the StatefulSet's newest revision (pod template). It is available once
 * Kubernetes has counted it as ready for minReadySeconds. The StatefulSet controller can lose the quorum in two ways:
 *
 * - Up to Kubernetes 1.36, it replaces the highest outdated pod once all pods above it are available. It ignores the
 *   pods below. In a cluster of three with pod 0 down, it therefore stops pod 2.
 * - From 1.37, or with the feature gate MaxUnavailableStatefulSet, it deletes all outdated pods that are not available
 *   at once, even if they vote.
 *
 * The rollout guard prevents both:
 *
 * 1. While Kubernetes could stop a pod that the cluster needs, the guard holds back the update. It raises the
 *    StatefulSet's partition above all ordinals, and Kubernetes replaces no pod below the partition.
 * 2. While the update is held back, the guard itself deletes the outdated pods that the cluster can spare, one at a
 *    time and the least healthy first. An update can therefore still repair a broken pod.
 * 3. The guard chooses the revision with which Kubernetes recreates a pod. While an updated pod is failing, a working
 *    pod that restarts keeps its old revision, so that a bad update does not spread to a quorum.
 *
 * Below the partition, Kubernetes creates pods with the revision in status.currentRevision. A namespace's admin cannot
 * grant the right to change that field. Without the right, the guard has two revisions to choose from: the partition
 * gives a pod the last revision with which all pods were ready, and the OnDelete strategy gives it the update. Under
 * either, Kubernetes stops no pod. The guard uses OnDelete only when it must, because `kubectl rollout status` rejects
 * that strategy.
 */
#ifndef OC_RPCD_CONDUCTORCTL_KUBERNETES_ROLLOUT_PLAN_H
#define OC_RPCD_CONDUCTORCTL_KUBERNETES_ROLLOUT_PLAN_H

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
    bool log_lags; /* The pod votes, but a quorum that depended on it would commit nothing until it has caught up. */
    bool fetches_payloads; /* The pod lacks payloads of unsafe blocks, so the other pods cannot spare theirs. */
    bool is_held_down;
    bool is_non_voter;        /* The member is a non-voter. This is detected only in the state POD_READY. */
    bool has_ready_condition; /* The pod's Ready condition in Kubernetes, which lags behind `state`. */
    int64_t created_s;
    /* When the pod's Ready condition last changed. For a pod that was still ready when it was deleted, this is the time
     * of the deletion. */
    int64_t changed_s;
};

struct rollout {
    struct rollout_pod pods[ROLLOUT_PODS_MAX]; /* Indexed by ordinal. Includes pods that a scale-down is removing. */
    unsigned replicas, ready_replicas;
    const char *update_revision;
    const char *current_revision; /* The revision with which Kubernetes recreates pods below the partition. */
    bool is_held;
    bool is_on_delete;       /* The guard holds back the update with the OnDelete strategy instead of the partition. */
    bool lacks_status_right; /* The guard may not change `current_revision`. */
    bool updates_in_order;   /* The StatefulSet controller is known to follow the rule of 1.36 and earlier. */
    int64_t min_ready_s;
    /* Until this time, the update stays held back, because a pod deletion or Helm update may have begun that the pods
     * do not show yet. The value comes from an annotation of the StatefulSet. */
    int64_t locked_until_s;
};

struct rollout_plan {
    bool is_held, is_on_delete;
    /* Helm, Flux and Argo CD could take the StatefulSet for updated, although it is not. They also wait for the guard's
     * own pods, which therefore become unready. */
    bool looks_complete;
    const char *current_revision;
    const struct rollout_pod *replace; /* The outdated pod that the rollout guard should delete now, or NULL. */
};

struct rollout_plan rollout_decide(const struct rollout *r, int64_t now_s);
/* Returns whether scaling down to `next_replicas` pods would lose a quorum that exists now. Kubernetes stops the
 * surplus pods immediately, but they remain Raft voters until a quorum of the old cluster size has removed them. */
bool rollout_scaling_loses_quorum(const struct rollout *r, unsigned next_replicas);
/* Returns whether it would stop pods while one that stays has yet to fetch payloads. */
bool rollout_scaling_loses_payloads(const struct rollout *r, unsigned next_replicas);
/* Returns whether the rolling update must be held back before Helm applies a change with `next_replicas` pods. It must
 * if the change scales down, or if an earlier update is unfinished. In both cases, Kubernetes could stop two pods
 * before the rollout guard reacts. */
bool rollout_needs_lock(const struct rollout *r, unsigned next_replicas);
bool rollout_is_unfinished(const struct rollout *r);
bool rollout_is_outdated(const struct rollout *r, const struct rollout_pod *pod);
/* Sets the pod's state from the response bodies of GET /ready and GET /metrics. Each is "" if it is unavailable. */
void rollout_classify(struct rollout_pod *pod, const char *ready, const char *metrics);

#endif
