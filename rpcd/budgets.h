/* The budgets that bound rpcd's memory and descriptors. docs/architecture.md states their sum. Commits and all other
 * requests never share one. */
#ifndef OC_RPCD_BUDGETS_H
#define OC_RPCD_BUDGETS_H

#include <stddef.h>

/* The budgets for bodies and answers grow with --rpc.max-body-size if that is raised above its default. */
#define BUDGET_DEFAULT_BODY_BYTES ((size_t)64 << 20)
/* The largest commit fits beside an ordinary one. The HTTP server keeps a spare buffer of this size too. */
#define BUDGET_COMMIT_BODIES_EXTRA_BYTES ((size_t)16 << 20)
/* The JSON of the largest payload fits beside the record that it is made from, and beside other answers. */
#define BUDGET_ANSWERS_PER_BODY 2
#define BUDGET_PROXY_ANSWER_BYTES ((size_t)64 << 20)

#define BUDGET_RPC_CONNECTIONS 1024
#define BUDGET_METRICS_CONNECTIONS 64
/* No RPC connection may take these. They are for metrics, the proxy with its name lookups, channels and payloads. */
#define BUDGET_RESERVED_DESCRIPTORS 256

#endif
