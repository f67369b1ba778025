#include "rpcd/metrics/outlook_metrics.h"

#include "rpcd/metrics/node_metrics.h"
#include "rpcd/status/fork_outlook.h"
#include "rpcd/status/heads.h"
#include "rpcd/status_reader/status_names.h"
#include "shared/base/min_max.h"
#include "shared/shm/sequencing_window.h"

#include <inttypes.h>

/* Writes the seconds that are left, or +Inf for UINT64_MAX. An alert can then compare the gauge with a limit, without
 * asking whether there is a deadline. */
static void put_time_left(struct text *out, const char *name, const char *help, uint64_t left_s)
{
    metrics_put_head(out, name, "gauge", help);
    if (left_s == UINT64_MAX)
        text_put(out, "%s +Inf\n", name);
    else
        text_put(out, "%s %" PRIu64 "\n", name, left_s);
}

static uint64_t time_until(uint64_t deadline_s, uint64_t now_s)
{
    return deadline_s == FORK_NEVER ? UINT64_MAX : saturating_sub(deadline_s, now_s);
}

static void put_next_fork(struct text *out, const struct page_consensus *p, uint64_t now_s)
{
    static const char name[] = "op_conductor_next_fork_members";
    const struct hard_fork *next = fork_outlook_next(p, now_s);
    unsigned counts[FORK_READINESS_COUNT] = {0};
    metrics_put_gauge(out, "op_conductor_next_fork_timestamp_seconds",
                      "Activation time of the next hard fork that any member schedules; 0 if there is none.",
                      next != NULL ? next->time_s : 0);
    FOR_EACH_PAGE_SERVER (s, p)
        counts[fork_outlook_readiness(p, s, next)]++;
    metrics_put_head(out, name, "gauge", "Members by their readiness for the next hard fork.");
    for (enum fork_readiness state = FORK_READY; state < FORK_READINESS_COUNT; state++)
        text_put(out, "%s{state=\"%s\"} %u\n", name, status_name_of(NAMES_OF_FORK_READINESS, state), counts[state]);
}

static void put_forks(struct text *out, const struct page_consensus *p, const struct execution_forks *own,
                      uint64_t now_s)
{
    struct rollup_differences list;
    fork_outlook_find_differences(p, now_s, &list);
    metrics_put_gauge(out, "op_conductor_rollup_config_differences",
                      "Forks and other fields for which the members' op-nodes have different values, up to 8.",
                      list.count);
    put_time_left(out, "op_conductor_rollup_config_left_seconds",
                  "Time until the members' op-nodes apply different forks; +Inf if they will not.",
                  time_until(list.count > 0 ? list.of[0].deadline_s : FORK_NEVER, now_s));
    put_time_left(out, "op_conductor_execution_fork_left_seconds",
                  "Time until op-node and its execution client apply different forks; +Inf if no difference is known.",
                  time_until(own->differs != 0 ? execution_forks_deadline_s(own) : FORK_NEVER, now_s));
    put_next_fork(out, p, now_s);
}

static void put_window(struct text *out, const struct page_consensus *p)
{
    static const char name[] = "op_conductor_sequencing_window_used_ratio";
    const struct sequencing_window w = sequencing_window_find(p);
    const bool is_running = w.unsafe_blocks > 0 || w.has_expired;
    metrics_put_gauge(out, "op_conductor_unsafe_blocks", "Blocks that no member has derived from L1 yet.",
                      w.unsafe_blocks);
    metrics_put_head(
        out, name, "gauge",
        "Share of its sequencing window that the oldest block which is not safe has used; 0 if there is none.");
    text_put(out, "%s %.6f\n", name, is_running ? (double)w.used / (double)w.size : 0.0);
    put_time_left(out, "op_conductor_sequencing_window_left_seconds",
                  "Time until op-node replaces the oldest block that is not safe; +Inf if there is none.",
                  is_running ? w.left_s : UINT64_MAX);
    metrics_put_gauge(out, "op_conductor_sequencing_window_expired",
                      "1 while op-node derives empty blocks because the sequencing window has expired.", w.has_expired);
}

void metrics_put_versions(struct text *out, const struct client_versions *own)
{
    static const char name[] = "op_conductor_client_info";
    metrics_put_head(out, name, "gauge", "Always 1; the labels have the version that each client of this node states.");
    if (own->consensus[0] != '\0')
        text_put(out, "%s{client=\"consensus\",version=\"%s\"} 1\n", name, own->consensus);
    if (own->execution[0] != '\0')
        text_put(out, "%s{client=\"execution\",version=\"%s\"} 1\n", name, own->execution);
}

void metrics_put_outlook(struct text *out, const struct page_consensus *p, const struct outlook_report *own,
                         uint64_t now_s)
{
    put_forks(out, p, &own->clients.execution, now_s);
    put_window(out, p);
    metrics_put_gauge(out, "op_conductor_disk_free_bytes", "Free space on the disk of the Raft storage.",
                      own->disk.free_bytes);
    metrics_put_gauge(out, "op_conductor_disk_capacity_bytes",
                      "Used and free space on the disk of the Raft storage; 0 if it is unknown.",
                      own->disk.capacity_bytes);
    put_time_left(out, "op_conductor_disk_left_seconds",
                  "Time until the disk of the Raft storage is full; +Inf unless its free space falls steadily.",
                  outlook_disk_left_s(own));
    metrics_put_gauge(
        out, "op_conductor_miner_api_failing",
        "1 if the execution client has answered miner_setMaxDASize with an error that ends an unmanaged op-batcher.",
        own->miner_error != 0);
}
