/* Classifies and logs failed requests to --l1.rpc. */
#ifndef OC_HEALTHD_L1_L1_ERRORS_H
#define OC_HEALTHD_L1_L1_ERRORS_H

#include "healthd/rpc/jsonrpc.h"

/* If the response reports an exceeded rate limit or quota, returns its JSON-RPC error code, or else its HTTP status.
 * Returns 0 for any other response. */
int64_t l1_error_quota_code(const struct rpc_answer *answer);
/* Logs a failed request. The line contains no part of the URL, which may hold an API key. */
void l1_error_log(const struct rpc_answer *answer, const char *url, uint64_t backoff_ms);

#endif
