/* What proves that a leader publishes its blocks. */
#include "rpcd/conductorctl/canary.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void only_new_blocks_that_a_follower_got_by_gossip_count(void **state)
{
    static const struct {
        uint64_t head, last_received;
        bool is_replica, has_published;
        const char *what;
    } rows[] = {
        {103, 103, false, true, "new blocks have arrived by gossip"},
        {104, 100, false, false, "a replay has raised the head, and its miss is not counted yet"},
        {103, 0, false, false, "every block was replayed"},
        {101, 101, false, false, "one block may be from before the test"},
        {103, 103, true, false, "only a replica has the blocks"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct conductor_status status = {.is_leader = true, .member_count = 2};
        status.members[0] = (struct member_status){.is_self = true, .is_current = true, .gossip = GOSSIP_RECEIVED};
        status.members[1] = (struct member_status){.is_current = true,
                                                   .is_replica = rows[i].is_replica,
                                                   .gossip = GOSSIP_RECEIVED,
                                                   .unsafe_head.number = rows[i].head,
                                                   .last_received = rows[i].last_received};
        status.self = &status.members[0];
        if (canary_has_published(&status, 100) != rows[i].has_published)
            fail_msg("%s", rows[i].what);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_new_blocks_that_a_follower_got_by_gossip_count)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
