/* Gives each call a link, and watches the deadlines. Callbacks run last in a step, when no list is being walked. */
#include "shared/socket_rpc/pool.h"

#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/base/url.h"
#include "shared/socket_rpc/link.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

/* A firewall may have forgotten a connection that was idle for longer. libcurl has the same limit for HTTP. */
#define IDLE_MAX_MS 118000
#define EVENTS_MAX 16

enum call_state { CALL_WAITING, CALL_RUNNING, CALL_DONE };

struct socket_call {
    struct socket_call *next;
    enum call_state state;
    struct link *link; /* while it runs */
    char *body;
    size_t body_len;
    uint64_t timeout_ms, deadline_ms;
    struct socket_reply reply;
    socket_done_fn done;
    void *ctx;
    char url[];
};

struct socket_pool {
    struct link_context context;
    struct link *links;        /* the newest first */
    struct socket_call *calls; /* the oldest first */
    uint64_t curl_due_ms;      /* UINT64_MAX: never */
    bool may_assign;           /* a call has come, or a link has become free */
    bool has_lost_one;
};

bool socket_pool_takes(const char *url)
{
    return url_is_ipc(url) || url_has_websocket_scheme(url);
}

/* ---- links ---- */

static void drop_link(struct socket_pool *p, struct link *l)
{
    struct link **at = &p->links;
    while (*at != l)
        at = &(*at)->next;
    *at = l->next;
    if (l->call != NULL)
        l->call->link = NULL;
    link_free(l);
    p->may_assign = true;
}

/* Takes the reply of a link, if it has one. May free the link. */
static void collect(struct socket_pool *p, struct link *l)
{
    struct socket_call *call = l->call;
    if (!l->has_reply)
        return;
    const bool is_broken = l->reply.rc == -ECONNRESET;
    if (call == NULL) {
        p->has_lost_one |= is_broken;
    } else if (is_broken && l->idle_since_ms != 0 && !l->is_answering) {
        call->state = CALL_WAITING; /* the server may just have closed an idle connection; libcurl tries again, too */
    } else {
        call->state = CALL_DONE;
        call->reply = l->reply;
        l->reply.body = NULL;
    }
    if (call != NULL)
        call->link = NULL;
    l->call = NULL;
    l->has_reply = false;
    l->idle_since_ms = clock_mono_ms();
    p->may_assign = true;
    if (l->state == LINK_ENDED)
        drop_link(p, l);
}

static void drop_old_links(struct socket_pool *p, uint64_t now_ms)
{
    for (struct link *l = p->links, *next; l != NULL; l = next) {
        next = l->next;
        if (l->call == NULL && now_ms > l->idle_since_ms + IDLE_MAX_MS)
            drop_link(p, l);
    }
}

static void end_call(struct socket_call *call, int rc, const char *text)
{
    call->state = CALL_DONE;
    call->reply.rc = rc;
    snprintf(call->reply.text, sizeof call->reply.text, "%s", text);
}

/* Returns false if the call has to wait for a link. */
static bool assign(struct socket_pool *p, struct socket_call *call)
{
    unsigned busy_count = 0;
    struct link *l = p->links;
    for (; l != NULL; l = l->next)
        if (strcmp(l->url, call->url) == 0) {
            if (l->call == NULL)
                break;
            busy_count++;
        }
    if (l == NULL) {
        if (busy_count >= SOCKET_POOL_LINKS_MAX)
            return false;
        l = link_open(&p->context, call->url);
        if (l == NULL) {
            end_call(call, -EIO, "out of memory");
            return true;
        }
        l->next = p->links;
        p->links = l;
    }
    l->call = call;
    call->link = l;
    call->state = CALL_RUNNING;
    link_ask(l, call->body, call->body_len);
    collect(p, l);
    return true;
}

static void assign_all(struct socket_pool *p, uint64_t now_ms)
{
    if (!p->may_assign)
        return;
    drop_old_links(p, now_ms);
    p->may_assign = false;
    for (struct socket_call *call = p->calls; call != NULL; call = call->next)
        while (call->state == CALL_WAITING && assign(p, call)) /* each further round has used up an idle link */
            ;
}

/* ---- libcurl, while it connects ---- */

static int set_curl_timer(CURLM *multi, long timeout_ms, void *ctx)
{
    struct socket_pool *p = ctx;
    (void)multi;
    /* A little later, because libcurl does not name a time again if it is called before it. */
    p->curl_due_ms = timeout_ms < 0 ? UINT64_MAX : timeout_ms == 0 ? 0 : clock_mono_ms() + (uint64_t)timeout_ms + 2;
    return 0;
}

/* If epoll fails, the call ends at its deadline. To tell libcurl would end all transfers. */
static int set_curl_socket(CURL *easy, curl_socket_t fd, int what, void *ctx, void *socket_ctx)
{
    const struct socket_pool *p = ctx;
    struct epoll_event wanted = {
        .events = ((what & CURL_POLL_IN) != 0 ? EPOLLIN : 0) | ((what & CURL_POLL_OUT) != 0 ? EPOLLOUT : 0),
        .data.fd = fd,
    };
    (void)easy;
    (void)socket_ctx;
    (void)epoll_ctl(p->context.epoll_fd, EPOLL_CTL_DEL, fd, NULL);
    if (what != CURL_POLL_REMOVE)
        (void)epoll_ctl(p->context.epoll_fd, EPOLL_CTL_ADD, fd, &wanted);
    return 0;
}

static void drive_curl(struct socket_pool *p, curl_socket_t fd)
{
    const CURLMsg *msg;
    int left;
    (void)curl_multi_socket_action(p->context.multi, fd, 0, &left);
    while ((msg = curl_multi_info_read(p->context.multi, &left)) != NULL) {
        struct link *l = NULL;
        if (msg->msg != CURLMSG_DONE)
            continue;
        (void)curl_easy_getinfo(msg->easy_handle, CURLINFO_PRIVATE, (char **)&l);
        link_finish_dial(l, msg->data.result);
        collect(p, l);
    }
}

/* ---- calls ---- */

struct socket_call *socket_pool_call(struct socket_pool *p, const char *url, char *body, size_t body_len,
                                     uint64_t timeout_ms, socket_done_fn done, void *ctx)
{
    const size_t url_size = strlen(url) + 1;
    struct socket_call *call = calloc(1, sizeof *call + url_size), **at = &p->calls;
    if (call == NULL) {
        free(body);
        return NULL;
    }
    memcpy(call->url, url, url_size);
    call->body = body;
    call->body_len = body_len;
    call->timeout_ms = timeout_ms < INT_MAX ? timeout_ms : INT_MAX - 1;
    call->deadline_ms = clock_mono_ms() + call->timeout_ms + 1; /* the clock rounds down */
    call->done = done;
    call->ctx = ctx;
    while (*at != NULL)
        at = &(*at)->next;
    *at = call;
    p->may_assign = true;
    return call;
}

void socket_pool_cancel(struct socket_pool *p, struct socket_call *call)
{
    struct socket_call **at = &p->calls;
    while (*at != call)
        at = &(*at)->next;
    *at = call->next;
    if (call->link != NULL)
        drop_link(p, call->link);
    free(call->reply.body);
    free(call->body);
    free(call);
}

static void end_late_calls(struct socket_pool *p, uint64_t now_ms)
{
    char text[96];
    for (struct socket_call *call = p->calls; call != NULL; call = call->next) {
        if (call->state == CALL_DONE || now_ms < call->deadline_ms)
            continue;
        snprintf(text, sizeof text, "%s timed out after %llu milliseconds",
                 call->link != NULL && call->link->state != LINK_OPEN ? "Connection" : "Operation",
                 (unsigned long long)call->timeout_ms);
        end_call(call, -ETIMEDOUT, text);
        if (call->link != NULL)
            drop_link(p, call->link);
    }
}

static void report_done_calls(struct socket_pool *p)
{
    for (struct socket_call *call = p->calls; call != NULL;) {
        if (call->state != CALL_DONE) {
            call = call->next;
            continue;
        }
        call->done(call->ctx, &call->reply);
        socket_pool_cancel(p, call);
        call = p->calls; /* the callback may have changed the list */
    }
}

/* ---- the loop ---- */

static void take_events(struct socket_pool *p)
{
    struct epoll_event events[EVENTS_MAX];
    const int count = epoll_wait(p->context.epoll_fd, events, EVENTS_MAX, 0);
    for (int i = 0; i < count; i++) {
        struct link *l = p->links;
        while (l != NULL && l->fd != events[i].data.fd)
            l = l->next;
        if (l == NULL) {
            drive_curl(p, events[i].data.fd);
        } else {
            link_advance(l);
            collect(p, l);
        }
    }
}

bool socket_pool_step(struct socket_pool *p)
{
    take_events(p);
    const uint64_t now_ms = clock_mono_ms();
    end_late_calls(p, now_ms);
    assign_all(p, now_ms);
    if (now_ms >= p->curl_due_ms) {
        p->curl_due_ms = UINT64_MAX;
        drive_curl(p, CURL_SOCKET_TIMEOUT);
    }
    report_done_calls(p);
    const bool has_lost_one = p->has_lost_one;
    p->has_lost_one = false;
    return has_lost_one;
}

int socket_pool_fd(const struct socket_pool *p)
{
    return p->context.epoll_fd;
}

int socket_pool_wait_ms(const struct socket_pool *p)
{
    uint64_t due_ms = p->curl_due_ms;
    if (p->calls == NULL) /* then nothing connects */
        return -1;
    for (const struct socket_call *call = p->calls; call != NULL; call = call->next) {
        if (call->state == CALL_WAITING && p->may_assign)
            return 0;
        due_ms = call->deadline_ms < due_ms ? call->deadline_ms : due_ms;
    }
    const uint64_t now_ms = clock_mono_ms();
    return due_ms > now_ms ? (int)(due_ms - now_ms) : 0;
}

struct socket_pool *socket_pool_new(size_t reply_max_bytes)
{
    struct socket_pool *p = calloc(1, sizeof *p);
    if (p == NULL)
        return NULL;
    p->context = (struct link_context){
        .epoll_fd = epoll_create1(EPOLL_CLOEXEC), .multi = curl_multi_init(), .reply_max_bytes = reply_max_bytes};
    p->curl_due_ms = UINT64_MAX;
    if (p->context.epoll_fd < 0 || p->context.multi == NULL) {
        socket_pool_free(p);
        return NULL;
    }
    (void)curl_multi_setopt(p->context.multi, CURLMOPT_SOCKETFUNCTION, set_curl_socket);
    (void)curl_multi_setopt(p->context.multi, CURLMOPT_SOCKETDATA, p);
    (void)curl_multi_setopt(p->context.multi, CURLMOPT_TIMERFUNCTION, set_curl_timer);
    (void)curl_multi_setopt(p->context.multi, CURLMOPT_TIMERDATA, p);
    return p;
}

void socket_pool_free(struct socket_pool *p)
{
    if (p == NULL)
        return;
    while (p->calls != NULL)
        socket_pool_cancel(p, p->calls);
    while (p->links != NULL)
        drop_link(p, p->links);
    (void)curl_multi_cleanup(p->context.multi);
    fd_close(&p->context.epoll_fd);
    free(p);
}
