#include "healthd/http.h"

#include "shared/base/err.h"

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

struct http_call {
    struct http *http;
    struct http_call *next;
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

struct http {
    CURLM *multi;
    struct curl_slist *headers;
    struct http_call *first;
    struct watched sockets[SOCKETS_MAX];
    unsigned socket_count;
    http_lost_fn lost;
    void *lost_ctx;
};

struct http *http_new(void)
{
    struct http *h = calloc(1, sizeof *h);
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
    struct http *h = c->http;
    struct http_call **link = &h->first;
    while (*link != c)
        link = &(*link)->next;
    *link = c->next;
    if (c->easy != NULL) {
        curl_multi_remove_handle(h->multi, c->easy);
        curl_easy_cleanup(c->easy);
    }
    free(c->body);
    free(c->reply);
    free(c);
}

void http_free(struct http *h)
{
    if (h == NULL)
        return;
    while (h->first != NULL)
        http_cancel(h->first);
    if (h->multi != NULL)
        curl_multi_cleanup(h->multi);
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

static void forget_socket(struct http *h, int fd)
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
    struct http *h = c->http;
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

void http_watch(struct http *h, http_lost_fn lost, void *ctx)
{
    h->lost = lost;
    h->lost_ctx = ctx;
}

/* Adds idle connections to the poll set. During a call this is not necessary: the call itself fails if the server is
 * gone. */
static unsigned watch_idle(const struct http *h, struct curl_waitfd *fds)
{
    unsigned count = 0;
    if (h->lost == NULL || h->first != NULL)
        return 0;
    for (unsigned i = 0; i < h->socket_count; i++)
        if (!h->sockets[i].is_over)
            fds[count++] = (struct curl_waitfd){.fd = h->sockets[i].fd, .events = CURL_WAIT_POLLIN};
    return count;
}

/* Whether one of the idle connections has ended. An event can also mean that it has data. */
static bool has_lost_one(struct http *h, const struct curl_waitfd *fds, unsigned count)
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

static void set_options(struct http_call *c, const char *url, size_t body_len, uint64_t timeout_ms)
{
    CURL *easy = c->easy;
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy, CURLOPT_NOPROXY, "*"); /* ignore the proxies of the environment */
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L); /* else a timeout waits for the look-up of a name, and blocks */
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

struct http_call *http_start(struct http *h, const char *url, char *body, size_t body_len, uint64_t timeout_ms,
                             http_done_fn done, void *ctx)
{
    struct http_call *c = calloc(1, sizeof *c);
    if (c == NULL) {
        free(body);
        return NULL;
    }
    c->http = h;
    c->body = body;
    c->done = done;
    c->ctx = ctx;
    c->next = h->first;
    h->first = c;
    c->easy = curl_easy_init();
    if (c->easy != NULL)
        set_options(c, url, body_len, timeout_ms);
    if (c->easy == NULL || curl_multi_add_handle(h->multi, c->easy) != CURLM_OK) {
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
    } else {
        reply.rc = c->too_long ? OC_ERANGE : rc_of(code);
        reply.text = c->too_long ? "the answer is too long" : describe(c, code);
    }
    c->done(c->ctx, &reply);
}

static void dispatch(struct http *h)
{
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
    }
}

/* Without a call, curl has nothing to do, and most turns of the loop have none. */
static void wait_without_curl(struct curl_waitfd *fds, unsigned count, int timeout_ms)
{
    struct pollfd plain[1 + SOCKETS_MAX];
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

static void advance_calls(struct http *h)
{
    int running = 0;
    if (h->first == NULL)
        return;
    curl_multi_perform(h->multi, &running);
    dispatch(h);
}

void http_step(struct http *h, int fd, short events, int timeout_ms)
{
    struct curl_waitfd fds[1 + SOCKETS_MAX] = {{.fd = fd}};
    unsigned own = fd >= 0;
    if ((events & POLLIN) != 0)
        fds[0].events |= CURL_WAIT_POLLIN;
    if ((events & POLLOUT) != 0)
        fds[0].events |= CURL_WAIT_POLLOUT;
    advance_calls(h);
    unsigned kept = watch_idle(h, fds + own);
    if (h->first != NULL)
        curl_multi_poll(h->multi, fds, own + kept, timeout_ms, NULL);
    else
        wait_without_curl(fds, own + kept, timeout_ms);
    bool is_lost = has_lost_one(h, fds + own, kept);
    advance_calls(h);
    if (is_lost)
        h->lost(h->lost_ctx);
}
