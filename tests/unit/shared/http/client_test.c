/* The HTTP client against our own server. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "http_fixture.h"
#include "shared/base/err.h"
#include "tests/listen.h"
#include "tests/outbound_loop.h"

#include <stdio.h>
#include <unistd.h>

#define NOT_YET 12345

static uv_loop_t loop;
static struct outbound *client;
static int got_rc, got_status;
static char got_body[64];

static void on_answer(void *ctx, struct outbound_reply *result)
{
    (void)ctx;
    snprintf(got_body, sizeof got_body, "%.60s", result->body != NULL ? result->body : "");
    got_status = result->status;
    got_rc = result->rc;
}

static int ask(const char *path, uint16_t port, uint32_t timeout_ms)
{
    char url[64];
    snprintf(url, sizeof url, "http://127.0.0.1:%u%s", port, path);
    got_rc = NOT_YET;
    assert_int_equal(test_outbound_post(client, url, "application/json", "hello", 5, timeout_ms, on_answer, NULL), 0);
    while (got_rc == NOT_YET)
        uv_run(&loop, UV_RUN_ONCE);
    return got_rc;
}

static void test_client(void **state)
{
    uint16_t free_port;
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    client = outbound_new(&loop, &(struct outbound_options){.reply_max_bytes = 1000});
    assert_non_null(client);
    for (int i = 0; i < 5; i++) {
        assert_int_equal(ask("/echo", http_fixture.port, 10000), 0);
        assert_int_equal(got_status, 200);
        assert_string_equal(got_body, "hello");
    }
    assert_int_equal(http_server_connection_count(http_fixture.server), 1); /* kept alive */
    assert_int_equal(ask("/none", http_fixture.port, 10000), 0);
    assert_int_equal(got_status, 404);
    assert_int_equal(ask("/big?0", http_fixture.port, 10000), 0);
    assert_int_equal(ask("/big?1001", http_fixture.port, 10000), OC_ERANGE);
    assert_int_equal(ask("/held", http_fixture.port, 10), -ETIMEDOUT);
    assert_int_equal(ask("/never", http_fixture.port, 10000), -ECONNRESET);
    close(listen_on_ipv4("127.0.0.1", 0, &free_port));
    assert_int_equal(ask("/", free_port, 10000), -ECONNRESET);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_client, http_fixture_setup, http_fixture_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
