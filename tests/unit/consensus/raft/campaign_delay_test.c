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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_delayed_node_campaigns_after_the_others),
        cmocka_unit_test(a_shorter_delay_takes_effect_at_once),
        cmocka_unit_test(a_paused_node_does_not_campaign_early),
        cmocka_unit_test(a_transfer_ignores_the_campaign_delay),
        cmocka_unit_test(the_preferred_voter_gets_a_short_head_start),
    };
    return cmocka_run_group_tests_name("turn", tests, NULL, NULL);
}
