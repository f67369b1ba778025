/* Classifies and logs failed requests to --l1.rpc. */
#ifndef OC_HEALTHD_L1_L1_ERRORS_H
#define OC_HEALTHD_L1_L1_ERRORS_H

#include "healthd/rpc/jsonrpc.h"

/* Returns 0 unless the answer reports an exceeded rate limit or quota. See endpoint_report.quota_code. */
int64_t l1_error_quota_code(const struct rpc_answer *answer);
/* Logs no part of the URL. */
void l1_error_log(const struct rpc_answer *answer, const char *url, uint64_t backoff_ms);

#endif
