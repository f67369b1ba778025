/* Tests when the leader sends an entry to a replica. The voters are SELF, VOTER and one that never answers. */
#include "driver_rig.h"
#include "tests/unit/testing.h"

enum { VOTER = 2, OTHER = 4 };

static uint64_t last_index(const struct world *w)
{
    return driver_view(w->driver).last_index;
}

static void store_everywhere(struct world *w)
{
    settle(w);
    acknowledge(w, VOTER, last_index(w));
    acknowledge(w, OTHER, last_index(w));
    w->sent_count = 0;
}

static struct world *start_with_non_voter(bool is_replica)
{
    const struct member added = {OTHER, MEMBER_NON_VOTER, "n4@host:4"};
    struct world *w = start_leader();
    settle(w);
    acknowledge(w, VOTER, last_index(w));
    driver_set_peer_replica(w->driver, OTHER, is_replica);
    assert_int_equal(driver_member_add(w->driver, w->now, &added, 0), 0);
    store_everywhere(w);
    return w;
}

static uint64_t append_entry(struct world *w)
{
    uint64_t index, term;
    assert_int_equal(driver_barrier(w->driver, w->now, &index, &term), 0);
    settle(w);
    return index;
}

static void each_entry_is_sent_once_it_is_committed(void **state)
{
    struct world *w = start_with_non_voter(true);
    (void)state;
    const uint64_t first = append_entry(w), second = append_entry(w);
    assert_int_equal(count_entries(w, VOTER), 2);
    assert_int_equal(count_entries(w, OTHER), 0);
    acknowledge(w, VOTER, first);
    assert_int_equal(count_entries(w, OTHER), 1);
    acknowledge(w, VOTER, second);
    assert_int_equal(count_entries(w, OTHER), 2);
    const struct wire_msg *last = &w->sent[w->sent_count - 1].msg;
    assert_int_equal(last->append.prev_log_index, first);
    assert_int_equal(last->append.leader_commit, second);
    end(w);
}

static void heartbeats_do_not_refer_to_a_withheld_entry(void **state)
{
    struct world *w = start_with_non_voter(true);
    (void)state;
    const uint64_t index = append_entry(w);
    w->sent_count = 0;
    advance(w, ET / 2);
    assert_int_not_equal(count_sent(w, WIRE_APPEND, OTHER), 0);
    for (unsigned i = 0; i < w->sent_count; i++)
        if (w->sent[i].to == OTHER)
            assert_true(!w->sent[i].has_entry && w->sent[i].msg.append.prev_log_index < index);
    end(w);
}

static void a_standby_does_not_wait(void **state)
{
    struct world *w = start_with_non_voter(false);
    (void)state;
    (void)append_entry(w);
    assert_int_equal(count_entries(w, OTHER), 1);
    end(w);
}

/* Of four voters, one never answers, so nothing would be committed if the replica waited. */
static void a_replica_with_a_vote_does_not_wait(void **state)
{
    struct world *w = start_with_non_voter(true);
    (void)state;
    (void)append_entry(w);
    assert_int_equal(driver_member_set_role(w->driver, w->now, OTHER, MEMBER_VOTER), 0);
    assert_int_equal(count_entries(w, OTHER), 2);
    store_everywhere(w);
    (void)append_entry(w);
    assert_int_equal(count_entries(w, OTHER), 1);
    end(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_entry_is_sent_once_it_is_committed),
        cmocka_unit_test(heartbeats_do_not_refer_to_a_withheld_entry),
        cmocka_unit_test(a_standby_does_not_wait),
        cmocka_unit_test(a_replica_with_a_vote_does_not_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
