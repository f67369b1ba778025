/* Compares a node's time settings with each other and with its chain. op-conductor --check prints the result, and the
 * status carries it to doctor. A setting that does not fit never keeps the conductor from starting, because the chain's
 * times are known only afterwards. The functions are pure. */
#ifndef OC_SHARED_CONFIG_TIME_RULES_H
#define OC_SHARED_CONFIG_TIME_RULES_H

#include "shared/proto/time_settings.h"

#include <stdbool.h>

#define TIME_RULE_COUNT 17

struct time_misfit {
    const char *flag;
    bool is_harmful; /* Otherwise the conductor makes up for the setting, or it may be intended. */
    char text[384], fix[160];
};

/* Returns whether the settings break the rule with this index, and if so describes that in *ret. */
bool time_rules_find_misfit(const struct time_settings *t, unsigned rule, struct time_misfit *ret);
/* Returns how far the safe head may lag without a finding. That is --healthcheck.safe-interval, but its default gives
 * way to a managed op-batcher, whose channels stay open for hours on a quiet chain. */
uint64_t time_rules_safe_lag_ms(const struct time_settings *t);

#endif
