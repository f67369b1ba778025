/* Runs libcurl's requests on the libuv loop. It also polls idle pooled connections, which libcurl ignores, to notice
 * when the server closes them. */
#include "shared/outbound/outbound_internal.h"

#include "shared/curl/name_lookups.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

/* The poll events for reading. They are the same for an idle connection as for one that awaits a reply, so that
 * switching between the two states needs no system call. That saves four epoll_ctl calls per request. */
#define READ_EVENTS (UV_READABLE | UV_DISCONNECT)

struct polled_socket {
    struct polled_socket *next;
    struct outbound *client;
    uv_poll_t poll;
    int fd, events;
    bool is_pooled; /* libcurl keeps the connection for reuse, so it is polled even while idle. */
    bool is_idle, reports_loss;
    bool awaits_reuse; /* Unlike is_idle, this stays false while libcurl closes a connection after its last reply. */
};

static void schedule_wake(struct curl_transfer *t)
{
    /* Two kinds of request need no wake-up. `t` is NULL for libcurl's internal handles. Outside
     * curl_multi_socket_action, libcurl's callbacks call this function only for a request that is being closed. */
    if (t == NULL || !t->client->is_driving)
        return;
    for (const struct curl_transfer *noted = t->client->to_wake; noted != NULL; noted = noted->next_to_wake)
        if (noted == t)
            return;
    t->next_to_wake = t->client->to_wake;
    t->client->to_wake = t;
}

/* Makes libcurl process the requests in o->to_wake once more. Those are the requests that have just begun or ended a
 * connection attempt. This works around a bug in libcurl 7.88: after failing to connect to one address of a host,
 * libcurl may have no socket and set no timer to try the next address. If the first address drops packets, the request
 * then sleeps until it times out. Pausing and resuming is the only way to wake a single request that has no socket. */
static void wake_transfers(struct outbound *o)
{
    for (const struct curl_transfer *t = o->to_wake; t != NULL; t = t->next_to_wake) {
        (void)curl_easy_pause(t->easy, CURLPAUSE_RECV);
        (void)curl_easy_pause(t->easy, CURLPAUSE_CONT);
    }
    o->to_wake = NULL;
}

static void run_curl(struct outbound *o, curl_socket_t fd, int flags)
{
    int left;
    o->is_driving = true;
    (void)curl_multi_socket_action(o->multi, fd, flags, &left);
    o->is_driving = false;
    wake_transfers(o);
    for (const CURLMsg *msg; (msg = curl_multi_info_read(o->multi, &left)) != NULL;) {
        struct curl_transfer *t = NULL;
        (void)curl_easy_getinfo(msg->easy_handle, CURLINFO_PRIVATE, (char **)&t);
        t->done(t->ctx, msg->data.result);
    }
}

static void on_timer(uv_timer_t *timer)
{
    run_curl(timer->data, CURL_SOCKET_TIMEOUT, 0);
}

static int set_timer(CURLM *multi, long timeout_ms, void *ctx)
{
    struct outbound *o = ctx;
    (void)multi;
    if (timeout_ms < 0)
        uv_timer_stop(&o->curl_timer);
    else
        uv_timer_start(&o->curl_timer, on_timer, (uint64_t)timeout_ms, 0);
    return 0;
}

static void on_event(uv_poll_t *poll, int status, int events);

static void poll_for(struct polled_socket *s, int events)
{
    if (events != s->events && uv_poll_start(&s->poll, events, on_event) == 0)
        s->events = events;
}

/* Handles data or EOF on an idle pooled connection. Unexpected data, such as the 408 response that a load balancer
 * sends before closing, makes the connection unusable: over TLS, libcurl 7.88 would mistake it for the reply to the
 * next request. The connection is therefore shut down and read to EOF, after which libcurl discards it. */
static void read_idle(struct polled_socket *s)
{
    char discarded[4096];
    const ssize_t n = recv(s->fd, discarded, sizeof discarded, MSG_DONTWAIT);
    if (n > 0) {
        (void)shutdown(s->fd, SHUT_RDWR);
    } else if (n == 0 || errno != EAGAIN) {
        poll_for(s, 0);
        if (s->reports_loss)
            outbound_note_loss(s->client);
    }
}

/* Converts libuv's poll events to the flags of curl_multi_socket_action. */
static int to_curl_flags(int events)
{
    int flags = 0;
    if ((events & READ_EVENTS) != 0)
        flags |= CURL_CSELECT_IN;
    if ((events & UV_WRITABLE) != 0)
        flags |= CURL_CSELECT_OUT;
    return flags;
}

/* Converts the CURL_POLL_* value of libcurl's socket callback to libuv's poll events. */
static int to_uv_events(int what)
{
    int events = 0;
    if ((what & CURL_POLL_IN) != 0)
        events |= READ_EVENTS;
    if ((what & CURL_POLL_OUT) != 0)
        events |= UV_WRITABLE;
    return events;
}

static void on_event(uv_poll_t *poll, int status, int events)
{
    struct polled_socket *s = poll->data;
    /* libuv stops polling a socket after an error, so polling is restarted. libcurl must still read the socket, because
     * a server may send status 413 and then reset the connection. */
    if (status < 0) {
        events = s->events;
        (void)uv_poll_start(poll, events, on_event);
    }
    if (s->is_idle)
        read_idle(s);
    else
        run_curl(s->client, s->fd, to_curl_flags(events));
}

static struct polled_socket **find_socket(struct outbound *o, int fd)
{
    struct polled_socket **link = &o->sockets;
    while (*link != NULL && (*link)->fd != fd)
        link = &(*link)->next;
    return link;
}

static struct polled_socket *add_socket(struct outbound *o, int fd)
{
    struct polled_socket *s = malloc(sizeof *s);
    if (s == NULL)
        return NULL;
    *s = (struct polled_socket){.next = o->sockets, .client = o, .fd = fd};
    if (uv_poll_init(o->loop, &s->poll, fd) < 0) {
        free(s);
        return NULL;
    }
    s->poll.data = o->sockets = s;
    uv_unref((uv_handle_t *)&s->poll);
    return s;
}

static void on_poll_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void unwatch_socket(struct outbound *o, int fd)
{
    struct polled_socket **link = find_socket(o, fd), *s = *link;
    if (s == NULL)
        return;
    *link = s->next;
    uv_close((uv_handle_t *)&s->poll, on_poll_closed);
}

/* This is libcurl's socket callback. It returns 0 even if polling fails, because an error would make libcurl abort
 * every request. The one affected request times out instead. */
static int set_socket(CURL *easy, curl_socket_t fd, int what, void *ctx, void *socket_ctx)
{
    struct polled_socket *s = *find_socket(ctx, fd);
    struct curl_transfer *t = NULL;
    (void)socket_ctx;
    if (s == NULL && what != CURL_POLL_REMOVE)
        s = add_socket(ctx, fd);
    if (s == NULL)
        return 0;
    s->is_idle = what == CURL_POLL_REMOVE;
    s->awaits_reuse = false;
    if (s->is_idle && !s->is_pooled && curl_easy_getinfo(easy, CURLINFO_PRIVATE, (char **)&t) == CURLE_OK)
        schedule_wake(t);
    if (!s->is_idle)
        poll_for(s, to_uv_events(what));
    else if (s->is_pooled)
        poll_for(s, READ_EVENTS);
    else
        unwatch_socket(ctx, fd);
    return 0;
}

static curl_socket_t open_socket(void *ctx, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct curl_transfer *t = ctx;
    (void)purpose;
    const int fd = socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
    schedule_wake(t);
    t->has_address = true;
    t->socket_errno = fd < 0 ? errno : 0;
    return fd < 0 ? CURL_SOCKET_BAD : fd;
}

static int close_socket(void *ctx, curl_socket_t fd)
{
    struct outbound *o = ctx;
    struct polled_socket *s = *find_socket(o, fd);
    /* A request that starts just after a server has crashed makes libcurl discard all idle connections to it, before
     * the loop has polled them. Their loss must still be reported. */
    if (o->is_driving && s != NULL && s->awaits_reuse && s->events != 0)
        read_idle(s);
    unwatch_socket(o, fd);
    return close(fd);
}

void curl_loop_track_sockets(struct curl_transfer *t)
{
    (void)curl_easy_setopt(t->easy, CURLOPT_OPENSOCKETFUNCTION, open_socket);
    (void)curl_easy_setopt(t->easy, CURLOPT_OPENSOCKETDATA, t);
    (void)curl_easy_setopt(t->easy, CURLOPT_CLOSESOCKETFUNCTION, close_socket);
    /* close_socket receives the struct outbound instead of `t`, because a pooled connection outlives its request. */
    (void)curl_easy_setopt(t->easy, CURLOPT_CLOSESOCKETDATA, t->client);
}

/* A socket that is marked as pooled stays polled until libcurl calls close_socket. It is marked only here, after a
 * successful request, and not already in open_socket. The reason is that libcurl 7.88 closes a socket that never
 * connected without calling close_socket, and libuv aborts if it polls a closed descriptor. */
void curl_loop_watch_pooled(const struct curl_transfer *t, bool reports_loss)
{
    curl_socket_t fd = CURL_SOCKET_BAD;
    if (curl_easy_getinfo(t->easy, CURLINFO_ACTIVESOCKET, &fd) != CURLE_OK || fd == CURL_SOCKET_BAD)
        return;
    /* The socket is already polled if another request has reused the connection. */
    struct polled_socket *s = *find_socket(t->client, fd);
    if (s == NULL) {
        s = add_socket(t->client, fd);
        if (s == NULL)
            return;
        s->is_idle = true;
        poll_for(s, READ_EVENTS);
    }
    s->is_pooled = true;
    s->awaits_reuse = s->is_idle;
    if (reports_loss && t->client->lost != NULL)
        s->reports_loss = true;
}

void curl_loop_attach(struct outbound *o)
{
    uv_timer_init(o->loop, &o->curl_timer);
    uv_unref((uv_handle_t *)&o->curl_timer);
    o->curl_timer.data = o;
    (void)curl_multi_setopt(o->multi, CURLMOPT_SOCKETFUNCTION, set_socket);
    (void)curl_multi_setopt(o->multi, CURLMOPT_SOCKETDATA, o);
    (void)curl_multi_setopt(o->multi, CURLMOPT_TIMERFUNCTION, set_timer);
    (void)curl_multi_setopt(o->multi, CURLMOPT_TIMERDATA, o);
    (void)curl_multi_setopt(o->multi, CURLMOPT_MAXCONNECTS, 2L * OUTBOUND_CONNECTIONS_MAX);
    name_lookups_prepare(o->multi);
}
