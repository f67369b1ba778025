/* Which storage directories count as a file copy, and for how long. */
#include "consensus/disk/inode_file.h"
#include "storage_support.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

/* Starts and stops the server. Returns whether it has found a copy. */
static bool runs_on_a_copy(struct fixture *f)
{
    fixture_run(f);
    const bool is_copy = f->recovered.is_copy;
    fixture_close(f);
    return is_copy;
}

static void a_copy_stays_one_until_it_is_adopted(void **state)
{
    struct fixture *f = *state;
    assert_false(runs_on_a_copy(f));
    assert_false(runs_on_a_copy(f));
    files_save(f);
    files_restore(f);
    assert_true(runs_on_a_copy(f));
    fixture_run(f);
    assert_true(f->recovered.is_copy);
    storage_adopt_copy(f->storage);
    fixture_close(f);
    assert_false(runs_on_a_copy(f));
}

/* The contents are saved while the server runs, and written back after it has stopped. */
static void a_copy_into_the_same_files_is_noticed(void **state)
{
    struct fixture *f = *state;
    uint8_t saved[256];
    fixture_run(f);
    const size_t len = file_bytes(f, INODE_FILE);
    assert_true(len <= sizeof saved);
    file_read(f, INODE_FILE, 0, saved, len);
    fixture_close(f);
    file_change(f, INODE_FILE, 0, saved, len);
    assert_true(runs_on_a_copy(f));
}

static void a_renamed_directory_with_new_permissions_is_no_copy(void **state)
{
    struct fixture *f = *state;
    char other[sizeof f->dir + sizeof ".saved"];
    assert_false(runs_on_a_copy(f));
    (void)snprintf(other, sizeof other, "%s.saved", f->dir);
    assert_int_equal(rename(f->dir, other), 0);
    assert_int_equal(rename(other, f->dir), 0);
    assert_int_equal(chmod(file_path(f, INODE_FILE), 0660), 0);
    assert_false(runs_on_a_copy(f));
}

static void a_missing_file_shows_no_copy_but_a_damaged_one_does(void **state)
{
    struct fixture *f = *state;
    assert_false(runs_on_a_copy(f));
    assert_int_equal(unlink(file_path(f, INODE_FILE)), 0);
    assert_false(runs_on_a_copy(f));
    file_change(f, INODE_FILE, 12, "damage", 6);
    assert_true(runs_on_a_copy(f));
}

static void a_new_cluster_has_forgotten_nothing(void **state)
{
    struct fixture *f = *state;
    assert_false(runs_on_a_copy(f));
    files_save(f);
    files_restore(f);
    assert_int_equal(fixture_open(f), 0);
    assert_int_equal(storage_discard_cluster(f->storage), 0);
    fixture_close(f);
    assert_int_equal(fixture_recover(f), 0);
    assert_false(f->recovered.is_copy);
    assert_int_equal(storage_start(f->storage), 0);
    fixture_close(f);
    files_save(f);
    files_restore(f);
    assert_false(runs_on_a_copy(f));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_copy_stays_one_until_it_is_adopted),
        TEST(a_copy_into_the_same_files_is_noticed),
        TEST(a_renamed_directory_with_new_permissions_is_no_copy),
        TEST(a_missing_file_shows_no_copy_but_a_damaged_one_does),
        TEST(a_new_cluster_has_forgotten_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
