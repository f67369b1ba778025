/* The status page and what its script asks for, from a real op-conductor-rpcd. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fixture.h"
#include "http_helper.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct fixture f;

static int setup(void **state)
{
    (void)state;
    fixture_start(&f);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return fixture_stop(&f);
}

static struct http_answer ask(const char *request)
{
    int fd = helper_connect(f.rpc_port);
    helper_send_text(fd, request);
    struct http_answer a = helper_read(fd, 0);
    close(fd);
    return a;
}

static void test_headers(void **state)
{
    static const struct {
        const char *path, *type;
    } files[] = {{"/", "text/html"}, {"/page.css", "text/css"}, {"/page.js", "text/javascript"}};
    static const char *const wanted[] = {
        "Cache-Control: no-store\r\n",
        "X-Content-Type-Options: nosniff\r\n",
        "Referrer-Policy: no-referrer\r\n",
        "Vary: Accept\r\n",
        "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; ",
        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'\r\n",
    };
    (void)state;
    for (size_t k = 0; k < sizeof files / sizeof files[0]; k++) {
        char request[128], type[64];
        snprintf(request, sizeof request, "GET %s HTTP/1.1\r\nHost: a\r\nAccept: TEXT/html, */*;q=0.8\r\n\r\n",
                 files[k].path);
        snprintf(type, sizeof type, "Content-Type: %s; charset=utf-8\r\n", files[k].type);
        struct http_answer a = ask(request);
        assert_int_equal(a.status, 200);
        assert_non_null(strstr(a.head, type));
        for (size_t i = 0; i < sizeof wanted / sizeof wanted[0]; i++)
            if (strstr(a.head, wanted[i]) == NULL)
                fail_msg("no '%s' in\n%s", wanted[i], a.head);
        assert_null(strstr(a.head, "unsafe-inline"));
        helper_free(&a);
    }
}

/* Who does not ask for it gets what was there before. */
static void test_others_are_not_disturbed(void **state)
{
    static const struct {
        const char *request;
        int status;
        const char *body;
    } rows[] = {
        {"GET / HTTP/1.1\r\nHost: a\r\nAccept: */*\r\n\r\n", 200, ""},
        {"GET /?x HTTP/1.1\r\nHost: a\r\nAccept: */*\r\n\r\n", 415, NULL},
        {"POST / HTTP/1.1\r\nHost: a\r\nAccept: text/html\r\nContent-Length: 0\r\n\r\n", 415, NULL},
        {"GET /healthz HTTP/1.1\r\nHost: a\r\nAccept: text/html\r\n\r\n", 200, "{\"version\":\"v0.0.1\"}\n"},
        {"GET / HTTP/1.1\r\nHost: a\r\n\r\n", 200, ""},
        {"GET / HTTP/1.1\r\nHost: a\r\nAccept: application/json, text/*\r\n\r\n", 200, ""},
        {"POST /status.json HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n", 404, NULL},
        {"GET /index.html HTTP/1.1\r\nHost: a\r\nAccept: text/html\r\n\r\n", 404, "404 page not found\n"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct http_answer a = ask(rows[i].request);
        if (a.status != rows[i].status || (rows[i].body != NULL && strcmp(a.body, rows[i].body) != 0))
            fail_msg("%s: %d %s", rows[i].request, a.status, a.body);
        helper_free(&a);
    }
}

/* What its script asks for: who leads now, and the commits that this process answered. */
static void test_status(void **state)
{
    static const char *const wanted[] = {"\"verdict\":\"No block is being committed: seq-0 leads",
                                         "\"status\":{\"node\":", "\"events\":{\"run\":", "\"commits\":[[77,"};
    size_t len;
    (void)state;
    char *body = fixture_commit_body(77, 100, &len);
    free(fixture_call(&f, body));
    free(body);
    struct http_answer a = ask("GET /status.json HTTP/1.1\r\nHost: a\r\n\r\n");
    assert_int_equal(a.status, 200);
    for (size_t i = 0; i < sizeof wanted / sizeof wanted[0]; i++)
        if (strstr(a.body, wanted[i]) == NULL)
            fail_msg("no '%s' in\n%s", wanted[i], a.body);
    helper_free(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_headers, setup, teardown),
        cmocka_unit_test_setup_teardown(test_others_are_not_disturbed, setup, teardown),
        cmocka_unit_test_setup_teardown(test_status, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
