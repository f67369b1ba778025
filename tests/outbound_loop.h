/* The outbound client on libuv's default loop, for tests that advance it step by step. */
#ifndef OC_TESTS_OUTBOUND_LOOP_H
#define OC_TESTS_OUTBOUND_LOOP_H

#include "shared/outbound/outbound.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

#define TEST_REPLY_MAX_BYTES ((size_t)4 << 20)

/* `endpoint` may be NULL. */
static inline struct outbound *test_outbound_new(const struct outbound_endpoint *endpoint)
{
    struct outbound_options options = {.reply_max_bytes = TEST_REPLY_MAX_BYTES};
    if (endpoint != NULL)
        options.endpoints[0] = *endpoint;
    return outbound_new(uv_default_loop(), &options);
}

static inline void test_outbound_free(struct outbound *o)
{
    outbound_free(o);
    uv_run(uv_default_loop(), UV_RUN_NOWAIT);
}

/* Copies the body. */
static inline int test_outbound_post(struct outbound *o, const char *url, const char *content_type, const void *body,
                                     size_t len, uint64_t timeout_ms, outbound_done_fn done, void *ctx)
{
    const struct outbound_request request = {
        .url = url, .body = malloc(len + 1), .body_len = len, .timeout_ms = timeout_ms, .content_type = content_type};
    if (request.body == NULL)
        abort();
    memcpy(request.body, body, len);
    return outbound_start(o, &request, done, ctx, NULL);
}

static inline void test_loop_stop(uv_timer_t *timer)
{
    uv_stop(timer->loop);
}

/* Waits up to timeout_ms for an event, and delivers the replies that it completes. */
static inline void test_loop_step(int timeout_ms)
{
    uv_loop_t *loop = uv_default_loop();
    uv_timer_t timer;
    uv_update_time(loop);
    uv_timer_init(loop, &timer);
    uv_timer_start(&timer, test_loop_stop, (uint64_t)timeout_ms, 0);
    uv_run(loop, UV_RUN_ONCE);
    uv_close((uv_handle_t *)&timer, NULL);
    uv_run(loop, UV_RUN_NOWAIT);
}

#endif
