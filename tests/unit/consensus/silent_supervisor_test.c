/* What consensus does while its supervisor hangs: only the driver and the peers are made up. */
#include "consensus/core/core.h"
#include "consensus/election/silent_supervisor.h"
#include "shared/base/log.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define SELF 1
#define NOW 100000

struct member_status {
    struct msg_status_report record;
    uint64_t age_ms;
    bool is_unknown, is_away;
    enum member_role role;
};

static struct {
    struct core core;
    struct membership members;
    struct member_status statuses[3]; /* by id, from SELF on */
    struct driver_view view;
    enum campaign_delay turn;
    uint64_t target_id, step_down_id;
    struct silent_supervisor silent;
} f;

/* ---- in place of what silent_supervisor.c stands on ---- */

struct driver_view core_view(const struct core *core)
{
    (void)core;
    return f.view;
}

const struct membership *core_membership(const struct core *core)
{
    (void)core;
    return &f.members;
}

bool peers_get_status_report(const struct peers *p, uint64_t id, uint64_t now_ms, struct msg_status_report *ret_record,
                             uint64_t *ret_age_ms)
{
    const struct member_status *v = &f.statuses[id - SELF];
    (void)p, (void)now_ms;
    *ret_record = v->record;
    *ret_age_ms = v->age_ms;
    return !v->is_unknown;
}

bool driver_is_followed_by(const struct driver *d, uint64_t peer_id)
{
    (void)d;
    return !f.statuses[peer_id - SELF].is_away;
}

void driver_set_campaign_delay(struct driver *d, uint64_t now_ms, enum campaign_delay turn)
{
    (void)d, (void)now_ms;
    f.turn = turn;
}

int driver_transfer(struct driver *d, uint64_t now_ms, uint64_t id, bool asked)
{
    (void)d, (void)now_ms;
    assert_false(asked);
    f.target_id = id;
    return 0;
}

int driver_step_down(struct driver *d, uint64_t now_ms, uint64_t target_id)
{
    (void)d, (void)now_ms;
    f.step_down_id = target_id;
    return 0;
}

/* ---- the tests ---- */

/* It leads, its supervisor hangs, and of the two others the last one is ready. */
static int setup(void **state)
{
    (void)state;
    memset(&f, 0, sizeof f);
    log_set_level(LOG_LEVEL_COUNT);
    f.core.raft_id = SELF;
    f.core.head_changed_ms = NOW - 500;
    f.view = (struct driver_view){.state = RAFT_ROLE_LEADER, .leader_ready = true};
    f.members.count = 3;
    for (unsigned i = 0; i < 3; i++)
        f.members.members[i] = (struct member){.id = SELF + i, .role = MEMBER_VOTER};
    f.statuses[0].age_ms = 2000;
    f.statuses[0].record.late_ms = 10000;
    f.statuses[1].record.rank_inputs.eligibility = ELIGIBILITY_NONE;
    f.statuses[2].record.rank_inputs.eligibility = ELIGIBILITY_FULL;
    return 0;
}

/* Returns the target of the first transfer in a new term, or 0 if there is none. */
static uint64_t find_target(uint64_t now_ms)
{
    f.target_id = 0;
    f.view.term++;
    silent_supervisor_tick(&f.core, &f.silent, now_ms);
    return f.target_id;
}

static void test_a_leader_that_nobody_starts(void **state)
{
    (void)state;
    assert_int_equal(find_target(NOW), 3);
    assert_int_equal(f.turn, CAMPAIGN_DELAY_LONG);
    f.view.transferring = true;
    assert_int_equal(find_target(NOW), 0);
    f.view = (struct driver_view){.state = RAFT_ROLE_FOLLOWER};
    assert_int_equal(find_target(NOW), 0);
}

static void test_a_leader_whose_transfer_has_failed(void **state)
{
    (void)state;
    assert_int_equal(find_target(NOW), 3);
    f.view.transferring = true;
    silent_supervisor_tick(&f.core, &f.silent, NOW + 100);
    assert_int_equal(f.step_down_id, 0);
    f.view.transferring = false;
    silent_supervisor_tick(&f.core, &f.silent, NOW + 400);
    assert_int_equal(f.step_down_id, 3);
}

static void test_a_supervisor_that_reports(void **state)
{
    (void)state;
    f.statuses[0].age_ms = 1000;
    assert_int_equal(find_target(NOW), 0);
    assert_int_equal(f.turn, CAMPAIGN_DELAY_NONE);
    f.statuses[0].age_ms = UINT64_MAX;
    f.statuses[0].is_unknown = true; /* it has only just started this worker */
    assert_int_equal(find_target(NOW), 0);
    assert_int_equal(f.turn, CAMPAIGN_DELAY_NONE);
}

/* Nothing is wrong with the chain; but should it lose leadership, it asks for it last. */
static void test_a_sequencer_that_goes_on(void **state)
{
    (void)state;
    f.statuses[0].record.sequencing = 1;
    assert_int_equal(find_target(NOW), 0);
    assert_int_equal(f.turn, CAMPAIGN_DELAY_LONG);
    assert_int_equal(find_target(NOW + 10000), 3);
    f.statuses[0].age_ms = 29000;
    assert_int_equal(find_target(NOW + 2000), 0);
    f.statuses[0].age_ms = 31000;
    assert_int_equal(find_target(NOW + 2000), 3);
}

static void test_only_a_ready_voter_is_a_target(void **state)
{
    struct member_status *target = &f.statuses[2];
    const struct member_status ready = *target;
    (void)state;
    target->age_ms = 2000; /* the supervisor there hangs as well */
    assert_int_equal(find_target(NOW), 0);
    *target = ready;
    target->record.rank_inputs.eligibility = ELIGIBILITY_NONE;
    assert_int_equal(find_target(NOW), 0);
    *target = ready;
    target->is_away = true;
    assert_int_equal(find_target(NOW), 0);
    *target = ready;
    f.members.members[2].role = MEMBER_NON_VOTER;
    assert_int_equal(find_target(NOW), 0);
}

/* One that does not take over does not keep the other from being asked. */
static void test_the_target_rotates(void **state)
{
    bool asked[4] = {false};
    (void)state;
    f.statuses[1].record.rank_inputs.eligibility = ELIGIBILITY_FULL;
    for (uint64_t now = NOW; now < NOW + 3000; now += 100)
        asked[find_target(now)] = true;
    assert_true(asked[2] && asked[3] && !asked[0]);
}

#define T(name) cmocka_unit_test_setup(name, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_a_leader_that_nobody_starts),    T(test_a_supervisor_that_reports),
        T(test_a_sequencer_that_goes_on),       T(test_a_leader_whose_transfer_has_failed),
        T(test_only_a_ready_voter_is_a_target), T(test_the_target_rotates),
    };
    return cmocka_run_group_tests_name("silent_supervisor", tests, NULL, NULL);
}
