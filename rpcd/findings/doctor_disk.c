/* conductorctl doctor: how long the members' disks take for a write, as consensus measures it. */
#include "rpcd/fields/json_field.h"
#include "rpcd/findings/findings.h"
#include "shared/base/time_limits.h"

#include <inttypes.h>
#include <string.h>

static uint64_t disk_ms_of(const cJSON *status, const cJSON *server)
{
    const cJSON *record = field_get(server, "record");
    if (strcmp(field_text(server, "id"), field_text(status, "node")) == 0)
        return field_number(status, "disk_ms");
    return field_number(record, "age_ms") <= DOCTOR_RECORD_MAX_MS ? field_number(record, "disk_ms") : 0;
}

void doctor_judge_disks(struct doctor_report *r, const cJSON *status)
{
    const struct pace pace = {.election_ms = field_number(status, "election_timeout_ms")};
    const cJSON *server;
    if (pace.election_ms == 0) /* an earlier release, or consensus is down */
        return;
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        const uint64_t disk_ms = disk_ms_of(status, server);
        if (disk_ms > limit_disk_ms(&pace))
            doctor_add(r, DOCTOR_WARNING, "disk",
                       "give --raft.storage.dir a local disk of its own, with power-loss protection",
                       "%.100s takes %" PRIu64 " ms to write to its disk. The two writes of a vote do not fit into the "
                       "election timeout of %" PRIu64 " ms, so a failover that needs its vote takes longer",
                       field_text(server, "id"), disk_ms, pace.election_ms);
    }
}
