#include "tests/conductor_simulator/check_orders.h"

#include "consensus/state/proposal.h"
#include "tests/conductor_simulator/world.h"

#include <string.h>

/* After both of these, the leader has had a voter's report and has seen blocks commit since. */
#define NOTICE_MS 2000
#define NOTICE_BLOCKS 5

void check_orders_note_call(struct host *h, enum admin_verb verb)
{
    struct world *w = h->world;
    bool are_all_paused = true;
    if (verb != ADMIN_PAUSE && verb != ADMIN_RESUME)
        return;
    h->orders.is_paused = verb == ADMIN_PAUSE;
    for (const struct host *other = w->hosts; other < w->hosts + w->host_count; other++)
        are_all_paused &= !other->sup.up || other->orders.is_paused;
    w->orders.was_paused |= verb == ADMIN_PAUSE;
    w->orders.was_resumed |= verb == ADMIN_RESUME;
    /* During a halt, the report of an earlier resume may still be on its way to the leader. */
    if (are_all_paused && w->orders.halt == HALT_NONE)
        w->orders.was_resumed = false;
}

static bool is_unpaused_voter(const struct host *h)
{
    return world_is_voter(h) && !h->witness && !h->orders.is_paused && !h->orders.is_drained && !h->sup_page.stopped;
}

void check_orders_look(struct host *h, bool is_network_whole)
{
    const unsigned silencing = FLAW(CONSENSUS) | FLAW(WORKER) | FLAW(LINK);
    if (is_unpaused_voter(h) && is_network_whole && truth_last_ms(h, silencing) <= h->orders.unpaused_ms)
        return;
    h->orders.unpaused_ms = h->world->now_ms;
    h->orders.unpaused_acked_count = h->world->acked_count;
}

void check_orders_block(struct host *h)
{
    if (h->world->orders.halt == HALT_ORDERED)
        world_fail(h->world, "%s commits a block during an ordered halt", h->options.server_id);
}

static void check_halt_by_pauses(struct world *w)
{
    if (!w->orders.was_paused)
        world_fail(w, "the chain is halted by pauses, but nobody was paused");
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (is_unpaused_voter(h) && w->last_acked_ms >= h->orders.unpaused_ms + NOTICE_MS &&
            w->acked_count >= h->orders.unpaused_acked_count + NOTICE_BLOCKS)
            world_fail(w, "the chain is halted by pauses, but %s is not paused", h->options.server_id);
}

static void use_request(struct world *w, const struct order_command *order, const char *what)
{
    if (w->orders.asked[order->verb] == 0)
        world_fail(w, "%s, but nobody asked for that", what);
    w->orders.asked[order->verb]--;
}

/* Replays the verbs instead of reading the resulting state, so that a product that forgets an order is caught. */
void check_orders_applied(struct host *h, uint64_t index, struct entry *e)
{
    struct world *w = h->world;
    struct world_orders *o = &w->orders;
    struct orders logged;
    if (!proposal_read_orders(e, &logged))
        return;
    const struct order_command *order = &logged.last;
    world_log(w, h, "order %u is committed: %s", (unsigned)order->verb, order->text);
    switch (order->verb) {
    case ORDER_VERB_HALT:
        use_request(w, order, "a halt begins");
        o->halt = HALT_ORDERED;
        if (o->withholds)
            w->batchers.order_index = index;
        break;
    case ORDER_VERB_PREPARE_HALT:
        o->halt = HALT_PREPARED;
        break;
    case ORDER_VERB_HALT_BY_PAUSING:
        check_halt_by_pauses(w);
        o->halt = HALT_PAUSED;
        break;
    case ORDER_VERB_END_HALT:
        if (o->halt == HALT_ORDERED || (o->halt == HALT_PAUSED && !o->was_resumed))
            use_request(w, order, "a halt ends");
        o->halt = HALT_NONE;
        break;
    case ORDER_VERB_DRAIN:
    case ORDER_VERB_UNDRAIN:
        use_request(w, order, "a drain begins or ends");
        if (strcmp(order->text, BATCHER_DRAIN_NAME) == 0) {
            w->batchers.is_stopped = order->verb == ORDER_VERB_DRAIN;
            w->batchers.order_index = index;
        }
        for (struct host *named = w->hosts; named < w->hosts + w->host_count; named++)
            if (strcmp(named->options.server_id, order->text) == 0)
                named->orders.is_drained = order->verb == ORDER_VERB_DRAIN;
        break;
    default:
        return;
    }
    w->truth.look_ms = 0;
}
