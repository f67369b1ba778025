/* Whether the op-node of "a" is its own, and follows this chain. "b" and "c" are the other members. */
#include "shared/base/time_limits.h"
#include "supervisor/conductor/observe/op_node_owner.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define NEVER UINT64_MAX

static void test_the_table(void **state)
{
    static const struct {
        const char *what, *leader;
        uint64_t chain, own_chain, b_chain; /* 0: not known */
        uint64_t own_id, b_id, b_age_ms;
        enum ready_reason reason;
        bool may_command;
    } rows[] = {
        {"all is well", "b", 10, 10, 10, 1, 2, 0, READY_OK, true},
        {"foreign", "b", 10, 11, 10, 1, 2, 0, READY_OTHER_CHAIN, false},
        {"foreign, and leads", "a", 10, 11, 10, 1, 2, 0, READY_OTHER_CHAIN, false},
        {"foreign, without a leader", "", 10, 11, 10, 1, 2, 0, READY_OTHER_CHAIN, false},
        {"does not say its chain", "b", 10, 0, 10, 1, 2, 0, READY_OK, true},
        {"the leader's is foreign", "b", 10, 10, 11, 1, 2, 0, READY_OK, true},
        {"differs from the leader's, and nobody knows more", "b", 0, 11, 10, 1, 2, 0, READY_OK, false},
        {"differs from a follower's, and the leader has none", "c", 0, 11, 10, 1, 2, 0, READY_OK, false},
        {"the leader's", "b", 10, 10, 10, 1, 1, 0, READY_SHARED_NODE, false},
        {"shared, and leads", "a", 10, 10, 10, 1, 1, 0, READY_OK, true},
        {"shared with a follower", "c", 10, 10, 10, 1, 1, 0, READY_SHARED_NODE, true},
        {"was another's long ago", "b", 10, 10, 10, 1, 1, LIMIT_REPORT_AGE_MS, READY_OK, true},
        {"neither says who it is", "b", 10, 10, 10, 0, 0, 0, READY_OK, true},
        {"may be that of a leader that has not reported", "b", 10, 10, 0, 1, 0, NEVER, READY_OK, false},
        {"a follower has not reported", "c", 10, 10, 0, 1, 0, NEVER, READY_OK, true},
    };
    static struct page_consensus page = {.server_count = 3, .servers = {{.id = "a"}, {.id = "b"}, {.id = "c"}}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct chain_facts own = {.chain.l2_id = rows[i].own_chain, .node_id = rows[i].own_id};
        page.chain.l2_id = rows[i].chain;
        page.servers[0].report.facts = own;
        page.servers[1].report.facts = (struct chain_facts){.chain.l2_id = rows[i].b_chain, .node_id = rows[i].b_id};
        page.servers[1].report_age_ms = rows[i].b_age_ms;
        struct ownership o = op_node_owner_find(&own, &page, "a", rows[i].leader);
        if (o.reason != rows[i].reason || o.may_command != rows[i].may_command)
            fail_msg("%s: reason %d, may command %d", rows[i].what, (int)o.reason, o.may_command);
    }
}

/* The leader is a witness, so no report names a chain. */
static void test_a_follower_waits_for_its_own_log(void **state)
{
    static struct page_consensus page = {.server_count = 2, .servers = {{.id = "a"}, {.id = "b"}}, .last_index = 9};
    const struct chain_facts own = {.chain.l2_id = 11, .node_id = 1};
    (void)state;
    assert_false(op_node_owner_find(&own, &page, "a", "b").may_command);
    assert_true(op_node_owner_find(&own, &page, "a", "").may_command); /* that could take for ever */
    page.applied_index = 9;
    assert_true(op_node_owner_find(&own, &page, "a", "b").may_command);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_table),
                                       cmocka_unit_test(test_a_follower_waits_for_its_own_log)};
    return cmocka_run_group_tests_name("op-node's owner", tests, NULL, NULL);
}
