/* What op-node and its execution client answer to health checks, and what --l1.rpc answers. */
#include "healthd/checks/monitor_round.h"
#include "healthd/checks/reorg_evidence.h"
#include "healthd/l1/l1_origin_requests.h"
#include "shared/base/log.h"
#include "shared/clients/client_kinds.h"
#include "tests/fuzz/op_node_http.h"

enum { ROUNDS_MAX = 4, ASKS_L1 = 16, KNOCKS = 32 };

/* The origins 1 to 8. The hash of each is its number in every byte. */
static struct node_facts known;
static struct msg_health health;

static void check_view(const struct l1_view *view)
{
    const uint8_t *confirmed = query_origin_hash(&known.query, view->confirmed.number);
    if (view->confirmed.number != 0 && (confirmed == NULL || memcmp(confirmed, view->confirmed.hash, HASH_SIZE) != 0))
        fail("a block is confirmed that is no origin", view->confirmed.number, 0);
    if (view->replaced.number != 0 && (confirmed == NULL || view->replaced.number != view->confirmed.number + 1 ||
                                       memcmp(view->replaced.hash, view->replacement_hash, HASH_SIZE) == 0))
        fail("an origin is lost without evidence", view->replaced.number, view->confirmed.number);
}

static void on_l1(void *ctx, enum l1_endpoint state, uint64_t chain_id, const struct l1_view *view,
                  const struct endpoint_report *report)
{
    (void)report;
    (void)ctx;
    if (state == L1_ENDPOINT_OK && chain_id != known.query.l1_id)
        fail("another network counts", chain_id, 0);
    check_view(view);
}

static void ask_l1(struct input *in)
{
    struct l1_watch *watch = l1_watch_new(NULL, "http://l1", on_l1, NULL);
    unsigned requests = 0;
    l1_watch_set_query(watch, &known.query);
    (void)l1_watch_tick(watch, 1);
    while (op_node_answer(in))
        if (++requests > 7)
            fail("a check takes too many requests", requests, 0);
    l1_watch_free(watch);
}

static void on_done(void *ctx, enum round_kind kind, const struct round_facts *facts)
{
    struct check_result verdict;
    struct boost_tolerance tolerance = {0};
    struct check_facts check = facts->check;
    (void)kind;
    check.wall_s = facts->status.l1_timestamp; /* so that the input decides how old the blocks are */
    check_evaluate(ctx, &check, &tolerance, &verdict);
    if (strnlen(verdict.text, sizeof verdict.text) == sizeof verdict.text)
        fail("the verdict has no end", verdict.reason, 0);
    if (client_kind_detect(facts->user_agent, facts->version) == CLIENT_AUTO)
        fail("a client that was asked has no kind", 0, 0);
    if (facts->check.sync.ok)
        node_facts_note_status(&known, &facts->status, &health);
    check_view(&health.facts.node_l1);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const enum round_kind KINDS[] = {ROUND_PROBE, ROUND_LIGHT, ROUND_LIVENESS, ROUND_FULL};
    struct input in = {data, data + size};
    const uint8_t how = take_byte(&in);
    struct config_healthd config = {.supervisor_rpc = "http://s",
                                    .safe_enabled = 1,
                                    .unsafe_interval_ms = 1000,
                                    .safe_interval_ms = 1000,
                                    .min_peer_count = 1,
                                    .el_p2p_enabled = 1,
                                    .el_p2p_min_peer_count = 1,
                                    .el_p2p_api = (how & 4) != 0 ? EL_P2P_ADMIN : EL_P2P_NET,
                                    .boost_enabled = 1,
                                    .boost_next_enabled = (how & 8) != 0};
    log_set_level(LOG_LEVEL_COUNT);
    known = (struct node_facts){.query = {.l1_id = 1, .first_origin = 1, .origin_count = 8}};
    health = (struct msg_health){0};
    for (int i = 0; i < 8; i++)
        memset(known.query.origins[i], 1 + i, HASH_SIZE);
    if ((how & ASKS_L1) != 0)
        ask_l1(&in);
    for (unsigned i = 0; i < ROUNDS_MAX && in.at < in.end; i++) {
        struct round *round =
            round_start(NULL, &config, (how & KNOCKS) != 0 ? ROUND_PING : KINDS[how & 3], 1000, on_done, &config);
        if (round == NULL)
            abort();
        if ((how & KNOCKS) == 0)
            round_ask_sequencer(round, 1000);
        round_ask_identity(round, 1000);
        round_ask_ancestor(round, 5);
        while (op_node_answer(&in))
            ;
    }
    return 0;
}
