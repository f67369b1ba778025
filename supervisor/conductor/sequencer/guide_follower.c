#include "supervisor/conductor/sequencer/guide_follower.h"

#include "supervisor/conductor/conductor_internal.h"

/* What is wrong must be so for this time. Another block of the same height may only be about to be replaced. */
#define FIRST_NS (500 * MS_NS)
/* The pause between two attempts. It doubles while they do not help. */
#define PAUSE_FIRST_NS (4000 * MS_NS)
#define PAUSE_LAST_NS (60000 * MS_NS)
/* If op-node asks for L1's head as often as L1 makes blocks, it misses some of them all the time. */
#define GAP_NS (60000 * MS_NS)
#define EXPORT_TIMEOUT_NS (1000 * MS_NS)
#define COMPARE_TIMEOUT_NS (2000 * MS_NS)

/* To compare, op-node needs only a payload that wakes it up. */
static void request_payload(struct conductor *c)
{
    const struct msg_export body = {
        .above_number = UINT64_MAX, .deadline_mono_ns = c->now_ns + EXPORT_TIMEOUT_NS, .is_local = 1, .with_oldest = 1};
    c->guide.export_id = c->next_request_id++;
    (void)conductor_send(c, ROLE_CONSENSUS, MSG_EXPORT, c->guide.export_id, &body, -1);
}

static bool is_asked(const struct conductor *c)
{
    const struct page_server *leader = conductor_find_member(c, c->lead.last.leader_id);
    return !leadership_is_ours(c) && leader != NULL && leader->record.reason == READY_COMPARING;
}

static bool may_l1_have_reorganised(const struct conductor *c)
{
    const struct msg_health *h = &c->node.health;
    return !leadership_is_ours(c) && (h->l1_breaks != c->guide.l1_breaks ||
                                      (h->l1_gaps != c->guide.l1_gaps && c->now_ns >= c->guide.next_gap_ns));
}

void guide_on_time(struct conductor *c)
{
    struct guide *g = &c->guide;
    const struct msg_health *h = &c->node.health;
    if (c->view.op_node_left == 0 && !is_asked(c) && !may_l1_have_reorganised(c)) {
        g->next_ns = c->now_ns + FIRST_NS;
        g->pause_ns = PAUSE_FIRST_NS;
        return;
    }
    if (c->now_ns < g->next_ns || c->sequencer.work != WORK_NONE || !c->node.is_checked || !op_node_answers(c))
        return;
    g->next_ns = c->now_ns + g->pause_ns;
    g->pause_ns = g->pause_ns < PAUSE_LAST_NS / 2 ? 2 * g->pause_ns : PAUSE_LAST_NS;
    g->l1_breaks = h->l1_breaks;
    g->l1_gaps = h->l1_gaps;
    g->next_gap_ns = c->now_ns + GAP_NS;
    if (h->unsafe_head.number > h->safe_head.number) /* up to its safe head, it has compared them */
        request_payload(c);
}

bool guide_on_export_result(struct conductor *c, const struct chan_msg *msg)
{
    const struct msg_export_result *res = msg->body;
    if (c->guide.export_id == 0 || msg->request_id != c->guide.export_id)
        return false;
    c->guide.export_id = 0;
    const struct msg_node_cmd cmd = {.verb = NODE_CMD_COMPARE,
                                     .deadline_mono_ns = c->now_ns + COMPARE_TIMEOUT_NS,
                                     .record_count = res->record_count};
    (void)conductor_send(c, ROLE_HEALTHD, MSG_NODE_CMD, c->next_request_id++, &cmd, msg->fd);
    return true;
}
