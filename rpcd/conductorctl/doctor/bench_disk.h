/* Measures whether a disk is fast enough for the Raft log. */
#ifndef OC_RPCD_CONDUCTORCTL_DOCTOR_BENCH_DISK_H
#define OC_RPCD_CONDUCTORCTL_DOCTOR_BENCH_DISK_H

#include "rpcd/conductorctl/doctor/doctor.h"
#include "shared/base/time_limits.h"

#include <stddef.h>
#include <stdint.h>

#define BENCH_BLOCK_BYTES ((size_t)128 << 10)
#define BENCH_BLOCK_TIME_DEFAULT_MS 2000
#define BENCH_ELECTION_DEFAULT_MS 300

struct bench_result {
    unsigned count;
    uint64_t p50_us, p90_us, p99_us, max_us;
};

/* Measures the latency of durable writes of `bytes` bytes, at most 1 MiB, in `dir`. Takes up to about 1.5 s, and leaves
 * no file behind. Returns 0 or -errno. */
int bench_measure(const char *dir, size_t bytes, struct bench_result *ret);
/* Rates a disk's write latency. It is an error if the 99th percentile reaches the block time. It is a warning if the
 * 99th percentile reaches a quarter of the block time, because a commit also needs time for the network. A median above
 * limit_slow_disk_ms is a warning too, because it delays elections. */
enum doctor_severity bench_assess(const struct bench_result *r, const struct base_intervals *pace);
/* Returns the election timeout against which to rate the disk. In order of preference, that is `option` (the value of
 * --heartbeat-timeout, or NULL), the node's own timeout `of_node_ms` (or 0), or the default. */
uint64_t bench_election_ms(const char *option, uint64_t of_node_ms);

#endif
