/* What the conductor logs when it loses its leader or its quorum. */
#include "fake_node.h"

#include "shared/base/log.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct fake_node f;
static char logged[1 << 17];

static void keep_line(void *ctx, const char *line, size_t len)
{
    (void)ctx;
    const size_t used = strlen(logged);
    assert_true(used + len < sizeof logged);
    memcpy(logged + used, line, len);
    logged[used + len] = '\0';
}

static unsigned count_logged(const char *part)
{
    unsigned count = 0;
    for (const char *at = strstr(logged, part); at != NULL; at = strstr(at + 1, part))
        count++;
    return count;
}

static void set_reachable(bool is_b_reachable, bool is_c_reachable)
{
    f.consensus.servers[0].is_connected = 1;
    f.consensus.servers[1].is_connected = is_b_reachable;
    /* c hangs, so its connection stays open. */
    f.consensus.servers[2].is_connected = 1;
    f.consensus.servers[2].contact_age_ms = is_c_reachable ? 0 : 5000;
    fake_publish(&f);
}

static void set_leader(const char *id, enum election_cause cause)
{
    struct msg_leadership m = {.term = 1, .election_cause = cause};
    memcpy(m.leader_id, id, strlen(id));
    fake_deliver(&f, MSG_LEADERSHIP, &m);
}

/* Clears the log, and reports one health check per second. */
static void run_checks(unsigned count, uint32_t failing)
{
    const struct msg_health h = {.is_full_check = 1,
                                 .node_reachable = 1,
                                 .node_incarnation = 1,
                                 .healthy = failing == 0,
                                 .reason = failing == 0 ? HEALTH_OK : HEALTH_UNSAFE_LAG,
                                 .failing = failing};
    logged[0] = '\0';
    for (unsigned i = 0; i < count; i++) {
        fake_run_ms(&f, 1000);
        fake_deliver(&f, MSG_HEALTH, &h);
        f.sent_count = 0;
    }
}

/* The node a follows b, in a cluster of three voters. */
static int setup(void **state)
{
    (void)state;
    fake_open(&f, "a", true);
    fake_add_server(&f, "b", READY_OK);
    fake_add_server(&f, "c", READY_OK);
    set_reachable(true, true);
    fake_workers_up(&f);
    set_leader("b", ELECTION_UNKNOWN);
    logged[0] = '\0';
    log_set_level(LOG_INFO);
    log_set_sink(keep_line, NULL);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    log_set_sink(NULL, NULL);
    fake_close(&f);
    return 0;
}

static void only_a_failed_leader_causes_a_warning(void **state)
{
    static const struct {
        enum election_cause cause;
        unsigned warnings;
    } rows[] = {{ELECTION_CLOSED, 1}, {ELECTION_SILENCE, 1}, {ELECTION_TRANSFER, 0}, {ELECTION_STEP_DOWN, 0}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        logged[0] = '\0';
        set_leader("", rows[i].cause);
        set_leader("", rows[i].cause);
        set_leader("b", rows[i].cause);
        assert_int_equal(count_logged("lvl=warn msg=\"Lost contact with the leader\" leader_id=b"), rows[i].warnings);
    }
}

static void a_lost_quorum_is_named_instead_of_its_symptoms(void **state)
{
    const uint32_t stale = HEALTH_BIT(HEALTH_UNSAFE_LAG);
    (void)state;
    set_reachable(false, false);
    set_leader("", ELECTION_CLOSED);
    run_checks(10, 0);
    assert_int_equal(count_logged("lvl=error msg=\"Quorum is lost"), 1);
    assert_int_equal(count_logged("reachable=1 voters=3 unreachable=b,c"), 1);

    run_checks(130, stale);
    assert_int_equal(count_logged("Quorum is lost"), 2);
    assert_int_equal(count_logged("Sequencer is unhealthy"), 5);
    assert_int_equal(count_logged("unsafe head is falling behind"), 5);
    run_checks(1, stale | HEALTH_BIT(HEALTH_EL_GONE));
    assert_int_equal(count_logged("Sequencer is unhealthy"), 1);

    set_reachable(false, true);
    run_checks(10, stale);
    assert_int_equal(count_logged("Quorum is back"), 1);
    assert_int_equal(count_logged("Sequencer is unhealthy"), 10);
}

static void a_slow_election_is_no_lost_quorum(void **state)
{
    (void)state;
    set_reachable(false, true);
    set_leader("", ELECTION_CLOSED);
    run_checks(10, 0);
    assert_int_equal(count_logged("Quorum is"), 0);
}

static void a_restart_of_consensus_says_nothing_about_the_quorum(void **state)
{
    (void)state;
    set_reachable(false, false);
    fake_worker(&f, ROLE_CONSENSUS, false);
    run_checks(10, 0);
    assert_int_equal(count_logged("Quorum is"), 0);
    fake_worker(&f, ROLE_CONSENSUS, true);
    run_checks(1, 0);
    set_leader("b", ELECTION_STARTUP);
    assert_int_equal(count_logged("Quorum is"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_a_failed_leader_causes_a_warning, setup, teardown),
        cmocka_unit_test_setup_teardown(a_lost_quorum_is_named_instead_of_its_symptoms, setup, teardown),
        cmocka_unit_test_setup_teardown(a_slow_election_is_no_lost_quorum, setup, teardown),
        cmocka_unit_test_setup_teardown(a_restart_of_consensus_says_nothing_about_the_quorum, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
