#include "consensus/rules/superseded.h"
#include "tests/unit/testing.h"

#define NOW_S UINT64_C(1700000000)
#define OWN_HEIGHT 100
#define MINUTE_MS UINT64_C(60000)

static void hear(struct other_clusters *c, uint64_t id, uint64_t height, bool is_first_hand, uint64_t now_ms)
{
    superseded_note(c, &(struct other_cluster_report){id, height, 0, "b"}, is_first_hand, now_ms);
}

static void a_head_is_fresh_for_three_block_times(void **state)
{
    static const struct {
        uint64_t block_ms, age_ms;
        bool is_fresh;
    } rows[] = {{2000, 6000, true}, {2000, 6001, false}, {1000, 3000, true},  {1000, 3001, false},
                {200, 1599, true},  {200, 1601, false},  {12000, 36000, true}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        assert_int_equal(superseded_is_head_fresh(NOW_S, NOW_S * 1000 + rows[i].age_ms, rows[i].block_ms),
                         rows[i].is_fresh);
    assert_false(superseded_is_head_fresh(0, 1000, 2000));
    assert_true(superseded_is_head_fresh(UINT64_MAX, NOW_S * 1000, 2000));
}

static void only_a_higher_head_supersedes(void **state)
{
    struct other_clusters c = {0};
    (void)state;
    hear(&c, 1, 0, true, 1000);
    assert_null(superseded_find_to_show(&c, OWN_HEIGHT, 1000));
    hear(&c, 1, OWN_HEIGHT, true, 2000);
    assert_null(superseded_find(&c, OWN_HEIGHT));
    assert_non_null(superseded_find_to_show(&c, OWN_HEIGHT, 2000));
    hear(&c, 1, OWN_HEIGHT + 1, true, 3000);
    assert_non_null(superseded_find(&c, OWN_HEIGHT));
}

static void evidence_outlasts_silence_and_a_restart_of_the_other_cluster(void **state)
{
    struct other_clusters c = {0};
    (void)state;
    hear(&c, 1, OWN_HEIGHT + 5, true, 1000);
    hear(&c, 1, OWN_HEIGHT - 5, true, 2000);
    assert_int_equal(superseded_find(&c, OWN_HEIGHT)->height, OWN_HEIGHT + 5);
    assert_non_null(superseded_find_to_report(&c, OWN_HEIGHT, 60 * MINUTE_MS));
}

static void a_dismissed_cluster_stays_dismissed_but_hides_no_other(void **state)
{
    struct other_clusters c = {0};
    (void)state;
    hear(&c, 1, OWN_HEIGHT, true, 1000);
    superseded_dismiss_all(&c);
    hear(&c, 1, OWN_HEIGHT + 50, true, MINUTE_MS);
    assert_null(superseded_find(&c, OWN_HEIGHT));
    assert_non_null(superseded_find_to_show(&c, OWN_HEIGHT, MINUTE_MS));
    assert_null(superseded_find_to_show(&c, OWN_HEIGHT, 2 * MINUTE_MS));
    hear(&c, 2, OWN_HEIGHT + 1, true, MINUTE_MS);
    hear(&c, 1, OWN_HEIGHT + 51, true, MINUTE_MS);
    assert_int_equal(superseded_find(&c, OWN_HEIGHT)->id, 2);
    assert_int_equal(superseded_find_to_report(&c, OWN_HEIGHT, MINUTE_MS)->id, 2);
}

static void a_dismissal_is_stored_once_the_other_cluster_has_blocks_of_its_own(void **state)
{
    struct other_clusters c = {0}, restarted = {0};
    uint64_t ids[CLUSTER_SERVERS_MAX];
    (void)state;
    superseded_note(&c, &(struct other_cluster_report){1, OWN_HEIGHT - 1, 1, "b"}, true, 1000);
    superseded_dismiss_all(&c);
    assert_false(superseded_mark_stored(&c));
    hear(&c, 1, OWN_HEIGHT, true, 2000);
    assert_true(superseded_mark_stored(&c));
    assert_false(superseded_mark_stored(&c));
    superseded_list_stored(&c, ids);
    superseded_restore(&restarted, ids);
    assert_null(superseded_find_to_show(&restarted, OWN_HEIGHT, 1000));
    hear(&restarted, 1, OWN_HEIGHT + 50, true, 1000);
    assert_null(superseded_find(&restarted, OWN_HEIGHT));
}

static void a_members_report_counts_but_is_not_passed_on(void **state)
{
    struct other_clusters c = {0};
    (void)state;
    hear(&c, 1, OWN_HEIGHT + 1, false, 1000);
    assert_non_null(superseded_find(&c, OWN_HEIGHT));
    assert_null(superseded_find_to_report(&c, OWN_HEIGHT, 1000));
}

static void a_full_table_forgets_the_cluster_that_was_silent_longest(void **state)
{
    struct other_clusters c = {0};
    (void)state;
    for (uint64_t id = 1; id <= CLUSTER_SERVERS_MAX; id++)
        hear(&c, id, OWN_HEIGHT + 1, true, id == 3 ? 1 : 1000);
    superseded_dismiss_all(&c);
    hear(&c, 1000, OWN_HEIGHT, true, 2000);
    hear(&c, 1, OWN_HEIGHT + 2, true, 2000);
    assert_null(superseded_find(&c, OWN_HEIGHT));
    hear(&c, 3, OWN_HEIGHT + 2, true, 2000);
    assert_int_equal(superseded_find(&c, OWN_HEIGHT)->id, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_head_is_fresh_for_three_block_times),
        cmocka_unit_test(only_a_higher_head_supersedes),
        cmocka_unit_test(evidence_outlasts_silence_and_a_restart_of_the_other_cluster),
        cmocka_unit_test(a_dismissed_cluster_stays_dismissed_but_hides_no_other),
        cmocka_unit_test(a_dismissal_is_stored_once_the_other_cluster_has_blocks_of_its_own),
        cmocka_unit_test(a_members_report_counts_but_is_not_passed_on),
        cmocka_unit_test(a_full_table_forgets_the_cluster_that_was_silent_longest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
