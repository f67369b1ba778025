#include "tests/conductor_simulator/operator_orders.h"

#include <stdio.h>

#define ANSWER_MS 2000
#define GIVE_UP_MS 30000

bool operator_send_order(struct world *w, enum order_verb verb, const struct host *member)
{
    struct host *leader = world_find_leader(w);
    struct msg_order m = {.order.verb = verb, .deadline_mono_ns = (w->now_ms + ANSWER_MS) * UINT64_C(1000000)};
    if (leader == NULL || !leader->rpc.up)
        return false;
    if (verb == ORDER_VERB_DRAIN || verb == ORDER_VERB_UNDRAIN)
        snprintf(m.order.text, sizeof m.order.text, "%s",
                 member != NULL ? member->options.server_id : BATCHER_DRAIN_NAME);
    if (verb == ORDER_VERB_HALT && w->orders.withholds)
        m.withholding = WITHHOLDING_ON;
    world_log(w, leader, "operator: order %d %s", (int)verb, m.order.text);
    truth_note_accident(w);
    w->orders.asked[verb]++;
    w->orders.pending_at = leader;
    w->orders.pending_id = ++leader->next_request_id;
    channel_send(leader, RPC_TO_CONS, MSG_ORDER, w->orders.pending_id, &m, sizeof m, -1);
    return true;
}

void operator_take_order_result(struct host *h, uint64_t request_id, const struct msg_member_result *result)
{
    struct world_orders *o = &h->world->orders;
    if (o->pending_at == h && o->pending_id == request_id && result->rc == 0)
        o->pending_at = NULL;
}

void operator_give_order(struct world *w, enum order_verb verb, const struct host *member)
{
    for (const uint64_t end_ms = w->now_ms + GIVE_UP_MS; w->now_ms < end_ms;) {
        const bool is_sent = operator_send_order(w, verb, member);
        for (const uint64_t again_ms = w->now_ms + ANSWER_MS; w->now_ms < again_ms; run_ms(w, 10))
            if (is_sent && w->orders.pending_at == NULL)
                return;
    }
    world_fail(w, "no leader accepts order %d", (int)verb);
}

void operator_pause_all(struct world *w, const struct host *skipped)
{
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h != skipped)
            supervisor_admin(h, ADMIN_PAUSE, "");
}
