/* Handles what healthd reports about op-node. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/log.h"

#include <string.h>

/* How long the permit is withheld at most after the execution client lost its head. */
#define HEAD_LOST_NS (10000 * MS_NS)

bool op_node_answers(const struct conductor *c)
{
    return !c->node.is_checked || c->node.health.node_reachable;
}

struct ownership op_node_ownership(const struct conductor *c)
{
    return op_node_owner_find(&c->node.health.facts, &c->view, c->opts->server_id, c->lead.last.leader_id);
}

bool op_node_takes_commands(const struct conductor *c)
{
    return c->healthd_up && op_node_ownership(c).may_command;
}

static void note_verdict(struct conductor *c, const struct msg_health *h)
{
    clock_check(c); /* the wall clock may have changed a moment ago */
    if (h->healthy == 0 && h->reason == HEALTH_UNSAFE_LAG && clock_misled_healthd(c))
        return;
    /* Log this at every check, because alerts count these lines. */
    if (h->healthy == 0)
        LOG_ERROR("Sequencer is unhealthy", LOG_S("server", c->opts->server_id), LOG_S("err", h->text));
    c->node.is_healthy = h->healthy != 0;
    c->node.verdict_ns = c->now_ns;
    c->node.lag_blocks = c->view.head.number > h->unsafe_head.number ? c->view.head.number - h->unsafe_head.number : 0;
    c->node.is_checked = true;
    c->checked_since = true;
}

/* Takes the mean of the blocks between two checks, because timestamps have whole seconds. */
static void note_block_time(struct op_node *n, const struct msg_health *h)
{
    uint64_t blocks = h->unsafe_head.number - n->health.unsafe_head.number;
    uint64_t seconds = h->unsafe_timestamp - n->health.unsafe_timestamp;
    if (n->health.unsafe_timestamp != 0 && h->unsafe_head.number > n->health.unsafe_head.number &&
        h->unsafe_timestamp > n->health.unsafe_timestamp && seconds < 3600)
        n->block_time_ms = seconds * 1000 / blocks;
}

/* Whether a head is lower than before, or another block of the same height. Number 0: the head is not known. */
static bool went_back(struct block_id *high, const struct block_id *now)
{
    bool back = high->number != 0 && now->number <= high->number && !block_id_equal(now, high);
    if (now->number == 0)
        return false;
    *high = *now;
    return back;
}

/* Ends the permit if op-node may have been restarted, and suspends it if a head went back. */
static void check_permit(struct conductor *c, const struct msg_health *h)
{
    bool node_back = went_back(&c->node.high, &h->unsafe_head);
    bool el_back = h->is_full_check && went_back(&c->node.el_high, &h->el_head);
    bool was_unreachable = c->node.was_unreachable;
    c->node.was_unreachable = !h->node_reachable;
    if (!h->node_reachable)
        return;
    /* An op-node that this supervisor does not manage may have been restarted meanwhile. */
    if (was_unreachable && !conductor_manages_node(c))
        permit_on_event(c, PERMIT_ENDED, "");
    if (node_back)
        permit_on_event(c, PERMIT_WENT_BACK, "its unsafe head went back");
    if (el_back) {
        permit_on_event(c, PERMIT_WENT_BACK, "the execution client's head went back");
        c->permit.withheld_until_ns = c->now_ns + HEAD_LOST_NS;
    } else if (h->is_full_check && c->lead.last.head_valid && h->el_head.number >= c->lead.last.head.number) {
        c->permit.withheld_until_ns = 0;
    }
}

/* What --l1.rpc shows does not depend on op-node. */
static void note_endpoint(struct chain_facts *known, const struct chain_facts *news)
{
    known->endpoint_state = news->endpoint_state;
    known->endpoint_id = news->endpoint_id;
    known->endpoint = news->endpoint;
}

void op_node_on_health(struct conductor *c, const struct msg_health *h)
{
    struct op_node *n = &c->node;
    uint64_t left_before = n->health.left_count;
    note_endpoint(&n->health.facts, &h->facts);
    if (c->opts->raft_witness || h->checked_mono_ns == 0) /* then healthd has not looked at op-node yet */
        return;
    /* The report may be about a managed op-node that has exited. */
    if (conductor_manages_node(c) && (c->sequencer.state == SEQUENCER_DOWN || h->node_incarnation != n->incarnation))
        return;
    note_block_time(n, h);
    readiness_watch_old_head(c, h);
    if (h->unsafe_head.number > n->health.unsafe_head.number)
        n->moved_ns = c->now_ns;
    const struct chain_facts known = n->health.facts;
    n->health = *h;
    if (h->is_identified == 0) { /* until healthd has asked again */
        n->health.facts.chain = known.chain;
        n->health.facts.node_id = known.node_id;
    }
    n->health.text[TEXT_SIZE - 1] = '\0';
    if (h->is_full_check)
        note_verdict(c, &n->health);
    /* During a start, only its own result counts: this check may have been made before it. */
    if (c->sequencer.work != WORK_START)
        work_learn(c, sequencer_read(h->sequencer_active));
    rival_look_at_node(c);
    check_permit(c, h);
    if (h->left_count > left_before)
        place_note_back(&c->place, h, c->now_ns);
}

void op_node_tell_healthd(struct conductor *c)
{
    const struct msg_node_event body = {.up = c->sequencer.state != SEQUENCER_DOWN,
                                        .node_incarnation = c->node.incarnation};
    if (conductor_manages_node(c))
        (void)conductor_send(c, ROLE_HEALTHD, MSG_NODE_EVENT, 0, &body, -1);
}

void op_node_on_process(struct conductor *c, bool up, uint32_t incarnation)
{
    c->node.incarnation = incarnation;
    c->node.is_checked = false;
    /* A new op-node does not sequence, but this counts only after op-node has confirmed it. */
    work_learn(c, up ? NEWS_NODE_UP : NEWS_NODE_DOWN);
    c->node.high = c->node.el_high = (struct block_id){0};
    c->permit.withheld_until_ns = 0;
    c->start.not_before_ns = 0;
    op_node_tell_healthd(c);
    if (!up)
        work_on_event(c, EVENT_NODE_DOWN);
}
