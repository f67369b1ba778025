/* Stamps, and how records that come again and again are thinned out. */
#include "shared/base/clock.h"
#include "shared/events/event_ring.h"
#include "supervisor/events/event_recorder.h"
#include "tests/unit/testing.h"

#include <stdio.h>
#include <string.h>

#define SECOND_NS UINT64_C(1000000000)

static struct recorder *rec;
static struct event_reader *reader;

static int setup(void **state)
{
    (void)state;
    rec = recorder_new("there-is-no-such-directory");
    assert_non_null(rec);
    reader = event_reader_open(recorder_fd(rec));
    assert_non_null(reader);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    event_reader_close(reader);
    recorder_free(rec);
    return 0;
}

static void put(uint64_t now_ns, enum event_kind kind, const char *subject, const char *text, int32_t code)
{
    struct event_record r;
    memset(&r, 0, sizeof r);
    r.kind = kind;
    r.code = code;
    snprintf(r.subject, sizeof r.subject, "%s", subject);
    snprintf(r.text, sizeof r.text, "%s", text);
    recorder_put(rec, now_ns, &r);
}

static struct event_record newest(void)
{
    struct event_record r;
    assert_int_equal(event_reader_get(reader, event_reader_newest(reader), &r), 0);
    return r;
}

static void records_are_stamped(void **state)
{
    uint64_t before_ms = clock_wall_ms();
    (void)state;
    put(123, RECORDED_HEALTH, "healthy", "", 0);
    struct event_record r = newest();
    assert_int_equal(r.mono_ns, 123);
    assert_true(r.wall_ms >= before_ms && r.wall_ms <= clock_wall_ms());
    assert_int_equal(r.repeats, 1);
    recorder_put(NULL, 1, &r); /* no memory for a recorder: nothing happens */
}

static void a_loop_does_not_push_its_cause_out(void **state)
{
    (void)state;
    put(1, RECORDED_PROCESS_DOWN, "op-node", "the cause", 1);
    /* A day of retries, one each second. */
    for (uint64_t i = 1; i <= 86400; i++)
        put(i * SECOND_NS, RECORDED_SEQ_START, "", "op-node refused", 3);
    /* 1 to 8, then 16, 32, … 65536: 8 + 13. */
    assert_int_equal(event_reader_newest(reader), 1 + 8 + 13);
    assert_int_equal(newest().repeats, 65536);
}

static void different_events_are_counted_separately(void **state)
{
    static const struct {
        enum event_kind kind;
        const char *subject, *text;
        int32_t code;
    } rows[] = {
        {RECORDED_READY, "a", "t", 1},  {RECORDED_HEALTH, "a", "t", 1}, {RECORDED_READY, "b", "t", 1},
        {RECORDED_READY, "a", "t2", 1}, {RECORDED_READY, "a", "t", 2},
    };

    (void)state;
    for (unsigned i = 0; i < RECORDER_REPEATS_MAX; i++) {
        for (size_t k = 0; k < sizeof rows / sizeof rows[0]; k++) {
            put((i + 1) * SECOND_NS, rows[k].kind, rows[k].subject, rows[k].text, rows[k].code);
            assert_int_equal(newest().repeats, i + 1);
        }
    }
    assert_int_equal(event_reader_newest(reader), RECORDER_REPEATS_MAX * (sizeof rows / sizeof rows[0]));
}

static void a_pause_ends_the_count(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 10; i++)
        put(SECOND_NS + i, RECORDED_READY, "", "ready", 0);
    assert_int_equal(event_reader_newest(reader), 8);
    put(2 * SECOND_NS + RECORDER_REPEAT_RESET_NS, RECORDED_READY, "", "ready", 0);
    assert_int_equal(event_reader_newest(reader), 9);
    assert_int_equal(newest().repeats, 1);
}

static void many_different_events_are_all_stored(void **state)
{
    char text[32];
    (void)state;
    for (unsigned i = 0; i < 500; i++) {
        snprintf(text, sizeof text, "number %u", i);
        put(i, RECORDED_READY, "", text, 0);
    }
    assert_int_equal(event_reader_newest(reader), 500);
}

static void short_stalls_do_not_hide_a_long_one(void **state)
{
    (void)state;
    for (uint64_t i = 1; i <= 11; i++) {
        struct event_record r = event_record_make(RECORDED_STALL, "ended", "a went silent");
        r.duration_us = i < 11 ? 3000000 : 40000000;
        recorder_put(rec, i * SECOND_NS, &r);
    }
    assert_int_equal(event_reader_newest(reader), RECORDER_REPEATS_MAX + 1);
    assert_int_equal(newest().duration_us, 40000000);
}

/* One signature in ten fails, while op-node is restarted again and again. */
static void no_hole_is_left_out_or_pushed_out(void **state)
{
    struct event_reader *history = event_reader_open(recorder_history_fd(rec));
    struct event_record r;
    (void)state;
    put(0, RECORDED_STARTED, "a", "", 0);
    for (uint64_t i = 1; i <= 30; i++)
        recorder_put(rec, i * 10 * SECOND_NS, &(struct event_record){.kind = RECORDED_HOLE, .count = i * 10});
    assert_int_equal(event_reader_newest(reader), 31);
    for (int32_t i = 0; i < 5000; i++)
        put(400 * SECOND_NS, i % 2 == 0 ? RECORDED_PROCESS_DOWN : RECORDED_STARTED, "op-node", "", i);
    assert_int_equal(event_reader_newest(history), 31);
    assert_int_equal(event_reader_get(history, 1, &r), 0);
    assert_true(r.kind == RECORDED_STARTED && r.code == 1);
    event_reader_close(history);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(short_stalls_do_not_hide_a_long_one, setup, teardown),
        cmocka_unit_test_setup_teardown(no_hole_is_left_out_or_pushed_out, setup, teardown),
        cmocka_unit_test_setup_teardown(records_are_stamped, setup, teardown),
        cmocka_unit_test_setup_teardown(a_loop_does_not_push_its_cause_out, setup, teardown),
        cmocka_unit_test_setup_teardown(different_events_are_counted_separately, setup, teardown),
        cmocka_unit_test_setup_teardown(a_pause_ends_the_count, setup, teardown),
        cmocka_unit_test_setup_teardown(many_different_events_are_all_stored, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
