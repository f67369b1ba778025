/* Says what is true after a command that has changed something. The functions are pure: print_outcome.c fetches the
 * statuses, until one of them shows the result. */
#ifndef OC_RPCD_CONDUCTORCTL_CLUSTER_OUTCOME_H
#define OC_RPCD_CONDUCTORCTL_CLUSTER_OUTCOME_H

#include "rpcd/conductorctl/conductorctl.h"

#define OUTCOME_SIZE 512

struct outcome_facts {
    const struct conductor_status *status; /* The leader's for a command that goes to the leader, else the target's. */
    const cJSON *events;                   /* For `transfer`, the leader's result of conductor_events, or NULL. */
    const char *argument;                  /* The command's first argument, or "". */
    uint64_t elapsed_ms;                   /* The time since the command was sent. */
};

/* Writes what the facts show, or leaves `ret` empty if they show nothing. Returns false if waiting may yield a better
 * answer. */
typedef bool (*outcome_fn)(const struct outcome_facts *f, char ret[OUTCOME_SIZE]);

/* Returns NULL for a command that reports its result by itself. */
outcome_fn outcome_find(const char *command);

#endif
