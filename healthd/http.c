#include "healthd/http.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/url.h"
#include "shared/curl/authorities.h"
#include "shared/curl/name_lookups.h"
#include "shared/jwt/jwt.h"
#include "shared/socket_rpc/pool.h"

#include <curl/curl.h>
#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define CONNECTIONS_MAX 16
/* Further connections work, but the loss of an idle one is not noticed. */
#define SOCKETS_MAX 32
/* With the caller's descriptor and the pool's. */
#define POLLED_MAX (SOCKETS_MAX + 2)

struct http_call {
    struct outbound *http;
    struct http_call *next;
    struct socket_call *pooled; /* a call over WebSocket or IPC has this, and of the rest only `done` and `ctx` */
    CURL *easy;
    char *body;
    char *reply;
    size_t reply_len, reply_room;
    bool too_long;
    char error[CURL_ERROR_SIZE];
    int socket_errno; /* why socket() failed, which curl does not report; or 0 */
    http_done_fn done;
    void *ctx;
};

struct watched {
    int fd;
    bool is_over; /* has ended or has data, so polling it again would return at once */
};

struct outbound {
    CURLM *multi;
    struct curl_slist *headers;
    struct socket_pool *pool; /* NULL until a URL needs it */
    struct http_call *first;
    unsigned easy_count; /* the calls that use HTTP */
    struct watched sockets[SOCKETS_MAX];
    unsigned socket_count;
    http_lost_fn lost;
    void *lost_ctx;
    const char *signed_url;
    const uint8_t *secret;
};

struct outbound *http_new(void)
{
    struct outbound *h = calloc(1, sizeof *h);
    if (h == NULL)
        return NULL;
    h->multi = curl_multi_init();
    /* The empty "Expect:" keeps curl from waiting for "100 Continue" before it sends a large payload. */
    h->headers = curl_slist_append(NULL, "Content-Type: application/json");
    struct curl_slist *more = h->headers != NULL ? curl_slist_append(h->headers, "Expect:") : NULL;
    if (h->multi == NULL || more == NULL) {
        http_free(h);
        return NULL;
    }
    curl_multi_setopt(h->multi, CURLMOPT_MAXCONNECTS, (long)CONNECTIONS_MAX);
    return h;
}

void http_cancel(struct http_call *c)
{
    struct outbound *h = c->http;
    struct http_call **link = &h->first;
    while (*link != c)
        link = &(*link)->next;
    *link = c->next;
    if (c->pooled != NULL)
        socket_pool_cancel(h->pool, c->pooled);
    if (c->easy != NULL) {
        h->easy_count--;
        curl_multi_remove_handle(h->multi, c->easy);
        curl_easy_cleanup(c->easy);
    }
    free(c->body);
    free(c->reply);
    free(c);
}

void http_free(struct outbound *h)
{
    if (h == NULL)
        return;
    while (h->first != NULL)
        http_cancel(h->first);
    if (h->multi != NULL)
        curl_multi_cleanup(h->multi);
    socket_pool_free(h->pool);
    curl_slist_free_all(h->headers);
    free(h);
}

static size_t on_bytes(char *data, size_t size, size_t count, void *ctx)
{
    struct http_call *c = ctx;
    size_t len = size * count;
    if (len > HTTP_REPLY_MAX_BYTES - c->reply_len) {
        c->too_long = true;
        return 0;
    }
    if (c->reply_len + len + 1 > c->reply_room) {
        size_t room = (c->reply_len + len + 1) * 2;
        char *grown = realloc(c->reply, room);
        if (grown == NULL)
            return 0;
        c->reply = grown;
        c->reply_room = room;
    }
    memcpy(c->reply + c->reply_len, data, len);
    c->reply_len += len;
    c->reply[c->reply_len] = '\0';
    return len;
}

/* ---- sockets ---- */

static void forget_socket(struct outbound *h, int fd)
{
    for (unsigned i = 0; i < h->socket_count; i++)
        if (h->sockets[i].fd == fd) {
            h->sockets[i] = h->sockets[--h->socket_count];
            return;
        }
}

static curl_socket_t open_socket(void *ctx, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct http_call *c = ctx;
    struct outbound *h = c->http;
    (void)purpose;
    int fd = socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
    c->socket_errno = fd < 0 ? errno : 0;
    if (fd < 0)
        return CURL_SOCKET_BAD;
    forget_socket(h, fd);
    if (h->socket_count < SOCKETS_MAX)
        h->sockets[h->socket_count++] = (struct watched){.fd = fd};
    return fd;
}

static int close_socket(void *ctx, curl_socket_t fd)
{
    forget_socket(ctx, fd);
    return close(fd);
}

void http_watch(struct outbound *h, http_lost_fn lost, void *ctx)
{
    h->lost = lost;
    h->lost_ctx = ctx;
}

/* Adds idle connections to the poll set. During a call this is not necessary: the call itself fails if the server is
 * gone. */
static unsigned watch_idle(const struct outbound *h, struct curl_waitfd *fds)
{
    unsigned count = 0;
    if (h->lost == NULL || h->easy_count > 0)
        return 0;
    for (unsigned i = 0; i < h->socket_count; i++)
        if (!h->sockets[i].is_over)
            fds[count++] = (struct curl_waitfd){.fd = h->sockets[i].fd, .events = CURL_WAIT_POLLIN};
    return count;
}

/* Whether one of the idle connections has ended. An event can also mean that it has data. */
static bool has_lost_one(struct outbound *h, const struct curl_waitfd *fds, unsigned count)
{
    bool is_lost = false;
    char byte;
    for (unsigned i = 0; i < count; i++)
        for (unsigned k = 0; k < h->socket_count && fds[i].revents != 0; k++)
            if (h->sockets[k].fd == fds[i].fd) {
                h->sockets[k].is_over = true;
                is_lost |= recv(fds[i].fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) <= 0;
            }
    return is_lost;
}

/* ---- calls ---- */

void http_sign_for(struct outbound *h, const char *url, const uint8_t *secret)
{
    h->signed_url = url;
    h->secret = secret;
}

static void add_token(CURL *easy, const uint8_t *secret)
{
    char token[JWT_SIZE];
    jwt_make(secret, clock_wall_ms() / 1000, token);
    curl_easy_setopt(easy, CURLOPT_HTTPAUTH, (long)CURLAUTH_BEARER);
    curl_easy_setopt(easy, CURLOPT_XOAUTH2_BEARER, token);
}

static void set_options(struct http_call *c, const char *url, size_t body_len, uint64_t timeout_ms)
{
    CURL *easy = c->easy;
    char http_url[URL_HTTP_SIZE];
    if (url == c->http->signed_url)
        add_token(easy, c->http->secret);
    if (url_has_websocket_scheme(url)) {
        url_websocket_to_http(url, http_url);
        url = http_url;
    }
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy, CURLOPT_NOPROXY, "*"); /* ignore the proxies of the environment */
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    name_lookups_limit(easy, url);
    authorities_apply(easy);
    curl_easy_setopt(easy, CURLOPT_TCP_NODELAY, 1L);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)(timeout_ms > 0 ? timeout_ms : 1));
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)(timeout_ms > 0 ? timeout_ms : 1));
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, c->error);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_socket);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, c);
    curl_easy_setopt(easy, CURLOPT_CLOSESOCKETFUNCTION, close_socket);
    curl_easy_setopt(easy, CURLOPT_CLOSESOCKETDATA, c->http); /* not the call, because a connection outlives it */
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_bytes);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, c);
    curl_easy_setopt(easy, CURLOPT_PRIVATE, c);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "op-conductor");
    if (c->body != NULL) {
        curl_easy_setopt(easy, CURLOPT_HTTPHEADER, c->http->headers);
        curl_easy_setopt(easy, CURLOPT_POST, 1L);
        curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)body_len);
        curl_easy_setopt(easy, CURLOPT_POSTFIELDS, c->body);
    }
}

static bool start_easy(struct http_call *c, const char *url, char *body, size_t body_len, uint64_t timeout_ms)
{
    c->body = body;
    c->easy = curl_easy_init();
    if (c->easy == NULL)
        return false;
    c->http->easy_count++;
    set_options(c, url, body_len, timeout_ms);
    return curl_multi_add_handle(c->http->multi, c->easy) == CURLM_OK;
}

static void on_pooled_reply(void *ctx, struct socket_reply *reply)
{
    struct http_call *c = ctx;
    c->pooled = NULL;
    c->done(c->ctx, &(struct http_reply){.rc = reply->rc,
                                         .http_status = reply->status,
                                         .body = reply->body != NULL ? reply->body : "",
                                         .body_len = reply->body_len,
                                         .text = reply->text});
    http_cancel(c);
}

static bool start_pooled(struct http_call *c, const char *url, char *body, size_t body_len, uint64_t timeout_ms)
{
    struct outbound *h = c->http;
    if (h->pool == NULL)
        h->pool = socket_pool_new(HTTP_REPLY_MAX_BYTES);
    if (h->pool != NULL)
        c->pooled = socket_pool_call(h->pool, url, body, body_len, timeout_ms, on_pooled_reply, c);
    else
        free(body);
    return c->pooled != NULL;
}

struct http_call *http_start(struct outbound *h, const char *url, char *body, size_t body_len, uint64_t timeout_ms,
                             http_done_fn done, void *ctx)
{
    struct http_call *c = calloc(1, sizeof *c);
    if (c == NULL) {
        free(body);
        return NULL;
    }
    c->http = h;
    c->done = done;
    c->ctx = ctx;
    c->next = h->first;
    h->first = c;
    const bool is_started = body != NULL && socket_pool_takes(url) ? start_pooled(c, url, body, body_len, timeout_ms)
                                                                   : start_easy(c, url, body, body_len, timeout_ms);
    if (!is_started) {
        http_cancel(c);
        return NULL;
    }
    return c;
}

static const char *describe(struct http_call *c, CURLcode code)
{
    if (c->error[0] == '\0')
        snprintf(c->error, sizeof c->error, "%s", curl_easy_strerror(code));
    size_t len = strlen(c->error);
    if (c->socket_errno != 0)
        snprintf(c->error + len, sizeof c->error - len, " (%s)", strerror(c->socket_errno));
    return c->error;
}

static int rc_of(CURLcode code)
{
    switch (code) {
    case CURLE_OPERATION_TIMEDOUT:
        return -ETIMEDOUT;
    case CURLE_COULDNT_CONNECT:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
        return -ECONNRESET;
    default:
        return -EIO;
    }
}

static void finish(struct http_call *c, CURLcode code)
{
    struct http_reply reply = {.body = c->reply != NULL ? c->reply : "", .body_len = c->reply_len, .text = ""};
    if (code == CURLE_OK) {
        curl_easy_getinfo(c->easy, CURLINFO_RESPONSE_CODE, &reply.http_status);
        curl_off_t seconds = 0;
        curl_easy_getinfo(c->easy, CURLINFO_RETRY_AFTER, &seconds);
        reply.retry_after_ms = seconds > 0 && seconds < UINT32_MAX ? (uint64_t)seconds * 1000 : 0;
    } else {
        reply.rc = c->too_long ? OC_ERANGE : rc_of(code);
        reply.text = c->too_long ? "the answer is too long" : describe(c, code);
    }
    c->done(c->ctx, &reply);
}

/* Returns whether a call has ended. */
static bool dispatch(struct outbound *h)
{
    bool has_ended = false;
    CURLMsg *msg;
    int left;
    while ((msg = curl_multi_info_read(h->multi, &left)) != NULL) {
        if (msg->msg != CURLMSG_DONE)
            continue;
        struct http_call *c = NULL;
        CURLcode code = msg->data.result;
        curl_easy_getinfo(msg->easy_handle, CURLINFO_PRIVATE, (char **)&c);
        finish(c, code);
        http_cancel(c);
        has_ended = true;
    }
    return has_ended;
}

/* Without a call, curl has nothing to do, and most turns of the loop have none. */
static void wait_without_curl(struct curl_waitfd *fds, unsigned count, int timeout_ms)
{
    struct pollfd plain[POLLED_MAX];
    for (unsigned i = 0; i < count; i++)
        plain[i] = (struct pollfd){.fd = fds[i].fd,
                                   .events = (short)(((fds[i].events & CURL_WAIT_POLLIN) != 0 ? POLLIN : 0) |
                                                     ((fds[i].events & CURL_WAIT_POLLOUT) != 0 ? POLLOUT : 0))};
    if (poll(plain, count, timeout_ms) <= 0)
        return;
    for (unsigned i = 0; i < count; i++)
        if (plain[i].revents != 0)
            fds[i].revents = fds[i].events;
}

/* Returns whether a call has ended. */
static bool advance_calls(struct outbound *h)
{
    int running = 0;
    if (h->easy_count == 0)
        return false;
    curl_multi_perform(h->multi, &running);
    return dispatch(h);
}

/* Returns the number of descriptors that it has added. */
static unsigned watch_pool(const struct outbound *h, struct curl_waitfd *fd, int *timeout_ms)
{
    if (h->pool == NULL)
        return 0;
    const int wait_ms = socket_pool_wait_ms(h->pool);
    if (wait_ms >= 0 && wait_ms < *timeout_ms)
        *timeout_ms = wait_ms;
    *fd = (struct curl_waitfd){.fd = socket_pool_fd(h->pool), .events = CURL_WAIT_POLLIN};
    return 1;
}

void http_step(struct outbound *h, int fd, short events, int timeout_ms)
{
    struct curl_waitfd fds[POLLED_MAX] = {{.fd = fd}};
    unsigned own = fd >= 0;
    if ((events & POLLIN) != 0)
        fds[0].events |= CURL_WAIT_POLLIN;
    if ((events & POLLOUT) != 0)
        fds[0].events |= CURL_WAIT_POLLOUT;
    if (advance_calls(h))
        timeout_ms = 0; /* the caller chose it before that callback, which may have planned something sooner */
    own += watch_pool(h, fds + own, &timeout_ms);
    unsigned kept = watch_idle(h, fds + own);
    if (h->easy_count > 0)
        curl_multi_poll(h->multi, fds, own + kept, timeout_ms, NULL);
    else
        wait_without_curl(fds, own + kept, timeout_ms);
    bool is_lost = has_lost_one(h, fds + own, kept);
    (void)advance_calls(h);
    if (h->pool != NULL)
        is_lost |= socket_pool_step(h->pool);
    if (is_lost && h->lost != NULL)
        h->lost(h->lost_ctx);
}
