/* Queues outbound calls, enforces their deadlines, and delivers their replies. */
#include "shared/outbound/outbound_internal.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/url.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static void dispatch(uv_idle_t *dispatcher);

const struct outbound_endpoint *outbound_find_endpoint(const struct outbound *o, const char *url)
{
    static const struct outbound_endpoint defaults;
    for (size_t i = 0; i < OUTBOUND_ENDPOINTS_MAX; i++)
        if (o->options.endpoints[i].url != NULL && strcmp(o->options.endpoints[i].url, url) == 0)
            return &o->options.endpoints[i];
    return &defaults;
}

void outbound_set_state(struct outbound_call *call, enum outbound_call_state state)
{
    call->state = state;
    uv_idle_start(&call->client->dispatcher, dispatch);
}

void outbound_note_loss(struct outbound *o)
{
    o->has_loss = o->lost != NULL;
    uv_idle_start(&o->dispatcher, dispatch);
}

static void release_transport(struct outbound_call *call)
{
    pool_drop(call->stream);
    http_call_release(call);
}

static void free_call(struct outbound_call *call)
{
    release_transport(call);
    memory_budget_release(call->client->options.reply_budget, &call->reply_share);
    free(call->reply.body);
    free(call->body);
    free(call);
}

static void remove_call(struct outbound *o, struct outbound_call *call)
{
    struct outbound_call **link = &o->calls;
    while (*link != call)
        link = &(*link)->next;
    *link = call->next;
    for (struct outbound_call *later = call->next; later != NULL; later = later->next)
        if (strcmp(later->url, call->url) == 0)
            later->ahead_count--;
    free_call(call);
}

static void start_if_allowed(struct outbound_call *call)
{
    if (call->state != OUTBOUND_WAITING || call->ahead_count >= OUTBOUND_CONNECTIONS_MAX)
        return;
    call->state = OUTBOUND_RUNNING;
    const bool is_http = call->transfer.easy != NULL;
    const int rc = is_http ? curl_transfer_start(&call->transfer) : pool_start(call);
    if (rc < 0) {
        reply_fail(&call->reply, -EIO, "out of memory");
        outbound_set_state(call, OUTBOUND_DONE);
    }
}

/* Names the phase in which a call timed out, for the error message. The wording matches that of libcurl, which reports
 * connect timeouts itself. */
static const char *name_phase(const struct outbound_call *call)
{
    if (call->state == OUTBOUND_WAITING)
        return "Waiting for a free connection";
    if (call->reply.was_sent)
        return "Operation";
    return call->transfer.easy != NULL && !call->transfer.has_address ? "Resolving" : "Connection";
}

static void on_deadline(uv_timer_t *timer)
{
    struct outbound *o = timer->data;
    const uint64_t now_ms = clock_mono_ms();
    for (struct outbound_call *call = o->calls; call != NULL; call = call->next)
        if (call->state != OUTBOUND_DONE && now_ms >= call->deadline_ms) {
            reply_fail(&call->reply, -ETIMEDOUT, "%s timed out after %" PRIu64 " milliseconds", name_phase(call),
                       call->timeout_ms);
            release_transport(call);
            call->state = OUTBOUND_DONE;
        }
    uv_idle_start(&o->dispatcher, dispatch);
}

static void arm_deadline(struct outbound *o)
{
    const uint64_t now_ms = clock_mono_ms();
    uint64_t due_ms = UINT64_MAX;
    for (const struct outbound_call *call = o->calls; call != NULL; call = call->next)
        due_ms = call->deadline_ms < due_ms ? call->deadline_ms : due_ms;
    if (o->calls == NULL)
        uv_timer_stop(&o->deadline_timer);
    else
        uv_timer_start(&o->deadline_timer, on_deadline, due_ms > now_ms ? due_ms - now_ms : 0, 0);
}

/* Delivers the replies of finished calls, and starts waiting calls. Completion callbacks run only here, where neither
 * libcurl nor a stream is in the middle of an operation. A callback may change the list of calls, so each search for a
 * finished call restarts at the list's head. At most OUTBOUND_CALLS_MAX replies are delivered at a time. Otherwise a
 * callback that keeps retrying a call that fails immediately would block the event loop. */
static void dispatch(uv_idle_t *dispatcher)
{
    struct outbound *o = dispatcher->data;
    for (unsigned i = 0; i < OUTBOUND_CALLS_MAX; i++) {
        if (o->has_loss) {
            o->has_loss = false;
            o->lost(o->lost_ctx);
            continue;
        }
        struct outbound_call *call = o->calls;
        while (call != NULL && call->state != OUTBOUND_DONE)
            call = call->next;
        if (call == NULL) {
            uv_idle_stop(dispatcher);
            break;
        }
        memory_budget_release(o->options.reply_budget, &call->reply_share);
        call->done(call->ctx, &call->reply);
        remove_call(o, call);
    }
    for (struct outbound_call *call = o->calls; call != NULL; call = call->next)
        start_if_allowed(call);
    arm_deadline(o);
}

int outbound_start(struct outbound *o, const struct outbound_request *request, outbound_done_fn done, void *ctx,
                   struct outbound_call **ret)
{
    const size_t url_size = strlen(request->url) + 1;
    struct outbound_call *call = malloc(sizeof *call + url_size), **end = &o->calls;
    if (call == NULL) {
        free(request->body);
        return -ENOMEM;
    }
    *call = (struct outbound_call){
        .client = o,
        .body = request->body,
        .body_len = request->body_len,
        .timeout_ms = request->timeout_ms < INT32_MAX ? request->timeout_ms : INT32_MAX,
        .done = done,
        .ctx = ctx,
    };
    memcpy(call->url, request->url, url_size);
    /* The extra millisecond prevents an early timeout, because clock_mono_ms rounds down. */
    call->deadline_ms = clock_mono_ms() + call->timeout_ms + 1;
    for (; *end != NULL; end = &(*end)->next)
        if (strcmp((*end)->url, call->url) == 0)
            call->ahead_count++;
    const bool is_http = call->body == NULL || !(url_is_ipc(call->url) || url_has_websocket_scheme(call->url));
    int rc = 0;
    if (call->ahead_count >= OUTBOUND_CALLS_MAX)
        rc = OC_EFULL;
    else if (is_http)
        rc = http_call_prepare(call, request);
    if (rc < 0) {
        free_call(call);
        return rc;
    }
    *end = call;
    if (ret != NULL)
        *ret = call;
    start_if_allowed(call);
    arm_deadline(o);
    return 0;
}

void outbound_cancel(struct outbound_call *call)
{
    uv_idle_start(&call->client->dispatcher, dispatch);
    remove_call(call->client, call);
}

void outbound_watch(struct outbound *o, outbound_lost_fn lost, void *ctx)
{
    o->lost = lost;
    o->lost_ctx = ctx;
}

struct outbound *outbound_new(uv_loop_t *loop, const struct outbound_options *options)
{
    struct outbound *o = calloc(1, sizeof *o);
    if (o == NULL || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK || (o->multi = curl_multi_init()) == NULL) {
        free(o);
        return NULL;
    }
    o->options = *options;
    o->loop = loop;
    uv_timer_init(loop, &o->deadline_timer);
    uv_idle_init(loop, &o->dispatcher);
    o->deadline_timer.data = o->dispatcher.data = o;
    curl_loop_attach(o);
    return o;
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct outbound *o = handle->data;
    if (--o->closing_count == 0)
        free(o);
}

void outbound_free(struct outbound *o)
{
    if (o == NULL)
        return;
    while (o->calls != NULL)
        remove_call(o, o->calls);
    while (o->pool != NULL)
        pool_drop(o->pool);
    (void)curl_multi_cleanup(o->multi);
    void *const handles[] = {&o->curl_timer, &o->deadline_timer, &o->dispatcher};
    for (; o->closing_count < sizeof handles / sizeof *handles; o->closing_count++)
        uv_close(handles[o->closing_count], on_handle_closed);
}
