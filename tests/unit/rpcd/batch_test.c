/* A large batch is worked off in pieces, over many turns of the loop: in between others are served. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "http_helper.h"

#include "rpcd/core/rpcd.h"
#include "rpcd/http/routes.h"
#include "rpcd/metrics/call_metrics.h"
#include "tests/listen.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* As many as a batch may have; none of them needs more of rpcd than there is here. */
#define CALLS 1000
#define TEN "0,0,0,0,0,0,0,0,0,0,"
#define CALL "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"nobody_knowsThis\",\"params\":[" TEN TEN TEN TEN TEN "0]}"

static struct rpcd app;
static unsigned pauses;

/* The loop does not sleep while somebody waits for the next turn. */
static void on_prepare(uv_prepare_t *handle)
{
    (void)handle;
    pauses += uv_is_active((uv_handle_t *)&app.client_queue.stay_awake) != 0;
}

static void close_handle(uv_handle_t *handle, void *arg)
{
    (void)arg;
    if (!uv_is_closing(handle))
        uv_close(handle, NULL);
}

static void send_batch(int fd)
{
    static char text[CALLS * sizeof CALL + 256];
    size_t body_len = CALLS * sizeof CALL + 1;
    size_t len = (size_t)sprintf(text,
                                 "POST / HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\n"
                                 "Content-Length: %zu\r\n\r\n",
                                 body_len);
    for (unsigned i = 0; i < CALLS; i++)
        len += (size_t)sprintf(text + len, "%c%s", i == 0 ? '[' : ',', CALL);
    text[len++] = ']';
    for (size_t sent = 0; sent < len;) {
        ssize_t n = send(fd, text + sent, len - sent, MSG_DONTWAIT);
        sent += n > 0 ? (size_t)n : 0;
        uv_run(&app.loop, UV_RUN_NOWAIT);
    }
}

static void test_a_large_batch(void **state)
{
    struct http_server_options options;
    uv_prepare_t prepare;
    uint16_t port;
    char byte;
    (void)state;
    assert_int_equal(uv_loop_init(&app.loop), 0);
    client_queue_init(&app.client_queue, &app.loop);
    uv_prepare_init(&app.loop, &prepare);
    uv_prepare_start(&prepare, on_prepare);
    app.metrics = metrics_new(&app.status);
    app.rpc = (struct rpc_service){
        .app = &app, .client_queue = &app.client_queue, .count = metrics_count_call, .metrics = app.metrics};
    http_server_options_init(&options);
    options.handler = routes_on_rpc;
    options.ctx = &app;
    app.rpc_server = http_server_new(&app.loop, &options);
    assert_int_equal(http_server_add_listener(app.rpc_server, listen_on_ipv4("127.0.0.1", 0, &port), NULL), 0);

    int fd = helper_connect(port);
    send_batch(fd);
    while (recv(fd, &byte, 1, MSG_DONTWAIT) < 0)
        uv_run(&app.loop, UV_RUN_ONCE);
    assert_in_range(pauses, 2, CALLS);

    close(fd);
    http_server_close(app.rpc_server);
    uv_walk(&app.loop, close_handle, NULL);
    uv_run(&app.loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&app.loop), 0);
    free(app.metrics);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_large_batch)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
