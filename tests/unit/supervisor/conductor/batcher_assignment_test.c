#include "supervisor/conductor/batcher/assignment.h"

#include "shared/base/err.h"
#include "shared/proto/reason_codes.h"
#include "tests/unit/supervisor/conductor/batcher_fixture.h"

static struct assignment_state a;
static enum unmanaged_state unmanaged;

/* Returns after how many seconds the leader has changed the assignment, or -1 if it has not within `most_s`. */
static int seconds_until_change(int most_s)
{
    const uint64_t run = a.known.run;
    for (int s = 0; s <= most_s; s++, f.now_ns += 1000 * MS_NS) {
        assignment_observe(&a, &f);
        assignment_review(&a, &f, unmanaged);
        if (a.known.run != run)
            return s;
    }
    return -1;
}

static int start_empty(void **state)
{
    (void)state;
    reset_facts();
    a = (struct assignment_state){0};
    unmanaged = UNMANAGED_NONE;
    return 0;
}

static int start_on_b(void **state)
{
    (void)start_empty(state);
    assert_int_equal(seconds_until_change(60), 15);
    assert_string_equal(a.known.holder, "b");
    assert_int_equal(a.known.flush_number, HEAD);
    set_head(HEAD + 1);
    return 0;
}

static int request(enum admin_verb verb, const char *name)
{
    char text[TEXT_SIZE];
    struct msg_admin m = {.verb = verb};
    memcpy(m.id, name, strlen(name));
    return assignment_on_request(&a, &f, &m, text);
}

static void each_trouble_has_its_grace(void **state)
{
    static const struct {
        const char *what;
        enum batcher_fitness holder, others;
        enum batcher_state process;
        bool is_silent, is_broke, reads_old_l1;
        int seconds;
        const char *next;
    } rows[] = {
        {"it works", FITNESS_FULL, FITNESS_FULL, BATCHER_RUNNING, .seconds = -1, "b"},
        {"silence", FITNESS_FULL, FITNESS_FULL, .is_silent = true, .seconds = 12, "c"},
        {"silence, the others behind", FITNESS_FULL, FITNESS_SOURCE_BEHIND, .is_silent = true, .seconds = 12, "c"},
        {"silence, nobody else", FITNESS_FULL, FITNESS_NO_SOURCE, .is_silent = true, .seconds = -1, "b"},
        {"a drain", FITNESS_LEAVING, FITNESS_FULL, .seconds = 0, "c"},
        {"a drain, nobody better", FITNESS_LEAVING, FITNESS_SOURCE_BEHIND, .seconds = -1, "b"},
        {"no command any more", FITNESS_NO_COMMAND, FITNESS_FULL, .seconds = 0, "c"},
        {"no command anywhere", FITNESS_NO_COMMAND, FITNESS_NO_COMMAND, .seconds = 0, ""},
        {"clients down", FITNESS_NO_SOURCE, FITNESS_SOURCE_BEHIND, .seconds = 20, "c"},
        {"all behind", FITNESS_SOURCE_BEHIND, FITNESS_SOURCE_BEHIND, .seconds = -1, "b"},
        {"failing", FITNESS_FULL, FITNESS_FULL, BATCHER_FAILING, .seconds = 15, "c"},
        {"not loading, alone", FITNESS_FULL, FITNESS_NO_COMMAND, BATCHER_NOT_LOADING, .seconds = 15, "b"},
        {"not landing", FITNESS_FULL, FITNESS_FULL, BATCHER_NOT_LANDING, .seconds = 15, "c"},
        {"no funds", FITNESS_FULL, FITNESS_FULL, BATCHER_NOT_LANDING, .is_broke = true, .seconds = -1, "b"},
        {"no derivation", FITNESS_FULL, FITNESS_FULL, BATCHER_NOT_LANDING, .reads_old_l1 = true, .seconds = -1, "b"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        (void)start_on_b(state);
        report_of('b')->batcher.fitness = rows[i].holder;
        report_of('a')->batcher.fitness = report_of('c')->batcher.fitness = rows[i].others;
        report_of('b')->batcher.process.state = rows[i].process;
        report_of('c')->batcher.account.funds = rows[i].is_broke ? FUNDS_EMPTY : FUNDS_ENOUGH;
        report_of('b')->derivation.current_l1 = rows[i].reads_old_l1 ? 1 : L1_HEAD;
        view->servers[1].report_age_ms = rows[i].is_silent ? UINT64_MAX : 0;
        const int seconds = seconds_until_change(4000);
        if (seconds != rows[i].seconds || strcmp(a.known.holder, rows[i].next) != 0)
            fail_msg("%s: \"%s\" after %d s", rows[i].what, a.known.holder, seconds);
    }
}

static void moves_for_failures_try_everyone_and_back_off(void **state)
{
    static const int seconds[] = {15, 30, 60, 120, 240, 480, 960, 1800, 1800};
    (void)state;
    for (unsigned i = 0; i < 3; i++)
        view->servers[i].report.batcher.process.state = BATCHER_FAILING;
    for (size_t i = 0; i < sizeof seconds / sizeof *seconds; i++) {
        assert_int_equal(seconds_until_change(4000), seconds[i]);
        assert_int_equal(a.known.holder[0], "cab"[i % 3]);
    }
    report_of('b')->batcher.process.state = BATCHER_RUNNING;
    assert_int_equal(seconds_until_change(601), -1);
    assert_int_equal(a.known.failed_moves, 0);
}

static void a_leader_that_wakes_up_judges_nobody(void **state)
{
    (void)state;
    view->servers[1].report_age_ms = view->servers[2].report_age_ms = 60000;
    assert_int_equal(seconds_until_change(100), -1);
    view->servers[2].report_age_ms = 0;
    assert_int_equal(seconds_until_change(100), 12);
}

static void a_follower_counts_and_a_new_leader_inherits(void **state)
{
    (void)state;
    f.cluster.leadership = LEADERSHIP_ELSEWHERE;
    report_of('b')->batcher.assignment = (struct batcher_assignment){9, 9, .reason = ASSIGNED_FIRST, .holder = "c"};
    assert_int_equal(seconds_until_change(0), 0);
    view->servers[2].report_age_ms = UINT64_MAX;
    assert_int_equal(seconds_until_change(100), -1);
    f.cluster.leadership = LEADERSHIP_HERE;
    assert_int_equal(seconds_until_change(100), 0);
    /* The frozen holder returns with what it knew. */
    report_of('c')->batcher.assignment = report_of('b')->batcher.assignment;
    view->servers[2].report_age_ms = 0;
    assert_int_equal(seconds_until_change(100), -1);
    assert_string_equal(a.known.holder, "b");
}

static void orders_leave_no_holder(void **state)
{
    uint64_t *const orders[] = {&view->is_batcher_stopped, &view->withholds_blocks};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        *orders[i] = 1;
        assert_int_equal(seconds_until_change(0), 0);
        assert_string_equal(a.known.holder, "");
        assert_int_equal(request(ADMIN_BATCHER_MOVE, "c"), OC_ECONFLICT);
        assert_int_equal(seconds_until_change(100), -1);
        *orders[i] = 0;
        assert_int_equal(seconds_until_change(0), 0);
        assert_string_equal(a.known.holder, "b");
    }
}

static void after_a_stop_even_a_drained_candidate_starts(void **state)
{
    (void)state;
    view->is_batcher_stopped = 1;
    assert_int_equal(seconds_until_change(0), 0);
    report_of('a')->batcher.fitness = report_of('b')->batcher.fitness = FITNESS_NO_COMMAND;
    report_of('c')->batcher.fitness = FITNESS_LEAVING;
    view->servers[2].is_drained = 1;
    unmanaged = UNMANAGED_WORKING;
    view->is_batcher_stopped = 0;
    assert_int_equal(seconds_until_change(0), 0);
    assert_string_equal(a.known.holder, "c");
}

static void an_unmanaged_one_is_left_alone_until_the_window_closes(void **state)
{
    (void)state;
    unmanaged = UNMANAGED_WORKING;
    assert_int_equal(seconds_until_change(60), 15);
    assert_int_equal(a.known.reason, VACANT_UNMANAGED);
    set_safe(SAFE, 2399);
    assert_int_equal(seconds_until_change(100), -1);
    set_safe(SAFE, 2400);
    assert_int_equal(seconds_until_change(0), 0);
    assert_string_equal(a.known.holder, "b");
}

static void the_assignment_ends_when_somebody_else_posts(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 3; i++)
        view->servers[i].report.batcher.fitness = FITNESS_NO_COMMAND;
    assert_int_equal(seconds_until_change(0), 0);
    set_head(HEAD + 1000);
    set_safe(HEAD, 100);
    assert_int_equal(seconds_until_change(100), -1);
    assert_int_equal(a.known.reason, VACANT_NO_CANDIDATE);
    set_safe(HEAD + 100, 100);
    assert_int_equal(seconds_until_change(0), 0);
    assert_int_equal(a.known.reason, ASSIGNED_NEVER);
}

static void requests_are_checked(void **state)
{
    const uint64_t run = a.known.run;
    (void)state;
    report_of('c')->batcher.fitness = FITNESS_NO_SOURCE;
    assert_int_equal(request(ADMIN_BATCHER_MOVE, "x"), OC_EUNKNOWN);
    assert_int_equal(request(ADMIN_BATCHER_MOVE, "c"), OC_ECONFLICT);
    assert_int_equal(request(ADMIN_BATCHER_TAKE, ""), OC_ECONFLICT);
    assert_int_equal(request(ADMIN_BATCHER_MOVE, "b"), 0);
    assert_int_equal(request(ADMIN_BATCHER_FLUSH, ""), 0);
    assert_int_equal(a.known.flush_number, HEAD + 1);
    assert_int_equal(a.known.run, run);
    assert_int_equal(request(ADMIN_BATCHER_RESTART, ""), 0);
    assert_true(a.known.run > run && a.known.holder[0] == 'b');
    f.cluster.leadership = LEADERSHIP_UNKNOWN;
    view->leader_id[0] = '\0';
    assert_int_equal(request(ADMIN_BATCHER_MOVE, "a"), OC_ENOTLEADER);
    view->non_member_reason = REASON_REMOVED;
    assert_int_equal(request(ADMIN_BATCHER_TAKE, ""), OC_ECONFLICT);
    view->non_member_reason = REASON_CATCHING_UP; /* It is being promoted. */
    assert_int_equal(request(ADMIN_BATCHER_TAKE, ""), 0);
    view->non_member_reason = REASON_NONE;
    assert_string_equal(a.known.holder, "a");
    f.cluster.leadership = LEADERSHIP_HERE;
    assert_int_equal(seconds_until_change(100), -1);
    assert_int_equal(a.known.reason, ASSIGNED_BY_OPERATOR);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_trouble_has_its_grace),
        cmocka_unit_test_setup(moves_for_failures_try_everyone_and_back_off, start_on_b),
        cmocka_unit_test_setup(a_leader_that_wakes_up_judges_nobody, start_on_b),
        cmocka_unit_test_setup(a_follower_counts_and_a_new_leader_inherits, start_empty),
        cmocka_unit_test_setup(after_a_stop_even_a_drained_candidate_starts, start_on_b),
        cmocka_unit_test_setup(orders_leave_no_holder, start_on_b),
        cmocka_unit_test_setup(an_unmanaged_one_is_left_alone_until_the_window_closes, start_empty),
        cmocka_unit_test_setup(the_assignment_ends_when_somebody_else_posts, start_on_b),
        cmocka_unit_test_setup(requests_are_checked, start_on_b),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
