#include "consensus/halt/halt_superseded.h"

#include "consensus/core/core.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/base/time_limits.h"

#include <endian.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

_Static_assert(CLUSTER_NAME_BYTES == sizeof(uint64_t), "a status report holds the public half of a cluster ID");

/* Without a consensus head, the result is so high that no cluster supersedes this one. Such a cluster commits only
 * above its members' heads, and the supervisor's fence guards its start. */
static uint64_t own_height(const struct core *core)
{
    const uint64_t height = core_known_height(core);
    return height != 0 ? height : UINT64_MAX;
}

void halt_superseded_start(const struct core *core, struct superseded_state *s)
{
    superseded_restore(&s->heard, storage_dismissed_clusters(core->storage));
}

static void store_dismissals(struct core *core, const struct superseded_state *s)
{
    uint64_t ids[CLUSTER_SERVERS_MAX];
    superseded_list_stored(&s->heard, ids);
    const int rc = storage_set_dismissed_clusters(core->storage, ids);
    if (rc != 0)
        LOG_WARN("Cannot store that this cluster was working beside another one, so it may halt after a restart",
                 LOG_S("dir", core->config.storage_dir), LOG_E(rc));
}

void halt_superseded_on_hello(const struct core *core, struct superseded_state *s, const struct frame_hello *hello)
{
    const struct chain_id *chain = core_known_chain(core);
    /* Before a forced cluster is resumed, the old cluster makes it refuse the resume. A halt would add nothing. */
    if (!chain_id_is_known(chain) || !chain_id_is_known(&hello->chain) || chain_id_differs(chain, &hello->chain) ||
        storage_identity(core->storage)->fresh_bootstrap)
        return;
    struct other_cluster_report other = {.height = hello->formation.height,
                                         .is_forced = (hello->features & FEATURE_FORCED) != 0};
    /* Forcing a node commits the last block of its log, which its old cluster may never have committed. */
    if (other.is_forced != 0 && other.height > 0)
        other.height--;
    memcpy(&other.id, hello->cluster_id, sizeof other.id);
    other.id = le64toh(other.id);
    snprintf(other.name, sizeof other.name, "%s", hello->name);
    superseded_note(&s->heard, &other, true, clock_mono_ms());
}

void halt_superseded_on_status_report(const struct core *core, struct superseded_state *s,
                                      struct msg_status_report *report)
{
    const struct other_cluster_report *other = superseded_find_to_report(&s->heard, own_height(core), clock_mono_ms());
    s->block_ms = report->block_ms;
    s->clock_error_ms = report->clock_error_ms;
    if (other != NULL)
        report->split_brain.other_cluster = *other;
}

/* The leader may be the one member that does not reach the other cluster. */
static void read_members_reports(const struct core *core, struct superseded_state *s)
{
    const struct membership *all = core_membership(core);
    const uint64_t now_ms = clock_mono_ms();
    for (const struct member *m = all->members; m < all->members + all->count; m++) {
        struct msg_status_report report;
        uint64_t age_ms;
        if (m->id != core->raft_id && peers_get_status_report(core->peers, m->id, now_ms, &report, &age_ms) &&
            age_ms <= LIMIT_REPORT_AGE_MS && report.split_brain.other_cluster.height != 0)
            superseded_note(&s->heard, &report.split_brain.other_cluster, false, now_ms);
    }
}

/* If an operator's halt is in force, this changes nothing. The cluster then halts again as soon as that one ends. */
static void propose_halt(struct core *core, const struct other_cluster_report *other)
{
    struct orders scratch, orders = *core_find_newest_orders(core, &scratch);
    struct order_command command = {.verb = ORDER_VERB_HALT, .by = HALT_BY_SUPERSEDED};
    uint64_t index, term;
    snprintf(command.text, sizeof command.text,
             "%.64s is in another cluster, which has committed block %" PRIu64
             ". A resume would fork the chain after block %" PRIu64,
             other->name, other->height - 1, own_height(core) - 1);
    if (orders_apply(&orders, &command, clock_wall_ms()) == ORDER_APPLIED)
        (void)core_propose_orders(core, &orders, &index, &term);
}

const struct other_cluster_report *halt_superseded_find(const struct core *core, const struct superseded_state *s)
{
    return superseded_find(&s->heard, own_height(core));
}

void halt_superseded_review(struct core *core, struct superseded_state *s)
{
    read_members_reports(core, s);
    if (s->heard.count == 0)
        return;
    const uint64_t wall_ms = clock_wall_ms() - (uint64_t)s->clock_error_ms;
    const uint64_t block_ms = s->block_ms != 0 ? s->block_ms : DEFAULT_BLOCK_TIME_MS;
    const bool is_fresh = superseded_is_head_fresh(state_head_timestamp(core->state), wall_ms, block_ms);
    if (is_fresh || halt_is_of_superseded_cluster(&state_orders(core->state)->halt))
        superseded_dismiss_all(&s->heard);
    if (is_fresh && superseded_mark_stored(&s->heard))
        store_dismissals(core, s);
    const struct other_cluster_report *other = halt_superseded_find(core, s);
    if (other != NULL && core_check_leader(core) == 0 && core_view(core).leader_ready)
        propose_halt(core, other);
}

struct other_cluster_report halt_superseded_find_published(const struct core *core, const struct superseded_state *s)
{
    const struct other_cluster_report *other = superseded_find_to_show(&s->heard, own_height(core), clock_mono_ms());
    return other != NULL ? *other : (struct other_cluster_report){0};
}
