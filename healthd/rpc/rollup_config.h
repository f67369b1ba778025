/* Parses the result of optimism_rollupConfig into the values that members compare. */
#ifndef OC_HEALTHD_RPC_ROLLUP_CONFIG_H
#define OC_HEALTHD_RPC_ROLLUP_CONFIG_H

#include "shared/proto/rollup_rules.h"

#include <cJSON.h>

/* Larger activation times mean "never". */
#define ACTIVATION_MAX_S 1e11

/* *ret is all zero if `config` has none of the fields. */
void rollup_config_parse(const cJSON *config, struct rollup_rules *ret);
/* Adds a fork to `list` for each key of `object` that ends in `key_suffix` and has an activation time. The fork's name
 * is `name_prefix`, followed by the rest of the key in snake case. Execution clients list their forks in that way too.
 */
void rollup_config_read_forks(const cJSON *object, const char *name_prefix, const char *key_suffix,
                              struct hard_fork list[ROLLUP_FORKS_MAX]);

#endif
