/* How long a node remembers a failed attempt, and when a repair earns it another one. */
#include "supervisor/conductor/decide/failover_attempt.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define S UINT64_C(1000000000)

static struct facts facts;
static struct attempt attempt;

static int setup(void **state)
{
    (void)state;
    facts = (struct facts){.now_ns = 100 * S, .round.number = 7};
    attempt = (struct attempt){0};
    return 0;
}

static void lead(enum attempt_result result, uint64_t conditions)
{
    facts.cluster.leadership = LEADERSHIP_HERE;
    facts.cluster.led_term++;
    attempt_update(&attempt, &facts, &(struct assessment){.result = result, .conditions = conditions});
}

static enum attempt_result follow(uint64_t for_ns, enum eligibility health)
{
    facts.cluster.leadership = LEADERSHIP_ELSEWHERE;
    facts.now_ns += for_ns;
    attempt_update(&attempt, &facts, &(struct assessment){.health.eligibility = health});
    return attempt_result_of(&attempt, &facts);
}

static void a_result_lasts_exactly_as_long_as_its_round(void **state)
{
    (void)state;
    lead(ATTEMPT_STALLED, 0);
    assert_int_equal(follow(9000 * S, ELIGIBILITY_FULL), ATTEMPT_STALLED);
    facts.round.number++;
    assert_int_equal(follow(0, ELIGIBILITY_FULL), ATTEMPT_NONE);
}

static void a_repair_just_before_the_deadline_still_earns_an_attempt(void **state)
{
    (void)state;
    attempt_note_repair(&attempt);
    lead(ATTEMPT_NONE, 0);
    lead(ATTEMPT_STALLED, 0);
    assert_int_equal(follow(0, ELIGIBILITY_FULL), ATTEMPT_NONE);
}

static void the_end_of_a_reset_is_a_repair(void **state)
{
    (void)state;
    lead(ATTEMPT_STALLED, COND(RESETTING));
    assert_int_equal(follow(S, ELIGIBILITY_MAYBE), ATTEMPT_STALLED);
    assert_int_equal(follow(S, ELIGIBILITY_FULL), ATTEMPT_NONE);
}

static void so_is_the_import_of_the_missing_blocks(void **state)
{
    (void)state;
    facts.cluster.since_ns = facts.now_ns;
    facts.lag_blocks = 17;
    lead(ATTEMPT_STALLED, 0);
    assert_int_equal(follow(S, ELIGIBILITY_FULL), ATTEMPT_STALLED);
    facts.lag_blocks = 0;
    assert_int_equal(follow(S, ELIGIBILITY_FULL), ATTEMPT_NONE);
    /* The last health check of a leader that has just built many blocks only seems to lag. */
    facts.progress.own_commit_ns = facts.now_ns;
    facts.lag_blocks = 17;
    lead(ATTEMPT_STALLED, 0);
    facts.lag_blocks = 0;
    assert_int_equal(follow(60 * S, ELIGIBILITY_FULL), ATTEMPT_STALLED);
}

static void even_if_only_one_was_missing(void **state)
{
    (void)state;
    facts.cluster.since_ns = facts.now_ns;
    facts.cluster.last.head.number = 17;
    facts.node.health.unsafe_head.number = 16;
    facts.lag_blocks = 1;
    lead(ATTEMPT_STALLED, 0);
    assert_int_equal(follow(S, ELIGIBILITY_FULL), ATTEMPT_STALLED);
    /* A slow successor has built the next block meanwhile. */
    facts.cluster.last.head.number = 18;
    facts.node.health.unsafe_head.number = 17;
    assert_int_equal(follow(S, ELIGIBILITY_FULL), ATTEMPT_NONE);
}

static void a_new_head_excuses_a_stall_but_not_a_signer(void **state)
{
    (void)state;
    lead(ATTEMPT_STALLED, 0);
    attempt_note_head_replaced(&attempt);
    assert_int_equal(follow(0, ELIGIBILITY_FULL), ATTEMPT_NONE);
    assert_int_equal(attempt.term, 1); /* Voters that have not tried yet still go first. */
    lead(ATTEMPT_UNPUBLISHED, 0);
    attempt_note_head_replaced(&attempt);
    assert_int_equal(follow(0, ELIGIBILITY_FULL), ATTEMPT_UNPUBLISHED);
}

static void rejected_starts_are_known_until_a_repair(void **state)
{
    (void)state;
    lead(ATTEMPT_REJECTED, 0);
    attempt_note_head_replaced(&attempt);
    facts.round.number++;
    assert_int_equal(follow(0, ELIGIBILITY_FULL), ATTEMPT_NONE);
    assert_true(attempt_was_last_rejected(&attempt));
    attempt_note_repair(&attempt);
    (void)follow(0, ELIGIBILITY_FULL);
    assert_false(attempt_was_last_rejected(&attempt));
}

static void a_leader_that_returns_keeps_the_term_of_its_attempt(void **state)
{
    (void)state;
    lead(ATTEMPT_UNPUBLISHED, 0);
    lead(ATTEMPT_UNPUBLISHED, 0);
    assert_int_equal(attempt.term, 1);
}

static void only_new_blocks_disprove_that_a_leader_has_published_nothing(void **state)
{
    (void)state;
    facts.cluster.leadership = LEADERSHIP_HERE;
    facts.gossip.is_last_block_missed = true;
    attempt_update(&attempt, &facts, &(struct assessment){.result = ATTEMPT_UNPUBLISHED, .gossip = GOSSIP_RECEIVED});
    attempt_update(&attempt, &facts, &(struct assessment){.gossip = GOSSIP_RECEIVED});
    assert_true(attempt.has_published_nothing);

    facts.gossip.is_last_block_missed = false;
    attempt_update(&attempt, &facts, &(struct assessment){.gossip = GOSSIP_RECEIVED});
    assert_false(attempt.has_published_nothing);
}

static void a_restarted_conductor_counts_as_having_just_led(void **state)
{
    (void)state;
    facts.cluster.last = (struct msg_leadership){.term = 9, .leader_id = "b"};
    assert_int_equal(follow(0, ELIGIBILITY_FULL), ATTEMPT_NONE);
    facts.cluster.last.term++;
    (void)follow(S, ELIGIBILITY_FULL);
    assert_int_equal(attempt.term, 9);
    attempt_note_helped(&attempt);
    (void)follow(S, ELIGIBILITY_FULL);
    assert_int_equal(attempt.term, 0);
}

static void a_turn_without_a_result_is_still_a_turn(void **state)
{
    (void)state;
    lead(ATTEMPT_NONE, 0);
    attempt_note_abandoned(&attempt, &facts, ATTEMPT_NONE);
    assert_int_equal(attempt.term, 1);
}

#define T(name) cmocka_unit_test_setup(name, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_result_lasts_exactly_as_long_as_its_round),
        T(a_repair_just_before_the_deadline_still_earns_an_attempt),
        T(the_end_of_a_reset_is_a_repair),
        T(so_is_the_import_of_the_missing_blocks),
        T(even_if_only_one_was_missing),
        T(a_new_head_excuses_a_stall_but_not_a_signer),
        T(rejected_starts_are_known_until_a_repair),
        T(a_leader_that_returns_keeps_the_term_of_its_attempt),
        T(only_new_blocks_disprove_that_a_leader_has_published_nothing),
        T(a_restarted_conductor_counts_as_having_just_led),
        T(a_turn_without_a_result_is_still_a_turn),
    };
    return cmocka_run_group_tests_name("attempt", tests, NULL, NULL);
}
