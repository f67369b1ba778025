/* Measures whether a disk is fast enough for the Raft log. */
#ifndef OC_RPCD_CTL_DOCTOR_BENCH_DISK_H
#define OC_RPCD_CTL_DOCTOR_BENCH_DISK_H

#include "rpcd/ctl/doctor/doctor.h"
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

/* Times durable writes of `bytes`, at most 1 MiB, for about a second. Leaves no file behind. Returns 0 or -errno. */
int bench_measure(const char *dir, size_t bytes, struct bench_result *ret);
/* Pure. A quarter of a block time leaves room for the network and for the disk's worse moments. The usual write
 * must also stay within limit_slow_disk_ms. */
enum doctor_severity bench_assess(const struct bench_result *r, const struct base_intervals *pace);
/* The election timeout: by --heartbeat-timeout unless that is NULL, else the node's unless that is 0, else the default.
 */
uint64_t bench_election_ms(const char *option, uint64_t of_node_ms);

#endif
