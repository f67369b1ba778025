/* Collects the rollout guard's input: the state of the conductors' StatefulSet and pods from the Kubernetes API, and
 * each conductor's own readiness. */
#ifndef OC_RPCD_CONDUCTORCTL_KUBERNETES_OBSERVE_H
#define OC_RPCD_CONDUCTORCTL_KUBERNETES_OBSERVE_H

#include "rpcd/conductorctl/kubernetes/kube_client.h"
#include "rpcd/conductorctl/kubernetes/rollout_plan.h"

/* The rollout guard holds back a rolling update by setting the StatefulSet's partition to this value. Kubernetes
 * updates no pod whose ordinal is below the partition. Any other non-zero partition was set by an operator. */
#define ROLLOUT_HOLD_PARTITION 100
#define ROLLOUT_LOCK_ANNOTATION "op-conductor/locked-until"
/* Distinguishes the rollout guard's OnDelete strategy from an operator's. */
#define ROLLOUT_ON_DELETE_ANNOTATION "op-conductor/held-with-on-delete"

/* The facts that change rarely, and are therefore not part of each observation. */
struct rollout_platform {
    bool lacks_status_right;
    bool predates_1_37; /* False if the version of Kubernetes is unknown. */
};

struct rollout_observation {
    cJSON *set, *pods; /* The API responses, which own the strings that the fields below point to. */
    const char *name, *resource_version;
    bool is_manual; /* An operator has set a partition or the OnDelete strategy, so the rollout guard does nothing. */
    bool is_stale;  /* The StatefulSet's status does not reflect its latest spec yet. */
    struct rollout rollout;
};

/* Asks for the version of Kubernetes, and whether the status of the StatefulSet `name` may be changed. A fact keeps its
 * value if there is no answer. Returns whether the second question was answered. */
bool rollout_observe_platform(struct kube_client *c, const char *name, struct rollout_platform *platform);
/* Reads the StatefulSet `name` and its pods, and asks each pod's conductor whether it is ready. Returns 0 or a negative
 * error code, as kube_call does. Call rollout_free_observation even after a failure. */
int rollout_observe(struct kube_client *c, const char *name, const struct rollout_platform *platform,
                    struct rollout_observation *ret);
void rollout_free_observation(struct rollout_observation *o);

#endif
