/* The decisions of a rolling restart. */
#include "rpcd/conductorctl/cluster/rolling_plan.h"
#include "tests/unit/rpcd/conductorctl/status_texts.h"

static void a_rolling_restart_that_cannot_finish(void **state)
{
    static const struct {
        const char *own[3], *status, *why;
    } rows[] = {
        {{OWN("", "ready"), OWN("", "held_down"), OWN("", "paused")}, ALL_READY(RUNS), NULL},
        {{OWN("", "ready"), OWN("'children':[],", "held_down"), OWN("", "paused")}, ALL_READY(RUNS), "no voter but a"},
        {{OWN("", "ready"), OWN("", "drained"), OWN("", "paused")}, ALL_READY(RUNS), "no voter but a"},
        /* The leader has not heard of the pauses yet. */
        {{OWN("", "paused"), OWN("", "paused"), OWN("", "paused")}, ALL_READY(RUNS), "no voter is ready"},
        {{OWN("", "paused"), OWN("", "paused"), OWN("", "paused")},
         ALL_PAUSED(LED_BY("a") ",'halt':{'kind':'ordered'}"),
         "A halt is in force, so restart"},
        {{OWN("", "paused"), OWN("", "paused"), OWN("", "paused")},
         ALL_PAUSED(LED_BY("a") ",'halt':{'kind':'paused'}"),
         NULL},
        {{OWN("'children':[],", "ready"), OWN("", "paused"), OWN("", "paused")}, ALL_READY(RUNS), NULL},
    };
    static const char *const names[] = {"a", "b", "c"};
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct rolling_plan plan = {.count = 3, .first_leader = "a"};
        char why[PREFLIGHT_WHY_SIZE] = "";
        for (unsigned k = 0; k < 3; k++) {
            struct conductor_status *own = ctl_status_from_json(parse(rows[i].own[k]));
            plan.members[k].name = names[k];
            rolling_classify(&plan.members[k], own);
            ctl_status_free(own);
        }
        struct conductor_status *status = ctl_status_from_json(parse(rows[i].status));
        if (rolling_can_finish(&plan, status, why) != (rows[i].why == NULL))
            fail_msg("row %zu: %s", i, why);
        assert_has(i, why, rows[i].why);
        ctl_status_free(status);
    }
}

static void members_are_classified_before_the_start(void **state)
{
    static const struct {
        const char *own;
        enum rolling_state state;
        const char *why;
    } rows[] = {
        {OWN("", "ready"), ROLLING_PENDING, NULL},
        {OWN("", "drained"), ROLLING_PENDING, NULL},
        {OWN("'health_reason':'unsafe_lag',", "paused"), ROLLING_PENDING, NULL},
        {OWN("'health_reason':'peers',", "paused"), ROLLING_SKIPPED, "not healthy: too few peers"},
        {OWN("", "lagging"), ROLLING_SKIPPED, "not ready: lagging"},
        {OWN(OP_NODE("down", "1") ",", "paused"), ROLLING_SKIPPED, "does not run"},
        {OWN("'children':[],", "ready"), ROLLING_UNMANAGED, "not managed"},
        {OWN("'children':[],", "unhealthy"), ROLLING_SKIPPED, "unhealthy"},
        {"{'ready_reason':'witness'}", ROLLING_UNMANAGED, "witness"},
        {"{'ready_reason':'paused','client':null}", ROLLING_UNMANAGED, "witness"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct rolling_member m = {0};
        struct conductor_status *own = ctl_status_from_json(parse(rows[i].own));
        rolling_classify(&m, own);
        if (m.state != rows[i].state)
            fail_msg("row %zu: state %d: %s", i, (int)m.state, m.why);
        assert_has(i, m.why, rows[i].why);
        ctl_status_free(own);
    }
}

static void a_restarted_op_node_is_ready_again(void **state)
{
    static const struct {
        const char *own;
        enum rolling_result verdict;
        const char *why;
    } rows[] = {
        {OWN("", "ready"), ROLLING_GOOD, NULL},
        {OWN("", "paused"), ROLLING_GOOD, NULL},
        {OWN("'health_reason':'unsafe_lag',", "drained"), ROLLING_GOOD, NULL},
        {NULL, ROLLING_NOT_YET, "does not answer"},
        {OWN(OP_NODE("running", "1") ",", "ready"), ROLLING_NOT_YET, "does not run yet"}, /* the old process */
        {OWN(OP_NODE("backoff", "2") ",", "ready"), ROLLING_NOT_YET, "does not run yet"},
        {OWN("", "unknown"), ROLLING_NOT_YET, "unknown"},
        {OWN("'node_head':null,'unsafe_head':null,", "paused"), ROLLING_NOT_YET, "not at the head"},
        {OWN("'node_head':{'number':67},", "ready"), ROLLING_NOT_YET, "not at the head"},
        {OWN("'health_reason':'node_unreachable',", "paused"), ROLLING_NOT_YET, "op-node unreachable"},
        {OWN("'rereads_l1':true,", "ready"), ROLLING_NOT_YET, "reading L1 again"},
        {OWN("'el_syncing':true,", "drained"), ROLLING_NOT_YET, "syncing"},
        {OWN(OP_NODE("failed", "1") ",", "node_down"), ROLLING_BAD, "cannot be started"},
        {OWN(OP_NODE("running", "5") ",", "ready"), ROLLING_BAD, "keeps exiting"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        char why[PREFLIGHT_WHY_SIZE] = "";
        struct conductor_status *own = ctl_status_from_json(parse(rows[i].own));
        if (rolling_check_restarted(own, 1, why) != rows[i].verdict)
            fail_msg("row %zu: %s", i, why);
        assert_has(i, why, rows[i].why);
        ctl_status_free(own);
    }
}

static void the_next_step(void **state)
{
    static const struct {
        const char *states; /* of a, b and c: pending, begun, done, skipped, unmanaged. a led at first */
        const char *proven, *status;
        enum rolling_action action;
        unsigned member;
    } rows[] = {
        {"ppp", NULL, ALL_READY(LED_BY("a")), ROLLING_RESTART, 1},
        {"pdp", NULL, ALL_READY(LED_BY("a")), ROLLING_RESTART, 2},
        {"pdd", NULL, ALL_READY(LED_BY("a")), ROLLING_TRANSFER, 1},
        {"pud", NULL, ALL_READY(LED_BY("a")), ROLLING_TRANSFER, 2},
        {"pus", NULL, ALL_READY(LED_BY("a")), ROLLING_TRANSFER, 1},
        {"pdd", NULL, CLUSTER(LED_BY("a"), READY("a"), IS("b", "drained"), READY("c")), ROLLING_TRANSFER, 2},
        {"pdd", NULL,
         CLUSTER(LED_BY("a"), READY("a"), READY("b"), SERVER("c", "", "1", "'ready_reason':'ready','priority':5")),
         ROLLING_TRANSFER, 2},
        {"pdd", "b", ALL_READY(LED_BY("b")), ROLLING_RESTART, 0},
        {"ddd", "b", ALL_READY(LED_BY("b")), ROLLING_FINISH, 3},
        /* Leadership has moved by itself. */
        {"pdd", NULL, ALL_READY(LED_BY("c")), ROLLING_VERIFY, 2},
        {"pdp", NULL, ALL_READY(LED_BY("b")), ROLLING_RESTART, 2},
        {"pdp", NULL, ALL_READY(LED_BY("c")), ROLLING_RESTART, 0},
        {"ppp", NULL, ALL_READY("'node':'a','leader':{'id':''}"), ROLLING_WAIT, 1},
        {"ppp", NULL, ALL_READY("'node':'b','leader':{'id':'a'}"), ROLLING_WAIT, 1},
        /* Nobody else could sequence. */
        {"pds", NULL, CLUSTER(LED_BY("a"), READY("a"), IS("b", "paused"), SILENT("c")), ROLLING_WAIT, 0},
        {"sps", NULL, CLUSTER(LED_BY("a"), IS("a", "unhealthy"), READY("b"), SILENT("c")), ROLLING_WAIT, 1},
        {"sps", NULL, CLUSTER(LED_BY("a"), IS("a", "unhealthy"), IS("b", "lagging"), SILENT("c")), ROLLING_WAIT, 1},
        {"pps", NULL,
         CLUSTER(LED_BY("a"), IS("a", "paused"), SERVER("b", "", "10", "'ready_reason':'paused','sequencing':true"),
                 SILENT("c")),
         ROLLING_WAIT, 1},
        /* Nobody has to. */
        {"sps", NULL, CLUSTER(LED_BY("a"), IS("a", "unhealthy"), IS("b", "paused"), SILENT("c")), ROLLING_RESTART, 1},
        {"pdd", NULL,
         CLUSTER(LED_BY("a") ",'halt':{'kind':'paused'}", IS("a", "paused"), IS("b", "paused"), IS("c", "paused")),
         ROLLING_RESTART, 0},
        {"pdd", NULL,
         CLUSTER(LED_BY("a") ",'halt':{'kind':'paused'},'sequencer_active':true", IS("a", "paused"), IS("b", "paused"),
                 IS("c", "paused")),
         ROLLING_WAIT, 0},
    };
    static const char *const names[] = {"a", "b", "c"};
    static const char letters[] = "pbdsu";
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct rolling_plan plan = {.count = 3, .first_leader = "a", .verified = rows[i].proven};
        for (unsigned k = 0; k < 3; k++)
            plan.members[k] = (struct rolling_member){
                .name = names[k], .state = (enum rolling_state)(strchr(letters, rows[i].states[k]) - letters)};
        struct conductor_status *status = ctl_status_from_json(parse(rows[i].status));
        const struct rolling_step step = rolling_choose(&plan, status);
        if (step.action != rows[i].action || step.member != rows[i].member)
            fail_msg("row %zu: action %d, member %u: %s", i, (int)step.action, step.member, step.why);
        if (step.action == ROLLING_TRANSFER || step.action == ROLLING_VERIFY)
            assert_int_equal(step.not_restarted, 0);
        ctl_status_free(status);
    }
}

#define AT(head, more) OWN(more LED_BY("b") ",'term':4,'unsafe_head':{'number':" head "},", "ready")
#define NOT_RESTARTED(reason, head)                                                                                    \
    "'servers':[" SERVER("a", "", "10", "'ready_reason':'" reason "','unsafe_head':{'number':" head "}") "],"

static const struct rolling_member canary = {.name = "b", .state = ROLLING_DONE, .incarnation = 2};
static const struct rolling_grace new_grace = {
    .leader = &canary, .not_restarted = "a", .grace_ms = 5000, .stall_ms = 8000};

static void an_op_node_exits_before_the_first_poll(void **state)
{
    struct rolling_grace grace = new_grace;
    char why[PREFLIGHT_WHY_SIZE] = "";
    struct conductor_status *first = ctl_status_from_json(parse(AT("70", OP_NODE("running", "3") ",")));
    (void)state;
    assert_int_equal(rolling_check_grace(&grace, first, 0, why), ROLLING_BAD);
    assert_has(0, why, "has exited");
    ctl_status_free(first);
}

static void the_grace_period(void **state)
{
    static const struct {
        const char *status; /* after AT("70", "") at time 0 */
        uint64_t now_ms;
        enum rolling_result verdict;
        const char *why;
    } rows[] = {
        {AT("71", ""), 4999, ROLLING_NOT_YET, NULL},
        {AT("71", ""), 5000, ROLLING_GOOD, NULL},
        {AT("70", ""), 5000, ROLLING_NOT_YET, NULL}, /* it takes a block to end it */
        {AT("70", ""), 8000, ROLLING_BAD, "no block for 8 s"},
        {AT("70", "'halt':{},"), 4999, ROLLING_NOT_YET, NULL},
        {AT("70", "'halt':{},"), 5000, ROLLING_GOOD, NULL},
        {AT("70", "'halt':{},'ready_reason':'node_down',"), 8000, ROLLING_BAD, "not been ready"},
        {AT("71", LED_BY("c") ","), 10, ROLLING_BAD, "lost leadership to c"},
        {AT("71", "'term':6,"), 10, ROLLING_BAD, "lost leadership"},
        {AT("71", OP_NODE("running", "3") ","), 10, ROLLING_BAD, "has exited"},
        {AT("71", OP_NODE("backoff", "2") ","), 5000, ROLLING_BAD, "has exited"},
        {AT("71", NOT_RESTARTED("ready", "71")), 5000, ROLLING_GOOD, NULL},
        {AT("71", NOT_RESTARTED("ready", "70")), 12999, ROLLING_NOT_YET, NULL},
        {AT("71", NOT_RESTARTED("ready", "70")), 13000, ROLLING_BAD,
         "a, whose op-node was not restarted, does not follow"},
        {AT("71", NOT_RESTARTED("refuses_block", "70")), 10, ROLLING_BAD, "refuses a block"},
        {AT("70", NOT_RESTARTED("ready", "60") "'halt':{},"), 5000, ROLLING_GOOD, NULL},
        /* A halt does not excuse the blocks that were built before it. */
        {AT("71", NOT_RESTARTED("ready", "71") "'halt':{},"), 5000, ROLLING_GOOD, NULL},
        {AT("71", NOT_RESTARTED("ready", "70") "'halt':{},"), 5000, ROLLING_NOT_YET, NULL},
        {AT("71", NOT_RESTARTED("ready", "70") "'halt':{},"), 13000, ROLLING_BAD, "does not follow"},
        {AT("71", NOT_RESTARTED("refuses_block", "70") "'halt':{},"), 10, ROLLING_BAD, "refuses a block"},
        {AT("71", "'servers':[" SILENT("a") "],"), 13000, ROLLING_BAD, "is unreachable"},
        {NULL, 5000, ROLLING_NOT_YET, NULL},
        {NULL, 8000, ROLLING_BAD, "no block"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct rolling_grace grace = new_grace;
        char why[PREFLIGHT_WHY_SIZE] = "";
        struct conductor_status *first = ctl_status_from_json(parse(AT("70", ""))),
                                *status = ctl_status_from_json(parse(rows[i].status));
        assert_int_equal(rolling_check_grace(&grace, first, 0, why), ROLLING_NOT_YET);
        if (rolling_check_grace(&grace, status, rows[i].now_ms, why) != rows[i].verdict)
            fail_msg("row %zu: %s", i, why);
        assert_has(i, why, rows[i].why);
        ctl_status_free(first);
        ctl_status_free(status);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_rolling_restart_that_cannot_finish),
        cmocka_unit_test(members_are_classified_before_the_start),
        cmocka_unit_test(a_restarted_op_node_is_ready_again),
        cmocka_unit_test(the_next_step),
        cmocka_unit_test(an_op_node_exits_before_the_first_poll),
        cmocka_unit_test(the_grace_period),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
