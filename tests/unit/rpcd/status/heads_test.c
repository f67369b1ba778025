/* What the heads of op-nodes tell about L1. */
#include "rpcd/status/heads.h"
#include "tests/unit/shared/testing.h"

#include <stdio.h>

static void lags(void **state)
{
    struct msg_health h = {.node_reachable = 1, .unsafe_timestamp = 1000, .safe_timestamp = 400, .l1_timestamp = 990};
    (void)state;
    assert_int_equal(heads_safe_lag_s(&h), 600);
    assert_int_equal(heads_l1_lag_s(&h, 1002), 12);
    assert_int_equal(heads_l1_lag_s(&h, 980), 0);
    h.node_reachable = 0;
    assert_int_equal(heads_safe_lag_s(&h), 0);
    assert_int_equal(heads_l1_lag_s(&h, 1002), 0);
    /* While op-node resets, all its heads are zero. */
    h = (struct msg_health){.node_reachable = 1};
    assert_int_equal(heads_safe_lag_s(&h), 0);
    assert_int_equal(heads_l1_lag_s(&h, 1002), 0);
}

static void forks(void **state)
{
    /* The leader, "a", has safe block 70 and L1 origin 50, both with a hash of 1s. */
    static const struct {
        struct block_id safe_head, unsafe_origin;
        uint64_t leader_age_ms, age_ms;
        bool want;
    } rows[] = {
        {{70, {1}}, {50, {1}}, 0, 0, false},
        {{70, {2}}, {50, {1}}, 0, 0, true},
        {{70, {1}}, {50, {2}}, 0, 0, true},
        {{69, {2}}, {51, {2}}, 0, 0, false},
        {{0}, {0}, 0, 0, false},
        {{70, {2}}, {50, {2}}, 0, 2000, true},
        {{70, {2}}, {50, {2}}, 0, 2001, false},
        {{70, {2}}, {50, {2}}, UINT64_MAX, 0, false},
    };
    static struct page_consensus c;
    (void)state;
    c.server_count = 2;
    snprintf(c.servers[0].id, sizeof c.servers[0].id, "b");
    snprintf(c.servers[1].id, sizeof c.servers[1].id, "a");
    c.servers[1].report.safe_head = (struct block_id){70, {1}};
    c.servers[1].report.unsafe_origin = (struct block_id){50, {1}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        snprintf(c.leader_id, sizeof c.leader_id, "a");
        c.servers[0].report.safe_head = rows[i].safe_head;
        c.servers[0].report.unsafe_origin = rows[i].unsafe_origin;
        c.servers[0].report_age_ms = rows[i].age_ms;
        c.servers[1].report_age_ms = rows[i].leader_age_ms;
        if (heads_are_forked(&c, &c.servers[0]) != rows[i].want)
            fail_msg("row %zu", i);
        assert_false(heads_are_forked(&c, &c.servers[1]));
        c.leader_id[0] = '\0';
        assert_false(heads_are_forked(&c, &c.servers[0]));
    }
}

static void rereading_l1_ends_by_itself(void **state)
{
    static struct page_consensus c = {.marks.safe = 1, .server_count = 2};
    (void)state;
    c.servers[1].report.derivation.current_l1 = 100;
    assert_true(heads_reread_l1(&c, &(struct msg_health){.derived_l1 = 97}, 29999));
    assert_false(heads_reread_l1(&c, &(struct msg_health){.derived_l1 = 97}, 30000));
    assert_false(heads_reread_l1(&c, &(struct msg_health){.derived_l1 = 98}, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(lags), cmocka_unit_test(forks),
                                       cmocka_unit_test(rereading_l1_ends_by_itself)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
