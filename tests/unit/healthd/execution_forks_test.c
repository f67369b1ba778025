/* The comparison of op-node's forks with what each kind of execution client tells. */
#include "healthd/checks/execution_forks.h"
#include "healthd/rpc/rollup_config.h"
#include "tests/unit/shared/testing.h"

#include <stdio.h>

#define HEAD_S 1800000000
#define T1 1800000100
#define T2 1800000200
#define T3 1800000300
#define TEXT(number) #number
#define AT(key, time) ",\"" key "\":" TEXT(time)
#define TIMES(current, next, last) "{\"current\":" current ",\"next\":" next ",\"last\":" last "}"
#define FORK(time) "{\"activationTime\":" TEXT(time) "}"
#define NO_TIMES TIMES(FORK(0), "null", "null")

struct row {
    const char *what, *op_node;
    enum execution_kind kind;
    const char *list, *times; /* NULL if the client rejects the call. */
    uint64_t agree_before_s;
    const char *name; /* NULL if there is no difference. */
    uint64_t node_s, client_s;
};

static const struct row ROWS[] = {
    {"op-geth has it", AT("jovian_time", T1), EXECUTION_GETH, AT("jovianTime", T1), NULL, FORK_NEVER, NULL, 0, 0},
    {"op-geth lacks it", AT("jovian_time", T1), EXECUTION_GETH, "", NULL, T1, "jovian", T1, FORK_NEVER},
    {"op-geth has it earlier", AT("jovian_time", T2), EXECUTION_GETH, AT("jovianTime", T1), NULL, T1, "jovian", T2, T1},
    {"only op-geth has it", "", EXECUTION_GETH, AT("pragueTime", T1) AT("isthmusTime", T1), NULL, T1, "isthmus",
     FORK_NEVER, T1},
    {"Prague comes with Isthmus", AT("isthmus_time", T1), EXECUTION_GETH, AT("pragueTime", T1) AT("isthmusTime", T1),
     NULL, FORK_NEVER, NULL, 0, 0},
    {"op-geth knows only Osaka", AT("karst_time", T1), EXECUTION_GETH, AT("osakaTime", T1),
     TIMES(FORK(0), FORK(T1), FORK(T1)), T1, "karst", T1, FORK_NEVER},
    {"op-geth only lists Karst", AT("karst_time", T1), EXECUTION_GETH, AT("karstTime", T1), NULL, T1, "karst", T1,
     FORK_NEVER},
    {"op-geth only lists Lagoon", AT("lagoon_time", T1), EXECUTION_GETH, AT("interopTime", T1), NULL, T1, "lagoon", T1,
     FORK_NEVER},
    {"op-geth has passed Karst", AT("karst_time", HEAD_S), EXECUTION_GETH, AT("karstTime", HEAD_S), NULL, HEAD_S,
     "karst", HEAD_S, FORK_NEVER},
    {"op-geth lacks Karst, whatever it serves", AT("karst_time", T1), EXECUTION_GETH, NULL, NULL, 0, "karst", T1,
     FORK_NEVER},
    {"op-geth with Osaka, or op-reth", AT("karst_time", T1), EXECUTION_UNKNOWN, AT("karstTime", T1),
     TIMES(FORK(0), FORK(T1), FORK(T1)), T1, NULL, 0, 0},
    {"Lagoon was Interop", AT("lagoon_time", T1), EXECUTION_UNKNOWN, AT("interopTime", T1), NULL, T1, NULL, 0, 0},
    {"an unknown name of two words", AT("new_fork_time", T1), EXECUTION_GETH, AT("newForkTime", T1), NULL, T1, NULL, 0,
     0},
    {"forks of op-node alone", AT("delta_time", T1) AT("pectra_blob_schedule_time", T2), EXECUTION_GETH, "", NULL,
     FORK_NEVER, NULL, 0, 0},
    {"a past fork", AT("jovian_time", HEAD_S), EXECUTION_GETH, "", NULL, FORK_NEVER, NULL, 0, 0},
    {"the earliest is named", AT("karst_time", T2) AT("jovian_time", T1), EXECUTION_GETH, "", NULL, T1, "jovian", T1,
     FORK_NEVER},
    {"op-geth without the debug API", AT("jovian_time", T1), EXECUTION_GETH, NULL, NO_TIMES, 0, NULL, 0, 0},
    {"op-reth with a built-in chain", AT("jovian_time", T1), EXECUTION_RETH, "", TIMES(FORK(0), FORK(T1), FORK(T1)),
     FORK_NEVER, NULL, 0, 0},
    {"op-reth only repeats it", AT("jovian_time", T1), EXECUTION_RETH, AT("jovianTime", T1), NO_TIMES, T1, "jovian", T1,
     FORK_NEVER},
    {"op-reth has it later", AT("jovian_time", T1), EXECUTION_RETH, NULL, TIMES(FORK(0), FORK(T2), FORK(T2)), T1,
     "jovian", T1, T2},
    {"only op-reth has one", "", EXECUTION_RETH, NULL, TIMES(FORK(0), FORK(T1), FORK(T1)), T1, "", FORK_NEVER, T1},
    {"op-reth lacks the second", AT("jovian_time", T1) AT("karst_time", T2), EXECUTION_RETH, NULL,
     TIMES(FORK(0), FORK(T1), FORK(T1)), T2, "karst", T2, FORK_NEVER},
    {"op-reth hides the middle one", AT("jovian_time", T1) AT("karst_time", T2) AT("lagoon_time", T3), EXECUTION_RETH,
     NULL, TIMES(FORK(0), FORK(T1), FORK(T3)), T2, NULL, 0, 0},
    {"op-reth has Karst", AT("karst_time", T1), EXECUTION_RETH, NULL, TIMES(FORK(0), FORK(T1), FORK(T1)), FORK_NEVER,
     NULL, 0, 0},
    {"op-reth has one or both", AT("jovian_time", T1) AT("karst_time", T1), EXECUTION_RETH, NULL,
     TIMES(FORK(0), FORK(T1), FORK(T1)), T1, NULL, 0, 0},
    {"op-reth has neither", AT("jovian_time", T1) AT("karst_time", T1), EXECUTION_RETH, NULL, NO_TIMES, T1, "jovian",
     T1, FORK_NEVER},
    {"the other fork is op-node's alone", AT("delta_time", T1) AT("ecotone_time", T1), EXECUTION_RETH, NULL,
     TIMES(FORK(0), FORK(T1), FORK(T1)), FORK_NEVER, NULL, 0, 0},
    {"op-reth has just activated it", AT("jovian_time", T1), EXECUTION_RETH, NULL, TIMES(FORK(T1), "null", "null"),
     FORK_NEVER, NULL, 0, 0},
    {"op-reth without eth_config", AT("jovian_time", T1), EXECUTION_RETH, AT("jovianTime", T1), NULL, T1, NULL, 0, 0},
    {"op-geth or an old op-reth", AT("jovian_time", T1), EXECUTION_UNKNOWN, AT("jovianTime", T1), NO_TIMES, T1, NULL, 0,
     0},
    {"both methods have it", AT("jovian_time", T1), EXECUTION_UNKNOWN, AT("jovianTime", T1),
     TIMES(FORK(0), FORK(T1), FORK(T1)), FORK_NEVER, NULL, 0, 0},
    {"neither method has it", AT("jovian_time", T1), EXECUTION_UNKNOWN, "", NO_TIMES, T1, "jovian", T1, FORK_NEVER},
    {"a client that tells nothing", AT("jovian_time", T1), EXECUTION_UNKNOWN, NULL, NULL, 0, NULL, 0, 0},
};

static cJSON *parse_object(const char *first, const char *rest)
{
    char text[256];
    snprintf(text, sizeof text, "{%s%s}", first, rest);
    cJSON *object = cJSON_Parse(text);
    assert_non_null(object);
    return object;
}

static struct execution_forks compare(const struct row *row)
{
    cJSON *config = parse_object("\"block_time\":2", row->op_node), *times = cJSON_Parse(row->times);
    cJSON *list = row->list != NULL ? parse_object("\"chainId\":10", row->list) : NULL;
    struct execution_schedule schedule = {.kind = row->kind};
    struct rollup_rules rules;
    rollup_config_parse(config, &rules);
    execution_schedule_read_list(&schedule, list);
    execution_schedule_read_times(&schedule, times);
    cJSON_Delete(config);
    cJSON_Delete(list);
    cJSON_Delete(times);
    return execution_forks_compare(&rules, &schedule, HEAD_S);
}

static void test_each_kind_of_client(void **state)
{
    (void)state;
    for (const struct row *row = ROWS; row < ROWS + sizeof ROWS / sizeof *ROWS; row++) {
        const struct execution_forks found = compare(row);
        print_message("%s\n", row->what);
        assert_int_equal(found.agree_before_s, row->agree_before_s);
        assert_int_equal(found.differs, row->name != NULL);
        assert_string_equal(found.fork.name, row->name != NULL ? row->name : "");
        assert_int_equal(found.fork.time_s, row->node_s);
        assert_int_equal(found.client_time_s, row->client_s);
    }
}

static void test_only_the_program_names_the_kind(void **state)
{
    (void)state;
    assert_int_equal(execution_kind_detect("Geth/reth-backup/v1.101701.0/linux-amd64/go1.24"), EXECUTION_GETH);
    assert_int_equal(execution_kind_detect("op-reth/v2.3.0/together"), EXECUTION_RETH);
    assert_int_equal(execution_kind_detect("Nethermind/v1.35.0/geth"), EXECUTION_UNKNOWN);
    assert_int_equal(execution_kind_detect(NULL), EXECUTION_UNKNOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_kind_of_client),
                                       cmocka_unit_test(test_only_the_program_names_the_kind)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
