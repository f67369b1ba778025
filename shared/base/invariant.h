/* An assertion that stays on in release builds. It logs the rule and any further log attributes, and aborts.
 *
 *   INVARIANT(index >= before, "the commit index never falls", LOG_U("index", index));
 *
 * Use it only for cheap conditions that nothing but a bug in this process can violate. Never assert on outside input or
 * on replicated state: every member would see the same data, and the whole cluster would crash.
 */
#ifndef OC_SHARED_BASE_INVARIANT_H
#define OC_SHARED_BASE_INVARIANT_H

#include "shared/base/log.h"

#include <stdlib.h>

#define INVARIANT(condition, rule, ...)                                                                                \
    do {                                                                                                               \
        if (!(condition)) {                                                                                            \
            LOG_CRIT("An invariant is violated, so this process aborts: please report this bug",                       \
                     LOG_S("invariant", rule), LOG_S("file", __FILE__), LOG_U("line", __LINE__), ##__VA_ARGS__);       \
            abort();                                                                                                   \
        }                                                                                                              \
    } while (0)

#endif
