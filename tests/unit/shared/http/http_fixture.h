/* The HTTP server under test in a thread of its own, with small limits. Paths: /echo answers the
 * request's body, /big?N has N bytes, /later takes a moment, /held waits until the client has gone,
 * /never ends the connection without an answer; any other is a 404 with the path as its body. */
#ifndef OC_TESTS_HTTP_FIXTURE_H
#define OC_TESTS_HTTP_FIXTURE_H

#include "shared/http/server.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <uv.h>

#define MAX_BODY (1u << 20)

extern struct http_fixture {
    pthread_t thread;
    uv_loop_t loop;
    uv_async_t stop;
    struct http_server *server;
    uint16_t port;
    atomic_uint handled, gone, tls_failures;
} http_fixture;

/* *state: NULL, or an SSL_CTX for the server. No timeout ends during a test, unless the test asks for a hasty one.
 * So a busy machine ends no connection, and no timeout does the work of a limit. */
int http_fixture_setup(void **state);
int http_fixture_setup_hasty_reads(void **state);
int http_fixture_setup_hasty_writes(void **state);
int http_fixture_setup_hasty_handshakes(void **state);
int http_fixture_teardown(void **state); /* fails when a handle was leaked */

#endif
