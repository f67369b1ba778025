/* op-node builds no block while it derives a batch. "a" has committed block 5003, its safe head is 3,000 blocks behind,
 * and "b" is a fully eligible voter. */
#include "fixture.h"

#include "shared/proto/wait_reason.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define LATE_MS 2300
#define SAFE 2000

static struct msg_status_report *other(void)
{
    return &f->consensus.servers[1].report;
}

static int setup_backlog(void **state)
{
    (void)setup(state);
    lead_beside(READY_OK);
    other()->rank_inputs.eligibility = ELIGIBILITY_FULL;
    other()->safe_head = f->more.safe_head = fake_block(SAFE);
    fake_set_head(f, 5000);
    build_blocks(3, 1000);
    return 0;
}

/* No block is built. Each second, the two op-nodes derive this many blocks, and "a" reads its op-node's status. */
static void derive(unsigned seconds, uint64_t own_blocks, uint64_t other_blocks)
{
    for (unsigned i = 0; i < seconds; i++) {
        fake_publish(f);
        fake_run_ms(f, 1000);
        f->more.safe_head = fake_block(f->more.safe_head.number + own_blocks);
        other()->safe_head = fake_block(other()->safe_head.number + other_blocks);
        fake_heads(f, f->consensus.head.number, f->consensus.head.number, NODE_YES);
    }
}

static void expect_staying(void)
{
    assert_int_equal(f->sent_count, 0);
    assert_int_not_equal(f->page.wait_reason, WAIT_TRANSFER);
}

static void expect_transfer_in(uint64_t ms)
{
    fake_run_ms(f, ms - 50);
    expect_staying();
    fake_run_ms(f, 50);
    assert_string_equal(stop_for_transfer().body.transfer.target_id, "b");
}

static void test_a_leader_stays_while_all_derive_the_same_batch(void **state)
{
    (void)state;
    derive(25, 100, 110);
    build_blocks(30, 100);
    expect_staying();
}

static void test_a_span_batch_moves_only_the_pending_safe_head(void **state)
{
    (void)state;
    for (unsigned i = 1; i <= 20; i++) {
        f->more.pending_safe_number = SAFE + 100 * i;
        derive(1, 0, 0);
    }
    expect_staying();
}

static void test_a_leader_that_hangs_in_a_batch_gets_one_deadline(void **state)
{
    (void)state;
    derive(6, 100, 100);
    derive(2, 0, 100);
    expect_transfer_in(LATE_MS - 2000);
}

static void test_a_batch_before_the_block_was_due_earns_no_time(void **state)
{
    (void)state;
    for (unsigned i = 1; i <= 2; i++) {
        fake_run_ms(f, 250);
        f->more.safe_head = fake_block(SAFE + 100 * i);
        fake_heads(f, 5003, 5003, NODE_YES);
    }
    expect_transfer_in(LATE_MS - 500);
}

static void test_a_batch_that_is_soon_over_earns_no_time(void **state)
{
    (void)state;
    derive(1, 100, 100);
    derive(1, 0, 0);
    expect_transfer_in(LATE_MS - 2000);
}

/* Each rejected commit leads to a status, so even a batch of milliseconds can show in two of them. */
static void test_a_leader_whose_commit_has_failed_earns_no_time(void **state)
{
    (void)state;
    derive(1, 100, 100);
    f->consensus.commits_failed_total++;
    derive(1, 100, 100);
    expect_transfer_in(LATE_MS - 2000);
}

static void test_a_safe_head_that_only_trails_the_chain_earns_no_time(void **state)
{
    (void)state;
    derive(2, 2, 2);
    expect_transfer_in(LATE_MS - 2000);
}

static void test_a_leader_yields_to_a_voter_that_has_long_finished(void **state)
{
    (void)state;
    other()->safe_head = fake_block(5000);
    derive(1, 10, 0);
    derive(12 + 2, 10, 0);
    expect_transfer_in(LATE_MS - 2000);
}

static void test_a_faster_voter_that_cannot_lead_is_no_measure(void **state)
{
    (void)state;
    struct page_server *drained = fake_add_server(f, "c", READY_DRAINED);
    drained->report.rank_inputs.eligibility = ELIGIBILITY_NONE;
    drained->report.safe_head = fake_block(5000);
    derive(25, 100, 100);
    expect_staying();
}

static void test_deriving_the_same_blocks_again_is_no_progress(void **state)
{
    (void)state;
    derive(5, 100, 100);
    f->more.safe_head = fake_block(SAFE);
    derive(2, 100, 0);
    expect_transfer_in(LATE_MS - 2000);
}

static void test_blocks_between_batches_are_not_slow(void **state)
{
    (void)state;
    for (unsigned batch = 0; batch < 12; batch++) {
        derive(4, 50, 50);
        if (batch == 2)
            other()->rank_inputs.failing = f->more.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG);
        build_blocks(1, 100);
    }
    expect_staying();
}

#define TB(name) cmocka_unit_test_setup_teardown(name, setup_backlog, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TB(test_a_leader_stays_while_all_derive_the_same_batch),
        TB(test_a_span_batch_moves_only_the_pending_safe_head),
        TB(test_a_leader_that_hangs_in_a_batch_gets_one_deadline),
        TB(test_a_batch_before_the_block_was_due_earns_no_time),
        TB(test_a_batch_that_is_soon_over_earns_no_time),
        TB(test_a_leader_whose_commit_has_failed_earns_no_time),
        TB(test_a_safe_head_that_only_trails_the_chain_earns_no_time),
        TB(test_a_leader_yields_to_a_voter_that_has_long_finished),
        TB(test_a_faster_voter_that_cannot_lead_is_no_measure),
        TB(test_deriving_the_same_blocks_again_is_no_progress),
        TB(test_blocks_between_batches_are_not_slow),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
