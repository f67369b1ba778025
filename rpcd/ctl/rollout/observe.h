/* Reads the state of a StatefulSet that the Helm chart created, and probes its pods. */
#ifndef OC_RPCD_CTL_ROLLOUT_OBSERVE_H
#define OC_RPCD_CTL_ROLLOUT_OBSERVE_H

#include "rpcd/ctl/rollout/kube_client.h"
#include "rpcd/ctl/rollout/plan.h"

/* Above all ordinals. Any other partition is the operator's. */
#define ROLLOUT_HOLD_PARTITION 100
#define ROLLOUT_LOCK_ANNOTATION "op-conductor/locked-until"

struct rollout_observation {
    cJSON *set, *pods; /* own all strings below */
    const char *name, *resource_version;
    bool is_manual; /* an operator has set a partition or OnDelete */
    bool is_stale;  /* the status does not reflect the latest template yet */
    struct rollout rollout;
};

/* Returns 0, or a code of kube_call. Call rollout_free_observation in either case. */
int rollout_observe(struct kube_client *c, const char *name, struct rollout_observation *ret);
void rollout_free_observation(struct rollout_observation *o);

#endif
