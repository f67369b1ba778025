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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_forgotten_counts_as_acknowledged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
