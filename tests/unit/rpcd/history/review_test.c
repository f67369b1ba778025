/* The lines and the verdict that the records of a cluster lead to. */
#include "rpcd/history/history_verdict.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define HOUR_MS UINT64_C(3600000)
#define T0 (1000 * HOUR_MS)

enum { A, B, C, MEMBERS };

/* What the members have recorded. Times are relative to T0. */
static struct {
    struct event_record records[EVENT_SLOTS + COPIES_SLOTS];
    size_t count;
    uint64_t term, sequence[MEMBERS];
    int64_t clock_error_ms[MEMBERS];
    bool is_old_release; /* Its records have no cluster time and no log index. */
    struct history_present present;
} w;
static struct review review;

static void put(unsigned member, uint64_t time_ms, uint64_t head, struct event_record r)
{
    struct history_member *m = &w.present.members[member];
    r.sequence = ++w.sequence[member];
    r.mono_ns = time_ms * 1000000 + w.count;
    r.term = r.kind == RECORDED_STARTED ? 0 : w.term;
    r.has_cluster_time = !w.is_old_release && r.kind != RECORDED_STARTED && w.clock_error_ms[member] == 0;
    r.wall_ms = T0 + time_ms + (uint64_t)w.clock_error_ms[member];
    r.head.number = head;
    memcpy(r.head.hash, &head, sizeof head);
    event_record_seal(&r);
    w.records[w.count] = history_record_make(&r, m->name, m->key);
    assert_true(history_record_is_valid(&w.records[w.count]));
    m->key = w.records[w.count++].origin.key;
}

static void start_without_files(unsigned member, uint64_t time_ms)
{
    w.sequence[member] = w.present.members[member].key = 0;
    put(member, time_ms, 0, (struct event_record){.kind = RECORDED_STARTED, .code = 1});
}

static struct event_record make(enum event_kind kind, const char *subject, const char *detail, uint64_t length_ms)
{
    struct event_record r = event_record_make(kind, subject, detail);
    event_copy_text(r.detail, sizeof r.detail, detail);
    r.duration_us = length_ms * 1000;
    return r;
}

static void change(int from, unsigned to, uint64_t time_ms, uint64_t head, uint64_t gap_ms)
{
    struct event_record r = make(RECORDED_SEQUENCER, from < 0 ? "" : w.present.members[from].name, "transfer", gap_ms);
    r.count = head + 1;
    r.change.predecessor_key = from < 0 ? 0 : w.present.members[from].key;
    w.term++;
    put(to, time_ms, head, r);
}

static void stall(unsigned member, uint64_t time_ms, uint64_t head, const char *subject, const char *cause)
{
    put(member, time_ms, head, make(RECORDED_STALL, subject, cause, 9000));
}

static struct event_record make_rewind(const char *subject, uint64_t index, uint64_t first)
{
    struct event_record r = event_record_make(RECORDED_HEAD, subject, "");
    r.count = first;
    r.last_number = 7;
    r.evidence.log_index = w.is_old_release ? 0 : index;
    return r;
}

static void order(unsigned member, uint64_t time_ms, const char *subject, uint64_t index)
{
    struct event_record r = make(RECORDED_ORDER, subject, subject, 0);
    r.count = index;
    put(member, time_ms, 9, r);
}

static void forget_review(void)
{
    free(review.lines.at);
    review.lines.at = NULL;
}

static void begin_on_block(uint64_t head)
{
    forget_review();
    memset(&w, 0, sizeof w);
    w.present = (struct history_present){
        .now_ms = T0 + HOUR_MS, .members = {{"a"}, {"b"}, {"c"}}, .member_count = MEMBERS, .head = 100000};
    for (unsigned m = A; m < MEMBERS; m++)
        start_without_files(m, 0);
    change(-1, A, 1000, head, 0);
}

static int begin(void **state)
{
    (void)state;
    begin_on_block(0);
    return 0;
}

static void expect_between(uint64_t since_ms, uint64_t until_ms, enum review_verdict verdict, size_t lines,
                           const char *text)
{
    forget_review();
    assert_true(review_make(w.records, w.count, &w.present, (struct history_period){since_ms, until_ms}, &review));
    if (review.verdict != verdict || review.lines.count != lines || strstr(review.text, text) == NULL)
        fail_msg("wanted %zu lines and '%s', got %zu and '%s'", lines, text, review.lines.count, review.text);
}

static void expect(enum review_verdict verdict, size_t lines, const char *text)
{
    expect_between(T0 + 10000, w.present.now_ms, verdict, lines, text);
}

static void changes_and_stalls_are_counted_once(void **state)
{
    (void)state;
    expect(REVIEW_HARMLESS, 0, "no change of sequencer, no stall, no halt and no sign of a hole");
    stall(A, 9999, 5, "ended", "x");
    put(A, 19000, 0, make(RECORDED_MILESTONE, MILESTONE_TRANSFER, "alice", 0));
    change(A, B, 20000, 9, 1000);
    expect(REVIEW_HARMLESS, 1, "1 change of sequencer, no stall");
    assert_string_equal(review.lines.at[0].by, "alice");
    /* After a restart, a sequencer does not know whose blocks it continues. */
    change(-1, B, 30000, 19, 1000);
    change(-1, C, 40000, 29, 1000);
    expect(REVIEW_HARMLESS, 2, "2 changes of sequencer");
    assert_string_equal(review.lines.at[1].from, "b");
    stall(B, 55000, 39, "ongoing", "quorum_lost");
    w.term++;
    stall(A, 60000, 39, "ended", "leader_late");
    change(C, A, 60000, 39, 9000);
    expect(REVIEW_INTERRUPTED, 3, "3 changes of sequencer, 1 stall (9.0 s)");
    assert_string_equal(review.lines.at[2].cause, "quorum_lost");
    expect_between(T0 + 10000, T0 + 50999, REVIEW_HARMLESS, 2, "no stall");
    expect_between(T0 + 52000, T0 + 53000, REVIEW_INTERRUPTED, 1, "1 stall");
}

static void only_the_sequencer_shows_a_stall_without_an_end(void **state)
{
    (void)state;
    stall(C, 50000, 9, "ongoing", "x");
    expect(REVIEW_HARMLESS, 0, "no stall");
    /* It was cut off, and its successor came in time. */
    stall(A, 64000, 19, "ongoing", "x");
    change(A, B, 60000, 19, 1000);
    expect(REVIEW_HARMLESS, 1, "no stall");
    stall(B, 90000, 29, "ongoing", "x");
    expect(REVIEW_INTERRUPTED, 2, "1 stall");
}

static void series_holes_and_halts_have_one_line_each(void **state)
{
    (void)state;
    put(A, 11000, 3, (struct event_record){.kind = RECORDED_STALL, .repeats = 12, .count = 1, .last_number = 3});
    put(A, 12000, 4, (struct event_record){.kind = RECORDED_HOLE, .count = 4});
    put(A, 13000, 8, (struct event_record){.kind = RECORDED_HOLE_END, .count = 4, .last_number = 8});
    order(A, 20000, "halt", 7);
    order(A, 25000, "resume", 8);
    order(B, 90000, "halt", 7);
    order(B, 90000, "resume", 8);
    expect(REVIEW_INTERRUPTED, 3, "12 stalls, 1 halt (5.0 s) and probably 1 hole");
    assert_string_equal(review.lines.at[2].ended_by, "resume");
}

static void a_sum_of_stalls_covers_its_whole_time(void **state)
{
    struct event_record sum = make(RECORDED_STALL, "repeated", "x", 9000);
    (void)state;
    stall(A, 20000, 9, "repeating", "x");
    expect_between(T0 + 70000, T0 + 71000, REVIEW_INTERRUPTED, 1, "1 stall");
    sum.count = 9;
    sum.last_number = 20;
    sum.repeats = 4;
    put(A, 60000, 15, sum);
    expect_between(T0 + 30000, T0 + 31000, REVIEW_INTERRUPTED, 1, "4 stalls");
    expect_between(T0 + 70000, T0 + 71000, REVIEW_HARMLESS, 0, "no stall");
}

static void a_safe_head_that_stands_still_is_not_harmless(void **state)
{
    (void)state;
    for (unsigned m = A; m < MEMBERS; m++)
        put(m, 50000 + m, 9, make(RECORDED_SAFE_STALL, "ongoing", "x", 30000));
    w.present.safe_head = 9;
    expect(REVIEW_INTERRUPTED, 1, "THE SAFE HEAD STANDS STILL NOW");
    put(A, 70000, 9, make(RECORDED_SAFE_STALL, "ended", "x", 50000));
    put(B, 99000, 9, make(RECORDED_SAFE_STALL, "ended", "x", 79000));
    expect(REVIEW_INTERRUPTED, 1, "The safe head stood still 1 time (50.0 s)");
}

static void each_lost_block_is_counted_once(void **state)
{
    for (unsigned is_old = 0; is_old < 2; is_old++) {
        begin(state);
        w.is_old_release = is_old;
        put(A, 15000, 3, make_rewind("withdrawn", 10, 7));
        expect(REVIEW_HARMLESS, 1, "No block was lost");
        put(A, 20000, 4, make_rewind("rewound", 20, 5));
        put(B, 90000, 4, make_rewind("rewound", 20, 5));
        expect(REVIEW_BLOCKS_LOST, 2, "lost 3 blocks");
        for (unsigned m = A; m < MEMBERS; m++)
            put(m, 95000, 4, make_rewind("rewound", 30, 5));
        expect(REVIEW_BLOCKS_LOST, 3, "lost 6 blocks");
    }
    begin(state);
    struct event_record bound = make_rewind("rewound", 20, 2);
    bound.evidence.is_upper_bound = true;
    put(A, 20000, 9, bound);
    put(B, 20000, 9, bound);
    expect(REVIEW_BLOCKS_LOST, 1, "lost up to 6 blocks");
    put(A, 23000, 9, make_rewind("rewound", 20, 6));
    w.is_old_release = true;
    put(C, 20000, 9, make_rewind("rewound", 20, 7));
    expect(REVIEW_BLOCKS_LOST, 1, "lost 2 blocks");
}

static void one_wrong_clock_changes_no_verdict(void **state)
{
    for (unsigned i = 0; i < 2 * 2 * MEMBERS; i++) {
        begin(state);
        w.is_old_release = i / (2 * MEMBERS);
        w.clock_error_ms[i % MEMBERS] = (i / MEMBERS % 2 != 0 ? 2 : -2) * (int64_t)HOUR_MS;
        for (unsigned m = A; m < MEMBERS; m++)
            put(m, 20000, 4, make_rewind("rewound", 20, 5));
        change(A, B, 30000, 9, 1000);
        stall(B, 40000, 12, "ended", "x");
        change(B, C, 50000, 19, 1000);
        expect(REVIEW_BLOCKS_LOST, 4,
               "lost 3 blocks that users may have seen. The records show 2 changes of sequencer, 1 stall");
    }
}

static void a_wrong_clock_is_corrected_afterwards(void **state)
{
    (void)state;
    w.clock_error_ms[A] = -2 * (int64_t)HOUR_MS;
    stall(A, 900000, 9, "ended", "x");
    w.clock_error_ms[A] = 0;
    put(A, 902000, 0, make(RECORDED_MILESTONE, MILESTONE_CLOCK, "", 0));
    expect(REVIEW_INTERRUPTED, 1, "1 stall");
    assert_int_equal(review.lines.at[0].end_ms, T0 + 900000);
}

static void a_time_that_the_cluster_has_not_seen_is_not_harmless(void **state)
{
    expect_between(0, T0 + HOUR_MS, REVIEW_HARMLESS, 1, "Harmless");
    begin_on_block(50);
    expect_between(0, T0 + HOUR_MS, REVIEW_UNKNOWN, 1, "The chain is older than this cluster");
    expect(REVIEW_HARMLESS, 0, "Harmless");
    order(A, 30000, "in_charge", 7);
    expect_between(T0 + 10000, T0 + 20000, REVIEW_UNKNOWN, 0, "while the Go op-conductor is in charge");
    expect_between(T0 + 30001, T0 + HOUR_MS, REVIEW_HARMLESS, 0, "Harmless");
    begin(state);
    put(A, 20000, 0, make(RECORDED_MILESTONE, MILESTONE_VERSION, "", 0));
    expect(REVIEW_HARMLESS, 1, "Harmless");
    for (size_t i = 0; i < w.count - 1; i++)
        w.records[i].has_cluster_time = false;
    /* A new member has no term yet, so its first records come first in the order. */
    w.term = 0;
    start_without_files(C, 30000);
    put(C, 30000, 0, make(RECORDED_MILESTONE, MILESTONE_FIRST_VERSION, "", 0));
    expect(REVIEW_UNKNOWN, 1, "Before the upgrade from 0.6.0");
    expect_between(T0 + 20000, T0 + HOUR_MS, REVIEW_HARMLESS, 1, "Harmless");
    /* After a restore, the first record of a member with a log is its version too. */
    begin(state);
    w.count = 0;
    start_without_files(A, 20000);
    put(A, 20000, 0, make(RECORDED_MILESTONE, MILESTONE_VERSION, "", 0));
    expect(REVIEW_UNKNOWN, 1, "the records are incomplete");
    assert_false(review.coverage.has_had_old_release);
    begin(state);
    put(A, 20000, 0, event_record_make(RECORDED_OPERATOR, EVENT_ACCEPT_LOSS, ""));
    expect(REVIEW_UNKNOWN, 1, "can lose blocks without a record");
}

static void expect_missing(const char *node, const char *why)
{
    assert_int_equal(review.coverage.missing_count, 1);
    assert_string_equal(review.coverage.missing[0].node, node);
    assert_non_null(strstr(review.coverage.missing[0].why, why));
}

static void missing_records_prevent_a_clean_verdict(void **state)
{
    struct history_member *c = &w.present.members[C];
    c->silent_ms = 5000;
    expect(REVIEW_UNKNOWN, 0, "incomplete");
    expect_missing("c", "could not be reached");
    expect_between(T0, T0 + 20000, REVIEW_HARMLESS, 1, "Harmless");
    c->is_replica = true;
    expect(REVIEW_HARMLESS, 0, "Harmless");

    begin(state);
    stall(A, 20000, 9, "ended", "x");
    w.count--;
    expect(REVIEW_UNKNOWN, 0, "incomplete");
    expect_missing("a", "has not sent");
    change(A, B, 30000, 19, 1000);
    start_without_files(A, 40000);
    expect(REVIEW_UNKNOWN, 1, "incomplete");
    expect_missing("a", "its last records are not here");
    w.present.members[A].key = HISTORY_KEY_NONE;
    expect(REVIEW_UNKNOWN, 1, "incomplete");
    expect_missing("a", "earlier release");

    begin(state);
    change(A, B, 20000, 9, 1000);
    w.count--;
    change(B, C, 30000, 19, 1000);
    put(B, 35000, 0, make(RECORDED_MILESTONE, MILESTONE_FIRST_VERSION, "", 0));
    expect(REVIEW_UNKNOWN, 1, "incomplete");
    expect_missing("b", "no older records");
    expect_between(T0 + 36000, T0 + HOUR_MS, REVIEW_HARMLESS, 0, "Harmless");
}

static void copies_stand_in_for_a_lost_member(void **state)
{
    (void)state;
    change(A, C, 20000, 9, 1000);
    change(C, A, 30000, 19, 1000);
    change(A, B, 40000, 29, 1000);
    start_without_files(A, 50000);
    w.present.member_count = 2;
    expect(REVIEW_HARMLESS, 3, "3 changes of sequencer");
}

static void full_histories_are_merged_whole(void **state)
{
    (void)state;
    for (uint64_t i = 0; i < 800; i++) {
        for (unsigned m = A; m < MEMBERS; m++) {
            order(m, 20000 + 10 * i + m, "halt", 2 * i + 1);
            order(m, 20001 + 10 * i + m, "resume", 2 * i + 2);
        }
    }
    expect(REVIEW_INTERRUPTED, 800, "800 halts (0.8 s in all)");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(changes_and_stalls_are_counted_once, begin),
        cmocka_unit_test_setup(only_the_sequencer_shows_a_stall_without_an_end, begin),
        cmocka_unit_test_setup(series_holes_and_halts_have_one_line_each, begin),
        cmocka_unit_test_setup(a_sum_of_stalls_covers_its_whole_time, begin),
        cmocka_unit_test_setup(a_safe_head_that_stands_still_is_not_harmless, begin),
        cmocka_unit_test_setup(each_lost_block_is_counted_once, begin),
        cmocka_unit_test_setup(one_wrong_clock_changes_no_verdict, begin),
        cmocka_unit_test_setup(a_wrong_clock_is_corrected_afterwards, begin),
        cmocka_unit_test_setup(a_time_that_the_cluster_has_not_seen_is_not_harmless, begin),
        cmocka_unit_test_setup(missing_records_prevent_a_clean_verdict, begin),
        cmocka_unit_test_setup(copies_stand_in_for_a_lost_member, begin),
        cmocka_unit_test_setup(full_histories_are_merged_whole, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
