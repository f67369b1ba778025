#include "rpcd/status/recognize_batcher.h"

#include "rpcd/status/batcher_access.h"
#include "tests/unit/shared/testing.h"

static struct batcher_calls calls;
static struct msg_batcher_calls sent;
static uint64_t now_ms;

static bool note(enum batcher_call_kind kind, const char *from, uint64_t number, uint64_t after_ms)
{
    now_ms += after_ms;
    return batcher_calls_note(&calls, &(struct batcher_call){.kind = kind, .from = from, .number = number}, now_ms,
                              &sent);
}

static int start(void **state)
{
    (void)state;
    calls = (struct batcher_calls){0};
    return 0;
}

static void a_poll_counts_only_from_the_loader(void **state)
{
    (void)state;
    assert_false(note(BATCHER_CALL_STATUS, "10.0.0.1", 0, 1000));
    assert_false(note(BATCHER_CALL_LOAD, "10.0.0.3", 1, 1000));
    assert_true(note(BATCHER_CALL_LOAD, "10.0.0.1", 1, 1000));
    for (uint64_t number = 2; number <= 400; number++)
        assert_false(note(BATCHER_CALL_LOAD, "10.0.0.1", number, 1));
    assert_false(note(BATCHER_CALL_STATUS, "10.0.0.2", 0, 1000));
    assert_true(note(BATCHER_CALL_STATUS, "10.0.0.1", 0, 1000));
    assert_int_equal(sent.loaded_number, 400);
    assert_true(note(BATCHER_CALL_LOAD, "10.0.0.1", 400, 1000));
    assert_int_equal(sent.loaded_number, 0);
}

static void twins_differ_from_restarts(void **state)
{
    (void)state;
    uint64_t head = 10;
    assert_false(note(BATCHER_CALL_STATUS, "10.0.0.1", 0, 1000));
    for (int restart = 0; restart < 10; restart++, head += 30)
        for (uint64_t number = 1; number <= head; number++)
            if (note(BATCHER_CALL_LOAD, "10.0.0.1", number, number == 1 ? 30000 : 1) && sent.has_twins != 0)
                fail_msg("after %d restarts", restart);
    uint32_t has_twins = 0;
    for (int poll = 0; poll < 14; poll++) {
        assert_true(note(BATCHER_CALL_LOAD, "10.0.0.1", head + (uint64_t)poll / 2, 3000));
        has_twins |= sent.has_twins;
    }
    assert_int_equal(has_twins, 1);
}

static void a_member_that_hears_no_sequencer_stops_at_its_head(void **state)
{
    static struct page_consensus page = {.head_valid = 1, .head.number = 7, .server_count = 2};
    (void)state;
    page.servers[1].report.sequencing = 1;
    assert_true(batcher_access_last_managed_block(&page, "a", true) == UINT64_MAX);
    assert_int_equal(batcher_access_last_managed_block(&page, "a", false), 7);
    page.servers[1].report_age_ms = 5000;
    page.servers[0].report.batcher.assignment = (struct batcher_assignment){.serial = 1, .holder = "a"};
    assert_int_equal(batcher_access_last_managed_block(&page, "a", true), 7);
    page.servers[1].report.batcher.assignment = (struct batcher_assignment){.serial = 2, .holder = "b"};
    assert_int_equal(batcher_access_last_managed_block(&page, "a", true), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test_setup(a_poll_counts_only_from_the_loader, start),
                                       cmocka_unit_test_setup(twins_differ_from_restarts, start),
                                       cmocka_unit_test(a_member_that_hears_no_sequencer_stops_at_its_head)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
