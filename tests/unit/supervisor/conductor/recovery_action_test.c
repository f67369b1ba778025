/* What is done with an op-node, by the position of its head. */
#include "supervisor/conductor/decide/recovery_action.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MS UINT64_C(1000000)
#define THEN (500000 * MS)

enum who { FOLLOWER, LEADER, REBUILDING_LEADER };

static struct recovery_action choose(enum head_position position, enum who who, uint64_t passed_ms)
{
    return recovery_action_choose(&(struct recovery_action_input){.now_ns = THEN + passed_ms * MS,
                                                                  .position = position,
                                                                  .orphaned_ns = THEN,
                                                                  .rewound_ns = THEN,
                                                                  .leads = who != FOLLOWER,
                                                                  .sequences = who == REBUILDING_LEADER});
}

static void test_the_table(void **state)
{
    static const struct {
        enum head_position position;
        enum who who;
        uint64_t passed_ms;
        enum recovery_method method;
        enum ready_reason reason;
    } rows[] = {
        {POSITION_ON_CHAIN, FOLLOWER, 0, RECOVER_BY_REPLAY, READY_OK},
        {POSITION_ON_CHAIN, LEADER, 0, RECOVER_BY_REPLAY, READY_OK},
        /* An unconfirmed rewind delays a transfer for 3 s, and replay for 30 s. */
        {POSITION_REWOUND, LEADER, 2999, RECOVER_BY_OWN_HEAD_START, READY_AWAITS_EVIDENCE},
        {POSITION_REWOUND, REBUILDING_LEADER, 2999, RECOVER_BY_WAITING, READY_AWAITS_EVIDENCE},
        {POSITION_REWOUND, LEADER, 3000, RECOVER_BY_OWN_HEAD_START, READY_OTHER_BRANCH},
        {POSITION_REWOUND, LEADER, 30000, RECOVER_BY_REPLAY, READY_OK},
        {POSITION_REWOUND, FOLLOWER, 0, RECOVER_BY_WAITING, READY_AWAITS_EVIDENCE},
        {POSITION_REWOUND, FOLLOWER, 29999, RECOVER_BY_WAITING, READY_AWAITS_EVIDENCE},
        {POSITION_REWOUND, FOLLOWER, 30000, RECOVER_BY_REPLAY, READY_OK},
        {POSITION_REWOUND_BELOW_INDEX, LEADER, 2999, RECOVER_BY_WAITING, READY_AWAITS_EVIDENCE},
        {POSITION_REWOUND_BELOW_INDEX, LEADER, 3000, RECOVER_BY_WAITING, READY_OTHER_BRANCH},
        {POSITION_REWOUND_BELOW_INDEX, FOLLOWER, 30000, RECOVER_BY_REPLAY, READY_OK},
        /* Orphaned blocks are never posted again. */
        {POSITION_BELOW_ORPHANED, FOLLOWER, 900000, RECOVER_BY_WAITING, READY_OK},
        {POSITION_BELOW_ORPHANED, LEADER, 900000, RECOVER_BY_WAITING, READY_OK},
        {POSITION_ON_ORPHANED, FOLLOWER, 0, RECOVER_BY_WAITING, READY_OK},
        {POSITION_ON_ORPHANED, LEADER, 29999, RECOVER_BY_REPLAY, READY_OK},
        {POSITION_ON_ORPHANED, LEADER, 30000, RECOVER_BY_REPLAY, READY_OTHER_BRANCH},
        {POSITION_ON_DISCARDED, FOLLOWER, 0, RECOVER_BY_WAITING, READY_OTHER_BRANCH},
        {POSITION_ON_DISCARDED, LEADER, 0, RECOVER_BY_OWN_HEAD_START, READY_OTHER_BRANCH},
        {POSITION_ON_DISCARDED, REBUILDING_LEADER, 900000, RECOVER_BY_WAITING, READY_OTHER_BRANCH},
        {POSITION_DIVERGED, FOLLOWER, 0, RECOVER_BY_WAITING, READY_OTHER_BRANCH},
        {POSITION_DIVERGED, LEADER, 0, RECOVER_BY_REPLAY, READY_OTHER_BRANCH},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct recovery_action c = choose(rows[i].position, rows[i].who, rows[i].passed_ms);
        if (c.method != rows[i].method || c.reason != rows[i].reason)
            fail_msg("row %zu: method %d, reason %d", i, (int)c.method, (int)c.reason);
    }
}

static void test_only_evidence_causes_a_reset_and_only_a_leader_sequences(void **state)
{
    (void)state;
    for (enum head_position p = POSITION_ON_CHAIN; p <= POSITION_DIVERGED; p++)
        for (enum who who = FOLLOWER; who <= REBUILDING_LEADER; who++)
            for (uint64_t ms = 0; ms < 100000; ms += 1000) {
                assert_int_equal(choose(p, who, ms).must_reset,
                                 p == POSITION_ON_ORPHANED || p == POSITION_ON_DISCARDED);
                assert_true(who == LEADER || choose(p, who, ms).method != RECOVER_BY_OWN_HEAD_START);
            }
}

static void test_what_a_new_l1_head_changes(void **state)
{
    static const struct {
        enum head_position position;
        bool leads;
        enum recovery_method if_outdated, if_new_l1_head;
    } rows[] = {
        {POSITION_REWOUND, true, RECOVER_BY_STOP_AND_REPLAY, RECOVER_BY_WAITING},
        {POSITION_REWOUND, false, RECOVER_BY_WAITING, RECOVER_BY_WAITING},
        {POSITION_ON_DISCARDED, true, RECOVER_BY_WAITING, RECOVER_BY_OWN_HEAD_START},
        {POSITION_ON_DISCARDED, false, RECOVER_BY_WAITING, RECOVER_BY_WAITING},
        {POSITION_BELOW_ORPHANED, true, RECOVER_BY_WAITING, RECOVER_BY_WAITING},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct recovery_action_input outdated = {.now_ns = THEN + LIMIT_AWAIT_REORG_MS * MS,
                                                 .position = rows[i].position,
                                                 .orphaned_ns = THEN,
                                                 .rewound_ns = THEN,
                                                 .leads = rows[i].leads,
                                                 .sequences = rows[i].leads};
        struct recovery_action_input moved = outdated;
        outdated.is_rewind_outdated = moved.has_new_l1_head = true;
        if (recovery_action_choose(&outdated).method != rows[i].if_outdated ||
            recovery_action_choose(&moved).method != rows[i].if_new_l1_head)
            fail_msg("row %zu", i);
        outdated.now_ns--; /* a voter that is ready may still take over */
        assert_int_equal(recovery_action_choose(&outdated).method, RECOVER_BY_WAITING);
    }
}

/* Only a reset makes op-node forget its next origin. A running sequencer would reset at each block, unseen. */
static void test_abandoned_blocks_are_replayed_after_a_stop(void **state)
{
    struct recovery_action_input in = {.position = POSITION_ON_CHAIN, .leads = true, .sequences = true};
    (void)state;
    assert_int_equal(recovery_action_choose(&in).method, RECOVER_BY_REPLAY);
    in.is_at_rewind_target = true;
    assert_int_equal(recovery_action_choose(&in).method, RECOVER_BY_STOP_AND_REPLAY);
}

static void test_a_client_that_accepts_any_block_is_rewound_only_with_evidence(void **state)
{
    static const struct {
        enum head_position position;
        bool leads;
        struct recovery_action want;
    } rows[] = {
        {POSITION_ON_CHAIN, true, {.method = RECOVER_BY_REPLAY}},
        {POSITION_REWOUND, true, {.method = RECOVER_BY_REPLAY}},
        {POSITION_REWOUND_BELOW_INDEX, false, {.method = RECOVER_BY_REPLAY}},
        {POSITION_BELOW_ORPHANED, true, {.method = RECOVER_BY_WAITING}},
        {POSITION_ON_ORPHANED, true, {.method = RECOVER_BY_WAITING, .may_rewind = true, .must_stop = true}},
        {POSITION_ON_ORPHANED, false, {.method = RECOVER_BY_WAITING, .must_stop = true}},
        {POSITION_ON_DISCARDED,
         false,
         {.method = RECOVER_BY_STOP_AND_REPLAY, .reason = READY_OTHER_BRANCH, .may_rewind = true, .must_stop = true}},
        {POSITION_DIVERGED,
         true,
         {.method = RECOVER_BY_STOP_AND_REPLAY, .reason = READY_OTHER_BRANCH, .may_rewind = true, .must_stop = true}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct recovery_action *want = &rows[i].want;
        const struct recovery_action c = recovery_action_choose(&(struct recovery_action_input){
            .position = rows[i].position, .leads = rows[i].leads, .client_kind = CLIENT_KONA});
        if (c.method != want->method || c.reason != want->reason || c.may_rewind != want->may_rewind ||
            c.must_stop != want->must_stop)
            fail_msg("row %zu", i);
    }
}

static void test_no_client_gets_what_harms_it(void **state)
{
    (void)state;
    for (enum client_kind kind = CLIENT_AUTO; kind < CLIENT_KIND_COUNT; kind++)
        for (enum head_position p = POSITION_ON_CHAIN; p <= POSITION_DIVERGED; p++)
            for (unsigned i = 0; i < 8; i++) {
                const struct recovery_action c = recovery_action_choose(&(struct recovery_action_input){
                    .position = p, .leads = i & 1, .sequences = i & 2, .has_new_l1_head = i & 4, .client_kind = kind});
                const bool is_orphaned = p == POSITION_ON_ORPHANED || p == POSITION_ON_DISCARDED;
                assert_int_equal(c.must_reset, kind != CLIENT_KONA && kind != CLIENT_BASE && is_orphaned);
                assert_true(c.method != RECOVER_BY_OWN_HEAD_START || (kind != CLIENT_KONA && kind != CLIENT_BASE));
                assert_true(kind == CLIENT_KONA || !c.may_rewind);
                if (kind != CLIENT_KONA)
                    assert_int_equal(c.must_stop, kind == CLIENT_BASE && is_orphaned);
                if (kind == CLIENT_BASE && is_orphaned)
                    assert_int_equal(c.method, RECOVER_BY_WAITING);
            }
}

static void test_a_replay_rewinds_from_a_branch_but_never_below_the_safe_head(void **state)
{
    struct recovery_action_input in = {.position = POSITION_ON_CHAIN, .leads = true, .client_kind = CLIENT_KONA};
    (void)state;
    assert_false(recovery_action_choose(&in).may_rewind);
    in.is_ahead_on_other_branch = true;
    assert_true(recovery_action_choose(&in).may_rewind);
    in.position = POSITION_ON_ORPHANED;
    in.would_rewind_safe_head = true;
    assert_false(recovery_action_choose(&in).may_rewind);
    assert_true(recovery_action_choose(&in).must_stop);
}

static void test_a_block_that_was_derived_anew_causes_no_reset(void **state)
{
    const struct recovery_action_input in = {.position = POSITION_ON_DISCARDED, .is_rederived = true};
    (void)state;
    assert_false(recovery_action_choose(&in).must_reset);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_replay_rewinds_from_a_branch_but_never_below_the_safe_head),
        cmocka_unit_test(test_the_table),
        cmocka_unit_test(test_only_evidence_causes_a_reset_and_only_a_leader_sequences),
        cmocka_unit_test(test_what_a_new_l1_head_changes),
        cmocka_unit_test(test_abandoned_blocks_are_replayed_after_a_stop),
        cmocka_unit_test(test_a_client_that_accepts_any_block_is_rewound_only_with_evidence),
        cmocka_unit_test(test_no_client_gets_what_harms_it),
        cmocka_unit_test(test_a_block_that_was_derived_anew_causes_no_reset),
    };
    return cmocka_run_group_tests_name("recovery action", tests, NULL, NULL);
}
