/* Which entries of a rollup config count as unknown hard forks. */
#include "healthd/checks/forks.h"
#include "healthd/rpc/rollup_config.h"
#include "tests/unit/shared/testing.h"

#define NOW_S 1800000000

static void test_the_most_urgent_unknown_fork_is_found(void **state)
{
    static const struct {
        const char *config, *name;
        uint64_t time_s;
    } rows[] = {
        {"{\"genesis\":{\"l2_time\":1900000000},\"block_time\":2,\"l2_chain_id\":1900000000,\"alt_da\":null,"
         "\"blobs_data\":1900000000,\"regolith_time\":0,\"pectra_blob_schedule_time\":1900000000,"
         "\"jovian_time\":1764691201,\"karst_time\":1900000000,\"lagoon_time\":1900000000,\"interop_time\":1900000000}",
         "", 0},
        {"{\"a_time\":null,\"b_time\":0,\"c_time\":250,\"d_time\":18446744073709551615,\"e_time\":-1}", "", 0},
        {"{\"_time\":1900000000,\"\":1900000000,\"a_time\":1e999,\"base\":[1900000000]}", "", 0},
        {"[1900000000]", "", 0},
        {"null", "", 0},
        {"{\"karst_time\":1850000000,\"karst2_time\":1900000000}", "karst2", 1900000000},
        {"{\"a_time\":1900000002,\"b_time\":1900000001,\"c_time\":1900000003}", "b", 1900000001},
        {"{\"a_time\":1700000000,\"b_time\":1900000000,\"c_time\":1700000001}", "b", 1900000000},
        {"{\"a_time\":1700000001,\"b_time\":1700000002,\"c_time\":1700000000}", "b", 1700000002},
        {"{\"base\":{\"v1\":1900000000}}", "base.v1", 1900000000},
        {"{\"a123456789b123456789c123456789d123_time\":1900000000}", "a123456789b123456789c123456789d", 1900000000},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        cJSON *config = cJSON_Parse(rows[i].config);
        assert_non_null(config);
        struct rollup_rules rules;
        if (cJSON_IsObject(config))
            assert_non_null(cJSON_AddNumberToObject(config, "seq_window_size", 3600));
        rollup_config_parse(config, &rules);
        const struct hard_fork found = forks_find_unknown(&rules, NOW_S);
        cJSON_Delete(config);
        assert_string_equal(found.name, rows[i].name);
        assert_int_equal(found.time_s, rows[i].time_s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_most_urgent_unknown_fork_is_found)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
