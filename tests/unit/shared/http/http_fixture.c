/* An HTTP server that echoes requests, answers late, or sends large responses (see http_fixture.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "http_fixture.h"
#include "tests/listen.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LATER_MS 60
#define NEVER_MS 600000

enum haste { NO_HASTE, HASTY_READS, HASTY_WRITES, HASTY_HANDSHAKES };

struct http_fixture http_fixture;

struct later {
    uv_timer_t timer;
    struct http_request *req;
    bool is_held;
};

static void on_later_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void on_later(uv_timer_t *timer)
{
    struct later *l = timer->data;
    if (http_request_client_closed(l->req))
        atomic_fetch_add(&http_fixture.gone, 1);
    else if (l->is_held)
        return;
    http_respond(l->req, 200, "text/plain", "later", 5);
    uv_close((uv_handle_t *)timer, on_later_closed);
}

static void answer_later(struct http_request *req, bool is_held)
{
    struct later *l = calloc(1, sizeof *l);
    l->req = req;
    l->is_held = is_held;
    uv_timer_init(&http_fixture.loop, &l->timer);
    l->timer.data = l;
    uv_timer_start(&l->timer, on_later, LATER_MS, LATER_MS);
}

static void handle(void *ctx, struct http_request *req)
{
    size_t len;
    const char *path = http_request_path(req);
    (void)ctx;
    atomic_fetch_add(&http_fixture.handled, 1);
    if (strcmp(path, "/echo") == 0) {
        const char *body = http_request_body(req, &len);
        http_respond(req, 200, http_request_header(req, "content-TYPE"), body, len);
    } else if (strcmp(path, "/big") == 0) {
        len = strtoul(http_request_query(req), NULL, 10);
        char *body = malloc(len + 1);
        memset(body, 'b', len);
        http_respond_owned(req, 200, "text/plain", body, len);
    } else if (strcmp(path, "/later") == 0 || strcmp(path, "/held") == 0) {
        answer_later(req, strcmp(path, "/held") == 0);
    } else if (strcmp(path, "/never") == 0) {
        http_respond_abort(req);
    } else {
        http_respond(req, 404, NULL, path, strlen(path));
    }
}

static bool has_priority(void *ctx, struct http_request *req)
{
    (void)ctx;
    return strcmp(http_request_query(req), "priority") == 0;
}

static void on_tls_failure(void *ctx, const char *peer, const char *reason)
{
    (void)ctx;
    if (strcmp(peer, "127.0.0.1") == 0 && reason[0] != '\0')
        atomic_fetch_add(&http_fixture.tls_failures, 1);
}

static void on_stop(uv_async_t *async)
{
    http_server_close(http_fixture.server);
    uv_close((uv_handle_t *)async, NULL);
}

static void *run(void *arg)
{
    (void)arg;
    uv_run(&http_fixture.loop, UV_RUN_DEFAULT);
    return NULL;
}

static int start(SSL_CTX *tls, enum haste haste)
{
    struct http_server_options o;
    (void)signal(SIGPIPE, SIG_IGN); /* as every worker does */
    memset(&http_fixture, 0, sizeof http_fixture);
    http_server_options_init(&o);
    o.max_body_bytes = MAX_BODY;
    o.max_header_bytes = 4096;
    o.max_header_count = 20;
    o.max_connections = 8;
    o.header_timeout_ms = haste == HASTY_READS ? 300 : NEVER_MS;
    o.body_timeout_ms = haste == HASTY_READS ? 300 : NEVER_MS;
    o.idle_timeout_ms = haste == HASTY_READS ? 2000 : NEVER_MS;
    o.write_timeout_ms = haste == HASTY_WRITES ? 500 : NEVER_MS;
    o.write_queue_bytes = 65536;
    o.answers_total_bytes = 12u << 20;
    o.bodies_total_bytes = o.priority_bodies_total_bytes = 4 * MAX_BODY;
    o.handshake_timeout_ms = haste == HASTY_HANDSHAKES ? 1000 : NEVER_MS;
    o.max_handshakes = 3;
    o.handler = handle;
    o.has_priority = has_priority;
    o.on_tls_failure = on_tls_failure;
    assert_int_equal(uv_loop_init(&http_fixture.loop), 0);
    http_fixture.server = http_server_new(&http_fixture.loop, &o);
    assert_true(http_fixture.server != NULL);
    http_server_set_tls(http_fixture.server, tls);
    int fd = listen_on_ipv4("127.0.0.1", 0, &http_fixture.port);
    assert_true(fd >= 0);
    assert_int_equal(http_server_add_listener(http_fixture.server, fd, NULL), 0);
    uv_async_init(&http_fixture.loop, &http_fixture.stop, on_stop);
    return pthread_create(&http_fixture.thread, NULL, run, NULL);
}

int http_fixture_setup(void **state)
{
    return start(*state, NO_HASTE);
}

int http_fixture_setup_hasty_reads(void **state)
{
    return start(*state, HASTY_READS);
}

int http_fixture_setup_hasty_writes(void **state)
{
    return start(*state, HASTY_WRITES);
}

int http_fixture_setup_hasty_handshakes(void **state)
{
    return start(*state, HASTY_HANDSHAKES);
}

int http_fixture_teardown(void **state)
{
    (void)state;
    uv_async_send(&http_fixture.stop);
    pthread_join(http_fixture.thread, NULL);
    return uv_loop_close(&http_fixture.loop); /* busy if a handle was leaked */
}
