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
