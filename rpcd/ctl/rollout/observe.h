/* Reads the state of a StatefulSet that the Helm chart created, and probes its pods. */
#ifndef OC_RPCD_CTL_ROLLOUT_OBSERVE_H
#define OC_RPCD_CTL_ROLLOUT_OBSERVE_H

#include "rpcd/ctl/rollout/kube_client.h"
#include "rpcd/ctl/rollout/plan.h"

/* The partition with which the guard holds a rollout. It is above all pod ordinals. Any other non-zero partition was
 * set by an operator. */
#define ROLLOUT_HOLD_PARTITION 100
#define ROLLOUT_LOCK_ANNOTATION "op-conductor/locked-until"

struct rollout_observation {
    cJSON *set, *pods; /* The API responses, which own the strings that the fields below point to. */
    const char *name, *resource_version;
    bool is_manual; /* An operator has set a partition or the OnDelete strategy, so the guard does nothing. */
    bool is_stale;  /* The StatefulSet's status does not reflect its latest spec yet. */
    struct rollout rollout;
};

/* Reads the StatefulSet `name` and its pods, and probes each pod. Returns 0 or a negative error code, as kube_call
 * does. Call rollout_free_observation even after a failure. */
int rollout_observe(struct kube_client *c, const char *name, struct rollout_observation *ret);
void rollout_free_observation(struct rollout_observation *o);

#endif
