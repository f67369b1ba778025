/* Every way to select execution-layer sync for a managed op-node, and the argument that turns it off for one start. */
#include "options_helper.h"
#include "supervisor/process/op_node.h"
#include "tests/unit/shared/testing.h"

#include <stdio.h>

static void test_each_form_can_be_turned_off(void **state)
{
    static const struct {
        const char *args, *env, *off; /* off is NULL for consensus-layer sync */
    } rows[] = {
        {"", "", NULL},
        {"--syncmode=consensus-layer", "OP_NODE_SYNCMODE=execution-layer", NULL},
        {"--syncmode execution-layer", "", "--syncmode=consensus-layer"},
        {"--syncmode=Execution-Layer", "", "--syncmode=consensus-layer"},
        {"", "OP_NODE_SYNCMODE=EXECUTION-LAYER", "--syncmode=consensus-layer"},
        {"--l2.engine-sync", "", "--l2.engine-sync=false"},
        {"-l2.engine-sync --rpc.port=1", "", "--l2.engine-sync=false"},
        {"", "OP_NODE_L2_ENGINE_SYNC_ENABLED=1", "--l2.engine-sync=false"},
        {"--l2.engine-sync=false", "OP_NODE_L2_ENGINE_SYNC_ENABLED=true", NULL},
        {"--l2.engine-sync --l2.engine-sync=false", "", NULL},
    };
    static struct parsed parsed;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char line[1024], error[256];
        struct op_node node;
        snprintf(line, sizeof line, REQUIRED "-- /bin/true %s", rows[i].args);
        assert_int_equal(parse_line(&parsed, line, rows[i].env), OPTIONS_RUN);
        assert_int_equal(parsed.opts.node_uses_el_sync, rows[i].off != NULL);
        assert_int_equal(
            op_node_init(&node, &parsed.opts, &(struct role_user){0}, (char *[]){NULL}, "", error, sizeof error), 0);
        char **last = node.argv_without_el_sync;
        while (last[1] != NULL)
            last++;
        if (rows[i].off != NULL)
            assert_string_equal(*last, rows[i].off);
        op_node_free(&node);
        parsed_free(&parsed);
    }
}

const struct CMUnitTest sync_mode_tests[] = {cmocka_unit_test(test_each_form_can_be_turned_off)};
const size_t sync_mode_test_count = sizeof sync_mode_tests / sizeof sync_mode_tests[0];
