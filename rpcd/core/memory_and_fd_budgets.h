/* The budgets that bound rpcd's memory and file descriptors. docs/reference/limits.md states their sum. Commits never
 * share a budget with other requests, so that readers cannot starve them. */
#ifndef OC_RPCD_CORE_MEMORY_AND_FD_BUDGETS_H
#define OC_RPCD_CORE_MEMORY_AND_FD_BUDGETS_H

#include <stddef.h>

/* The default of --rpc.max-body-size. The memory budgets for request bodies and for answers are derived from this size,
 * or from the flag's value if that is larger. */
#define BUDGET_DEFAULT_BODY_BYTES ((size_t)64 << 20)
/* The memory budget for the bodies of commits exceeds the maximum body size by this much, so that an ordinary commit
 * fits beside the largest one. The HTTP server also keeps a spare buffer of this size. */
#define BUDGET_COMMIT_BODIES_EXTRA_BYTES ((size_t)16 << 20)
/* The memory budget for answers is this multiple of the maximum body size. The budget must hold the JSON of the largest
 * payload, the payload record from which that JSON is encoded, and other answers at the same time. */
#define BUDGET_ANSWERS_PER_BODY 2
#define BUDGET_PROXY_ANSWER_BYTES ((size_t)64 << 20)

#define BUDGET_RPC_CONNECTIONS 1024
#define BUDGET_METRICS_CONNECTIONS 64
/* The file descriptors that RPC connections may not use. They are reserved for the metrics port, the proxy and its name
 * lookups, the channels, and payload files. */
#define BUDGET_RESERVED_DESCRIPTORS 256

#endif
