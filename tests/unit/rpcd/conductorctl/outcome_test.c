/* A command claims only the result that a status shows. */
#include "rpcd/conductorctl/cluster/outcome.h"
#include "tests/unit/rpcd/conductorctl/status_texts.h"

#define START(term, code, number)                                                                                      \
    "{'kind':'sequencer_start','term':" term ",'code':" code ",'head':{'number':" number "}}"
#define EVENTS(list) "{'events':[" list "]}"
#define CHILD(name, uptime)                                                                                            \
    "'node':'a','children':[{'name':'" name "','state':'running','pid':42,'uptime_ms':" uptime "}]"
#define IN_TERM_5 RUNS ",'term':5"
#define LEASED LED_BY("a") ",'leader_ready':true"

static void outcomes_follow_from_the_status(void **state)
{
    static const struct {
        const char *command, *argument, *status, *events;
        bool is_final;
        const char *text;
    } rows[] = {
        {"transfer", "a", ALL_READY(IN_TERM_5), EVENTS(START("3", "0", "9") "," START("5", "0", "69")), true,
         "a leads, and continued from block 69."},
        {"transfer", "", ALL_READY(IN_TERM_5), EVENTS(START("3", "0", "9") "," START("5", "7", "69")), true,
         "a leads and sequences."},
        {"transfer", "b", ALL_READY(IN_TERM_5), NULL, false, "a leads, not b. See conductorctl status."},
        {"transfer", "a", ALL_READY(LED_BY("a") ",'ready_reason':'ready'"), NULL, false,
         "a leads, but does not sequence yet. See conductorctl status."},
        {"transfer", "a", ALL_READY(LED_BY("a") ",'ready_reason':'paused'"), NULL, true,
         "a leads, but does not sequence yet: paused."},
        {"transfer", "a", ALL_READY(LED_BY("a") ",'halt':{'kind':'ordered'}"), NULL, true,
         "a leads, and the chain is still halted."},
        {"transfer", "a", ALL_READY("'node':'b','leader':{'id':'a'}"), NULL, false, ""},
        {"pause", "", ALL_READY(RUNS), NULL, false, ""},
        {"pause", "", ALL_READY(RUNS ",'paused':true"), NULL, true,
         "a is paused, and its op-node still sequences.\nTo end that: conductorctl unpause a"},
        {"unpause", "", ALL_READY(RUNS ",'paused':true"), NULL, false, ""},
        {"stop", "", ALL_READY(RUNS ",'stopped':true"), NULL, false,
         "a is stopped until its conductor restarts, but its op-node still sequences."},
        {"restart", "rpcd", ALL_READY(CHILD("rpcd", "5000")), NULL, false, ""},
        {"restart", "rpcd", ALL_READY(CHILD("rpcd", "50")), NULL, true,
         "The rpcd process of a runs again, with pid 42."},
        {"node stop", "", ALL_READY(CHILD("op-node", "5000")), NULL, false, ""},
        {"demote", "b", ALL_READY(LEASED), NULL, false, ""},
        {"remove", "b", ALL_READY(LEASED), NULL, false, ""},
        {"remove", "x", ALL_READY(LEASED), NULL, true,
         "x is no longer a member. The cluster has 3 voters, and a quorum needs 2."},
        {"override", "true", ALL_READY(LEASED), NULL, false, ""},
        {"override", "false", ALL_READY(LEASED), NULL, true, "The leader override of a is off."},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        char text[OUTCOME_SIZE] = "";
        struct conductor_status *status = ctl_status_from_json(parse(rows[i].status));
        cJSON *events = parse(rows[i].events);
        const struct outcome_facts facts = {
            .status = status, .events = events, .argument = rows[i].argument, .elapsed_ms = 100};
        if (outcome_find(rows[i].command)(&facts, text) != rows[i].is_final || strcmp(text, rows[i].text) != 0)
            fail_msg("row %zu: %s", i, text);
        cJSON_Delete(events);
        ctl_status_free(status);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(outcomes_follow_from_the_status)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
