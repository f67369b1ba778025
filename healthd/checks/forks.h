/* Finds hard forks in op-node's rollup config that this release was not written for. */
#ifndef OC_HEALTHD_CHECKS_FORKS_H
#define OC_HEALTHD_CHECKS_FORKS_H

#include "shared/proto/client_report.h"

#include <cJSON.h>

/* Searches the rollup config for hard forks that this release does not know. Returns the one that activates next or, if
 * none is upcoming, the one that activated last. Returns all zeros if every fork is known. */
struct hard_fork forks_find_unknown(const cJSON *rollup_config, uint64_t now_s);

#endif
