/* Checks the disks that hold the members' Raft storage. */
#include "rpcd/findings/findings.h"
#include "rpcd/status_reader/phrase.h"
#include "shared/base/min_max.h"

#include <inttypes.h>

/* Free space is low below a share of the capacity. A large disk counts as one of LARGE_BYTES, because a tenth of it may
 * last for years. The alerts have the same limits. */
#define LOW_PERCENT 10
#define URGENT_PERCENT 3
#define LARGE_BYTES UINT64_C(1000000000000)
/* Low free space is also an error if it lasts for at most this long. */
#define URGENT_S (UINT64_C(24) * 3600)

static void check_speed(struct doctor_report *r, const struct conductor_status *s)
{
    const struct base_intervals pace = {.election_ms = s->election_timeout_ms};
    /* The election timeout is unknown if the node's consensus process is down. */
    if (pace.election_ms == 0)
        return;
    FOR_EACH_MEMBER (m, s) {
        const uint64_t reported_ms = m->is_current && !member_is_other_replica(m) ? m->disk_ms : 0;
        const uint64_t disk_ms = m->is_self ? s->disk_ms : reported_ms;
        if (disk_ms >= LIMIT_DISK_HANG_MS)
            doctor_add_about(
                r, m->id, DOCTOR_ERROR, FINDING_DISK_HANGS,
                "repair the disk of its --raft.storage.dir, or replace that node. Until then, keep the other "
                "voters running",
                "the disk of %s hangs: a write has taken %" PRIu64 " s so far, so it stores no blocks", m->id,
                disk_ms / 1000);
        else if (disk_ms > limit_slow_disk_ms(&pace))
            doctor_add_about(
                r, m->id, DOCTOR_WARNING, FINDING_SLOW_DISK,
                "put --raft.storage.dir on a dedicated local disk with power-loss protection",
                "%.100s takes %" PRIu64
                " ms to write and fsync. A vote needs two such writes, which exceed the election timeout of %" PRIu64
                " ms, so a failover that needs its vote takes longer",
                m->id, disk_ms, pace.election_ms);
    }
}

static bool is_below(const struct status_disk *d, uint64_t percent)
{
    return d->free_bytes < min_u64(d->capacity_bytes, LARGE_BYTES) / 100 * percent;
}

static void check_space(struct doctor_report *r, const struct member_status *m)
{
    const struct status_disk *d = &m->disk;
    char trend[64] = "";
    if (!m->is_current || !is_below(d, LOW_PERCENT))
        return;
    if (d->left_s != STATUS_NEVER) {
        phrase_add(trend, sizeof trend, ". At the last hour's rate, it is full in ");
        phrase_add_duration(trend, sizeof trend, d->left_s);
    }
    doctor_add_about(
        r, m->id, is_below(d, URGENT_PERCENT) || d->left_s <= URGENT_S ? DOCTOR_ERROR : DOCTOR_WARNING,
        FINDING_DISK_SPACE_LOW,
        "enlarge the disk of its --raft.storage.dir, or free space on it. Check the other members too: all "
        "execution clients store the same chain, so their disks fill together",
        "the disk of %s has only %.2f of %.2f GB free%s", m->id, (double)d->free_bytes / 1e9,
        (double)d->capacity_bytes / 1e9, trend);
}

void doctor_check_disks(struct doctor_report *r, const struct conductor_status *s)
{
    check_speed(r, s);
    FOR_EACH_MEMBER (m, s)
        if (!member_is_other_replica(m))
            check_space(r, m);
}
