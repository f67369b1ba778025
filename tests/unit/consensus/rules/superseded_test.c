#include "consensus/rules/superseded.h"
#include "tests/unit/testing.h"

#define BOOT_MS UINT64_C(50000)
#define TURN_MS UINT64_C(100)
#define MINUTE_MS UINT64_C(60000)
#define SPAN_MS UINT64_C(13000)

/* One node, whose event loop the tests run. */
static struct superseded s;
static struct presence_input in;
static unsigned asked;

static void turn(void)
{
    while (superseded_advance(&s, &in)) {
        asked++;
        in.awaits_answer = true;
    }
}

static void run_ms(uint64_t ms)
{
    for (const uint64_t end_ms = in.now_ms + ms; in.now_ms < end_ms;) {
        in.now_ms += TURN_MS;
        turn();
    }
}

static void end_questions(void)
{
    in.awaits_answer = false;
    turn();
}

static void commit(void)
{
    superseded_note_block(&s, ++in.height, SPAN_MS, in.now_ms);
}

static void hear(uint64_t id, uint64_t height, bool is_first_hand)
{
    superseded_note_cluster(&s, &(struct other_cluster_report){id, height, 0, "b"}, is_first_hand, in.now_ms);
}

static bool may_lead(void)
{
    return in.now_ms < superseded_doubt_from_ms(&s);
}

static const struct other_cluster_report *find(void)
{
    return superseded_find(&s, in.height, in.now_ms);
}

static void boot(void)
{
    s = (struct superseded){0};
    in = (struct presence_input){.now_ms = BOOT_MS, .height = 100, .has_leader = true};
    asked = 0;
    turn();
}

static void boot_and_commit(void)
{
    boot();
    end_questions();
    commit();
    commit();
}

static void freeze(void)
{
    in.now_ms += LIMIT_ABSENCE_MS;
}

static void lose_the_leader(void)
{
    in.has_leader = false;
    run_ms(LIMIT_ABSENCE_MS);
    in.has_leader = true;
}

static void only_a_higher_head_supersedes(void **state)
{
    (void)state;
    boot();
    hear(1, 0, true);
    assert_null(superseded_find_to_show(&s, in.height, in.now_ms));
    hear(1, in.height, true);
    assert_null(find());
    assert_non_null(superseded_find_to_show(&s, in.height, in.now_ms));
    hear(1, in.height + 1, true);
    assert_non_null(find());
}

static void evidence_outlasts_silence_and_a_restart_of_the_other_cluster(void **state)
{
    (void)state;
    boot();
    hear(1, in.height + 5, true);
    hear(1, in.height - 5, true);
    run_ms(MINUTE_MS);
    assert_int_equal(find()->height, in.height + 5);
    assert_non_null(superseded_find_to_report(&s, in.height, in.now_ms));
}

static void a_node_leads_only_after_it_has_asked(void **state)
{
    void (*const absences[])(void) = {boot, freeze, lose_the_leader};
    (void)state;
    for (size_t i = 0; i < sizeof absences / sizeof absences[0]; i++) {
        boot_and_commit();
        hear(1, 1000, true);
        asked = 0;
        absences[i]();
        assert_false(may_lead()); /* Even before the loop has run again. */
        run_ms(LIMIT_ASK_ADDRESS_MS);
        assert_false(may_lead());
        assert_int_equal(asked, 1);
        hear(1, 1000, true);
        end_questions();
        assert_true(may_lead());
        assert_non_null(find());
    }
}

static void a_failover_or_a_stall_is_no_absence(void **state)
{
    (void)state;
    boot_and_commit();
    in.has_leader = false;
    run_ms(LIMIT_ABSENCE_MS - TURN_MS);
    in.has_leader = true;
    run_ms(MINUTE_MS);
    in.now_ms += LIMIT_ABSENCE_MS - 1;
    assert_true(may_lead());
    turn();
    assert_int_equal(asked, 1);
}

static void silence_without_a_leader_proves_nothing(void **state)
{
    (void)state;
    boot();
    in.has_leader = false;
    end_questions();
    in.has_leader = true;
    turn();
    assert_int_equal(asked, 2);
    assert_false(may_lead());
}

static void a_committing_member_ends_the_wait_and_extends_nothing(void **state)
{
    (void)state;
    boot();
    hear(1, 1000, true);
    superseded_note_answer(&s, in.height, 0, in.now_ms);
    turn();
    assert_false(may_lead());
    superseded_note_answer(&s, in.height, 2000, in.now_ms);
    turn();
    assert_true(may_lead());
    assert_null(find());
    run_ms(2000);
    assert_non_null(find());
    superseded_note_answer(&s, UINT64_MAX, UINT64_MAX, in.now_ms);
    assert_int_equal(superseded_committing_ms(&s, in.now_ms), LIMIT_CHOSEN_CLUSTER_MS);
}

static void blocks_from_before_an_absence_do_not_count(void **state)
{
    (void)state;
    boot_and_commit();
    freeze();
    commit(); /* It was waiting in the socket. */
    turn();
    superseded_note_answer(&s, in.height + 10, 0, in.now_ms);
    end_questions();
    for (unsigned i = 0; i < 10 + 1; i++) /* The leader has ten more blocks, and one in flight. */
        commit();
    assert_int_equal(superseded_committing_ms(&s, in.now_ms), 0);
    commit();
    assert_int_equal(superseded_committing_ms(&s, in.now_ms), SPAN_MS);
}

static void blocks_count_after_a_rewind(void **state)
{
    (void)state;
    boot_and_commit();
    superseded_note_stop(&s);
    in.height -= 50;
    superseded_note_rewind(&s, in.height);
    commit();
    commit();
    assert_int_equal(superseded_committing_ms(&s, in.now_ms), SPAN_MS);
}

static void a_higher_head_counts_again_when_the_commits_end(void **state)
{
    (void)state;
    boot_and_commit();
    hear(1, 1000, true);
    run_ms(SPAN_MS - TURN_MS);
    assert_null(find());
    run_ms(TURN_MS);
    assert_non_null(find());

    boot_and_commit();
    hear(1, 1000, true);
    superseded_note_stop(&s);
    assert_non_null(find());
}

static void a_commit_drops_only_a_cluster_that_has_fallen_silent(void **state)
{
    (void)state;
    boot_and_commit();
    hear(1, 1000, true);
    run_ms(LIMIT_EVIDENCE_MS);
    hear(2, 1000, true);
    commit();
    run_ms(SPAN_MS);
    assert_int_equal(find()->id, 2);
    assert_int_equal(s.heard_count, 1);
}

static void the_span_of_a_commit_outlasts_a_failover_beside_another_cluster(void **state)
{
    static const struct {
        uint64_t block_ms, late_ms, span_ms;
    } rows[] = {{200, 1000, 11000}, {1000, 2000, 13000}, {2000, 30000, 40000}, {12000, 0, 46000}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        assert_int_equal(superseded_commit_span_ms(rows[i].block_ms, rows[i].late_ms), rows[i].span_ms);
}

static void commit_and_stall(void)
{
    commit();
    run_ms(SPAN_MS);
}

static void commit_nothing(void)
{
    run_ms(LIMIT_CHOSEN_CLUSTER_MS);
}

static void an_operators_choice_does_not_outlast_its_reason(void **state)
{
    void (*const ends[])(void) = {commit_and_stall, commit_nothing, freeze, lose_the_leader};
    (void)state;
    for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++) {
        boot();
        hear(1, 1000, true);
        end_questions();
        superseded_note_choice(&s, in.now_ms);
        run_ms(MINUTE_MS);
        hear(1, 1000, true);
        assert_null(find());
        ends[i]();
        turn();
        assert_non_null(find());
    }
}

static void a_choice_from_before_an_absence_does_not_count(void **state)
{
    (void)state;
    boot();
    hear(1, 1000, true);
    superseded_note_choice(&s, in.now_ms);
    assert_non_null(find());
}

static void a_members_report_counts_but_is_not_passed_on(void **state)
{
    (void)state;
    boot();
    hear(1, in.height + 1, false);
    assert_non_null(find());
    assert_null(superseded_find_to_report(&s, in.height, in.now_ms));
}

static void a_full_table_forgets_the_cluster_that_was_silent_longest(void **state)
{
    (void)state;
    boot();
    hear(1, in.height + 1, true);
    run_ms(TURN_MS);
    for (uint64_t id = 2; id <= CLUSTER_SERVERS_MAX; id++)
        hear(id, in.height, true);
    assert_non_null(find());
    hear(1000, in.height, true);
    assert_null(find());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_higher_head_supersedes),
        cmocka_unit_test(evidence_outlasts_silence_and_a_restart_of_the_other_cluster),
        cmocka_unit_test(a_node_leads_only_after_it_has_asked),
        cmocka_unit_test(a_failover_or_a_stall_is_no_absence),
        cmocka_unit_test(silence_without_a_leader_proves_nothing),
        cmocka_unit_test(a_committing_member_ends_the_wait_and_extends_nothing),
        cmocka_unit_test(blocks_from_before_an_absence_do_not_count),
        cmocka_unit_test(blocks_count_after_a_rewind),
        cmocka_unit_test(a_higher_head_counts_again_when_the_commits_end),
        cmocka_unit_test(a_commit_drops_only_a_cluster_that_has_fallen_silent),
        cmocka_unit_test(the_span_of_a_commit_outlasts_a_failover_beside_another_cluster),
        cmocka_unit_test(an_operators_choice_does_not_outlast_its_reason),
        cmocka_unit_test(a_choice_from_before_an_absence_does_not_count),
        cmocka_unit_test(a_members_report_counts_but_is_not_passed_on),
        cmocka_unit_test(a_full_table_forgets_the_cluster_that_was_silent_longest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
