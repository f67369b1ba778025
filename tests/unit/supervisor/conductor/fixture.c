#include "fixture.h"
#include "shared/base/time_limits.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

struct fake_node *f;

int setup(void **state)
{
    (void)state;
    f = fake_new("a", false);
    return 0;
}

int setup_managed(void **state)
{
    (void)state;
    f = fake_new("a", true);
    return 0;
}

int setup_building(void **state)
{
    (void)setup(state);
    lead_beside(READY_OK);
    f->consensus.servers[1].report.rank_inputs.eligibility = ELIGIBILITY_FULL;
    build_blocks(3, 1000);
    return 0;
}

int teardown(void **state)
{
    (void)state;
    fake_free(f);
    return 0;
}

void lead_beside(enum ready_reason reason)
{
    fake_workers_up(f);
    fake_become_sequencing_leader(f);
    fake_add_server(f, "b", reason);
}

void build_blocks(unsigned count, uint64_t every_ms)
{
    if (f->more.unsafe_timestamp == 0)
        f->more.unsafe_timestamp = (FAKE_WALL_MS + f->now_ns / MS_NS) / 1000;
    for (unsigned i = 0; i < count; i++) {
        uint64_t number = f->consensus.head.number + 1;
        fake_run_ms(f, every_ms);
        f->more.unsafe_timestamp++;
        fake_set_head(f, number);
        fake_heads(f, number, number, f->page.active == NODE_YES ? NODE_YES : NODE_NO);
    }
}

void stay(uint64_t ms, uint64_t head, enum node_tristate active)
{
    for (uint64_t passed = 0; passed < ms; passed += 250) {
        fake_publish(f);
        fake_run_ms(f, 250);
        fake_heads(f, head, head, active);
    }
}

struct fake_sent expect_command(enum node_verb verb)
{
    struct fake_sent s = fake_take(f, MSG_NODE_CMD);
    assert_int_equal(s.body.node_cmd.verb, verb);
    return s;
}

void end_block(void)
{
    fake_end_block(f);
}

struct fake_sent stop_for_transfer(void)
{
    const struct fake_sent stop = expect_command(NODE_CMD_STOP);
    fake_expect_none(f, MSG_TRANSFER);
    fake_node_result(f, &stop, NODE_OK, NODE_NO);
    return fake_take(f, MSG_TRANSFER);
}
