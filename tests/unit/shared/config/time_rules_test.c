/* Which time settings fit together, and that the value which a rule proposes does fit. */
#include "shared/config/time_rules.h"
#include "tests/unit/shared/testing.h"

#include <stdio.h>
#include <string.h>

/* The flags' defaults, with the values of the installer and the chart, a managed op-batcher and rollup-boost. */
static const struct time_settings INSTALLED = {.election_ms = 300,
                                               .commit_ms = 1000,
                                               .transfer_wait_ms = 12000,
                                               .max_deadline_ms = 30000,
                                               .check_ms = 1000,
                                               .unsafe_ms = 10000,
                                               .safe_ms = 1200000,
                                               .hang_ms = 60000,
                                               .boost_timeout_ms = 5000,
                                               .channel_blocks = 1200,
                                               .block_ms = 2000,
                                               .l1_block_ms = 12000,
                                               .window_blocks = 3600};

/* Returns the fixes, each after "!" if its misfit is harmful, and otherwise after "?". */
static const char *list_fixes(const struct time_settings *t)
{
    static char list[2048];
    struct time_misfit m;
    list[0] = '\0';
    for (unsigned rule = 0; rule < TIME_RULE_COUNT; rule++) {
        if (!time_rules_find_misfit(t, rule, &m))
            continue;
        assert_true(strlen(m.text) < sizeof m.text - 1 && strstr(m.text, m.flag) != NULL);
        snprintf(list + strlen(list), sizeof list - strlen(list), "%c%s", m.is_harmful ? '!' : '?', m.fix);
    }
    return list;
}

static void the_installed_settings_suit_every_block_time(void **state)
{
    static const uint64_t block_times_ms[] = {0, 200, 1000, 2000};
    struct time_settings t = INSTALLED;
    (void)state;
    for (size_t i = 0; i < sizeof block_times_ms / sizeof *block_times_ms; i++) {
        t.block_ms = block_times_ms[i];
        assert_string_equal(list_fixes(&t), "");
    }
    t.block_ms = 12000;
    assert_string_equal(list_fixes(&t), "?set --healthcheck.unsafe-interval to 18s or more");
}

#define AT(field) offsetof(struct time_settings, field)

static void each_rule_proposes_a_value_that_fits(void **state)
{
    static const struct {
        size_t offset;
        uint64_t bad, good;
        const char *fix;
        struct time_settings with;
    } rows[] = {
        {AT(check_ms), 10001, 10000, "!set --healthcheck.interval to 10s or less", {0}},
        {AT(safe_ms), 25000, 26000, "!set --healthcheck.safe-interval to 26s or more", {.checks_safe_head = 1}},
        {AT(safe_ms),
         1200000,
         14640000,
         "!set --healthcheck.safe-interval to 14640s or more",
         {.checks_safe_head = 1, .channel_blocks = 1200}},
        {AT(safe_ms), 600000, 14640000, "?set --healthcheck.safe-interval to 14640s or more", {.channel_blocks = 1200}},
        {AT(max_safe_lag), 7319, 7320, "!set --sequencer.max-safe-lag to 7320 or more", {.channel_blocks = 1200}},
        {AT(channel_blocks), 2400, 2399, "!set op-batcher's --max-channel-duration to 2399 or less", {0}},
        {AT(election_ms), 7000, 6000, "!set --raft.heartbeat-timeout to 6s or less", {0}},
        {AT(election_ms), 100, 150, "?set --raft.heartbeat-timeout to 150ms or more", {0}},
        {AT(replace_voter_ms), 2000, 10000, "?set --raft.replace-voter-after to 10s or more", {0}},
        {AT(max_deadline_ms), 4000, 5000, "?set --failover.max-deadline to 5s or more", {0}},
        {AT(commit_ms), 31000, 30000, "!set --rpc.commit-timeout to 30s or less", {0}},
        {AT(commit_ms), 100, 1000, "?set --rpc.commit-timeout to 1s or more", {0}},
        {AT(transfer_wait_ms), 1000, 2000, "?set --rpc.transfer-wait to 2s or more", {0}},
        {AT(hang_ms), 3000, 6000, "?set --node.hang-timeout to 6s or more", {.block_ms = 4000}},
        {AT(boost_timeout_ms), 11000, 10000, "?set --rollup-boost.healthcheck-timeout to 10s or less", {0}},
        {AT(boost_tolerance_ms),
         5000,
         6000,
         "?set --healthcheck.rollup-boost-partial-healthiness-tolerance-interval-seconds to 6s or more",
         {.boost_tolerance_limit = 5}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct time_settings t = INSTALLED;
        t.checks_safe_head = rows[i].with.checks_safe_head;
        t.channel_blocks = rows[i].with.channel_blocks;
        t.boost_tolerance_limit = rows[i].with.boost_tolerance_limit;
        if (rows[i].with.block_ms != 0)
            t.block_ms = rows[i].with.block_ms;
        memcpy((char *)&t + rows[i].offset, &rows[i].bad, sizeof(uint64_t));
        assert_string_equal(list_fixes(&t), rows[i].fix);
        memcpy((char *)&t + rows[i].offset, &rows[i].good, sizeof(uint64_t));
        assert_string_equal(list_fixes(&t), "");
    }
}

static void only_the_default_safe_interval_waits_for_op_batcher(void **state)
{
    struct time_settings t = INSTALLED;
    (void)state;
    assert_int_equal(time_rules_safe_lag_ms(&t), 14640000);
    t.safe_ms = 600000;
    assert_int_equal(time_rules_safe_lag_ms(&t), 600000);
    t = INSTALLED;
    t.channel_blocks = 0;
    assert_int_equal(time_rules_safe_lag_ms(&t), 1200000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_installed_settings_suit_every_block_time),
                                       cmocka_unit_test(each_rule_proposes_a_value_that_fits),
                                       cmocka_unit_test(only_the_default_safe_interval_waits_for_op_batcher)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
