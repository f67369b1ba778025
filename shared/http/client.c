#include "shared/http/client.h"

#include "shared/base/err.h"
#include "shared/curl/authorities.h"
#include "shared/curl/name_lookups.h"
#include "shared/socket_rpc/pool.h"

#include <curl/curl.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Further requests are refused. */
#define REQUESTS_MAX 256
/* When all are in use, requests wait for one. */
#define CONNECTIONS_MAX 32L
#define CONNECT_TIMEOUT_MS 2000L

struct http_client {
    uv_loop_t *loop;
    uint64_t max_response_bytes;
    CURLM *multi;
    uv_timer_t timer;
    uint32_t pending_count;
    struct socket_pool *pool; /* NULL until a URL needs it */
    uv_poll_t pool_poll;
    uv_timer_t pool_timer;
};

struct request {
    struct http_client *client;
    CURL *easy;
    struct curl_slist *headers;
    http_client_fn fn;
    void *ctx;
    char *body;
    size_t body_len, body_size;
    bool is_too_large;
    char error[CURL_ERROR_SIZE];
};

static void request_free(struct request *r)
{
    curl_easy_cleanup(r->easy);
    curl_slist_free_all(r->headers);
    free(r->body);
    free(r);
}

static void finish_request(struct request *r, CURLcode code)
{
    char text[CURL_ERROR_SIZE + 64] = "";
    long status = 0;
    struct http_client_result result = {.text = text};
    (void)curl_easy_getinfo(r->easy, CURLINFO_RESPONSE_CODE, &status);
    if (r->is_too_large) {
        result.rc = OC_ERANGE;
        snprintf(text, sizeof text, "the answer is larger than %llu bytes",
                 (unsigned long long)r->client->max_response_bytes);
    } else if (code != CURLE_OK) {
        result.rc = code == CURLE_OPERATION_TIMEDOUT ? OC_EDEADLINE : OC_ECLOSED;
        snprintf(text, sizeof text, "%s", r->error[0] != '\0' ? r->error : curl_easy_strerror(code));
    } else {
        result.status = (int)status;
        result.body = r->body;
        result.body_len = r->body_len;
        r->body = NULL;
    }
    (void)curl_multi_remove_handle(r->client->multi, r->easy);
    r->client->pending_count--;
    r->fn(r->ctx, &result);
    free(result.body);
    request_free(r);
}

/* Tells curl about an event, then finishes the requests that are complete. */
static void drive(struct http_client *c, curl_socket_t fd, int flags)
{
    CURLMsg *msg;
    int left;
    (void)curl_multi_socket_action(c->multi, fd, flags, &left);
    while ((msg = curl_multi_info_read(c->multi, &left)) != NULL) {
        struct request *r = NULL;
        if (msg->msg != CURLMSG_DONE)
            continue;
        (void)curl_easy_getinfo(msg->easy_handle, CURLINFO_PRIVATE, (char **)&r);
        finish_request(r, msg->data.result);
    }
}

static void on_timer(uv_timer_t *timer)
{
    drive(timer->data, CURL_SOCKET_TIMEOUT, 0);
}

static int set_timer(CURLM *multi, long timeout_ms, void *ctx)
{
    struct http_client *c = ctx;
    (void)multi;
    if (timeout_ms < 0)
        uv_timer_stop(&c->timer);
    else
        uv_timer_start(&c->timer, on_timer, (uint64_t)timeout_ms, 0);
    return 0;
}

/* A socket that curl wants the loop to poll. */
struct watch {
    uv_poll_t poll;
    struct http_client *client;
    curl_socket_t fd;
};

static void on_socket(uv_poll_t *poll, int status, int events)
{
    const struct watch *w = poll->data;
    int flags = status < 0 ? CURL_CSELECT_ERR : 0;
    if ((events & UV_READABLE) != 0)
        flags |= CURL_CSELECT_IN;
    if ((events & UV_WRITABLE) != 0)
        flags |= CURL_CSELECT_OUT;
    drive(w->client, w->fd, flags);
}

static void on_watch_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static int set_socket(CURL *easy, curl_socket_t fd, int what, void *ctx, void *socket_ctx)
{
    struct http_client *c = ctx;
    struct watch *w = socket_ctx;
    (void)easy;
    if (what == CURL_POLL_REMOVE) {
        if (w != NULL)
            uv_close((uv_handle_t *)&w->poll, on_watch_closed);
        (void)curl_multi_assign(c->multi, fd, NULL);
        return 0;
    }
    if (w == NULL) {
        w = calloc(1, sizeof *w);
        if (w == NULL || uv_poll_init(c->loop, &w->poll, fd) < 0) {
            free(w);
            return -1;
        }
        w->poll.data = w;
        w->client = c;
        w->fd = fd;
        (void)curl_multi_assign(c->multi, fd, w);
    }
    uv_poll_start(&w->poll,
                  ((what & CURL_POLL_IN) != 0 ? UV_READABLE : 0) | ((what & CURL_POLL_OUT) != 0 ? UV_WRITABLE : 0),
                  on_socket);
    return 0;
}

static size_t on_data(char *data, size_t size, size_t count, void *ctx)
{
    struct request *r = ctx;
    size_t len = size * count;
    if (r->body_len + len > r->client->max_response_bytes) {
        r->is_too_large = true;
        return 0;
    }
    if (r->body_len + len + 1 > r->body_size) {
        size_t bytes = r->body_size == 0 ? 1024 : r->body_size;
        while (bytes < r->body_len + len + 1)
            bytes *= 2;
        char *body = realloc(r->body, bytes);
        if (body == NULL)
            return 0;
        r->body = body;
        r->body_size = bytes;
    }
    memcpy(r->body + r->body_len, data, len);
    r->body_len += len;
    r->body[r->body_len] = '\0';
    return len;
}

struct http_client *http_client_new(uv_loop_t *loop, uint64_t max_response_bytes)
{
    struct http_client *c = calloc(1, sizeof *c);
    if (c == NULL || curl_global_init(CURL_GLOBAL_DEFAULT) != 0 || (c->multi = curl_multi_init()) == NULL) {
        free(c);
        return NULL;
    }
    c->loop = loop;
    c->max_response_bytes = max_response_bytes;
    uv_timer_init(loop, &c->timer);
    c->timer.data = c;
    (void)curl_multi_setopt(c->multi, CURLMOPT_SOCKETFUNCTION, set_socket);
    (void)curl_multi_setopt(c->multi, CURLMOPT_SOCKETDATA, c);
    (void)curl_multi_setopt(c->multi, CURLMOPT_TIMERFUNCTION, set_timer);
    (void)curl_multi_setopt(c->multi, CURLMOPT_TIMERDATA, c);
    (void)curl_multi_setopt(c->multi, CURLMOPT_MAX_TOTAL_CONNECTIONS, CONNECTIONS_MAX);
    (void)curl_multi_setopt(c->multi, CURLMOPT_MAXCONNECTS, CONNECTIONS_MAX);
    return c;
}

static int set_options(struct request *r, const char *url, const char *content_type, const void *body, size_t len,
                       uint32_t timeout_ms)
{
    char header[256];
    CURL *e = r->easy;
    snprintf(header, sizeof header, "Content-Type: %s", content_type);
    r->headers = curl_slist_append(NULL, header);
    if (r->headers == NULL || curl_slist_append(r->headers, "Expect:") == NULL)
        return -ENOMEM;
    (void)curl_easy_setopt(e, CURLOPT_PRIVATE, r);
    (void)curl_easy_setopt(e, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(e, CURLOPT_PROXY, ""); /* ignore the proxies of the environment */
    (void)curl_easy_setopt(e, CURLOPT_PROTOCOLS_STR, "http,https");
    (void)curl_easy_setopt(e, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    (void)curl_easy_setopt(e, CURLOPT_HTTPHEADER, r->headers);
    (void)curl_easy_setopt(e, CURLOPT_ERRORBUFFER, r->error);
    (void)curl_easy_setopt(e, CURLOPT_WRITEFUNCTION, on_data);
    (void)curl_easy_setopt(e, CURLOPT_WRITEDATA, r);
    (void)curl_easy_setopt(e, CURLOPT_TIMEOUT_MS, (long)timeout_ms);
    (void)curl_easy_setopt(e, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_TIMEOUT_MS);
    name_lookups_limit(e, url);
    authorities_apply(e);
    (void)curl_easy_setopt(e, CURLOPT_POST, 1L);
    (void)curl_easy_setopt(e, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)len);
    if (curl_easy_setopt(e, CURLOPT_URL, url) != CURLE_OK ||
        curl_easy_setopt(e, CURLOPT_COPYPOSTFIELDS, len > 0 ? body : "") != CURLE_OK)
        return -ENOMEM;
    return 0;
}

static int start_easy(struct request *r, const char *url, const char *content_type, const void *body, size_t len,
                      uint32_t timeout_ms)
{
    r->easy = curl_easy_init();
    if (r->easy == NULL || set_options(r, url, content_type, body, len, timeout_ms) < 0 ||
        curl_multi_add_handle(r->client->multi, r->easy) != CURLM_OK)
        return -ENOMEM;
    return 0;
}

/* ---- WebSocket and IPC ---- */

static void step_pool(uv_timer_t *timer)
{
    struct http_client *c = timer->data;
    (void)socket_pool_step(c->pool);
    const int wait_ms = socket_pool_wait_ms(c->pool);
    if (wait_ms < 0)
        uv_timer_stop(timer);
    else /* libuv would run a timer of 0 again before it polls */
        uv_timer_start(timer, step_pool, wait_ms > 0 ? (uint64_t)wait_ms : 1, 0);
}

static void on_pool_event(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    step_pool(poll->data);
}

static int open_pool(struct http_client *c)
{
    struct socket_pool *pool = socket_pool_new(c->max_response_bytes);
    if (pool == NULL || uv_poll_init(c->loop, &c->pool_poll, socket_pool_fd(pool)) < 0) {
        socket_pool_free(pool);
        return -ENOMEM;
    }
    c->pool = pool;
    uv_timer_init(c->loop, &c->pool_timer);
    c->pool_timer.data = c;
    c->pool_poll.data = &c->pool_timer;
    uv_poll_start(&c->pool_poll, UV_READABLE, on_pool_event);
    return 0;
}

static void on_pooled_reply(void *ctx, struct socket_reply *reply)
{
    struct request *r = ctx;
    struct http_client_result result = {
        .rc = reply->rc == -ETIMEDOUT                    ? OC_EDEADLINE
              : reply->rc == 0 || reply->rc == OC_ERANGE ? reply->rc
                                                         : OC_ECLOSED,
        .status = reply->status,
        .text = reply->text,
        .body = reply->body,
        .body_len = reply->body_len,
    };
    r->client->pending_count--;
    r->fn(r->ctx, &result);
    reply->body = result.body;
    request_free(r);
}

static int start_pooled(struct request *r, const char *url, const void *body, size_t len, uint32_t timeout_ms)
{
    struct http_client *c = r->client;
    char *copy = c->pool != NULL || open_pool(c) == 0 ? malloc(len + 1) : NULL;
    if (copy == NULL)
        return -ENOMEM;
    if (len > 0)
        memcpy(copy, body, len);
    if (socket_pool_call(c->pool, url, copy, len, timeout_ms, on_pooled_reply, r) == NULL)
        return -ENOMEM;
    uv_timer_start(&c->pool_timer, step_pool, 0, 0);
    return 0;
}

int http_client_post(struct http_client *c, const char *url, const char *content_type, const void *body, size_t len,
                     uint32_t timeout_ms, http_client_fn fn, void *ctx)
{
    if (c->pending_count >= REQUESTS_MAX)
        return OC_EFULL;
    struct request *r = calloc(1, sizeof *r);
    if (r == NULL)
        return -ENOMEM;
    r->client = c;
    r->fn = fn;
    r->ctx = ctx;
    int rc = socket_pool_takes(url) ? start_pooled(r, url, body, len, timeout_ms)
                                    : start_easy(r, url, content_type, body, len, timeout_ms);
    if (rc < 0) {
        request_free(r);
        return rc;
    }
    c->pending_count++;
    return 0;
}
