/* JSON-RPC messages: requests, the short cut for commits, answers of others. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rpcd/rpc/jsonrpc.h"
#include "shared/base/err.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The error message quotes the method's name without reading past its end. */
static void test_an_unknown_method_is_quoted_within_its_bounds(void **state)
{
    static const struct {
        const char *text, *message;
    } rows[] = {
        {"{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"a_b\\u0000\"}",
         "the method a_b\\u0000 does not exist/is not available"},
        {"{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"a_subscribe\"}", "notifications not supported"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        size_t len = strlen(rows[i].text);
        char *exact = malloc(len);
        struct jsonrpc_message msg;
        struct jsonrpc_error error;
        memcpy(exact, rows[i].text, len);
        jsonrpc_parse((struct json_span){exact, len}, &msg, &error);
        assert_int_equal(error.code, JSONRPC_METHOD_NOT_FOUND);
        assert_string_equal(error.message, rows[i].message);
        free(exact);
    }
}

static void test_peek_commit(void **state)
{
#define COMMIT_HEAD "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"conductor_commitUnsafePayload\",\"params\":"
    static const struct {
        const char *text, *payload; /* NULL: not taken */
    } cases[] = {
        {COMMIT_HEAD "[{\"a\":1}]}", "{\"a\":1}"},
        {" " COMMIT_HEAD " [ {\"a\":1} ] } \n", "{\"a\":1}"},
        {COMMIT_HEAD "[{\"a\":1}],\"x\":[2]}", "{\"a\":1}],\"x\":[2"}, /* the payload's parser refuses it */
        {COMMIT_HEAD "[null]}", NULL},
        {COMMIT_HEAD "[]}", NULL},
        {COMMIT_HEAD "[", NULL},
        {COMMIT_HEAD, NULL},
        {"{\"jsonrpc\":\"2.0\",\"method\":\"conductor_commitUnsafePayload\",\"params\":[{}]}", NULL},
        {"{\"id\":1,\"method\":\"conductor_commitUnsafePayload\",\"params\":[{}]}", NULL},
        {"{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"conductor_leader\",\"params\":[{}]}", NULL},
        {"{\"params\":[{}],\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"conductor_commitUnsafePayload\"}", NULL},
        {"[" COMMIT_HEAD "[{}]}]", NULL},
        /* no params, but something behind that looks like them */
        {"{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"conductor_commitUnsafePayload\"}[{}]}", NULL},
        {"{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"conductor_commitUnsafePayload\":[{}]}", NULL},
        {"", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct jsonrpc_message msg;
        struct json_span payload = {NULL, 0};
        bool taken = jsonrpc_peek_commit(cases[i].text, strlen(cases[i].text), &msg, &payload);
        if (taken != (cases[i].payload != NULL) || (taken && (payload.len != strlen(cases[i].payload) ||
                                                              memcmp(payload.at, cases[i].payload, payload.len) != 0)))
            fail_msg("%s: taken %d '%.*s'", cases[i].text, taken, (int)payload.len, payload.at);
    }
}

static void test_answers_of_upstreams(void **state)
{
    static const struct {
        const char *text, *result, *error;
    } cases[] = {
        {"{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":null}", "null", ""},
        {"{\"result\":{\"a\":[1]},\"error\":null}\n", "{\"a\":[1]}", ""},
        {"{\"error\":{\"code\":1}}", "", "{\"code\":1}"},
        {"{\"error\":7}", NULL, NULL},
        {"{\"id\":1}", NULL, NULL},
        {"{\"result\":", NULL, NULL},
        {"<html>", NULL, NULL},
        {"", NULL, NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct json_span result, error;
        int rc = jsonrpc_parse_answer(cases[i].text, strlen(cases[i].text), &result, &error);
        assert_int_equal(rc, cases[i].result != NULL ? 0 : OC_ESYNTAX);
        if (rc < 0 || cases[i].result == NULL || cases[i].error == NULL)
            continue;
        assert_true(result.len == strlen(cases[i].result) && error.len == strlen(cases[i].error));
        assert_memory_equal(result.len > 0 ? result.at : "", cases[i].result, result.len);
        assert_memory_equal(error.len > 0 ? error.at : "", cases[i].error, error.len);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_unknown_method_is_quoted_within_its_bounds),
        cmocka_unit_test(test_peek_commit),
        cmocka_unit_test(test_answers_of_upstreams),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
