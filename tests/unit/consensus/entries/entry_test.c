/* The buffers of large entries. */
#include "consensus/entries/entry.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define MIB ((size_t)1 << 20)

static struct entry *make(size_t bytes)
{
    return entry_new(ENTRY_COMMAND, 1, bytes - ENTRY_HEADER_BYTES);
}

static void the_next_buffer_is_made_ahead(void **state)
{
    struct entry *first = make(MIB);
    (void)state;
    assert_int_equal(entry_missing_spare_bytes(), MIB);
    entry_make_spare();
    assert_int_equal(entry_missing_spare_bytes(), 0);
    struct entry *second = entry_new_announced(ENTRY_COMMAND, 1, MIB - ENTRY_HEADER_BYTES);
    assert_int_equal(entry_writable_bytes(second, 0), entry_len(second)); /* it has all its memory */
    assert_int_equal(entry_missing_spare_bytes(), MIB);
    entry_unref(first);
    assert_int_equal(entry_missing_spare_bytes(), 0);
    entry_unref(second);
}

static void buffers_of_an_old_size_make_room(void **state)
{
    (void)state;
    entry_limit_spare_bytes(3 * MIB);
    entry_unref(make(MIB));
    entry_unref(make(3 * MIB));
    struct entry *old = entry_new_announced(ENTRY_COMMAND, 1, MIB - ENTRY_HEADER_BYTES);
    struct entry *recent = entry_new_announced(ENTRY_COMMAND, 1, 3 * MIB - ENTRY_HEADER_BYTES);
    assert_true(entry_writable_bytes(old, 0) < entry_len(old));
    assert_int_equal(entry_writable_bytes(recent, 0), entry_len(recent));
    entry_unref(old);
    entry_unref(recent);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_next_buffer_is_made_ahead),
        cmocka_unit_test(buffers_of_an_old_size_make_room),
    };
    return cmocka_run_group_tests_name("entry", tests, NULL, NULL);
}
