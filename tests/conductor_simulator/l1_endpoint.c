/* The JSON-RPC behind --l1.rpc. */
#include "tests/conductor_simulator/answers.h"

/* Another network is far ahead, so its head must not count as the highest. */
#define OTHER_NETWORK_AHEAD 1000

static void answer_l1_block(struct host *h, uint64_t id, uint64_t number)
{
    struct world *w = h->world;
    bool is_right = h->endpoint.network == NETWORK_RIGHT;
    uint32_t head = l1_source_head(w, h->endpoint.source);
    uint64_t highest = w->l1.blocks[head].number + (is_right ? 0 : OTHER_NETWORK_AHEAD);
    if (number == NEVER)
        number = highest;
    if (number > highest) {
        health_answer(w, id, "\"result\":null");
        return;
    }
    struct block_ref b = is_right ? ref_of_l1(w, l1_at(w, head, number)) : ref_of_elsewhere(number, world_true_ms(w));
    answer_block(w, id, &b);
}

void endpoint_request(struct host *h, uint64_t id, const char *body)
{
    struct world *w = h->world;
    const char *method = request_method(body);
    if (h->endpoint.silent_until_ms > w->now_ms) {
        if (dice_chance(&w->dice, 50))
            answer_error(w, id, "rate limit exceeded");
    } else if (request_is(method, "eth_chainId")) {
        answer_quantity(w, id, h->endpoint.network == NETWORK_OTHER ? 1 : L1_CHAIN_ID);
    } else if (request_is(method, "eth_getBlockByNumber")) {
        answer_l1_block(h, id, request_number(body));
    } else if (request_is(method, "eth_getBalance")) {
        answer_quantity(w, id, UINT64_MAX);
    } else {
        world_fail(w, "L1 is asked what it does not know: %s", body);
    }
}
