/* Which requests count as calls for Go, and as commits. A commit that went unnoticed could reach Go during a switch. */
#include "rpcd/shadow/inspect_request.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define CALL(method) "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"" method "\",\"params\":[]}"

static struct json_span span(const char *text)
{
    return (struct json_span){text, strlen(text)};
}

static void requests_are_classified(void **state)
{
    static const struct {
        const char *body;
        bool has_go, has_commit, has_go_command;
    } rows[] = {
        {CALL("conductor_status"), false, false, false},
        {CALL("conductor_takeOver"), false, false, false},
        {CALL("conductor_leader"), true, false, false},
        {CALL("conductor_methodOfTheFuture"), true, false, false},
        {CALL("conductor_addServerAsVoter"), true, false, false},
        {CALL("conductor_removeServer"), true, false, true},
        {CALL("conductor_commitUnsafePayload"), true, true, true},
        {CALL("conductor_commitUnsafe\\u0050ayload"), true, true, true},
        {"[" CALL("conductor_leader") "," CALL("conductor_commitUnsafePayload") "]", true, true, true},
        {"[" CALL("conductor_leader") ",", true, true, true},
        {"", true, true, true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct request_methods found = inspect_methods(span(rows[i].body));
        if (found.has_go != rows[i].has_go || found.has_commit != rows[i].has_commit ||
            found.has_go_command != rows[i].has_go_command)
            fail_msg("%s", rows[i].body);
    }
}

static void an_unreadable_commit_has_a_reason_and_no_number(void **state)
{
    static const char *const bodies[] = {
        "{", CALL("conductor_commitUnsafePayload"),
        "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"conductor_commitUnsafePayload\",\"params\":[{\"newField\":1}]}"};
    (void)state;
    for (size_t i = 0; i < 2 * sizeof bodies / sizeof *bodies; i++) {
        uint64_t number = 0;
        char problem[200] = "";
        inspect_commit(span(bodies[i / 2]), i % 2 == 1, &number, problem, sizeof problem);
        assert_true(problem[0] != '\0' && number == 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_are_classified),
        cmocka_unit_test(an_unreadable_commit_has_a_reason_and_no_number),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
