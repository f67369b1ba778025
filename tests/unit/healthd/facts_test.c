/* The facts that the whole of healthd reports for consensus. One fake server is op-node, its client and L1. */
#include "fake_node.h"

#include "healthd/healthd.h"
#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/clients/client_kinds.h"
#include "tests/outbound_loop.h"

#include <curl/curl.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define MS UINT64_C(1000000)
#define HASH "\"0x0707070707070707070707070707070707070707070707070707070707070707\""
#define GENESIS "\"genesis\":{\"l2\":{\"number\":0,\"hash\":" HASH "}}"

static struct {
    struct fake_node *node;
    struct outbound *http;
    struct config_healthd config;
    struct healthd *healthd;
    struct msg_health health;
    struct msg_node_result result;
    unsigned full_checks, results;
} b;

#define RUN_UNTIL(condition)                                                                                           \
    for (uint64_t limit_ns = clock_mono_ns() + 20000 * MS; !(condition);)                                              \
    turn(limit_ns)

static void turn(uint64_t limit_ns)
{
    assert_true(clock_mono_ns() < limit_ns);
    (void)healthd_tick(b.healthd, clock_mono_ns());
    test_loop_step(5);
}

static void on_send(void *ctx, enum msg_type type, uint64_t request_id, const void *body)
{
    (void)ctx, (void)request_id;
    b.results += type == MSG_NODE_RESULT;
    if (type == MSG_NODE_RESULT)
        b.result = *(const struct msg_node_result *)body;
    if (type != MSG_HEALTH)
        return;
    b.health = *(const struct msg_health *)body;
    b.full_checks += b.health.is_full_check;
}

static void on_publish(void *ctx, const struct page_health *page)
{
    (void)ctx, (void)page;
}

static void start(void)
{
    healthd_free(b.healthd);
    b.healthd = healthd_new(b.http, &b.config, &(struct healthd_output){.send = on_send, .publish = on_publish});
    assert_non_null(b.healthd);
}

static int setup(void **state)
{
    (void)state;
    memset(&b, 0, sizeof b);
    log_set_level(LOG_LEVEL_COUNT);
    b.node = fake_node_new(100);
    b.http = test_outbound_new(NULL);
    b.config.interval_ms = b.config.unsafe_interval_ms = 60000;
    fake_node_url(b.node, b.config.node_rpc, sizeof b.config.node_rpc);
    fake_node_url(b.node, b.config.execution_rpc, sizeof b.config.execution_rpc);
    start();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    healthd_free(b.healthd);
    test_outbound_free(b.http);
    fake_node_free(b.node);
    return 0;
}

static void check(void)
{
    const unsigned before = b.full_checks;
    healthd_handle_message(b.healthd, MSG_NODE_CMD, 0, &(struct msg_node_cmd){.verb = NODE_CMD_CHECK}, -1);
    RUN_UNTIL(b.full_checks > before);
}

static void check_after_silence(void)
{
    fake_node_set_mode(b.node, FAKE_SYNC, FAKE_HTTP_500, NULL);
    check();
    fake_node_set_mode(b.node, FAKE_SYNC, FAKE_NORMAL, NULL);
    check();
}

static void test_who_op_node_is(void **state)
{
    const struct chain_facts *facts = &b.health.facts;
    (void)state;
    fake_node_set_mode(b.node, FAKE_ROLLUP_CONFIG, FAKE_RESULT, "{\"l1_chain_id\":1,\"l2_chain_id\":10," GENESIS "}");
    fake_node_set_mode(b.node, FAKE_SELF, FAKE_RESULT, "{\"peerID\":\"16Uiu2a\"}");
    check();
    check();
    assert_true(facts->chain.l1_id == 1 && facts->chain.l2_id == 10 && facts->chain.genesis[HASH_SIZE - 1] == 7);
    assert_int_equal(fake_node_calls(b.node, FAKE_SELF), 1);
    const uint64_t id = facts->node_id;
    /* After a silence, another process may answer. */
    fake_node_set_mode(b.node, FAKE_SELF, FAKE_RESULT, "{\"peerID\":\"16Uiu2b\"}");
    check_after_silence();
    assert_true(id != 0 && facts->node_id != 0 && facts->node_id != id);
}

static void test_the_same_op_node_keeps_its_chain_after_an_error(void **state)
{
    (void)state;
    fake_node_set_mode(b.node, FAKE_ROLLUP_CONFIG, FAKE_RESULT, "{\"l1_chain_id\":1,\"l2_chain_id\":10," GENESIS "}");
    fake_node_set_mode(b.node, FAKE_SELF, FAKE_RESULT, "{\"peerID\":\"16Uiu2a\"}");
    check();
    fake_node_set_mode(b.node, FAKE_ROLLUP_CONFIG, FAKE_ERROR, "out of order");
    check_after_silence();
    assert_int_equal(b.health.facts.chain.l2_id, 10);
    fake_node_set_mode(b.node, FAKE_SELF, FAKE_RESULT, "{\"peerID\":\"16Uiu2b\"}");
    check_after_silence();
    assert_int_equal(b.health.facts.chain.l2_id, 0);
}

static void run_command(enum node_verb verb, const struct chain_id *chain)
{
    const unsigned results = b.results;
    const struct msg_node_cmd cmd = {.verb = verb, .deadline_mono_ns = clock_mono_ns() + 10000 * MS, .chain = *chain};
    healthd_handle_message(b.healthd, MSG_NODE_CMD, 1, &cmd, -1);
    RUN_UNTIL(b.results > results);
}

static void test_an_op_node_of_another_chain_gets_no_command(void **state)
{
    (void)state;
    fake_node_set_mode(b.node, FAKE_ROLLUP_CONFIG, FAKE_RESULT, "{\"l1_chain_id\":1,\"l2_chain_id\":10," GENESIS "}");
    check();
    const struct chain_id own = b.health.facts.chain;
    run_command(NODE_CMD_TAKEOVER, &own);
    assert_true(healthd_may_be_active(b.healthd));

    fake_node_set_mode(b.node, FAKE_ROLLUP_CONFIG, FAKE_RESULT, "{\"l1_chain_id\":1,\"l2_chain_id\":11," GENESIS "}");
    check_after_silence();
    assert_false(healthd_may_be_active(b.healthd)); /* If the supervisor exits, healthd stops nothing. */
    run_command(NODE_CMD_STOP, &own);
    assert_int_equal(b.result.rc, NODE_REFUSED);
    assert_int_equal(fake_node_calls(b.node, FAKE_STOP), 0);
    run_command(NODE_CMD_STOP, &b.health.facts.chain);
    assert_int_equal(fake_node_calls(b.node, FAKE_STOP), 1);
}

static void test_one_that_does_not_say_is_unknown_and_healthy(void **state)
{
    static const char *const ANSWERS[] = {NULL, "null", "{\"peerID\":\"\",\"l1_chain_id\":1,\"l2_chain_id\":10}",
                                          "{\"peerID\":5,\"l1_chain_id\":1,\"l2_chain_id\":-1," GENESIS "}"};
    (void)state;
    for (size_t i = 0; i < sizeof ANSWERS / sizeof ANSWERS[0]; i++) {
        start();
        fake_node_set_mode(b.node, FAKE_ROLLUP_CONFIG, i == 0 ? FAKE_UNKNOWN : FAKE_RESULT, ANSWERS[i]);
        fake_node_set_mode(b.node, FAKE_SELF, i == 0 ? FAKE_UNKNOWN : FAKE_RESULT, ANSWERS[i]);
        check();
        assert_true(b.health.healthy);
        assert_memory_equal(&b.health.facts, &(struct chain_facts){0}, sizeof b.health.facts);
    }
}

static void test_the_ancestor_is_asked_for_at_once(void **state)
{
    (void)state;
    check();
    healthd_handle_message(b.healthd, MSG_HEALTH_QUERY, 0, &(struct msg_evidence_query){.ancestor_number = 90}, -1);
    RUN_UNTIL(b.health.facts.ancestor.number == 90);
    assert_memory_equal(b.health.facts.ancestor.hash, fake_block(90).hash, HASH_SIZE);
    fake_node_set_branch(b.node, 0, 90);
    check();
    assert_int_equal(b.health.facts.ancestor.number, 0);
}

static void test_a_lower_head_after_a_crash_is_no_rewind(void **state)
{
    struct block_id head = fake_block(95);
    (void)state;
    check();
    fake_node_set_head(b.node, &head);
    check();
    assert_int_equal(b.health.rewind_count, 1);
    fake_node_set_mode(b.node, FAKE_BLOCK, FAKE_RESULT, "{\"number\":\"0x5a\",\"hash\":" HASH "}");
    check();
    head = fake_block(90);
    fake_node_set_head(b.node, &head);
    check();
    assert_int_equal(b.health.unsafe_head.number, 90);
    assert_int_equal(b.health.rewind_count, 1);
}

static void test_a_restart_is_no_rewind(void **state)
{
    const struct block_id head = fake_block(95);
    (void)state;
    check();
    fake_node_set_mode(b.node, FAKE_SYNC, FAKE_HTTP_500, NULL);
    check();
    fake_node_set_head(b.node, &head);
    fake_node_set_mode(b.node, FAKE_SYNC, FAKE_NORMAL, NULL);
    RUN_UNTIL(b.health.unsafe_head.number == 95);
    assert_int_equal(b.health.rewind_count, 0);
}

static void test_a_bad_hash_is_reported_until_blocks_are_discarded(void **state)
{
    const struct msg_node_cmd feed = {.verb = NODE_CMD_FOLLOW,
                                      .head_valid = 1,
                                      .head = fake_block(102),
                                      .deadline_mono_ns = clock_mono_ns() + 20000 * MS,
                                      .record_count = 2};
    int fd = fake_export(101, 102);
    (void)state;
    fake_node_set_mode(b.node, FAKE_POST, FAKE_ERROR, "payload has bad block hash: X, actual block hash is: Y");
    healthd_handle_message(b.healthd, MSG_NODE_CMD, 1, &feed, fd);
    fd_close(&fd);
    RUN_UNTIL(b.results == 1);
    assert_int_equal(b.health.facts.invalid.number, 101);
    healthd_handle_message(b.healthd, MSG_NODE_CMD, 0, &(struct msg_node_cmd){.verb = NODE_CMD_CANCEL}, -1);
    check();
    assert_int_equal(b.health.facts.invalid.number, 0);
    assert_int_equal(b.results, 1);
}

static void test_a_witness_asks_only_l1(void **state)
{
    struct msg_evidence_query query = {.l1_id = 1, .first_origin = 96, .origin_count = 2};
    (void)state;
    fake_hash(96, query.origins[0]);
    fake_hash(97, query.origins[1]);
    fake_node_set_branch(b.node, 97, 0);
    fake_node_url(b.node, b.config.l1_rpc, sizeof b.config.l1_rpc);
    b.config.is_witness = 1;
    start();
    healthd_handle_message(b.healthd, MSG_HEALTH_QUERY, 0, &query, -1);
    RUN_UNTIL(b.health.facts.endpoint_state == L1_ENDPOINT_OK);
    assert_int_equal(b.health.facts.endpoint_id, 1);
    assert_int_equal(b.health.facts.endpoint.replaced.number, 97);
    assert_int_equal(fake_node_calls(b.node, FAKE_SYNC), 0);
}

/* ---- the kind of client, and its faults ---- */

static void start_as(enum client_kind kind)
{
    b.config.node_kind = kind;
    start();
    check();
}

static void test_the_kind_is_detected_unless_a_flag_names_it(void **state)
{
    (void)state;
    start_as(CLIENT_AUTO);
    assert_int_equal(b.health.client.kind, CLIENT_OP_NODE);
    fake_node_set_mode(b.node, FAKE_SELF, FAKE_RESULT, "{\"userAgent\":\"kona\"}");
    start_as(CLIENT_AUTO);
    assert_int_equal(b.health.client.kind, CLIENT_KONA);
    start_as(CLIENT_OP_NODE);
    assert_int_equal(b.health.client.kind, CLIENT_OP_NODE);
}

static void test_a_client_that_cannot_say_its_kind_yet_is_asked_again(void **state)
{
    (void)state;
    fake_node_set_mode(b.node, FAKE_VERSION, FAKE_RESULT, "\"0.1.0\"");
    fake_node_set_mode(b.node, FAKE_SELF, FAKE_NO_REASON, NULL);
    check();
    assert_false(client_has(b.health.client.kind, UINT32_MAX));
    fake_node_set_mode(b.node, FAKE_SELF, FAKE_RESULT, "{\"userAgent\":\"kona\"}");
    check();
    assert_int_equal(b.health.client.kind, CLIENT_KONA);
    /* After a restart it cannot say it again, but it is the same program. */
    fake_node_set_mode(b.node, FAKE_SELF, FAKE_NO_REASON, NULL);
    healthd_handle_message(b.healthd, MSG_NODE_EVENT, 0, &(struct msg_node_event){.up = 1, .node_incarnation = 2}, -1);
    check();
    assert_int_equal(fake_node_calls(b.node, FAKE_SELF), 3);
    assert_int_equal(b.health.client.kind, CLIENT_KONA);
}

static void test_an_omitted_head_is_that_of_the_execution_client(void **state)
{
    (void)state;
    fake_node_set_blank(b.node, true);
    start_as(CLIENT_OP_NODE);
    assert_int_equal(b.health.unsafe_head.number, 0);
    start_as(CLIENT_KONA);
    assert_int_equal(b.health.unsafe_head.number, 100);
    assert_int_equal(b.health.client.needs_from, 0);
}

static void test_a_ping_replaces_the_liveness_round_if_the_status_is_slow(void **state)
{
    (void)state;
    fake_node_set_active(b.node, true);
    fake_node_set_delay(b.node, FAKE_SYNC, 900); /* so the next one may take four times as long */
    start_as(CLIENT_KONA);
    /* A check that hangs keeps the other checks away, so only the liveness rounds call. */
    fake_node_set_mode(b.node, FAKE_SYNC, FAKE_HANGS, NULL);
    const unsigned statuses = fake_node_calls(b.node, FAKE_SYNC), pings = fake_node_calls(b.node, FAKE_VERSION);
    healthd_handle_message(b.healthd, MSG_NODE_CMD, 0, &(struct msg_node_cmd){.verb = NODE_CMD_CHECK}, -1);
    RUN_UNTIL(fake_node_calls(b.node, FAKE_VERSION) >= pings + 4); /* longer than op-node may take */
    assert_int_equal(fake_node_calls(b.node, FAKE_SYNC), statuses + 1);
    assert_true(b.health.node_reachable && b.health.healthy);
    const unsigned full_checks = b.full_checks;
    fake_node_set_mode(b.node, FAKE_VERSION, FAKE_HANGS, NULL);
    RUN_UNTIL(!b.health.node_reachable);
    assert_int_equal(b.full_checks, full_checks); /* the ping round has found that out */
}

static void test_a_wedged_client_is_unhealthy_until_it_answers_a_stop(void **state)
{
    (void)state;
    fake_node_set_mode(b.node, FAKE_STOP, FAKE_HANGS, NULL);
    start_as(CLIENT_BASE);
    assert_int_equal(fake_node_calls(b.node, FAKE_STOP), 0); /* it may not be ours to command */
    const struct msg_node_cmd stop = {
        .verb = NODE_CMD_STOP, .deadline_mono_ns = clock_mono_ns() + 100 * MS, .client_kind = CLIENT_BASE};
    healthd_handle_message(b.healthd, MSG_NODE_CMD, 1, &stop, -1);
    RUN_UNTIL(b.health.reason == HEALTH_WEDGED);
    assert_int_equal(b.health.client.fault, CLIENT_FAULT_WEDGED);
    fake_node_set_mode(b.node, FAKE_STOP, FAKE_NORMAL, NULL);
    RUN_UNTIL(b.health.healthy);
    assert_int_equal(b.health.client.fault, CLIENT_FAULT_NONE);
}

static void test_an_oversized_block_is_a_fault_until_op_node_has_it(void **state)
{
    const struct msg_node_cmd feed = {.verb = NODE_CMD_FOLLOW,
                                      .head_valid = 1,
                                      .head = fake_block(101),
                                      .deadline_mono_ns = clock_mono_ns() + 20000 * MS,
                                      .record_count = 1};
    int fd = fake_export(101, 101);
    (void)state;
    fake_node_set_too_large(b.node, 101);
    healthd_handle_message(b.healthd, MSG_NODE_CMD, 1, &feed, fd);
    fd_close(&fd);
    RUN_UNTIL(b.results == 1);
    assert_int_equal(b.result.rc, NODE_TOO_LARGE);
    check();
    assert_int_equal(b.health.client.fault, CLIENT_FAULT_TOO_LARGE);
    assert_int_equal(b.health.client.block.number, 101);
    fake_node_set_head(b.node, &feed.head);
    RUN_UNTIL(b.health.client.fault == CLIENT_FAULT_NONE);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_who_op_node_is),
        T(test_the_same_op_node_keeps_its_chain_after_an_error),
        T(test_an_op_node_of_another_chain_gets_no_command),
        T(test_one_that_does_not_say_is_unknown_and_healthy),
        T(test_the_ancestor_is_asked_for_at_once),
        T(test_a_lower_head_after_a_crash_is_no_rewind),
        T(test_a_restart_is_no_rewind),
        T(test_a_bad_hash_is_reported_until_blocks_are_discarded),
        T(test_a_witness_asks_only_l1),
        T(test_the_kind_is_detected_unless_a_flag_names_it),
        T(test_a_client_that_cannot_say_its_kind_yet_is_asked_again),
        T(test_an_omitted_head_is_that_of_the_execution_client),
        T(test_a_ping_replaces_the_liveness_round_if_the_status_is_slow),
        T(test_a_wedged_client_is_unhealthy_until_it_answers_a_stop),
        T(test_an_oversized_block_is_a_fault_until_op_node_has_it),
    };
    curl_global_init(CURL_GLOBAL_DEFAULT);
    int failed = cmocka_run_group_tests_name("facts", tests, NULL, NULL);
    curl_global_cleanup();
    return failed;
}
