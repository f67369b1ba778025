/* Which changes of the members leave a majority that is alive. */
#include "consensus/membership/quorum_check.h"
#include "consensus/raft/driver.h"
#include "shared/base/err.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* Each letter is one member, named a, b, c and so on. V is a voter and S a non-voter. Lower case means unreachable. */
static struct membership make_members(const char *letters, uint32_t *ret_alive)
{
    struct membership m = {.count = (unsigned)strlen(letters)};
    *ret_alive = 0;
    for (unsigned i = 0; i < m.count; i++) {
        bool is_voter = letters[i] == 'V' || letters[i] == 'v', is_alive = letters[i] < 'a';
        m.members[i].id = i + 1;
        m.members[i].role = is_voter ? MEMBER_VOTER : MEMBER_NON_VOTER;
        snprintf(m.members[i].address, sizeof m.members[i].address, "%c@host:%u", 'a' + (int)i, i + 1);
        *ret_alive |= (uint32_t)is_alive << i;
    }
    return m;
}

static void changes(void **state)
{
    static const struct {
        const char *members;
        char who;
        bool votes_after;
        const char *says; /* NULL: it may be done */
    } rows[] = {
        {"VVV", 'c', false, NULL},
        {"VVv", 'c', false, NULL}, /* the dead one goes */
        {"VVv", 'b', false,
         "only 1 of 2 voters would be alive, and no block could be committed: first bring back or remove c"},
        {"VVv", 'a', false, "remove c"}, /* the leader itself */
        {"VV", 'b', false, NULL},
        {"Vv", 'b', false, NULL},
        {"V", 'a', false, NULL}, /* the last one is refused elsewhere */
        {"VVVv", 'a', false, NULL},
        {"VVVvv", 'a', false, "remove d, e"},
        {"VVVvv", 'd', false, NULL},
        {"VVVVv", 'a', false, NULL},
        {"VVvS", 'd', true, NULL},          /* three of four */
        {"VVvs", 'd', true, "remove c, d"}, /* two of four */
        {"Vs", 'b', true, "remove b"},      /* it fell silent before it got its vote */
        {"VVS", 'c', true, NULL},
        {"VvvS", 'd', false, NULL}, /* it has no vote: nothing changes */
        {"Vvv", 'b', true, NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char text[TEXT_SIZE] = "";
        uint32_t alive;
        struct membership m = make_members(rows[i].members, &alive);
        int rc = quorum_check_change(&m, alive, (uint64_t)(rows[i].who - 'a' + 1), rows[i].votes_after, text);
        if (rc != (rows[i].says != NULL ? OC_ERANGE : 0) ||
            (rows[i].says != NULL && strstr(text, rows[i].says) == NULL))
            fail_msg("%s, %c votes then: %d: %d \"%s\"", rows[i].members, rows[i].who, rows[i].votes_after, rc, text);
    }
}

/* However many and long the names: no overrun. */
static void long_names(void **state)
{
    char text[TEXT_SIZE];
    uint32_t alive;
    struct membership m = make_members("VVVVVVVVvvvvvvvv", &alive);
    (void)state;
    for (unsigned i = 0; i < m.count; i++)
        snprintf(m.members[i].address, sizeof m.members[i].address, "%0100u@host:1", i);
    assert_int_equal(quorum_check_change(&m, alive, 1, false, text), OC_ERANGE);
    assert_true(strlen(text) < sizeof text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(changes), cmocka_unit_test(long_names)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
