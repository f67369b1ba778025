/* Makes op-node leave blocks that L1 has no place for, and ends all work on blocks that consensus has given up. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/log.h"

#define RESET_TIMEOUT_NS (2000 * MS_NS)
/* op-node begins a reset when it hears of the next L1 block, so only the one after that shows that it has not helped.
 * The pause doubles, because each reset makes derivation begin anew, and that may be op-node's only way out. */
#define RESET_AGAIN_L1_BLOCKS UINT64_C(2)
#define RESET_DOUBLINGS_MAX 6

void leave_on_time(struct conductor *c)
{
    const struct msg_health *h = &c->node.health;
    const struct msg_node_cmd cmd = {
        .verb = NODE_CMD_RESET, .head = h->unsafe_origin, .deadline_mono_ns = c->now_ns + RESET_TIMEOUT_NS};
    if (!decide_course(c).must_reset) {
        c->reset_from_l1 = c->resets = 0;
        return;
    }
    if (h->l1_head.number < c->reset_from_l1 || !block_id_equal(&c->view.placed_head, &h->unsafe_head) ||
        c->sequencer.work != WORK_NONE || c->operators.stopped || !op_node_answers(c) || !op_node_takes_commands(c) ||
        op_node_ownership(c).reason != READY_OK)
        return;
    c->reset_from_l1 = h->l1_head.number + (RESET_AGAIN_L1_BLOCKS << c->resets);
    c->resets += c->resets < RESET_DOUBLINGS_MAX;
    LOG_INFO("op-node is on blocks that L1 has no place for: asking it to reset",
             LOG_U("number", h->unsafe_head.number), LOG_U("origin", h->unsafe_origin.number));
    (void)conductor_send(c, ROLE_HEALTHD, MSG_NODE_CMD, c->next_request_id++, &cmd, -1);
}

void leave_on_rewound(struct conductor *c)
{
    (void)conductor_send(c, ROLE_HEALTHD, MSG_NODE_CMD, 0, &(struct msg_node_cmd){.verb = NODE_CMD_CANCEL}, -1);
    feed_cancel(c);
    readiness_excuse_old_head(c);
    permit_on_event(c, PERMIT_REWOUND, "consensus gave blocks up");
    c->start = (struct retry){0};
    if (!sequencer_is_starting(c->sequencer.work) || c->work.is_on_own_head)
        return;
    if (c->work.is_adoption)
        work_on_event(c, EVENT_CANCEL);
    else /* it would start on the old head */
        work_begin(c, EVENT_WANT_STOP, &(struct work){0});
}
