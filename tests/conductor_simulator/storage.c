/* The storage of one host, in place of the product's: the log is on a simulated disk. */
#include "consensus/disk/was_member_file.h"
#include "consensus/entries/configuration.h"
#include "tests/conductor_simulator/stubs.h"

#include <stdlib.h>
#include <string.h>

/* No simulated operator runs force-new-cluster. tests/scenarios/procedures has that. */
const struct former_members *storage_former_members(const struct storage *s)
{
    (void)s;
    return NULL;
}

void storage_forget_former_members(struct storage *s)
{
    (void)s;
}

const struct storage_identity *storage_identity(const struct storage *s)
{
    return &s->identity;
}

int storage_set_cluster_id(struct storage *s, const uint8_t cluster_id[CLUSTER_ID_BYTES])
{
    memcpy(s->identity.cluster_id, cluster_id, CLUSTER_ID_BYTES);
    return 0;
}

uint64_t storage_disk_bytes(const struct storage *s)
{
    return s->disk.log.last;
}

uint64_t storage_write_ms(const struct storage *s)
{
    return s->slow_until_ms > s->host->world->now_ms ? s->slow_write_ms : 0;
}

/* Consensus stands still meanwhile, and what it sends next leaves that much later. */
static void wait_for_vote(struct storage *s)
{
    struct host *h = s->host;
    s->vote_done_ms = later(s->vote_done_ms, h->world->now_ms) + storage_write_ms(s);
    h->world->waited_ms = storage_write_ms(s);
    h->cons.frozen_until_ms = later(h->cons.frozen_until_ms, s->vote_done_ms);
    h->world->network.frozen_until_ms[h->index] = h->cons.frozen_until_ms;
}

/* All that has gathered during one write of a slow disk goes into the next. */
static void push(struct storage *s, struct disk_job job)
{
    uint64_t now_ms = s->host->world->now_ms;
    if (storage_write_ms(s) > 0 && s->flush_ms < now_ms) {
        s->flush_ms = later(later(now_ms, s->vote_done_ms), s->disk.busy_until_ms);
        s->disk.busy_until_ms = s->flush_ms + storage_write_ms(s);
    }
    sim_disk_push(&s->disk, now_ms, job);
}

void storage_adopt_copy(struct storage *s)
{
    s->disk.is_copy = false;
}

int storage_save_term_vote(struct storage *s, uint64_t term, uint64_t voted_for)
{
    if (storage_write_ms(s) > 0)
        wait_for_vote(s);
    if (!sim_disk_save_vote(&s->disk, term, voted_for))
        world_fail(s->host->world, "%s takes back a term or vote", s->host->options.server_id);
    return 0;
}

void storage_append(struct storage *s, uint64_t index, struct entry *e)
{
    check_appended(s->host, index, e);
    push(s, (struct disk_job){.kind = DISK_APPEND, .index = index, .entry = e});
}

void storage_truncate(struct storage *s, uint64_t from_index)
{
    if (from_index <= s->host->last_applied)
        world_fail(s->host->world, "%s truncates what it applied", s->host->options.server_id);
    push(s, (struct disk_job){.kind = DISK_TRUNCATE, .index = from_index});
}

void storage_save_snapshot(struct storage *s, struct snapshot *snapshot, uint64_t keep_from, bool install)
{
    push(s,
         (struct disk_job){.kind = install ? DISK_INSTALL : DISK_SNAPSHOT, .index = keep_from, .snapshot = snapshot});
}

/* ---- for the formation ---- */

void storage_begin_log(struct host *h, const struct membership *m, unsigned cluster)
{
    struct sim_disk *d = &h->storage.disk;
    unsigned delay_ms_max = d->delay_ms_max;
    struct entry *e = configuration_to_entry(m, 1);
    if (e == NULL)
        abort();
    sim_disk_free(d); /* it may have voted */
    sim_disk_init(d, &h->world->dice);
    d->delay_ms_max = delay_ms_max;
    logcache_append(&d->log, e);
    d->term = 1;
    memset(h->storage.identity.cluster_id, (int)cluster, CLUSTER_ID_BYTES);
}

static bool has_blocks(const struct storage *s)
{
    const struct logcache *log = &s->disk.log;
    for (uint64_t i = log->first; i <= log->last; i++) {
        struct entry *e = logcache_get(log, i);
        struct proposal p;
        if (entry_type(e) == ENTRY_COMMAND && proposal_decode(entry_payload(e), entry_len(e), &p) == 0 &&
            p.record_len > 0)
            return true;
    }
    return state_head(s->host->node->core.state) != NULL;
}

/* A majority keeps its disks here once there are blocks. So no other cluster can have replaced such a log. */
int storage_set_aside(const struct storage *s)
{
    if (has_blocks(s))
        world_fail(s->host->world, "%s sets a log with blocks aside", s->host->options.server_id);
    s->host->storage.is_set_aside = true;
    return 0;
}

bool storage_is_deleted(const struct storage *s)
{
    (void)s;
    return false;
}

/* The directory is named by the number of its host. */
bool member_mark_exists(const char *storage_dir)
{
    return stubs_world()->hosts[storage_dir[0] - '1'].storage.has_mark;
}
