#include "supervisor/conductor/batcher/safe_stall.h"

#include "tests/unit/supervisor/conductor/batcher_fixture.h"

#define INTERVAL_S 1200

static struct safe_stall stall;
static struct safe_stall_news news;
static unsigned news_count;

static void start(void)
{
    reset_facts();
    opts.safe_interval_ms = UINT64_C(1000) * INTERVAL_S;
    f.wall_ms = UINT64_C(1800000000000);
    for (unsigned i = 0; i < 3; i++) {
        view->servers[i].report.safe_head.hash[0] = 1;
        view->servers[i].report.batcher.fitness = FITNESS_NO_COMMAND;
    }
    set_safe(HEAD, 1);
    stall = (struct safe_stall){0};
    news_count = 0;
}

/* Lets "b" run op-batcher with a channel of four hours. */
static void manage(enum batcher_state state)
{
    struct batcher_report *r = &report_of('b')->batcher;
    r->fitness = FITNESS_FULL;
    r->assignment = (struct batcher_assignment){.serial = 1, .reason = ASSIGNED_FIRST, .holder = "b"};
    r->process = (struct batcher_process){.state = state, .channel_duration = 1200};
}

static void pass(unsigned seconds, unsigned blocks_per_s)
{
    for (unsigned i = 0; i < seconds; i++) {
        f.now_ns += 1000 * MS_NS;
        f.wall_ms += 1000;
        set_head(view->head.number + blocks_per_s);
        const struct safe_stall_news n = safe_stall_observe(&stall, &f);
        if (n.cause != NULL) {
            news = n;
            news_count++;
        }
    }
}

static void post(void)
{
    set_safe(view->head.number, 1);
    pass(1, 1);
}

static void expect_news(unsigned count, const char *cause, bool has_ended)
{
    assert_int_equal(news_count, count);
    assert_string_equal(news.cause->name, cause);
    assert_int_equal(news.has_ended, has_ended);
    assert_int_equal(news.number, HEAD);
}

static void silence_counts_only_after_the_interval(void **state)
{
    (void)state;
    start();
    pass(INTERVAL_S - 5, 1);
    assert_int_equal(news_count, 0);
    pass(65, 1);
    expect_news(1, "no_batches", false);
    post();
    expect_news(2, "no_batches", true);
    assert_in_range(news.duration_ms, 1259000, 1262000);
}

static void rare_batches_and_moves_are_no_stall(void **state)
{
    (void)state;
    start();
    manage(BATCHER_RUNNING);
    pass(3 * 3600, 1);
    manage(BATCHER_STARTING);
    pass(60, 1);
    manage(BATCHER_FAILING);
    pass(20, 1);
    manage(BATCHER_RUNNING);
    pass(3600, 1);
    post();
    assert_int_equal(news_count, 0);
}

static void a_halt_is_no_stall(void **state)
{
    (void)state;
    start();
    pass(10, 1);
    f.controls.orders.halt = HALT_ORDERED;
    pass(3600, 0);
    f.controls.orders.halt = HALT_NONE;
    pass(60, 60);
    post();
    assert_int_equal(news_count, 0);
}

static void two_minutes_of_a_fault_are_a_stall(void **state)
{
    (void)state;
    start();
    manage(BATCHER_RUNNING);
    report_of('c')->batcher.account.funds = FUNDS_EMPTY;
    pass(120, 1);
    expect_news(1, "batcher_funds_empty", false);

    start();
    report_of('a')->batcher.unmanaged.state = UNMANAGED_SILENT;
    pass(20, 1);
    expect_news(1, "batcher_not_running", false);
}

static void a_fault_beside_another_poster_is_one_stall(void **state)
{
    (void)state;
    start();
    manage(BATCHER_FAILING);
    for (unsigned i = 0; i < 10; i++) {
        pass(60, 1);
        post();
    }
    expect_news(2, "batcher_not_running", true);
}

static void a_restart_keeps_the_beginning(void **state)
{
    (void)state;
    start();
    safe_stall_inherit(&stall, HEAD, f.wall_ms - 600000, "batcher_not_loading");
    pass(2 * INTERVAL_S, 1);
    post();
    expect_news(1, "batcher_not_loading", true);
    assert_int_equal(news.duration_ms, (600 + 2 * INTERVAL_S + 1) * 1000);

    start();
    set_head(HEAD + INTERVAL_S - 60);
    pass(70, 1);
    expect_news(1, "no_batches", false);
}

static void a_member_that_saw_nothing_says_nothing(void **state)
{
    (void)state;
    start();
    safe_stall_inherit(&stall, HEAD - 1, f.wall_ms - 600000, "no_batches");
    pass(10, 1);
    view->leader_id[0] = '\0';
    pass(2 * INTERVAL_S, 1);
    assert_int_equal(news_count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(silence_counts_only_after_the_interval),
        cmocka_unit_test(rare_batches_and_moves_are_no_stall),
        cmocka_unit_test(a_halt_is_no_stall),
        cmocka_unit_test(two_minutes_of_a_fault_are_a_stall),
        cmocka_unit_test(a_fault_beside_another_poster_is_one_stall),
        cmocka_unit_test(a_restart_keeps_the_beginning),
        cmocka_unit_test(a_member_that_saw_nothing_says_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
