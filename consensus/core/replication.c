#include "consensus/core/replication.h"

#include "consensus/core/core.h"

void replication_get_report(const struct core *core, uint64_t now_ms, struct replication_report *ret_report)
{
    const uint64_t leader_id = core_view(core).leader_id;
    struct msg_status_report report;
    uint64_t age_ms;
    if (leader_id != 0 && peers_get_status_report(core->peers, leader_id, now_ms, &report, &age_ms))
        *ret_report = report.replication;
    else
        *ret_report = (struct replication_report){0};
}

struct member_replication replication_find_member(const struct replication_report *report, uint64_t id)
{
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++)
        if (report->members[i].id == id)
            return report->members[i];
    return (struct member_replication){0};
}

enum member_fault replication_find_fault(const struct core *core, uint64_t id, uint64_t since_ms, uint64_t now_ms)
{
    struct replication_report replication;
    struct msg_status_report report;
    uint64_t age_ms;
    const bool is_in_contact = peers_is_connected(core->peers, id) && peers_contact_ms(core->peers, id) >= since_ms;
    const bool has_report = peers_get_status_report(core->peers, id, now_ms, &report, &age_ms);
    replication_get_report(core, now_ms, &replication);
    return member_find_fault(is_in_contact || id == core->raft_id, has_report && status_report_disk_hangs(&report),
                             replication_find_member(&replication, id).lag_ms);
}
