/* Which blocks count as acknowledged. */
#include "consensus/state/acknowledgements.h"
#include "tests/unit/consensus/state/make_record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { TERM = 5 };

static void what_is_forgotten_counts_as_acknowledged(void **state)
{
    (void)state;
    struct acknowledgements notes = {0};
    uint8_t first[HASH_SIZE];
    memcpy(first, make_block(1, 1).hash, HASH_SIZE);
    acknowledgements_add(&notes, TERM, first);
    acknowledgements_answer(&notes, TERM, first, false);
    assert_int_equal(acknowledgements_get(&notes, TERM, first), ACK_NEVER);
    assert_int_equal(acknowledgements_get(&notes, TERM + 1, first), ACK_YES);
    acknowledgements_add(&notes, TERM, first); /* a second caller of the same block */
    acknowledgements_add(&notes, TERM, first);
    acknowledgements_answer(&notes, TERM, first, false);
    assert_int_equal(acknowledgements_get(&notes, TERM, first), ACK_PENDING);
    acknowledgements_answer(&notes, TERM, first, false);
    assert_int_equal(acknowledgements_get(&notes, TERM, first), ACK_NEVER);
    for (unsigned i = 2; i < 2 + ACKNOWLEDGEMENTS_MAX; i++)
        acknowledgements_add(&notes, TERM, make_block(i, 1).hash);
    assert_int_equal(acknowledgements_get(&notes, TERM, first), ACK_YES);
    acknowledgements_add(&notes, TERM + 1, make_block(900, 1).hash);
    assert_int_equal(acknowledgements_get(&notes, TERM, make_block(5, 1).hash), ACK_YES);
}

static void a_failed_retry_does_not_make_an_acknowledged_block_replaceable(void **state)
{
    static const uint8_t hash[HASH_SIZE] = {1};
    struct acknowledgements a = {0};
    (void)state;
    acknowledgements_add(&a, 1, hash);
    acknowledgements_answer(&a, 1, hash, true);
    acknowledgements_add_caller(&a, 1, hash);
    acknowledgements_answer(&a, 1, hash, false);
    assert_int_equal(acknowledgements_get(&a, 1, hash), ACK_YES);
}

static void a_success_in_a_later_term_acknowledges_the_block(void **state)
{
    static const uint8_t hash[HASH_SIZE] = {1};
    struct acknowledgements a = {0};
    (void)state;
    acknowledgements_add(&a, 1, hash);
    acknowledgements_answer(&a, 1, hash, false);
    assert_int_equal(acknowledgements_get(&a, 1, hash), ACK_NEVER);
    acknowledgements_answer(&a, 2, hash, true);
    assert_int_equal(acknowledgements_get(&a, 1, hash), ACK_YES);
}

static void a_failed_commit_stays_known_only_while_nobody_can_have_acknowledged_it(void **state)
{
    enum { NOTHING, OTHER_BARRIER, COMMIT_BARRIER, OTHER_ENTRY, SNAPSHOT, GOSSIP, RETRY, COUNT };
    static const uint8_t hash[HASH_SIZE] = {1};
    (void)state;
    for (unsigned event = NOTHING; event < COUNT; event++) {
        struct acknowledgements a = {0};
        acknowledgements_add(&a, TERM, hash);
        acknowledgements_answer(&a, TERM, hash, false);
        assert_int_equal(acknowledgements_find_failed(&a, hash), 0);
        acknowledgements_note_head(&a, 7, TERM);
        acknowledgements_note_entry(&a, TERM, false);
        acknowledgements_note_entry(&a, TERM, true);
        acknowledgements_note_entry(&a, TERM + 1, true); /* the next leader opens its term */
        if (event == OTHER_BARRIER || event == COMMIT_BARRIER)
            acknowledgements_note_entry(&a, TERM + 1, event == COMMIT_BARRIER);
        else if (event == OTHER_ENTRY)
            acknowledgements_note_head(&a, 9, TERM + 1);
        else if (event == SNAPSHOT)
            acknowledgements_note_head(&a, 0, 0);
        else if (event == GOSSIP)
            acknowledgements_note_gossip(&a, hash);
        else if (event == RETRY)
            acknowledgements_add_caller(&a, TERM, hash);
        assert_int_equal(acknowledgements_find_failed(&a, hash), event <= OTHER_BARRIER ? 7 : 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_forgotten_counts_as_acknowledged),
        cmocka_unit_test(a_failed_retry_does_not_make_an_acknowledged_block_replaceable),
        cmocka_unit_test(a_success_in_a_later_term_acknowledges_the_block),
        cmocka_unit_test(a_failed_commit_stays_known_only_while_nobody_can_have_acknowledged_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
