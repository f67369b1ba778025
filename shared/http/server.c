/* Creates and closes the HTTP server, accepts connections, and runs the timer that enforces deadlines. */
#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/base/listener.h"
#include "shared/base/log.h"
#include "shared/http/server_internal.h"

#include <errno.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The most connections accepted per loop iteration. Accepting more would delay the connections that are already
 * open. */
#define ACCEPT_BATCH 32
/* How long a listener is not polled when no connection can be accepted. The listener stays readable in that state, so
 * polling it would make the loop spin. */
#define ACCEPT_PAUSE_MS 50
/* This timeout replaces options.write_timeout_ms while the memory budget for unsent responses is exhausted. It frees
 * memory sooner, by disconnecting the clients that do not read their responses. */
#define LOW_MEMORY_WRITE_TIMEOUT_MS 2000

void http_server_options_init(struct http_server_options *options)
{
    memset(options, 0, sizeof *options);
    options->max_body_bytes = UINT64_C(64) << 20;
    options->max_header_bytes = 16 << 10;
    options->max_header_count = 100;
    options->max_connections = 1024;
    options->header_timeout_ms = 30000;
    options->body_timeout_ms = 30000;
    options->idle_timeout_ms = 120000;
    options->write_timeout_ms = 30000;
    options->write_queue_bytes = 1 << 20;
    options->bodies_total_bytes = options->priority_bodies_total_bytes = UINT64_C(256) << 20;
    options->answers_total_bytes = UINT64_C(256) << 20;
    options->read_ahead_bytes = 64 << 10;
    options->handshake_timeout_ms = 10000;
    options->max_handshakes = 128;
    options->keep_alive = true;
}

static uint32_t min_u32(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

static void on_tick(uv_timer_t *timer)
{
    struct http_server *s = timer->data;
    uint64_t now_ms = uv_now(s->loop);
    uint32_t write_timeout_ms = s->options.write_timeout_ms;
    if (s->answers.refusals != s->seen_refusals) {
        write_timeout_ms = min_u32(write_timeout_ms, LOW_MEMORY_WRITE_TIMEOUT_MS);
        if (log_repeat_should_log(&s->refusal_log, 0, clock_mono_ns()))
            LOG_WARN("Refusing large answers, because earlier ones take all the memory for them",
                     LOG_U("limit_bytes", s->answers.limit_bytes), LOG_U("refused_total", s->answers.refusals));
    }
    s->seen_refusals = s->answers.refusals;
    for (struct http_conn *c = s->conns, *next; c != NULL; c = next) {
        next = c->next;
        http_conn_check_deadline(c, now_ms, write_timeout_ms);
    }
    if (s->conns == NULL)
        uv_timer_stop(timer);
}

static void on_turn_end(uv_check_t *check)
{
    http_fairness_end_turn(check->data);
}

static void start_tick(struct http_server *s)
{
    if (uv_is_active((uv_handle_t *)&s->tick))
        return;
    const struct http_server_options *o = &s->options;
    uint32_t shortest_ms =
        min_u32(min_u32(o->header_timeout_ms, o->body_timeout_ms), min_u32(o->idle_timeout_ms, o->write_timeout_ms));
    uint32_t period_ms = min_u32(shortest_ms, o->handshake_timeout_ms) / 8;
    if (period_ms > 500)
        period_ms = 500;
    if (period_ms < 5)
        period_ms = 5;
    uv_timer_start(&s->tick, on_tick, period_ms, period_ms);
}

struct http_server *http_server_new(uv_loop_t *loop, const struct http_server_options *options)
{
    struct http_server *s = calloc(1, sizeof *s);
    if (s == NULL)
        return NULL;
    s->loop = loop;
    s->options = *options;
    s->answers.limit_bytes = options->answers_total_bytes;
    s->writers_end = &s->writers;
    s->accepting = true;
    http_parse_init_settings(&s->settings);
    uv_timer_init(loop, &s->tick);
    s->tick.data = s;
    uv_check_init(loop, &s->turn_end);
    s->turn_end.data = s;
    http_fairness_end_turn(s);
    uv_check_start(&s->turn_end, on_turn_end);
    uv_unref((uv_handle_t *)&s->turn_end);
    uv_timer_init(loop, &s->handshakes.pause);
    s->handshakes.pause.data = s;
    uv_timer_init(loop, &s->accept_pause);
    uv_idle_init(loop, &s->write_turn);
    s->accept_pause.data = s->write_turn.data = s;
    s->open_handles = 5;
    return s;
}

void http_server_set_tls(struct http_server *s, SSL_CTX *context)
{
    if (context != NULL)
        SSL_CTX_up_ref(context);
    SSL_CTX_free(s->tls);
    s->tls = context;
}

/* Returns the connection to evict for a new one, or NULL. Connections whose latest request had priority are evicted
 * only if there are more than HTTP_PRIORITY_CONNECTIONS of them. The other connections form two groups: the established
 * ones, which have already been answered (see http_conn_is_established), and the rest. The victim comes from the larger
 * group, so that a flood of new connections mostly evicts its own. Within a group, the victim is the connection that
 * has been in its current state the longest. */
static struct http_conn *find_victim(const struct http_server *s)
{
    enum { OTHER, ESTABLISHED, PRIORITY, GROUP_COUNT };
    struct http_conn *oldest[GROUP_COUNT] = {NULL};
    uint32_t count[GROUP_COUNT] = {0};
    for (struct http_conn *c = s->conns; c != NULL; c = c->next) {
        unsigned group = http_conn_is_established(c) ? ESTABLISHED : OTHER;
        if (c->has_priority)
            group = PRIORITY;
        count[group]++;
        if (oldest[group] == NULL || c->state_since_ms <= oldest[group]->state_since_ms)
            oldest[group] = c;
    }
    if (count[PRIORITY] > HTTP_PRIORITY_CONNECTIONS)
        return oldest[PRIORITY];
    return oldest[count[ESTABLISHED] > count[OTHER] ? ESTABLISHED : OTHER];
}

static void on_listener(uv_poll_t *poll, int status, int events);

static void set_polling(struct http_listener *l, bool on)
{
    if (on)
        uv_poll_start(&l->poll, UV_READABLE, on_listener);
    else
        uv_poll_stop(&l->poll);
}

static void on_accept_pause_over(uv_timer_t *timer)
{
    struct http_server *s = timer->data;
    for (struct http_listener *l = s->listeners; l != NULL; l = l->next)
        set_polling(l, true);
}

static void pause_accepting(struct http_listener *l)
{
    set_polling(l, false);
    uv_timer_start(&l->server->accept_pause, on_accept_pause_over, ACCEPT_PAUSE_MS, 0);
}

static void on_accept_failed(struct http_listener *l, int rc)
{
    struct http_server *s = l->server;
    const bool lacks_descriptors = rc == -EMFILE || rc == -ENFILE;
    struct http_conn *victim = lacks_descriptors ? find_victim(s) : NULL;
    if (log_repeat_should_log(&s->accept_log, (uint64_t)-rc, clock_mono_ns()))
        LOG_WARN("Cannot accept a connection", LOG_E(rc));
    if (victim != NULL) {
        http_conn_close(victim);
        return;
    }
    listener_repair(l->fd, SOMAXCONN);
    pause_accepting(l);
}

static void on_listener(uv_poll_t *poll, int status, int events)
{
    struct http_listener *l = poll->data;
    struct http_server *s = l->server;
    (void)events;
    if (status < 0) {
        on_accept_failed(l, status);
        return;
    }
    for (int i = 0; i < ACCEPT_BATCH; i++) {
        struct http_conn *victim = NULL;
        if (s->conn_count >= s->options.max_connections && (victim = find_victim(s)) == NULL) {
            pause_accepting(l);
            return;
        }
        int fd = accept4(l->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0 && (errno == EINTR || errno == ECONNABORTED))
            continue;
        if (fd < 0) {
            /* A failure is handled only on the first pass of this loop, where the poll event proves that a client is
             * waiting. On later passes, the backlog may be empty: without a free descriptor, accept fails even if no
             * client is waiting. */
            if (errno != EAGAIN && i == 0)
                on_accept_failed(l, -errno);
            return;
        }
        if (victim != NULL)
            http_conn_close(victim);
        if (http_conn_open(s, fd, l->guard) == 0)
            start_tick(s);
    }
}

static void on_listener_closed(uv_handle_t *handle)
{
    struct http_listener *l = handle->data;
    struct http_server *s = l->server;
    fd_close(&l->fd);
    free(l);
    s->open_handles--;
    http_server_maybe_free(s);
}

static void remove_listener(struct http_listener **link)
{
    struct http_listener *l = *link;
    *link = l->next;
    uv_close((uv_handle_t *)&l->poll, on_listener_closed);
}

static void remove_guarded_listener(struct http_server *s, http_guard_fn guard)
{
    struct http_listener **link = &s->listeners;
    while (*link != NULL && (*link)->guard != guard)
        link = &(*link)->next;
    if (*link != NULL)
        remove_listener(link);
}

int http_server_add_listener(struct http_server *s, int listen_fd, http_guard_fn guard)
{
    struct http_listener *l = calloc(1, sizeof *l);
    int rc = -ENOMEM;
    if (l == NULL)
        goto fail;
    rc = fd_set_nonblocking(listen_fd);
    if (rc < 0)
        goto fail;
    rc = uv_poll_init(s->loop, &l->poll, listen_fd);
    if (rc < 0)
        goto fail;
    if (guard != NULL)
        remove_guarded_listener(s, guard);
    l->server = s;
    l->fd = listen_fd;
    l->guard = guard;
    l->poll.data = l;
    l->next = s->listeners;
    s->listeners = l;
    s->open_handles++;
    if (s->accepting)
        set_polling(l, true);
    return 0;
fail:
    free(l);
    fd_close(&listen_fd);
    return rc;
}

void http_server_stop_accepting(struct http_server *s)
{
    s->accepting = false;
    while (s->listeners != NULL)
        remove_listener(&s->listeners);
    for (struct http_conn *c = s->conns, *next; c != NULL; c = next) {
        next = c->next;
        if (http_conn_is_idle(c) || c->state == CONN_HANDSHAKE)
            http_conn_close(c);
    }
}

void http_server_on_conn_freed(struct http_server *s)
{
    s->conn_count--;
    http_server_maybe_free(s);
}

void http_server_maybe_free(struct http_server *s)
{
    if (!s->closing || s->open_handles > 0 || s->conn_count > 0 || s->pending_count > 0 || s->handshakes.is_computing)
        return;
    SSL_CTX_free(s->tls);
    free(s->spare);
    free(s);
}

static void on_own_closed(uv_handle_t *handle)
{
    struct http_server *s = handle->data;
    s->open_handles--;
    http_server_maybe_free(s);
}

void http_server_close(struct http_server *s)
{
    if (s == NULL || s->closing)
        return;
    s->closing = true;
    http_server_stop_accepting(s);
    for (struct http_conn *c = s->conns, *next; c != NULL; c = next) {
        next = c->next;
        http_conn_close(c);
    }
    uv_close((uv_handle_t *)&s->tick, on_own_closed);
    uv_close((uv_handle_t *)&s->turn_end, on_own_closed);
    uv_close((uv_handle_t *)&s->handshakes.pause, on_own_closed);
    uv_close((uv_handle_t *)&s->accept_pause, on_own_closed);
    uv_close((uv_handle_t *)&s->write_turn, on_own_closed);
}

struct memory_budget *http_server_answer_budget(struct http_server *s)
{
    return &s->answers;
}

uint32_t http_server_connection_count(const struct http_server *s)
{
    return s->conn_count;
}

uint32_t http_server_pending_count(const struct http_server *s)
{
    return s->pending_count;
}
