/* Prometheus metrics. rpcd counts RPC calls and commits itself, and reads everything else from the shared pages. */
#ifndef OC_RPCD_METRICS_CALL_METRICS_H
#define OC_RPCD_METRICS_CALL_METRICS_H

#include "rpcd/access/refusals.h"
#include "rpcd/rpc/method_table.h"
#include "rpcd/status/status.h"

struct metrics;

/* Creates the metrics, which borrow `status` for their lifetime. Returns NULL when out of memory. */
struct metrics *metrics_new(const struct status *status);

/* Counts an answered call. `method` is NULL if it is unknown, and `code` is the JSON-RPC error code or 0. The sizes are
 * those of the JSON texts. */
void metrics_count_call(struct metrics *m, const struct method *method, int code, uint64_t took_ns,
                        uint64_t params_bytes, uint64_t result_bytes);
/* Counts an answered commit. `took_ns` is measured from the first byte of the request. */
void metrics_count_commit(struct metrics *m, bool ok, bool is_binary, uint64_t took_ns, uint64_t bytes);
void metrics_count_commit_parsed(struct metrics *m, uint64_t took_ns);
/* Records the duration of each stage of a successful commit, from the timestamps that consensus returned. */
void metrics_count_commit_stages(struct metrics *m, const struct commit_stamps *stamps, uint64_t sent_ns,
                                 uint64_t now_ns);

struct metrics_gauges {
    uint32_t rpc_connections;
    uint32_t commits_held, commits_sent;
    const struct refusals *refusals;
};
/* Answers an HTTP request with all metrics, regardless of its path. */
void metrics_serve(struct metrics *m, const struct metrics_gauges *gauges, struct http_request *req);

#endif
