/* Finds hard forks in op-node's rollup config that this release was not written for. */
#ifndef OC_HEALTHD_CHECKS_FORKS_H
#define OC_HEALTHD_CHECKS_FORKS_H

#include "shared/proto/client_report.h"

#include <cJSON.h>

/* Returns the next unknown fork to activate, or else the most recent one. All zero: there is none. */
struct hard_fork forks_find_unknown(const cJSON *rollup_config, uint64_t now_s);

#endif
