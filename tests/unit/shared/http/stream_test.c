/* An answer without an end holds no more memory than its limit. The test itself turns the loop. */
#include "shared/http/server_internal.h"
#include "tests/listen.h"
#include "tests/unit/rpcd/http_helper.h"
#include "tests/unit/testing.h"

#include <signal.h>
#include <unistd.h>

#define QUEUE_MAX_BYTES 65536

static uv_loop_t loop;
static struct http_server *server;
static struct http_request *stream;
static int client;

static void handle(void *ctx, struct http_request *req)
{
    (void)ctx;
    http_stream_begin(req, "text/event-stream");
    stream = req;
}

static int open_stream(void **state)
{
    struct http_server_options options;
    uint16_t port;
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    http_server_options_init(&options);
    options.handler = handle;
    server = http_server_new(&loop, &options);
    assert_int_equal(http_server_add_listener(server, listen_on_ipv4("127.0.0.1", 0, &port), NULL), 0);
    client = helper_connect(port);
    helper_send_text(client, "GET / HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\nbody");
    for (stream = NULL; stream == NULL;)
        uv_run(&loop, UV_RUN_ONCE);
    assert_int_equal(server->body_bytes[false], 0);
    assert_true(http_stream_send(stream, "a", 1, QUEUE_MAX_BYTES));
    return 0;
}

static int close_stream(void **state)
{
    (void)state;
    http_respond_abort(stream);
    close(client);
    http_server_close(server);
    uv_run(&loop, UV_RUN_DEFAULT);
    return uv_loop_close(&loop);
}

static void a_client_that_does_not_read_is_disconnected(void **state)
{
    static const char piece[4096];
    unsigned count = 0;
    (void)state;
    while (count < 1000 && http_stream_send(stream, piece, sizeof piece, QUEUE_MAX_BYTES))
        count++;
    assert_in_range(count, QUEUE_MAX_BYTES / sizeof piece, 999);
    assert_in_range(http_conn_unsent_bytes(server->conns), 1, QUEUE_MAX_BYTES + sizeof piece);
}

static void it_ends_when_the_client_disconnects(void **state)
{
    (void)state;
    assert_int_equal(shutdown(client, SHUT_RDWR), 0);
    uv_run(&loop, UV_RUN_ONCE);
    assert_false(http_stream_send(stream, NULL, 0, QUEUE_MAX_BYTES));
}

static void it_ends_when_the_server_stops(void **state)
{
    (void)state;
    http_server_stop_accepting(server);
    assert_false(http_stream_send(stream, NULL, 0, QUEUE_MAX_BYTES));
}

int main(void)
{
    (void)signal(SIGPIPE, SIG_IGN);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_client_that_does_not_read_is_disconnected, open_stream, close_stream),
        cmocka_unit_test_setup_teardown(it_ends_when_the_client_disconnects, open_stream, close_stream),
        cmocka_unit_test_setup_teardown(it_ends_when_the_server_stops, open_stream, close_stream),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
