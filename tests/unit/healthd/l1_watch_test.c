/* What the L1 watch concludes from the answers of --l1.rpc, and how it handles failures. */
#include "l1_bench.h"

#include "healthd/l1/l1_schedule_and_backoff.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void test_linked_heads_need_no_second_request(void **state)
{
    (void)state;
    assert_int_equal(pass(0), 3);
    expect_view(NEWEST, 0);
    assert_memory_equal(l1.view.parent_hash, block(HEAD - 1, 0).hash, HASH_SIZE);
    assert_int_equal(l1.report.head_timestamp, HEAD * 12);
    const unsigned reports = l1.reports;
    assert_int_equal(pass(L1_PERIOD_MAX_MS), 1);
    assert_int_equal(l1.reports, reports);
    l1.head += 2;
    tell_origins(HEAD, 8);
    assert_int_equal(check(), 2); /* the head, and the one that it skipped */
    l1.head++;
    assert_int_equal(check(), 1);
    expect_view(HEAD, 0);
}

static void test_no_confirmation_outlives_a_reorg(void **state)
{
    for (uint64_t head = NEWEST; head < HEAD + 5; head++) {
        for (uint64_t origin = NEWEST; origin <= min_u64(head, HEAD); origin++) {
            (void)setup(state);
            tell_origins(origin, 8);
            (void)pass(0);
            l1.forks_at = origin;
            l1.head = head;
            (void)pass(L1_PERIOD_MAX_MS);
            expect_view(origin - 1, origin);
        }
    }
}

static void test_a_confirmation_from_a_stale_server_is_checked_again(void **state)
{
    for (int has_reorg_sign = 0; has_reorg_sign < 2; has_reorg_sign++) {
        (void)setup(state);
        l1.forks_at = NEWEST;
        l1.serves_old_origins = true;
        (void)pass(0);
        expect_view(NEWEST, 0);
        l1.serves_old_origins = false;
        (void)(has_reorg_sign ? check() : pass(60000 + L1_PERIOD_MAX_MS));
        expect_view(NEWEST - 1, NEWEST);
    }
}

/* ---- reorgs ---- */

static void test_it_finds_the_first_replaced_origin(void **state)
{
    static const uint64_t FORKS[] = {NEWEST, NEWEST - 1, NEWEST - 7, FIRST + 64, FIRST + 63, FIRST + 2, FIRST + 1};
    (void)state;
    for (size_t i = 0; i < COUNT(FORKS); i++) {
        l1.forks_at = FORKS[i];
        assert_in_range(check(), 3, FORKS[i] == NEWEST ? 3 : 10);
        expect_view(FORKS[i] - 1, FORKS[i]);
        assert_int_equal(check(), 3); /* no second bisection */
        expect_view(FORKS[i] - 1, FORKS[i]);
    }
    l1.forks_at = NEWEST + 1; /* L1 returns, and this reorg touches no origin */
    (void)check();
    expect_view(NEWEST, 0);
}

static void test_a_deep_reorg_is_found_in_two_checks(void **state)
{
    static const uint64_t FORKS[] = {6401, 6463, 6464, 9000, FIRST - 1, FIRST};
    for (size_t i = 0; i < COUNT(FORKS); i++) {
        (void)setup(state);
        l1.forks_at = FORKS[i];
        for (int round = 0; round < 2; round++) {
            l1.query.older_count = 0;
            for (uint64_t n = 6400; n < FIRST; n++)
                if (n % ORIGINS_STRIDE == 0 || n / ORIGINS_STRIDE == l1.view.confirmed.number / ORIGINS_STRIDE)
                    l1.query.older[l1.query.older_count++] = block(n, 0);
            assert_in_range(check(), 3, 12);
        }
        expect_view(FORKS[i] - 1, FORKS[i]);
    }
}

/* After a rewind, consensus lists the chain's origins as older ones, and that of op-node's head as the only new one. */
static void test_the_origin_of_discarded_blocks_is_reported_at_any_depth(void **state)
{
    static const uint64_t DEPTHS[] = {1, 2, 7};
    for (size_t i = 0; i < COUNT(DEPTHS); i++) {
        const uint64_t kept = NEWEST - DEPTHS[i];
        (void)setup(state);
        for (uint64_t n = kept - 3; n <= kept; n++)
            l1.query.older[l1.query.older_count++] = block(n, 0);
        tell_origins(NEWEST, 1);
        l1.forks_at = kept + 1;
        (void)check();
        expect_view(kept, NEWEST);

        l1.forks_at = kept; /* A further reorg of the committed chain matters more. */
        (void)check();
        expect_view(kept - 1, kept);

        l1.forks_at = 0;
        (void)check();
        expect_view(NEWEST, 0);
    }
}

static void test_it_asks_again_if_only_the_newest_block_is_missing_for_a_proof(void **state)
{
    (void)state;
    l1.query.l1_number = HEAD + 1;
    suspect_reorg();
    assert_int_equal(pass(0), 3);
    assert_int_equal(pass(L1_PERIOD_MS - 1), 0); /* nothing is lost */
    l1.forks_at = NEWEST;
    assert_int_not_equal(pass(1), 0);
    assert_int_not_equal(pass(L1_AGAIN_MS), 0);
    for (l1.query.l1_number = HEAD; l1.query.l1_number <= HEAD + 2; l1.query.l1_number += 2) {
        (void)check(); /* it has the newest block, or it is stuck */
        assert_int_equal(pass(L1_AGAIN_MS), 0);
    }
}

static void test_another_network_does_not_count(void **state)
{
    (void)state;
    l1.id = 5;
    assert_int_equal(pass(0), 1);
    assert_int_equal(l1.state, L1_ENDPOINT_OTHER_CHAIN);
    assert_int_equal(l1.chain_id, 5);
    l1.id = 1;
    (void)pass(L1_PERIOD_MAX_MS);
    expect_view(NEWEST, 0);
    l1.forks_at = FIRST; /* the right id, but none of the origins */
    const unsigned reports = l1.reports;
    assert_in_range(pass(DAY_MS), 1, 10000);
    assert_int_equal(l1.state, L1_ENDPOINT_OTHER_CHAIN);
    assert_int_equal(l1.reports, reports + 1);
    assert_memory_equal(&l1.view, &(struct l1_view){0}, sizeof l1.view);
    (void)check();
    l1.hangs = true;
    suspect_reorg();
    (void)pass(L1_PAUSE_MS + L1_PERIOD_MS + L1_WATCH_GRACE_MS);
    assert_int_equal(l1.state, L1_ENDPOINT_UNREACHABLE);
}

static void test_a_block_that_it_lacks_is_not_lost(void **state)
{
    (void)state;
    l1.lacks = NEWEST; /* a load balancer takes the request to a server that lags */
    (void)pass(0);
    expect_view(0, 0);
    l1.head = NEWEST - 3;
    assert_int_equal(check(), 1);
    expect_view(NEWEST - 3, 0);
    l1.head = 5;
    assert_int_equal(check(), 1);
    expect_view(0, 0);
}

static void test_without_origins_it_only_reads_the_head(void **state)
{
    (void)state;
    l1_watch_set_query(l1.watch, &(struct msg_evidence_query){0});
    assert_int_equal(pass(0), 2);
    expect_view(0, 0);
}

/* ---- failures ---- */

#define HASH "\"0x0101010101010101010101010101010101010101010101010101010101010101\""

static void test_a_result_expires_if_the_answers_are_useless(void **state)
{
    static const struct {
        struct rpc_answer error;
        const char *block, *id;
        bool hangs;
    } rows[] = {
        {.hangs = true},
        {.error = {.rc = NODE_UNREACHABLE, .http_status = 500, .text = KEY}},
        {.error = {.rc = NODE_UNREACHABLE, .text = "Could not resolve host: " KEY ".invalid"}},
        {.error = {.rc = NODE_REFUSED, .code = -32000, .text = "the key " KEY " is over its quota"}},
        {.block = "null"},
        {.block = "\"" KEY "\""},
        {.block = "{\"number\":\"0x2b78\",\"hash\":" HASH "}"},
        {.block = "{\"number\":\"0x5000\",\"hash\":" HASH ",\"parentHash\":" HASH "}"}, /* always */
        {.block = "{\"number\":\"0xffffffffffffffff\",\"hash\":" HASH ",\"parentHash\":" HASH "}"},
        {.id = "[]"},
    };
    for (size_t i = 0; i < COUNT(rows); i++) {
        (void)setup(state);
        l1.forks_at = NEWEST;
        suspect_reorg();
        (void)pass(0);
        const unsigned lines = l1.lines;
        l1.hangs = rows[i].hangs;
        l1.error = rows[i].error;
        l1.block_result = rows[i].block;
        l1.id_result = rows[i].id;
        (void)pass(L1_PERIOD_MS + L1_WATCH_GRACE_MS - 1);
        expect_view(NEWEST - 1, NEWEST);
        assert_int_equal(l1.chain_id, 1);
        (void)pass(1);
        assert_int_equal(l1.state, L1_ENDPOINT_UNREACHABLE);
        assert_memory_equal(&l1.view, &(struct l1_view){0}, sizeof l1.view);
        assert_int_equal(l1.lines, lines + !l1.hangs);
    }
}

static void test_it_backs_off_and_names_a_quota(void **state)
{
    static const struct {
        long status;
        int code;
        const char *text;
        uint64_t retry_after_ms;
        int64_t quota_code;
        uint64_t first_ms, max_ms, urgent_ms;
    } rows[] = {
        {429, 0, "", 0, 429, 2000, 60000, 6000},
        {429, 0, "", 60000, 429, 60000, 60000, 60000},
        {429, -32029, KEY, UINT64_MAX, -32029, 600000, 600000, 60000},
        {402, 0, "", 0, 402, 2000, 60000, 6000},
        {503, 0, "", 0, 0, 2000, 60000, 6000},
        {503, 0, "", 20000, 0, 20000, 60000, 20000},
        {0, 429, KEY, 0, 429, 2000, 60000, 6000},
        {200, 402, "Payment Required", 0, 402, 2000, 60000, 6000},
        {200, -32005, KEY, 0, -32005, 2000, 60000, 6000},
        {200, -32007, "100/second request limit reached", 0, -32007, 2000, 60000, 6000},
        {200, -32012, "credits limited to 6000/sec", 0, -32012, 2000, 60000, 6000},
        {403, -32016, "Rate limit exceeded", 0, -32016, 2000, 60000, 6000},
        {200, -32000, "header not found", 0, 0, 250, 30000, 1000},
        {401, 0, "", 0, 0, 250, 30000, 1000},
    };
    for (size_t i = 0; i < COUNT(rows); i++) {
        char code[32];
        (void)setup(state);
        l1.error = (struct rpc_answer){.rc = rows[i].status > 200 ? NODE_UNREACHABLE : NODE_REFUSED,
                                       .http_status = rows[i].status,
                                       .code = rows[i].code,
                                       .text = rows[i].text,
                                       .retry_after_ms = rows[i].retry_after_ms};
        assert_int_equal(pass(0), 1);
        assert_int_equal(l1.report.quota_code, rows[i].quota_code);
        assert_int_equal(strstr(l1.line, "quota") != NULL, rows[i].quota_code != 0);
        snprintf(code, sizeof code, "%ld", rows[i].code != 0 ? rows[i].code : rows[i].status);
        assert_non_null(strstr(l1.line, code));
        assert_int_equal(check(), 0);
        assert_int_equal(pass(rows[i].first_ms - L1_PAUSE_MS - 1), 0);
        assert_int_equal(pass(1), 1);
        (void)pass(DAY_MS);
        assert_int_equal(pass(10 * rows[i].max_ms), 10);
        suspect_reorg();
        (void)pass(0);
        assert_int_equal(pass(10 * rows[i].urgent_ms), 10);
        assert_int_equal(l1.lines, 1);
        l1.error.rc = NODE_OK;
        (void)pass(rows[i].urgent_ms);
        expect_view(NEWEST, 0);
        assert_int_equal(l1.report.quota_code, 0);
    }
}

static void test_a_suspected_reorg_gets_one_request_during_a_backoff(void **state)
{
    for (int has_recovered = 0; has_recovered < 2; has_recovered++) {
        (void)setup(state);
        l1.error = (struct rpc_answer){.rc = NODE_UNREACHABLE, .http_status = 429, .text = "", .retry_after_ms = 60000};
        assert_int_equal(pass(1000), 1);
        l1.error.rc = has_recovered ? NODE_OK : NODE_UNREACHABLE;
        l1.forks_at = NEWEST;
        suspect_reorg();
        assert_int_equal(pass(0), has_recovered ? 3 : 1);
        if (has_recovered) {
            expect_view(NEWEST - 1, NEWEST);
            continue;
        }
        for (unsigned i = 0; i < 100; i++) { /* nor does a suspicion that comes and goes get more */
            l1.query.suspects_reorg = i % 2;
            assert_int_equal(check(), 0);
        }
    }
}

static void test_each_new_cause_of_a_failure_is_logged(void **state)
{
    (void)state;
    l1.error = (struct rpc_answer){.rc = NODE_UNREACHABLE, .http_status = 502, .text = ""};
    (void)pass(60000);
    l1.error.http_status = 401;
    (void)pass(120000);
    assert_int_equal(l1.lines, 2);
    assert_non_null(strstr(l1.line, "HTTP status 401"));
}

static void test_only_an_outage_repeats_the_chain_id_request(void **state)
{
    for (uint64_t outage_ms = 0; outage_ms <= 1000; outage_ms += 1000) {
        (void)setup(state);
        (void)pass(0);
        l1.error = (struct rpc_answer){.rc = NODE_UNREACHABLE, .http_status = 502, .text = ""};
        (void)check();
        (void)pass(outage_ms);
        l1.error.rc = NODE_OK;
        l1.id = 5;
        (void)pass(2000);
        assert_int_equal(l1.chain_id, outage_ms > 0 ? 5 : 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_linked_heads_need_no_second_request),
        T(test_no_confirmation_outlives_a_reorg),
        T(test_a_confirmation_from_a_stale_server_is_checked_again),
        T(test_it_finds_the_first_replaced_origin),
        T(test_a_deep_reorg_is_found_in_two_checks),
        T(test_the_origin_of_discarded_blocks_is_reported_at_any_depth),
        T(test_it_asks_again_if_only_the_newest_block_is_missing_for_a_proof),
        T(test_another_network_does_not_count),
        T(test_a_block_that_it_lacks_is_not_lost),
        T(test_without_origins_it_only_reads_the_head),
        T(test_a_result_expires_if_the_answers_are_useless),
        T(test_it_backs_off_and_names_a_quota),
        T(test_a_suspected_reorg_gets_one_request_during_a_backoff),
        T(test_each_new_cause_of_a_failure_is_logged),
        T(test_only_an_outage_repeats_the_chain_id_request),
    };
    return cmocka_run_group_tests_name("L1 watch", tests, NULL, NULL);
}
