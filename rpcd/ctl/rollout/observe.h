/* Collects the rollout guard's input: the state of the conductors' StatefulSet and pods from the Kubernetes API, and
 * each conductor's own readiness. */
#ifndef OC_RPCD_CTL_ROLLOUT_OBSERVE_H
#define OC_RPCD_CTL_ROLLOUT_OBSERVE_H

#include "rpcd/ctl/rollout/kube_client.h"
#include "rpcd/ctl/rollout/plan.h"

/* The rollout guard holds back a rolling update by setting the StatefulSet's partition to this value. Kubernetes
 * updates no pod whose ordinal is below the partition. Any other non-zero partition was set by an operator. */
#define ROLLOUT_HOLD_PARTITION 100
#define ROLLOUT_LOCK_ANNOTATION "op-conductor/locked-until"

struct rollout_observation {
    cJSON *set, *pods; /* The API responses, which own the strings that the fields below point to. */
    const char *name, *resource_version;
    bool is_manual; /* An operator has set a partition or the OnDelete strategy, so the rollout guard does nothing. */
    bool is_stale;  /* The StatefulSet's status does not reflect its latest spec yet. */
    struct rollout rollout;
};

/* Reads the StatefulSet `name` and its pods, and asks each pod's conductor whether it is ready. Returns 0 or a negative
 * error code, as kube_call does. Call rollout_free_observation even after a failure. */
int rollout_observe(struct kube_client *c, const char *name, struct rollout_observation *ret);
void rollout_free_observation(struct rollout_observation *o);

#endif
