/* One round of calls: how each answer is read, for every check that can be configured. */
#include "fake_node.h"

#include "healthd/checks/monitor_round.h"
#include "shared/base/clock.h"
#include "tests/outbound_loop.h"

#include <curl/curl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define TIMEOUT_MS 10000

struct bench {
    struct fake_node *node;
    struct outbound *http;
    struct config_healthd config;
    bool done;
    enum round_kind kind;
    struct round_facts facts;
};

static int bench_open(void **state)
{
    struct bench *b = calloc(1, sizeof *b);
    assert_non_null(b);
    b->node = fake_node_new(100);
    b->http = test_outbound_new(NULL);
    assert_non_null(b->http);
    fake_node_url(b->node, b->config.node_rpc, sizeof b->config.node_rpc);
    fake_node_url(b->node, b->config.execution_rpc, sizeof b->config.execution_rpc);
    b->config.boost_timeout_ms = TIMEOUT_MS;
    *state = b;
    return 0;
}

static int bench_close(void **state)
{
    struct bench *b = *state;
    test_outbound_free(b->http);
    fake_node_free(b->node);
    free(b);
    return 0;
}

static void on_done(void *ctx, enum round_kind kind, const struct round_facts *facts)
{
    struct bench *b = ctx;
    assert_false(b->done);
    b->done = true;
    b->kind = kind;
    b->facts = *facts;
}

static const struct round_facts *run_round_within(struct bench *b, enum round_kind kind, uint64_t timeout_ms)
{
    uint64_t limit_ns = clock_mono_ns() + UINT64_C(2000000) * TIMEOUT_MS;
    b->done = false;
    struct round *r = round_start(b->http, &b->config, kind, timeout_ms, on_done, b);
    assert_non_null(r);
    if (kind == ROUND_FULL || kind == ROUND_LIGHT)
        round_ask_sequencer(r, timeout_ms);
    while (!b->done && clock_mono_ns() < limit_ns)
        test_loop_step(20);
    assert_true(b->done);
    assert_int_equal(b->kind, kind);
    return &b->facts;
}

static const struct round_facts *run_round(struct bench *b, enum round_kind kind)
{
    return run_round_within(b, kind, TIMEOUT_MS);
}

static void test_each_kind_asks_only_what_it_needs(void **state)
{
    struct bench *b = *state;
    const struct round_facts *f = run_round(b, ROUND_PROBE);
    assert_true(f->check.sync.ok);
    assert_int_equal(f->status.unsafe_head.number, 100);
    assert_int_equal(f->active, NODE_DONT_KNOW);
    assert_int_equal(fake_node_calls(b->node, FAKE_ACTIVE), 0);
    f = run_round(b, ROUND_LIGHT);
    assert_int_equal(f->active, NODE_NO);
    assert_int_equal(f->enabled, NODE_DONT_KNOW);
    assert_int_equal(fake_node_calls(b->node, FAKE_PEERS), 0);
    f = run_round(b, ROUND_FULL);
    assert_int_equal(f->enabled, NODE_YES);
    assert_true(f->check.peers.ok);
    assert_int_equal(f->check.peer_count, 5);
    assert_int_equal(f->el_syncing, NODE_NO);
    assert_int_equal(f->el_head.number, 100);
    /* Not configured. */
    assert_int_equal(fake_node_calls(b->node, FAKE_EL_PEERS), 0);
    assert_int_equal(fake_node_calls(b->node, FAKE_SUPERVISOR), 0);
}

static void test_optional_calls(void **state)
{
    struct bench *b = *state;
    b->config.el_p2p_enabled = 1;
    fake_node_url(b->node, b->config.supervisor_rpc, sizeof b->config.supervisor_rpc);
    const struct round_facts *f = run_round(b, ROUND_FULL);
    assert_true(f->check.el_peers.ok);
    assert_int_equal(f->check.el_peer_count, 5);
    assert_true(f->check.supervisor.ok);
    b->config.el_p2p_api = EL_P2P_ADMIN;
    fake_node_set_mode(b->node, FAKE_SUPERVISOR, FAKE_ERROR, "not ready");
    f = run_round(b, ROUND_FULL);
    assert_true(f->check.el_peers.ok);
    assert_int_equal(f->check.el_peer_count, 3);
    assert_false(f->check.supervisor.ok);
    assert_string_equal(f->check.supervisor.text, "not ready");
}

struct answer_case {
    enum fake_method method;
    const char *result; /* NULL: no such method */
    enum node_tristate active, enabled, syncing;
    bool sync_ok, peers_ok;
};

static void test_odd_answers(void **state)
{
    static const struct answer_case cases[] = {
        {FAKE_ENABLED, NULL, NODE_NO, NODE_YES, NODE_NO, true, true},
        {FAKE_ENABLED, "false", NODE_NO, NODE_NO, NODE_NO, true, true},
        {FAKE_ENABLED, "7", NODE_NO, NODE_DONT_KNOW, NODE_NO, true, true},
        {FAKE_ACTIVE, "true", NODE_YES, NODE_YES, NODE_NO, true, true},
        {FAKE_ACTIVE, "null", NODE_DONT_KNOW, NODE_YES, NODE_NO, true, true},
        {FAKE_ACTIVE, NULL, NODE_DONT_KNOW, NODE_YES, NODE_NO, true, true},
        {FAKE_SYNCING, "{\"currentBlock\":\"0x1\"}", NODE_NO, NODE_YES, NODE_YES, true, true},
        {FAKE_SYNCING, "{\"currentBlock\":\"0x63\",\"highestBlock\":\"0x64\"}", NODE_NO, NODE_YES, NODE_YES, true,
         true},
        {FAKE_SYNCING, "{\"currentBlock\":\"0x64\",\"highestBlock\":\"0x64\"}", NODE_NO, NODE_YES, NODE_NO, true, true},
        {FAKE_SYNCING, NULL, NODE_NO, NODE_YES, NODE_DONT_KNOW, true, true},
        {FAKE_PEERS, "{}", NODE_NO, NODE_YES, NODE_NO, true, false},
        {FAKE_PEERS, "{\"connected\":-1}", NODE_NO, NODE_YES, NODE_NO, true, false},
        {FAKE_PEERS, NULL, NODE_NO, NODE_YES, NODE_NO, true, false},
        {FAKE_SYNC, "null", NODE_NO, NODE_YES, NODE_NO, false, true},
        {FAKE_SYNC, "{\"unsafe_l2\":{\"number\":1,\"timestamp\":2,\"hash\":\"0x12\"},\"safe_l2\":{}}", NODE_NO,
         NODE_YES, NODE_NO, false, true},
        {FAKE_BLOCK, "null", NODE_NO, NODE_YES, NODE_NO, true, true},
    };
    struct bench *b = *state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct answer_case *c = &cases[i];
        fake_node_set_mode(b->node, c->method, c->result != NULL ? FAKE_RESULT : FAKE_UNKNOWN, c->result);
        const struct round_facts *f = run_round(b, ROUND_FULL);
        if (f->active != c->active || f->enabled != c->enabled || f->el_syncing != c->syncing ||
            f->check.sync.ok != c->sync_ok || f->check.peers.ok != c->peers_ok)
            fail_msg("case %zu: active %d enabled %d syncing %d sync %d peers %d", i, f->active, f->enabled,
                     f->el_syncing, f->check.sync.ok, f->check.peers.ok);
        assert_int_equal(f->check.sync.text[0] == '\0', f->check.sync.ok);
        assert_int_equal(f->check.peers.text[0] == '\0', f->check.peers.ok);
        fake_node_set_mode(b->node, c->method, FAKE_NORMAL, NULL);
    }
}

/* eth_syncing answers an object with zeros on a new chain, and in reth also while it gets the blocks of an old one. */
static void test_syncing_at_block_0(void **state)
{
    static const char zeros[] = "{\"currentBlock\":\"0x0\",\"highestBlock\":\"0x0\"}";
    struct bench *b = *state;
    struct block_id first = fake_block(0);
    char genesis[128];
    snprintf(genesis, sizeof genesis, "{\"number\":\"0x0\",\"hash\":\"0x%064d\"}", 1);
    fake_node_set_mode(b->node, FAKE_SYNCING, FAKE_RESULT, zeros);
    fake_node_set_mode(b->node, FAKE_BLOCK, FAKE_RESULT, genesis);
    assert_int_equal(run_round(b, ROUND_FULL)->el_syncing, NODE_YES); /* op-node's head is block 100 */
    /* The execution client has the head that op-node had before, so the round's own status may just be newer. */
    b->done = false;
    round_note_earlier_head(round_start(b->http, &b->config, ROUND_FULL, TIMEOUT_MS, on_done, b), 0);
    while (!b->done)
        test_loop_step(5);
    assert_int_equal(b->facts.el_syncing, NODE_NO);
    fake_node_set_head(b->node, &first);
    assert_int_equal(run_round(b, ROUND_FULL)->el_syncing, NODE_NO);
}

struct boost_case {
    int status;
    const char *body;
    enum boost_state plain, next;
};

static void test_rollup_boost(void **state)
{
    static const struct boost_case cases[] = {
        {200, "{\"version\":\"1\",\"rollup_boost_health\":\"Healthy\"}", BOOST_HEALTHY, BOOST_HEALTHY},
        {200, "{\"rollup_boost_health\":\"PartialContent\"}", BOOST_HEALTHY, BOOST_PARTIAL},
        {200, "{\"rollup_boost_health\":\"ServiceUnavailable\"}", BOOST_HEALTHY, BOOST_UNHEALTHY},
        {200, "{\"rollup_boost_health\":\"Odd\"}", BOOST_HEALTHY, BOOST_UNREACHABLE},
        {200, "no JSON", BOOST_HEALTHY, BOOST_UNREACHABLE},
        {206, "{\"rollup_boost_health\":\"Healthy\"}", BOOST_PARTIAL, BOOST_UNREACHABLE},
        {503, "", BOOST_UNHEALTHY, BOOST_UNREACHABLE},
        {404, "", BOOST_UNREACHABLE, BOOST_UNREACHABLE},
    };
    struct bench *b = *state;
    fake_node_url(b->node, b->config.boost_next_url, sizeof b->config.boost_next_url);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        fake_node_set_get(b->node, cases[i].status, cases[i].body);
        b->config.boost_enabled = 1;
        b->config.boost_next_enabled = 0;
        if (run_round(b, ROUND_FULL)->check.boost != cases[i].plain)
            fail_msg("case %zu: %d", i, b->facts.check.boost);
        b->config.boost_enabled = 0;
        b->config.boost_next_enabled = 1;
        if (run_round(b, ROUND_FULL)->check.boost != cases[i].next)
            fail_msg("case %zu, next: %d", i, b->facts.check.boost);
    }
}

static void test_a_cancelled_round_calls_nobody(void **state)
{
    struct bench *b = *state;
    fake_node_set_mode(b->node, FAKE_PEERS, FAKE_HANGS, NULL);
    struct round *r = round_start(b->http, &b->config, ROUND_FULL, TIMEOUT_MS, on_done, b);
    for (int i = 0; i < 10; i++)
        test_loop_step(10);
    round_cancel(r);
    for (int i = 0; i < 3; i++)
        test_loop_step(10);
    assert_false(b->done);
}

/* An op-node that answers anything, or may still answer, is not dead. */
static void test_an_exit_is_distinguished_from_a_hang(void **state)
{
    static const enum fake_mode modes[] = {FAKE_NORMAL, FAKE_HANGS, FAKE_HTTP_500, FAKE_GARBAGE, FAKE_UNKNOWN};
    static const enum fake_method methods[] = {FAKE_SYNC, FAKE_ACTIVE, FAKE_ENABLED, FAKE_PEERS};
    struct bench *b = *state;
    for (size_t i = 0; i < sizeof modes / sizeof modes[0]; i++) {
        for (size_t k = 0; k < sizeof methods / sizeof methods[0]; k++)
            fake_node_set_mode(b->node, methods[k], modes[i], NULL);
        const struct round_facts *f = run_round_within(b, ROUND_FULL, modes[i] == FAKE_HANGS ? 200 : TIMEOUT_MS);
        assert_int_equal(f->check.sync.ok, modes[i] == FAKE_NORMAL);
        assert_int_equal(f->node_gone, 0);
    }
    fake_node_free(b->node);
    b->node = NULL;
    assert_int_equal(run_round(b, ROUND_FULL)->node_gone, 4);
}

static void count_loss(void *ctx)
{
    ++*(unsigned *)ctx;
}

/* Lost connections are reported when they end, but not while a call is under way: that call fails. */
static void test_lost_connections_are_reported(void **state)
{
    struct bench *b = *state;
    unsigned losses = 0;
    outbound_watch(b->http, count_loss, &losses);
    (void)run_round(b, ROUND_FULL);
    for (int i = 0; i < 3; i++)
        test_loop_step(10);
    assert_int_equal(losses, 0);
    fake_node_free(b->node);
    b->node = NULL;
    for (int i = 0; i < 20; i++)
        test_loop_step(10);
    assert_true(losses >= 1 && losses <= 8); /* the fake closes one after the other */
    unsigned told = losses;
    for (int i = 0; i < 5; i++)
        test_loop_step(10);
    assert_int_equal(losses, told);

    b->node = fake_node_new(100);
    fake_node_url(b->node, b->config.node_rpc, sizeof b->config.node_rpc);
    fake_node_url(b->node, b->config.execution_rpc, sizeof b->config.execution_rpc);
    fake_node_set_mode(b->node, FAKE_SYNC, FAKE_HANGS, NULL);
    assert_non_null(round_start(b->http, &b->config, ROUND_PROBE, TIMEOUT_MS, on_done, b));
    b->done = false;
    for (int i = 0; i < 10; i++)
        test_loop_step(10);
    fake_node_free(b->node);
    b->node = NULL;
    for (int i = 0; i < 200 && !b->done; i++)
        test_loop_step(10);
    assert_true(b->done && !b->facts.check.sync.ok);
    assert_int_equal(losses, told);
}

#define ROUND_TEST(f) cmocka_unit_test_setup_teardown(f, bench_open, bench_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ROUND_TEST(test_each_kind_asks_only_what_it_needs),
        ROUND_TEST(test_optional_calls),
        ROUND_TEST(test_odd_answers),
        ROUND_TEST(test_syncing_at_block_0),
        ROUND_TEST(test_rollup_boost),
        ROUND_TEST(test_a_cancelled_round_calls_nobody),
        ROUND_TEST(test_an_exit_is_distinguished_from_a_hang),
        ROUND_TEST(test_lost_connections_are_reported),
    };
    curl_global_init(CURL_GLOBAL_DEFAULT);
    int failed = cmocka_run_group_tests_name("a round of calls", tests, NULL, NULL);
    curl_global_cleanup();
    return failed;
}
