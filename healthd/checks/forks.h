/* Finds hard forks in op-node's rollup config that this release was not written for. */
#ifndef OC_HEALTHD_CHECKS_FORKS_H
#define OC_HEALTHD_CHECKS_FORKS_H

#include "shared/proto/client_report.h"

#include <cJSON.h>

/* Returns the unknown fork that activates next, or else the one that activated last. Returns all zeros if every fork is
 * known. */
struct hard_fork forks_find_unknown(const cJSON *rollup_config, uint64_t now_s);

#endif
