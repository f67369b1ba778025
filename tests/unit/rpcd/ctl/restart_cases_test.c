/* Runs restart_cases.txt against the planners of the rolling restart and of the rollout guard. */
#include "rpcd/ctl/cluster/rolling_plan.h"
#include "rpcd/ctl/conductorctl.h"
#include "rpcd/ctl/rollout/plan.h"
#include "tests/unit/shared/testing.h"

#include <stdio.h>
#include <string.h>

#define MEMBERS_MAX 4
#define NOW_S 1000

static const char *const NAMES[MEMBERS_MAX] = {"a", "b", "c", "d"};

struct restart_case {
    unsigned count, member;
    char reasons[MEMBERS_MAX][32];
    bool is_standby[MEMBERS_MAX];
};

static struct conductor_status *make_status(const struct restart_case *c, unsigned self)
{
    char json[2048];
    int len = snprintf(json, sizeof json,
                       "{\"node\":\"%s\",\"leader\":{\"id\":\"a\"},\"ready_reason\":\"%s\",\"health_reason\":\"ok\","
                       "\"children\":[{\"name\":\"op-node\",\"state\":\"running\"}],\"servers\":[",
                       NAMES[self], c->reasons[self]);
    for (unsigned i = 0; i < c->count; i++)
        len += snprintf(json + len, sizeof json - (size_t)len,
                        "{\"id\":\"%s\",\"suffrage\":%d,\"contact_age_ms\":1,"
                        "\"record\":{\"age_ms\":1,\"ready_reason\":\"%s\"}}%s",
                        NAMES[i], c->is_standby[i] ? 1 : 0, c->reasons[i], i + 1 < c->count ? "," : "]}");
    return ctl_status_from_json(cJSON_Parse(json));
}

static bool rolling_restart_allows(const struct restart_case *c)
{
    struct rolling_plan plan = {.count = c->count, .first_leader = "a", .verified = "a"};
    for (unsigned i = 0; i < c->count; i++)
        plan.members[i] = (struct rolling_member){.name = NAMES[i], .state = ROLLING_DONE};
    struct conductor_status *own = make_status(c, c->member), *status = make_status(c, 0);
    rolling_classify(&plan.members[c->member], own);
    const enum rolling_action action = rolling_choose(&plan, status).action;
    ctl_status_free(own);
    ctl_status_free(status);
    return action == ROLLING_RESTART || action == ROLLING_TRANSFER;
}

static bool rollout_guard_allows(const struct restart_case *c)
{
    struct rollout r = {.replicas = c->count, .update_revision = "new", .current_revision = "old"};
    for (unsigned i = 0; i < c->count; i++) {
        const bool is_ready = strcmp(c->reasons[i], "ready") == 0;
        char ready[64] = "ready\n", metrics[256];
        if (!is_ready)
            snprintf(ready, sizeof ready, "not ready: %s\n", c->reasons[i]);
        snprintf(metrics, sizeof metrics,
                 "\nop_conductor_peer_contact_age_seconds{server=\"x\"} 0.1\nop_conductor_ready %d\n"
                 "op_conductor_sequencing %d\n",
                 is_ready && !c->is_standby[i] ? 1 : 0, i == 0 ? 1 : 0);
        r.pods[i] = (struct rollout_pod){
            .name = NAMES[i], .revision = i == c->member ? "old" : "new", .has_ready_condition = is_ready};
        rollout_classify(&r.pods[i], ready, metrics);
        if (is_ready)
            r.ready_replicas++;
    }
    const struct rollout_plan plan = rollout_decide(&r, NOW_S);
    /* Kubernetes replaces the pod by itself if all pods are ready and the guard does not hold the update back. */
    return plan.replace == &r.pods[c->member] || (!plan.is_held && r.ready_replicas == r.replicas);
}

static void the_planners_agree(void **state)
{
    FILE *file = fopen(CASES_PATH, "r");
    char line[256], answer[4], member;
    unsigned rows = 0, wrong = 0;
    (void)state;
    assert_non_null(file);
    while (fgets(line, sizeof line, file) != NULL) {
        struct restart_case c = {0};
        if (line[0] == '#' || line[0] == '\n')
            continue;
        const int words = sscanf(line, "%3s %c %31s %31s %31s %31s", answer, &member, c.reasons[0], c.reasons[1],
                                 c.reasons[2], c.reasons[3]);
        assert_true(words >= 5);
        c.count = (unsigned)words - 2;
        c.member = (unsigned)(member - 'a');
        for (unsigned i = 0; i < c.count; i++) {
            c.is_standby[i] = strcmp(c.reasons[i], "standby") == 0;
            if (c.is_standby[i])
                snprintf(c.reasons[i], sizeof c.reasons[i], "ready");
        }
        const bool expected = strcmp(answer, "yes") == 0;
        const bool rolling = rolling_restart_allows(&c), rollout = rollout_guard_allows(&c);
        if (rolling != expected || rollout != expected) {
            print_error("rolling restart %d, rollout guard %d: %s", rolling, rollout, line);
            wrong++;
        }
        rows++;
    }
    fclose(file);
    assert_int_not_equal(rows, 0);
    assert_int_equal(wrong, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_planners_agree)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
