/* LeakSanitizer checks that every message is freed. */
#include "shared/websocket/backlog.h"
#include "tests/unit/testing.h"

static bool has_tag(void *ctx, uint64_t tag)
{
    return tag == *(const uint64_t *)ctx;
}

static void a_begun_message_is_finished_and_the_others_are_filtered(void **state)
{
    struct backlog b;
    uint64_t tag = 1;
    const uint8_t *first, *second;
    (void)state;
    assert_int_equal(backlog_init(&b, has_tag, &tag), 0);
    struct backlog_cursor begun = backlog_cursor_open(&b), waiting = backlog_cursor_open(&b);
    assert_int_equal(backlog_add(&b, (const uint8_t *)"old", 3, 1, 0), 0);
    assert_int_equal(backlog_peek(&begun, &first), 5);
    assert_int_equal(backlog_peek(&waiting, &second), 5);
    assert_ptr_equal(first, second);
    begun.sent_bytes += 2;
    tag = 2;
    assert_int_equal(backlog_add(&b, (const uint8_t *)"new", 3, 2, 0), 0);
    assert_true(backlog_is_inside_message(&begun));
    assert_int_equal(backlog_peek(&begun, &first), 3);
    assert_memory_equal(first, "old", 3);
    assert_int_equal(backlog_peek(&waiting, &second), 5);
    assert_memory_equal(second, "\x81\x03new", 5);
    backlog_cursor_close(&begun);
    backlog_cursor_close(&waiting);
    backlog_free(&b);
}

static void only_what_waits_makes_a_client_slow(void **state)
{
    struct backlog b;
    (void)state;
    assert_int_equal(backlog_init(&b, NULL, NULL), 0);
    struct backlog_cursor p = backlog_cursor_open(&b);
    assert_false(backlog_is_too_slow(&p, 60000));
    assert_int_equal(backlog_add(&b, (const uint8_t *)"", 0, 0, 60000), 0);
    assert_false(backlog_is_too_slow(&p, 60000 + BACKLOG_MAX_AGE_MS));
    assert_true(backlog_is_too_slow(&p, 60001 + BACKLOG_MAX_AGE_MS));
    for (uint64_t i = 0; i < BACKLOG_MAX_BYTES / 64; i++) /* empty messages need memory, too */
        assert_int_equal(backlog_add(&b, (const uint8_t *)"", 0, 0, 60000), 0);
    assert_true(backlog_is_too_slow(&p, 60000));
    backlog_cursor_close(&p);
    backlog_free(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_begun_message_is_finished_and_the_others_are_filtered),
        cmocka_unit_test(only_what_waits_makes_a_client_slow),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
