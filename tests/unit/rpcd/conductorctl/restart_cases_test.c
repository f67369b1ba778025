/* Runs restart_cases.txt against the planners of the rolling restart and of the rollout guard. */
#include "rpcd/conductorctl/cluster/rolling_plan.h"
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/kubernetes/rollout_plan.h"
#include "tests/unit/shared/testing.h"

#include <stdio.h>
#include <string.h>

#define MEMBERS_MAX 4
#define NOW_S 1000
#define ROWS_MAX 256
#define KEYS_MAX 8
#define WORD_SIZE 32

static const char *const NAMES[MEMBERS_MAX] = {"a", "b", "c", "d"};

enum { ROLLING, GUARD, DEPLOY, PLANNER_COUNT };

struct restart_case {
    unsigned line, count, member;
    bool answers[PLANNER_COUNT];
    char reasons[MEMBERS_MAX][WORD_SIZE];
    bool is_standby[MEMBERS_MAX];
    char key[WORD_SIZE]; /* The key of the reason why the answers differ, or "". */
};

static struct {
    unsigned count, key_count;
    struct restart_case rows[ROWS_MAX];
    char keys[KEYS_MAX][WORD_SIZE]; /* The keys that the head of the file explains. */
} table;

static void parse_row(char *line, struct restart_case *c)
{
    char answers[PLANNER_COUNT][4], member;
    char *comment = strchr(line, '#');
    if (comment != NULL) {
        assert_int_equal(sscanf(comment, "# %31s", c->key), 1);
        *comment = '\0';
    }
    const int words = sscanf(line, "%3s %3s %3s %c %31s %31s %31s %31s", answers[ROLLING], answers[GUARD],
                             answers[DEPLOY], &member, c->reasons[0], c->reasons[1], c->reasons[2], c->reasons[3]);
    assert_true(words >= 7);
    c->count = (unsigned)words - 4;
    c->member = (unsigned)(member - 'a');
    assert_true(c->member < c->count);
    for (unsigned i = 0; i < PLANNER_COUNT; i++) {
        c->answers[i] = strcmp(answers[i], "yes") == 0;
        assert_true(c->answers[i] || strcmp(answers[i], "no") == 0);
    }
    for (unsigned i = 0; i < c->count; i++) {
        c->is_standby[i] = strcmp(c->reasons[i], "standby") == 0;
        if (c->is_standby[i])
            snprintf(c->reasons[i], sizeof c->reasons[i], "ready");
    }
}

static int read_table(void **state)
{
    FILE *file = fopen(CASES_PATH, "r");
    char line[256], colon[2];
    (void)state;
    assert_non_null(file);
    for (unsigned number = 1; fgets(line, sizeof line, file) != NULL; number++) {
        assert_true(table.count < ROWS_MAX && table.key_count < KEYS_MAX);
        if (table.count == 0 && sscanf(line, "# reason %31[a-z-]%1[:]", table.keys[table.key_count], colon) == 2)
            table.key_count++;
        if (line[0] == '#' || line[0] == '\n')
            continue;
        table.rows[table.count].line = number;
        parse_row(line, &table.rows[table.count++]);
    }
    return fclose(file);
}

static struct conductor_status *make_status(const struct restart_case *c, unsigned self)
{
    char json[2048];
    int len = snprintf(json, sizeof json,
                       "{\"node\":\"%s\",\"leader\":{\"id\":\"a\"},\"ready_reason\":\"%s\",\"health_reason\":\"ok\","
                       "\"children\":[{\"name\":\"op-node\",\"state\":\"running\"}],\"servers\":[",
                       NAMES[self], c->reasons[self]);
    for (unsigned i = 0; i < c->count; i++)
        len += snprintf(json + len, sizeof json - (size_t)len,
                        "{\"id\":\"%s\",\"suffrage\":%d,\"drained\":%s,\"contact_age_ms\":1,"
                        "\"record\":{\"age_ms\":1,\"ready_reason\":\"%s\",\"sequencing\":%s}}%s",
                        NAMES[i], c->is_standby[i] ? 1 : 0, strcmp(c->reasons[i], "drained") == 0 ? "true" : "false",
                        c->reasons[i], i == 0 ? "true" : "false", i + 1 < c->count ? "," : "]}");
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

static void the_planners_give_the_listed_answers(void **state)
{
    unsigned wrong = 0;
    (void)state;
    for (const struct restart_case *c = table.rows; c < table.rows + table.count; c++) {
        const bool rolling = rolling_restart_allows(c), guard = rollout_guard_allows(c);
        if (rolling != c->answers[ROLLING] || guard != c->answers[GUARD]) {
            print_error("line %u: rolling restart %d, rollout guard %d\n", c->line, rolling, guard);
            wrong++;
        }
    }
    assert_int_equal(wrong, 0);
}

static void each_difference_has_a_reason(void **state)
{
    bool is_used[KEYS_MAX] = {false};
    (void)state;
    for (const struct restart_case *c = table.rows; c < table.rows + table.count; c++) {
        const bool differs = c->answers[ROLLING] != c->answers[GUARD] || c->answers[GUARD] != c->answers[DEPLOY];
        unsigned k = 0;
        while (k < table.key_count && strcmp(table.keys[k], c->key) != 0)
            k++;
        if (differs && k == table.key_count)
            fail_msg("line %u: the answers differ, but the row has no key that the file's head explains", c->line);
        if (!differs && c->key[0] != '\0')
            fail_msg("line %u: the answers agree, so remove the key", c->line);
        if (differs)
            is_used[k] = true;
    }
    for (unsigned k = 0; k < table.key_count; k++)
        if (!is_used[k])
            fail_msg("no row has the reason %s, so remove it", table.keys[k]);
}

static unsigned count_rows(unsigned member, const char *a, const char *b, const char *c)
{
    unsigned count = 0;
    for (const struct restart_case *row = table.rows; row < table.rows + table.count; row++) {
        const bool has_three_voters =
            row->count == 3 && !row->is_standby[0] && !row->is_standby[1] && !row->is_standby[2];
        if (has_three_voters && row->member == member && strcmp(row->reasons[0], a) == 0 &&
            strcmp(row->reasons[1], b) == 0 && strcmp(row->reasons[2], c) == 0)
            count++;
    }
    return count;
}

static void all_128_states_are_listed(void **state)
{
    static const char *const reasons[] = {"ready", "paused", "drained", "held_down"};
    (void)state;
    for (unsigned i = 0; i < 128; i++) {
        const char *a = reasons[i / 16 % 4], *b = reasons[i / 4 % 4], *c = reasons[i % 4];
        const unsigned member = i / 64, count = count_rows(member, a, b, c);
        if (count != 1)
            fail_msg("%u rows instead of one have: %s %s %s %s", count, NAMES[member], a, b, c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_planners_give_the_listed_answers),
                                       cmocka_unit_test(each_difference_has_a_reason),
                                       cmocka_unit_test(all_128_states_are_listed)};
    return cmocka_run_group_tests(tests, read_table, NULL);
}
