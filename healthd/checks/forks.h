/* Finds hard forks in op-node's rollup config that this release was not written for. */
#ifndef OC_HEALTHD_CHECKS_FORKS_H
#define OC_HEALTHD_CHECKS_FORKS_H

#include "shared/proto/rollup_rules.h"

/* Returns the unknown fork that activates next or, if none is upcoming, the one that activated last. Returns all zeros
 * if every fork is known, or active from genesis. */
struct hard_fork forks_find_unknown(const struct rollup_rules *rules, uint64_t now_s);

#endif
