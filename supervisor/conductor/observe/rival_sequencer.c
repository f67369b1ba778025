#include "supervisor/conductor/observe/rival_sequencer.h"

#include "supervisor/conductor/conductor_internal.h"

#include <string.h>

#define OVERRIDE_LOOK_NS (200 * MS_NS)

void rival_look(struct rival *r, uint64_t now_ns, uint64_t number, bool is_ours)
{
    bool is_first = r->since_ns == 0;
    if (is_first)
        r->since_ns = now_ns;
    if (is_ours)
        r->ours_ns = now_ns;
    if (!is_first && number > r->number && (r->ours_ns == 0 || now_ns >= r->ours_ns + RIVAL_GOSSIP_NS)) {
        if (r->last_ns == 0 || now_ns > r->last_ns + RIVAL_PAUSE_NS)
            r->first_ns = now_ns;
        r->last_ns = now_ns;
    }
    if (number > r->number) {
        r->moved_ns = is_first ? 0 : now_ns;
        r->number = number;
    }
}

bool rival_is_seen(const struct rival *r, uint64_t now_ns)
{
    return r->last_ns >= r->first_ns + RIVAL_PROOF_NS && now_ns < r->last_ns + RIVAL_LIVES_NS;
}

uint64_t rival_watch_ends_ns(const struct rival *r, uint64_t from_ns)
{
    return max_ns(r->last_ns, r->since_ns != 0 ? r->since_ns : from_ns) + RIVAL_WATCH_NS;
}

uint64_t rival_turn_wait_ms(const char *server_id, uint64_t wall_ms)
{
    uint64_t round_ms = RIVAL_TURNS * RIVAL_TURN_MS;
    uint64_t sum = 0;
    for (const char *p = server_id; *p != '\0'; p++)
        sum += (unsigned char)*p;
    uint64_t since_ms = (wall_ms % round_ms + round_ms - sum % RIVAL_TURNS * RIVAL_TURN_MS) % round_ms;
    return since_ms < RIVAL_TURN_OPEN_MS ? 0 : round_ms - since_ms;
}

/* ---- in the conductor ---- */

bool rival_may_own_sequencer(const struct conductor *c)
{
    bool is_new = c->lead.last.fresh_bootstrap != 0 || (c->operators.pause != PAUSE_NONE && !c->lead.last.head_valid);
    return is_new && !c->node.was_idle;
}

/* Only a node that does not sequence for its cluster can have a rival. Its cluster must have no blocks yet, be new, or
 * share servers with another cluster (conductorctl force-new-cluster). */
static bool may_have_rival(const struct conductor *c)
{
    return (c->sequencer.state != SEQUENCER_RUNS || rival_may_own_sequencer(c)) &&
           (!c->lead.last.head_valid || c->lead.last.fresh_bootstrap != 0 ||
            c->lead.last.other_cluster != OTHER_CLUSTER_NONE);
}

static bool is_heard(const struct page_server *s)
{
    return s->record_age_ms < RIVAL_GOSSIP_NS / MS_NS;
}

bool rival_is_heard(const struct conductor *c)
{
    return may_have_rival(c) && rival_is_seen(&c->rival, c->now_ns);
}

bool rival_exists(const struct conductor *c)
{
    bool is_told = false;
    for (const struct page_server *s = NULL; (s = conductor_next_other(c, s)) != NULL;)
        is_told |= is_heard(s) && s->record.reason == READY_RIVAL;
    return rival_is_heard(c) || (is_told && may_have_rival(c));
}

static bool hears_all_members(const struct conductor *c, uint64_t within_ms)
{
    for (const struct page_server *s = NULL; (s = conductor_next_other(c, s)) != NULL;)
        if (s->record_age_ms >= within_ms)
            return false;
    return true;
}

/* When a cluster without a head has watched op-node for long enough. A silent member may have built the last block, and
 * may still be sequencing. */
static uint64_t first_watch_ends_ns(const struct conductor *c)
{
    uint64_t ends_ns = rival_watch_ends_ns(&c->rival, c->now_ns);
    bool is_quiet = hears_all_members(c, RIVAL_GOSSIP_NS / MS_NS);
    return is_quiet ? ends_ns : max_ns(ends_ns, c->rival.moved_ns + RIVAL_WATCH_NS);
}

uint64_t rival_search_ends_ns(const struct conductor *c, uint64_t from_ns)
{
    if (!may_have_rival(c) || c->opts->raft_witness)
        return 0;
    /* The newer cluster starts first. The older one waits longer, and sees the new blocks. */
    if (c->lead.last.other_cluster != OTHER_CLUSTER_NONE)
        return max_ns(c->rival.last_ns, c->lead.since_ns) +
               RIVAL_WATCH_NS * (c->lead.last.other_cluster == OTHER_CLUSTER_NEWER ? 2 : 1);
    if (c->view.server_count <= 1)
        /* While op-node sequences, the first blocks may be its own, so they say nothing for RIVAL_GOSSIP_NS. */
        return rival_watch_ends_ns(&c->rival, from_ns) + (c->sequencer.state > SEQUENCER_IDLE ? RIVAL_GOSSIP_NS : 0);
    if (!hears_all_members(c, UINT64_MAX))
        return c->lead.since_ns + RIVAL_WATCH_NS;
    return c->rival.last_ns != 0 ? c->rival.last_ns + RIVAL_WATCH_NS : 0;
}

/* When a paused member sequences above the consensus head, an operator does that by hand: a majority was down, or the
 * cluster is being formed beside a running sequencer. */
void rival_look_at_members(struct conductor *c)
{
    uint64_t highest = 0;
    for (const struct page_server *s = NULL; (s = conductor_next_other(c, s)) != NULL;) {
        uint64_t number = s->record.unsafe_head.number;

        if (is_heard(s) && s->record.paused && s->record.sequencing && number > highest &&
            (!c->view.head_valid || number > c->view.head.number))
            highest = number;
    }
    if (highest > c->rival.manual_number)
        c->rival.manual_ns = c->now_ns;
    c->rival.manual_number = highest;
}

bool rival_is_left_over(const struct conductor *c)
{
    return c->lead.last.fresh_bootstrap != 0 && c->lead.last.other_cluster == OTHER_CLUSTER_NEWER;
}

uint64_t rival_turn_begins_ns(const struct conductor *c)
{
    if (c->view.server_count > 1 || c->sequencer.state == SEQUENCER_RUNS || !may_have_rival(c) || c->started_ns != 0 ||
        c->start.failures != 0)
        return 0;
    return c->now_ns + rival_turn_wait_ms(c->opts->server_id, c->io.wall_ms(c->io.ctx)) * MS_NS;
}

/* Then the next command only brings blocks, and starts nothing. So it need not wait for a turn. */
static bool is_far_behind(const struct conductor *c)
{
    uint64_t number = c->node.health.unsafe_head.number, head = c->lead.last.head.number;
    if (c->permit.left_number > number) /* op-node's head is reported late */
        number = c->permit.left_number - 1;
    return c->lead.last.head_valid && head > number + EXPORT_BLOCKS_MAX && readiness_can_catch_up(c);
}

uint64_t rival_start_waits_ns(const struct conductor *c)
{
    if (c->rival.manual_number > 0 && c->now_ns < c->rival.manual_ns + RIVAL_LIVES_NS)
        return c->now_ns + OVERRIDE_LOOK_NS;
    if (!may_have_rival(c)) {
        bool is_ahead = c->node.health.unsafe_head.number > c->lead.last.head.number;

        return is_ahead && c->sequencer.state != SEQUENCER_RUNS && rival_is_seen(&c->rival, c->now_ns)
                   ? c->rival.last_ns + RIVAL_LIVES_NS
                   : 0;
    }
    uint64_t ends_ns = rival_search_ends_ns(c, c->now_ns);
    if (!c->lead.last.head_valid)
        ends_ns = max_ns(ends_ns, first_watch_ends_ns(c));
    if (ends_ns > c->now_ns)
        return ends_ns;
    return is_far_behind(c) ? 0 : rival_turn_begins_ns(c);
}

/* Whether a member of this cluster may have built op-node's new blocks. A silent member may still be sequencing, unless
 * servers of this cluster live in another one. But while no other member leads, no member can commit blocks above the
 * consensus head, and op-node does not publish blocks before they are committed. */
static bool may_be_ours(const struct conductor *c)
{
    /* While consensus refuses op-node's blocks, only foreign blocks can raise op-node's head. */
    bool is_refused =
        rival_may_own_sequencer(c) && c->rival.refused_ns != 0 && c->now_ns < c->rival.refused_ns + RIVAL_WATCH_NS;
    bool is_fed = c->work.is_partial && c->node.health.unsafe_head.number < c->view.head.number;
    bool ours = (c->sequencer.state > SEQUENCER_IDLE && !is_refused) || is_fed;
    bool is_beyond =
        c->view.head_valid && c->node.health.unsafe_head.number > c->view.head.number && !leadership_is_elsewhere(c);
    for (const struct page_server *s = NULL; (s = conductor_next_other(c, s)) != NULL;)
        ours |=
            is_heard(s) ? s->record.sequencing != 0 : c->lead.last.other_cluster == OTHER_CLUSTER_NONE && !is_beyond;
    return ours;
}

void rival_look_at_node(struct conductor *c)
{
    struct rival *r = &c->rival;
    if (c->view_valid) {
        if (c->view.commits_failed_total > r->commits_failed)
            r->refused_ns = c->now_ns;
        r->commits_failed = c->view.commits_failed_total;
    }
    if (c->view.server_count == 0) /* without members, nobody can tell whose blocks these are */
        *r = (struct rival){.commits_failed = r->commits_failed, .refused_ns = r->refused_ns};
    else if (c->node.health.node_reachable)
        rival_look(r, c->now_ns, c->node.health.unsafe_head.number, may_be_ours(c));
}
