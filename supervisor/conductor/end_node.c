/* Kills or resets op-node when decide/remedy.h says so. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/err.h"
#include "shared/base/log.h"
#include "supervisor/conductor/decide/remedy.h"

static void kill_node(struct conductor *c, const struct remedy *remedy)
{
    LOG_WARN("Killing op-node to restart it", LOG_S("reason", remedy->why));
    c->io.node_kill(c->io.ctx, remedy->why, remedy->finds_own_head, remedy->kind == REMEDY_DUMP);
    news_learn(c, NEWS_NODE_DOWN); /* the real exit is reported later */
}

static void remedy_trouble(struct conductor *c)
{
    const struct remedy remedy = remedy_for_trouble(&c->facts, &c->remedy_tried);
    const struct client_report *client = &c->facts.node.health.client;
    if (c->remedy_tried.trouble == TROUBLE_NO_HEAD && op_node_is_healthy(&c->facts.node) &&
        !op_node_needs_blocks(&c->facts.node)) /* it has helped */
        c->remedy_tried.trouble = TROUBLE_NONE;
    if (remedy.why == NULL)
        return;
    c->remedy_tried = (struct remedy_tried){client->trouble, client->block, c->facts.now_ns};
    if (remedy.kind != REMEDY_RESET) {
        kill_node(c, &remedy);
        return;
    }
    LOG_WARN("Resetting op-node's derivation pipeline", LOG_S("reason", remedy.why));
    sequencer_reset_node(&c->sequencer);
}

void end_node_on_time(struct conductor *c)
{
    const struct remedy remedy = remedy_for_hang(&c->facts, &c->hang_restarts);
    if (remedy.why == NULL) {
        remedy_trouble(c);
        return;
    }
    c->hang_restarts = remedy_count_hang(c->hang_restarts, c->facts.now_ns);
    kill_node(c, &remedy);
}

static void reply(struct conductor *c, uint64_t request_id, int rc)
{
    (void)conductor_send(c, ROLE_RPCD, MSG_ADMIN_RESULT, request_id, &(struct msg_admin_result){.rc = rc}, -1);
}

void end_node_on_refusal(struct conductor *c, uint64_t request_id)
{
    static const struct remedy remedy = {.why = "a commit failed, and op-node would gossip the uncommitted block"};
    struct endings *e = &c->endings;
    if (e->count == ENDINGS_MAX) {
        reply(c, request_id, OC_EFULL);
        return;
    }
    if (!e->has_process || !remedy_ends_refused(&c->facts)) {
        reply(c, request_id, 0);
        return;
    }
    e->ids[e->count++] = request_id;
    if (e->count == 1)
        kill_node(c, &remedy);
}

void end_node_on_process(struct conductor *c, bool is_up)
{
    for (unsigned i = 0; i < c->endings.count; i++)
        reply(c, c->endings.ids[i], 0);
    c->endings = (struct endings){.has_process = is_up};
}
