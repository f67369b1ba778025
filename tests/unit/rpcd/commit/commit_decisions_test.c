/* Tests what rpcd decides to do with a commit, from its arrival to its answer. */
#include "rpcd/commit/commit_decisions.h"
#include "shared/base/err.h"
#include "shared/base/time_limits.h"
#include "shared/proto/messages_supervisor_consensus.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

enum { HOLD_MS = 800, TIMEOUT_MS = 1000 };

static const struct page_consensus LEADER = {.state = RAFT_ROLE_LEADER, .leader_ready = 1, .leader_id = "me"};
static const struct page_consensus ELECTED = {.state = RAFT_ROLE_LEADER, .leader_id = "me"};
static const struct page_consensus TRANSFERRING = {
    .state = RAFT_ROLE_LEADER, .leader_ready = 1, .transferring = 1, .leader_id = "me"};
static const struct page_consensus CANDIDATE = {.state = RAFT_ROLE_CANDIDATE};
static const struct page_consensus STEPPED_DOWN = {.state = RAFT_ROLE_FOLLOWER, .leader_id = "me"};
static const struct page_consensus FOLLOWER = {.state = RAFT_ROLE_FOLLOWER, .leader_id = "other"};
static const struct page_consensus STOPPED = {.state = RAFT_ROLE_STOPPED};

/* The tests count time from one minute after boot. */
static uint64_t at(uint64_t ms)
{
    return (60000 + ms) * MS_NS;
}

static struct pending_commit arrive(struct recent_commits *recent, uint64_t number, uint64_t ms)
{
    const struct commit_arrival arrival = {{.number = number, .hash = {1}}, at(ms), TIMEOUT_MS, HOLD_MS};
    struct pending_commit c;
    commit_begin(&c, recent, &arrival, at(ms));
    return c;
}

static struct pending_commit make_sent(void)
{
    struct pending_commit c = arrive(&(struct recent_commits){0}, 7, 0);
    commit_note_sent(&c);
    return c;
}

static struct commit_decision decide(const struct pending_commit *c, const struct page_consensus *page, uint64_t ms)
{
    return commit_decide_held(c, &(struct commit_facts){.consensus = page, .self_id = "me", .can_send = true}, at(ms));
}

static void a_held_commit_follows_leadership(void **state)
{
    static const struct {
        const char *name;
        struct commit_facts facts;
        uint64_t ms;
        enum commit_action action;
        int rc;
    } cases[] = {
        {"this node leads", {&LEADER, "me", true, false}, 0, COMMIT_SEND, 0},
        {"it leads as the hold ends", {&LEADER, "me", true, false}, HOLD_MS, COMMIT_SEND, 0},
        {"the caller has disconnected", {&LEADER, "me", true, true}, 0, COMMIT_ANSWER, OC_ECLOSED},
        {"the channel is closed", {&LEADER, "me", false, false}, 0, COMMIT_WAIT, 0},
        {"the channel stays closed", {&LEADER, "me", false, false}, HOLD_MS, COMMIT_ANSWER, OC_ENOTLEADER},
        {"it was just elected", {&ELECTED, "me", true, false}, 0, COMMIT_WAIT, 0},
        {"a transfer is in progress", {&TRANSFERRING, "me", true, false}, 0, COMMIT_WAIT, 0},
        {"the transfer outlasts the hold", {&TRANSFERRING, "me", true, false}, HOLD_MS, COMMIT_ANSWER, OC_ETRANSFER},
        {"an election is in progress", {&CANDIDATE, "me", true, false}, HOLD_MS - 1, COMMIT_WAIT, 0},
        {"the election outlasts the hold", {&CANDIDATE, "me", true, false}, HOLD_MS, COMMIT_ANSWER, OC_ENOTLEADER},
        {"it has just stepped down", {&STEPPED_DOWN, "me", true, false}, 0, COMMIT_WAIT, 0},
        {"another node leads", {&FOLLOWER, "me", false, false}, 0, COMMIT_ANSWER, OC_ENOTLEADER},
        {"Raft has stopped", {&STOPPED, "me", true, false}, 0, COMMIT_ANSWER, OC_ESHUTDOWN},
        {"the page is stale", {NULL, "me", true, false}, 0, COMMIT_WAIT, 0},
        {"the page stays stale", {NULL, "me", true, false}, HOLD_MS, COMMIT_ANSWER, OC_ENOTLEADER},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        const struct pending_commit c = arrive(&(struct recent_commits){0}, 7, 0);
        const struct commit_decision d = commit_decide_held(&c, &cases[i].facts, at(cases[i].ms));
        if (d.action != cases[i].action || d.rc != cases[i].rc)
            fail_msg("%s: action %d, code %d", cases[i].name, d.action, d.rc);
    }
}

static void transient_errors_are_retried_while_there_is_time(void **state)
{
    static const struct {
        uint64_t ms;
        int rc;
        bool is_retried;
    } cases[] = {
        {10, 0, false},
        {10, OC_ECONFLICT, false},
        {10, OC_EHALTED, false},
        {10, OC_ECLOSED, true},
        {10, OC_ETRANSFER, true},
        {10, OC_ENOTLEADER, true},
        {10, OC_EFULL, true},
        {TIMEOUT_MS - 1, OC_ELOST, true},
        {TIMEOUT_MS, OC_ELOST, false},
        {HOLD_MS - 1, OC_ENOTYET, true},
        {HOLD_MS, OC_ENOTYET, false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct pending_commit c = make_sent();
        const struct commit_decision d = commit_decide_result(&c, cases[i].rc, "", at(cases[i].ms));
        const bool is_retried = d.action == COMMIT_WAIT && !c.is_sent &&
                                decide(&c, &LEADER, cases[i].ms + 4).action == COMMIT_WAIT &&
                                decide(&c, &LEADER, cases[i].ms + 5).action == COMMIT_SEND;
        const bool is_answered = d.action == COMMIT_ANSWER && d.rc == cases[i].rc;
        if (cases[i].is_retried ? !is_retried : !is_answered)
            fail_msg("code %d after %d ms: action %d", cases[i].rc, (int)cases[i].ms, d.action);
    }
}

static void a_refusal_names_the_last_error(void **state)
{
    const struct {
        const struct page_consensus *page;
        int last_rc, rc;
        const char *text;
    } cases[] = {
        {&CANDIDATE, OC_ENOTYET, OC_ENOTYET, "the reason"},
        {&CANDIDATE, OC_ECLOSED, OC_ENOTLEADER, err_text(OC_ENOTLEADER)},
        {&TRANSFERRING, OC_ENOTYET, OC_ETRANSFER, err_text(OC_ETRANSFER)},
        {&FOLLOWER, OC_ENOTYET, OC_ENOTLEADER, err_text(OC_ENOTLEADER)},
        {&FOLLOWER, OC_ELOST, OC_ENOTLEADER, err_text(OC_ELOST)},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct pending_commit c = make_sent();
        assert_int_equal(commit_decide_result(&c, cases[i].last_rc, "the reason", at(10)).action, COMMIT_WAIT);
        const struct commit_decision d = decide(&c, cases[i].page, HOLD_MS);
        assert_int_equal(d.rc, cases[i].rc);
        assert_string_equal(d.text, cases[i].text);
    }
}

static void a_sent_commit_is_answered_once_at_its_deadline(void **state)
{
    struct recent_commits recent = {0};
    struct pending_commit c = make_sent();
    (void)state;
    assert_int_equal(commit_decide_sent(&c, at(TIMEOUT_MS - 1)).action, COMMIT_WAIT);
    assert_int_equal(commit_decide_sent(&c, at(TIMEOUT_MS)).rc, OC_EDEADLINE);
    assert_true(commit_note_answer(&c, &recent, OC_EDEADLINE, at(TIMEOUT_MS)));
    assert_int_equal(commit_decide_sent(&c, at(TIMEOUT_MS + 1)).action, COMMIT_WAIT);
    assert_int_equal(commit_decide_result(&c, 0, "", at(TIMEOUT_MS + 2)).action, COMMIT_ANSWER);
    assert_false(commit_note_answer(&c, &recent, 0, at(TIMEOUT_MS + 2)));
}

static void only_rapid_repeats_of_a_refused_block_are_delayed(void **state)
{
    static const struct {
        const char *name;
        uint64_t gap_ms, number;
        unsigned attempts;
        int rc;
        uint64_t delay_ms;
    } cases[] = {
        {"the seventh repeat", 1, 7, 7, OC_ENOTLEADER, 0},
        {"the eighth repeat", 1, 7, 8, OC_ENOTLEADER, 250},
        {"a much later repeat", 24, 7, 100, OC_ENOTLEADER, 250},
        {"retries at op-node's pace", 25, 7, 100, OC_ENOTLEADER, 0},
        {"another block", 1, 8, 100, OC_ENOTLEADER, 0},
        {"a block that was accepted", 1, 7, 100, 0, 0},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct recent_commits recent = {0};
        uint64_t ms = 0;
        for (unsigned n = 0; n < cases[i].attempts; n++, ms += cases[i].gap_ms) {
            struct pending_commit earlier = arrive(&recent, 7, ms);
            assert_true(commit_note_answer(&earlier, &recent, cases[i].rc, at(ms)));
        }
        const struct pending_commit c = arrive(&recent, cases[i].number, ms);
        uint64_t delay_ms = 0;
        while (delay_ms < TIMEOUT_MS && decide(&c, &LEADER, ms + delay_ms).action == COMMIT_WAIT)
            delay_ms++;
        if (delay_ms != cases[i].delay_ms)
            fail_msg("%s: delayed by %d ms", cases[i].name, (int)delay_ms);
    }
}

static void the_supervisor_hears_of_a_followers_commits_at_a_limited_rate(void **state)
{
    static const struct {
        const struct page_consensus *page;
        uint64_t ms;
        bool is_told;
    } steps[] = {{&LEADER, 0, false},     {&ELECTED, 1, false}, {&FOLLOWER, 2, true},
                 {&FOLLOWER, 251, false}, {NULL, 252, true},    {&LEADER, 900, false}};
    struct recent_commits recent = {0};
    (void)state;
    for (size_t i = 0; i < COUNT(steps); i++)
        if (commit_decide_notice(&recent, steps[i].page, at(steps[i].ms)) != steps[i].is_told)
            fail_msg("the commit at %d ms", (int)steps[i].ms);
}

static void a_client_that_would_gossip_the_block_is_killed_first(void **state)
{
    static const struct page_supervisor op_node = {0};
    static const struct page_supervisor kona = {.kills_node_on_refusal = 1};
    static const struct {
        const char *name;
        struct refusal_facts facts;
        enum refusal_action action;
    } cases[] = {
        {"op-node", {OC_ENOTLEADER, &op_node, false, true}, REFUSAL_ANSWER},
        {"kona-node", {OC_ENOTLEADER, &kona, false, true}, REFUSAL_KILL},
        {"the supervisor's page is unreadable", {OC_ENOTLEADER, NULL, false, true}, REFUSAL_KILL},
        {"a caller without the token", {OC_ENOTLEADER, &kona, false, false}, REFUSAL_PROBE},
        {"the caller has disconnected", {OC_ENOTLEADER, &kona, true, true}, REFUSAL_ANSWER},
        {"a gap", {OC_EGAP, &kona, false, true}, REFUSAL_ANSWER},
        {"kona-node's malformed payload", {OC_ESYNTAX, &kona, false, true}, REFUSAL_KILL},
        {"another caller's malformed payload", {OC_ESYNTAX, &kona, false, false}, REFUSAL_ANSWER},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++)
        if (commit_decide_refusal(&cases[i].facts) != cases[i].action)
            fail_msg("%s", cases[i].name);
    assert_int_equal(commit_decide_after_probe(false, false), REFUSAL_KILL);
    assert_int_equal(commit_decide_after_probe(true, false), REFUSAL_ANSWER);
    assert_int_equal(commit_decide_after_probe(false, true), REFUSAL_ANSWER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_held_commit_follows_leadership),
        cmocka_unit_test(transient_errors_are_retried_while_there_is_time),
        cmocka_unit_test(a_refusal_names_the_last_error),
        cmocka_unit_test(a_sent_commit_is_answered_once_at_its_deadline),
        cmocka_unit_test(only_rapid_repeats_of_a_refused_block_are_delayed),
        cmocka_unit_test(the_supervisor_hears_of_a_followers_commits_at_a_limited_rate),
        cmocka_unit_test(a_client_that_would_gossip_the_block_is_killed_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
