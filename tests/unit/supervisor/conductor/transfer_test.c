/* A planned transfer happens between two blocks. "a" commits blocks of one second, and "b" is a fully eligible voter.
 */
#include "fixture.h"

#include "shared/base/err.h"
#include "shared/proto/wait_reason.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void test_the_block_ends_then_the_sequencer_stops_then_leadership_moves(void **state)
{
    (void)state;
    fake_admin(f, 9, ADMIN_TRANSFER_TO, "b");
    fake_deliver(f, MSG_LAST_BLOCK_DONE, &(struct msg_last_block){.term = 7}); /* of another term */
    fake_run_ms(f, 1000);
    assert_int_equal(f->page.wait_reason, WAIT_BLOCK_END);
    assert_false(f->page.denies_leadership); /* op-node must still commit */
    end_block();
    assert_true(f->page.denies_leadership);
    const struct fake_sent s = stop_for_transfer();
    assert_false(s.body.transfer.steps_down);
    fake_transfer_result(f, s.request_id, 0);
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc, 0);
    fake_expect_none(f, MSG_LAST_BLOCK); /* the relay stays closed */
    assert_int_equal(f->record.rank_inputs.failures, 0);
}

static void test_the_wait_ends_when_the_block_is_late(void **state)
{
    (void)state;
    fake_run_ms(f, 500);
    fake_admin(f, 9, ADMIN_TRANSFER, "");
    fake_run_ms(f, 1799);
    fake_expect_none(f, MSG_NODE_CMD);
    fake_run_ms(f, 1);
    assert_false(stop_for_transfer().body.transfer.steps_down);
}

static void test_the_wait_ends_although_consensus_never_answers(void **state)
{
    (void)state;
    fake_admin(f, 9, ADMIN_TRANSFER, "");
    build_blocks(2, 1000);
    fake_expect_none(f, MSG_NODE_CMD);
    fake_run_ms(f, 300);
    (void)stop_for_transfer();
}

static void test_the_relay_opens_again_after_a_failed_transfer(void **state)
{
    (void)state;
    fake_admin(f, 9, ADMIN_TRANSFER, "");
    end_block();
    fake_transfer_result(f, stop_for_transfer().request_id, OC_EDEADLINE);
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    assert_false(fake_take(f, MSG_LAST_BLOCK).body.last_block.is_wanted);
    (void)expect_command(NODE_CMD_TAKEOVER);
}

static void test_it_opens_too_for_a_sequencer_that_was_never_stopped(void **state)
{
    (void)state;
    fake_admin(f, 8, ADMIN_PAUSE, "");
    fake_admin(f, 9, ADMIN_TRANSFER, "");
    end_block();
    fake_transfer_result(f, fake_take(f, MSG_TRANSFER).request_id, OC_EDEADLINE);
    assert_false(fake_take(f, MSG_LAST_BLOCK).body.last_block.is_wanted);
}

static void test_a_shutdown_waits_for_the_block(void **state)
{
    (void)state;
    conductor_begin_shutdown(f->c, f->now_ns);
    end_block();
    fake_transfer_result(f, stop_for_transfer().request_id, 0);
    assert_int_equal(f->stop_finished, 0);
    f->consensus.servers[1].report.sequencing = 1;
    stay(250, 14, NODE_NO);
    assert_int_equal(f->stop_finished, 1);
}

static void test_a_request_joins_the_transfer_in_progress(void **state)
{
    (void)state;
    f->more.failing = HEALTH_BIT(HEALTH_PEERS);
    build_blocks(3, 1000);
    fake_admin(f, 9, ADMIN_STOP, "");
    assert_int_equal(fake_count(f, MSG_LAST_BLOCK), 1);
    end_block();
    f->consensus.servers[1].report.sequencing = 1;
    fake_publish(f);
    fake_transfer_result(f, stop_for_transfer().request_id, 0);
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).request_id, 9);
    assert_true(f->page.stopped);
}

static void test_a_target_that_becomes_unhealthy_meanwhile_is_replaced(void **state)
{
    (void)state;
    fake_add_server(f, "c", READY_OK);
    fake_admin(f, 9, ADMIN_TRANSFER, "");
    f->consensus.servers[1].report.rank_inputs.eligibility = ELIGIBILITY_NONE;
    stay(250, 13, NODE_YES);
    end_block();
    assert_string_equal(stop_for_transfer().body.transfer.target_id, "c");
}

static void test_but_not_one_that_an_operator_has_named(void **state)
{
    (void)state;
    fake_add_server(f, "c", READY_UNHEALTHY);
    fake_admin(f, 9, ADMIN_TRANSFER_TO, "c");
    end_block();
    assert_string_equal(stop_for_transfer().body.transfer.target_id, "c");
}

static void test_the_transfer_is_cancelled_when_nobody_is_better_any_more(void **state)
{
    (void)state;
    f->more.failing = HEALTH_BIT(HEALTH_PEERS);
    build_blocks(3, 1000);
    const struct fake_sent asked = fake_take(f, MSG_LAST_BLOCK);
    f->consensus.servers[1].report.rank_inputs.eligibility = ELIGIBILITY_NONE;
    stay(250, 16, NODE_YES);
    assert_false(fake_take(f, MSG_LAST_BLOCK).body.last_block.is_wanted);
    fake_deliver(f, MSG_LAST_BLOCK_DONE, &asked.body.last_block); /* it was on its way */
    build_blocks(1, 750);
    assert_int_equal(f->sent_count, 0);
}

#define TL(name) cmocka_unit_test_setup_teardown(name, setup_building, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TL(test_the_block_ends_then_the_sequencer_stops_then_leadership_moves),
        TL(test_the_wait_ends_when_the_block_is_late),
        TL(test_the_wait_ends_although_consensus_never_answers),
        TL(test_the_relay_opens_again_after_a_failed_transfer),
        TL(test_it_opens_too_for_a_sequencer_that_was_never_stopped),
        TL(test_a_shutdown_waits_for_the_block),
        TL(test_a_request_joins_the_transfer_in_progress),
        TL(test_a_target_that_becomes_unhealthy_meanwhile_is_replaced),
        TL(test_but_not_one_that_an_operator_has_named),
        TL(test_the_transfer_is_cancelled_when_nobody_is_better_any_more),
    };
    return cmocka_run_group_tests_name("transfer", tests, NULL, NULL);
}
