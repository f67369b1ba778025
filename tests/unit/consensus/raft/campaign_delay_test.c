/* When a driver asks for votes: nodes that are not ready, or paused, let the others go first. */
#include "consensus/raft/driver.h"
#include "tests/unit/consensus/raft/driver_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* After its campaign delay, a node requests votes like any other. */
static void a_delayed_node_campaigns_after_the_others(void **state)
{
    static const struct {
        enum campaign_delay turn;
        unsigned quiet, asks_by; /* in election timeouts since the leader is not known */
    } rows[] = {{CAMPAIGN_DELAY_NONE, 1, 2}, {CAMPAIGN_DELAY_SHORT, 2, 4}, {CAMPAIGN_DELAY_LONG, 6, 8}};
    (void)state;
    for (unsigned i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world *w = start(3, 0);
        driver_set_campaign_delay(w->driver, w->now, rows[i].turn);
        advance(w, rows[i].quiet * ET - 5);
        assert_int_equal(count_sent(w, WIRE_REQUEST_VOTE, 2), 0);
        advance(w, (rows[i].asks_by - rows[i].quiet) * ET + 10);
        assert_true(count_sent(w, WIRE_REQUEST_VOTE, 2) > 0);
        end(w);
    }
}

/* A node that becomes ready while it holds back does not wait for its next timer. */
static void a_shorter_delay_takes_effect_at_once(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    driver_set_campaign_delay(w->driver, w->now, CAMPAIGN_DELAY_LONG);
    advance(w, 2 * ET - 5);
    driver_set_campaign_delay(w->driver, w->now, CAMPAIGN_DELAY_SHORT); /* its grace is not over either */
    assert_int_equal(count_sent(w, WIRE_REQUEST_VOTE, 2), 0);
    driver_set_campaign_delay(w->driver, w->now, CAMPAIGN_DELAY_NONE);
    advance(w, 4);
    assert_true(count_sent(w, WIRE_REQUEST_VOTE, 2) > 0);
    end(w);
}

/* Also when the leader's process is known to be gone: it forgets the leader, so that others get its vote. */
static void a_paused_node_does_not_campaign_early(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, 2, append(2, 1, 1, NULL)), 0);
    driver_set_campaign_delay(w->driver, w->now, CAMPAIGN_DELAY_LONG);
    driver_peer_gone(w->driver, w->now, 2);
    advance(w, 60);
    assert_int_equal(driver_view(w->driver).leader_id, 0);
    assert_int_equal(count_sent(w, WIRE_REQUEST_VOTE, 3), 0);
    assert_int_equal(receive(w, 3, vote(3, 3, 1, 1, true)), 0);
    assert_int_equal(w->sent[w->sent_count - 1].msg.kind, WIRE_VOTE_RESULT);
    assert_int_equal(w->sent[w->sent_count - 1].msg.vote_result.granted, 1);
    end(w);
}

/* An operator's transfer to a paused node is not delayed. */
static void a_transfer_ignores_the_campaign_delay(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, 2, append(2, 1, 1, NULL)), 0);
    driver_set_campaign_delay(w->driver, w->now, CAMPAIGN_DELAY_LONG);
    struct wire_msg m = {.kind = WIRE_TIMEOUT_NOW, .term = 2, .version = 1};
    m.timeout_now.last_log_index = 1;
    m.timeout_now.last_log_term = 1;
    assert_int_equal(receive(w, 2, m), 0);
    assert_true(count_sent(w, WIRE_REQUEST_VOTE, 3) > 0);
    end(w);
}

static void the_preferred_voter_gets_a_short_head_start(void **state)
{
    (void)state;
    for (unsigned is_gone = 0; is_gone < 2; is_gone++) {
        struct world *w = start(3, 0);
        assert_int_equal(receive(w, 2, append(2, 1, 1, NULL)), 0);
        driver_set_preferred(w->driver, 3);
        if (is_gone)
            driver_peer_gone(w->driver, w->now, 2);
        advance(w, is_gone ? 5 : ET + ET / 2 + 5);
        assert_int_equal(driver_view(w->driver).leader_id, 0);
        advance(w, (is_gone ? ET / 4 : ET / 2) - 10);
        assert_int_equal(count_sent(w, WIRE_REQUEST_VOTE, 3), 0);
        advance(w, 10);
        assert_true(count_sent(w, WIRE_REQUEST_VOTE, 3) > 0);
        end(w);
    }
}

/* A leader that an operator chose gets time to start even if another voter ranks higher. No other target may get that
 * time. */
static void only_a_named_target_is_told_that_an_operator_chose_it(void **state)
{
    static const struct {
        uint64_t target_id;
        bool by_operator, is_told;
    } rows[] = {{2, true, true}, {2, false, false}, {0, true, false}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world *w = start_leader();
        acknowledge(w, 2, driver_view(w->driver).last_index);
        assert_int_equal(driver_transfer(w->driver, w->now, rows[i].target_id, rows[i].by_operator), 0);
        const struct wire_msg *m = &w->sent[w->sent_count - 1].msg;
        assert_int_equal(m->kind, WIRE_TIMEOUT_NOW);
        assert_int_equal(m->timeout_now.by_operator, rows[i].is_told);
        end(w);
    }
}

/* A delayed TimeoutNow from an earlier term must not mark a later election as an operator's choice. */
static void the_operators_choice_counts_only_in_the_term_of_the_transfer(void **state)
{
    (void)state;
    for (uint64_t chosen_in = 2; chosen_in <= 3; chosen_in++) {
        struct world *w = start(3, 0);
        const struct wire_msg chosen = {WIRE_TIMEOUT_NOW, chosen_in, .timeout_now = {1, 1, .by_operator = 1}};
        assert_int_equal(receive(w, 2, append(3, 1, 1, NULL)), 0);
        assert_int_equal(receive(w, 2, chosen), 0);
        if (chosen_in == 2)
            advance(w, UINT64_C(2) * ET);
        answer_votes(w, 3);
        assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_LEADER);
        assert_int_equal(driver_view(w->driver).by_operator, chosen_in == 3);
        end(w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_delayed_node_campaigns_after_the_others),
        cmocka_unit_test(a_shorter_delay_takes_effect_at_once),
        cmocka_unit_test(a_paused_node_does_not_campaign_early),
        cmocka_unit_test(a_transfer_ignores_the_campaign_delay),
        cmocka_unit_test(the_preferred_voter_gets_a_short_head_start),
        cmocka_unit_test(only_a_named_target_is_told_that_an_operator_chose_it),
        cmocka_unit_test(the_operators_choice_counts_only_in_the_term_of_the_transfer),
    };
    return cmocka_run_group_tests_name("turn", tests, NULL, NULL);
}
