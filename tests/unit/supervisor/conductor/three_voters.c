#include "three_voters.h"

#include "shared/base/time_limits.h"
#include "shared/proto/wait_reason.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

struct msg_status_report *report_of(unsigned position)
{
    return &f->consensus.servers[position].report;
}

int setup_three(void **state)
{
    (void)setup_building(state);
    fake_add_server(f, "c", READY_OK);
    for (unsigned i = A; i <= C; i++)
        report_of(i)->attempt.eligibility = report_of(i)->rank_inputs.eligibility = ELIGIBILITY_FULL;
    /* The start of the cluster counts as an outage until a follower has received blocks. */
    report_gossip(A, GOSSIP_RECEIVED);
    build_blocks(3, 1000);
    report_gossip(A, GOSSIP_UNKNOWN);
    for (unsigned i = A; i <= C; i++)
        report_of(i)->attempt.round = f->record.attempt.round;
    return 0;
}

void report_attempt(unsigned position, enum attempt_result result, uint64_t term)
{
    report_of(position)->attempt.round = f->record.attempt.round;
    report_of(position)->attempt.result = result;
    report_of(position)->attempt.term = term;
}

void report_gossip(unsigned position, enum gossip_state gossip)
{
    report_of(position)->failover.gossip = gossip;
    report_of(position)->failover.gossip_term = f->record.failover.gossip_term;
}

bool is_transferring(void)
{
    return f->page.wait_reason == WAIT_BLOCK_END || f->page.wait_reason == WAIT_TRANSFER;
}

uint64_t ms_until_transfer(uint64_t block_ms)
{
    uint64_t ms = 0;
    for (; ms < NEVER_MS && !is_transferring(); ms += block_ms != 0 ? block_ms : 250) {
        if (block_ms != 0)
            build_blocks(1, block_ms);
        else
            stay(250, f->consensus.head.number, NODE_YES);
    }
    return ms;
}

void expect_target(const char *name)
{
    if (f->page.wait_reason == WAIT_BLOCK_END)
        end_block();
    assert_string_equal(stop_for_transfer().body.transfer.target_id, name);
}

void follow_b(void)
{
    f->consensus.term = 2;
    fake_publish(f);
    fake_leadership(f, 2, false, "b");
    const struct fake_sent stop = expect_command(NODE_CMD_STOP);
    fake_node_result(f, &stop, NODE_OK, NODE_NO);
    stay(250, f->consensus.head.number, NODE_NO);
}

void lead_again(void)
{
    f->consensus.term = 3;
    fake_publish(f);
    fake_leadership(f, 3, true, "a");
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    const struct fake_sent start = expect_command(NODE_CMD_TAKEOVER);
    fake_node_result(f, &start, NODE_OK, NODE_YES);
}

void build_with_clocks(unsigned count, uint64_t b_slow_ms)
{
    for (unsigned block = 0; block < count; block++) {
        const uint64_t wall_ms = FAKE_WALL_MS + f->now_ns / MS_NS;
        f->more.l1_timestamp = wall_ms / 1000;
        for (unsigned i = A; i <= C; i++) {
            report_of(i)->wall_ms = i == B ? wall_ms - b_slow_ms : wall_ms;
            report_of(i)->rank_inputs.l1_timestamp = f->more.l1_timestamp;
        }
        fake_publish(f);
        build_blocks(1, 1000);
    }
}
