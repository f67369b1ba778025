/* The TCP layer of the peer connections: listening, accepting, connecting, reading and writing with libuv. */
#include "consensus/peers/peers_internal.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/listener.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BACKLOG 512 /* The listen backlog is large, because members share it with anyone else who connects. */
/* TCP drops the connection if sent data stays unacknowledged for this long. */
#define USER_TIMEOUT_MS 5000

struct send {
    uv_write_t write;
    void (*release)(void *arg);
    void *arg;
    uint8_t head[];
};

static uint16_t port_of(const struct sockaddr *addr)
{
    return ntohs(addr->sa_family == AF_INET6 ? ((const struct sockaddr_in6 *)(const void *)addr)->sin6_port
                                             : ((const struct sockaddr_in *)(const void *)addr)->sin_port);
}

static void format_addr(const struct sockaddr *addr, char *text, size_t size)
{
    char host[INET6_ADDRSTRLEN] = "?";
    uv_ip_name(addr, host, sizeof host);
    snprintf(text, size, addr->sa_family == AF_INET6 ? "[%s]:%u" : "%s:%u", host, port_of(addr));
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    struct conn *c = handle->data;
    size_t capacity = TLS_READ_BYTES;
    (void)suggested;
    buf->base = (char *)(c->tls != NULL ? c->peers->tls_bytes : frame_receiver_buffer(c->receiver, &capacity));
    buf->len = capacity;
}

static int process_input(struct conn *c, const uv_buf_t *buf, size_t n)
{
    if (c->tls != NULL)
        return conn_process_encrypted(c, n);
    if (c->dialed || c->has_begun)
        return conn_process_bytes(c, n);
    c->has_begun = true;
    return conn_choose_tls(c, (const uint8_t *)buf->base, n);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct conn *c = stream->data;
    if (n == 0 || c->is_closed)
        return;
    bool is_in_handshake = c->tls != NULL && !c->is_connected && c->dialed;
    int rc = (int)n;
    if (n > 0)
        rc = process_input(c, buf, (size_t)n);
    else if (is_in_handshake)
        rc = OC_ENOTLS;
    if (rc < 0)
        conn_end(c, rc);
}

static void set_socket_options(struct conn *c)
{
    uv_os_fd_t fd;
    unsigned timeout = USER_TIMEOUT_MS;
    uv_tcp_nodelay(&c->tcp, 1);
    uv_tcp_keepalive(&c->tcp, 1, 2);
    if (uv_fileno((uv_handle_t *)&c->tcp, &fd) == 0)
        setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout, sizeof timeout);
}

static void on_connect(uv_connect_t *req, int status)
{
    struct conn *c = req->handle->data;
    if (c->is_closed)
        return;
    c->has_tcp = status == 0;
    if (status == 0) {
        set_socket_options(c);
        if (c->uses_tls)
            status = conn_start_tls(c);
        else
            conn_start_hello(c);
        if (c->is_closed)
            return;
        if (status == 0)
            status = uv_read_start((uv_stream_t *)&c->tcp, on_alloc, on_read);
    }
    if (status)
        conn_end(c, status);
}

struct conn *conn_dial(struct peers *p, const struct sockaddr *addr, bool is_plain, enum frame_purpose purpose,
                       conn_up_fn up, conn_down_fn down, void *owner, int *ret_rc)
{
    struct conn *c = conn_new(p, true);
    *ret_rc = UV_ENOMEM;
    if (c == NULL)
        return NULL;
    c->uses_tls = p->certificates != NULL && !is_plain;
    c->purpose = purpose;
    c->up = up;
    c->down = down;
    c->owner = owner;
    c->ip = hint_ip_of(addr);
    format_addr(addr, c->address, sizeof c->address);
    *ret_rc = uv_tcp_connect(&c->connect, &c->tcp, addr, on_connect);
    if (*ret_rc == 0)
        return c;
    conn_close(c);
    return NULL;
}

void peers_accept(struct peers *p)
{
    uv_stream_t *server = (uv_stream_t *)&p->listener;
    struct sockaddr_storage addr = {0};
    int len = sizeof addr;
    struct conn *c = conn_new(p, false);
    p->has_unaccepted = c == NULL;
    if (c == NULL)
        return;
    if (uv_accept(server, (uv_stream_t *)&c->tcp) || uv_tcp_getpeername(&c->tcp, (struct sockaddr *)&addr, &len) ||
        !peers_allow_handshake(c->peers, (struct sockaddr *)&addr, c->opened_ms)) {
        conn_close(c);
        return;
    }
    listener_unmap_client(&addr);
    c->ip = hint_ip_of((struct sockaddr *)&addr);
    format_addr((struct sockaddr *)&addr, c->address, sizeof c->address);
    set_socket_options(c);
    conn_enforce_limit(c);
    int rc = uv_read_start((uv_stream_t *)&c->tcp, on_alloc, on_read);
    if (rc != 0)
        conn_end(c, rc);
}

static void on_connection(uv_stream_t *server, int status)
{
    uv_os_fd_t fd;
    if (status == 0)
        peers_accept(server->data);
    else if (uv_fileno((uv_handle_t *)server, &fd) == 0)
        listener_repair(fd, BACKLOG);
}

int peers_listen(struct peers *p, const char *host, uint16_t port, uint16_t *ret_port, char *ret_text, size_t text_size)
{
    uv_getaddrinfo_t req;
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
    struct sockaddr_storage addr;
    int len = sizeof addr;
    char service[8];
    snprintf(service, sizeof service, "%u", (unsigned)port);
    snprintf(ret_text, text_size, "%s:%u", host, (unsigned)port);
    int rc = uv_getaddrinfo(p->loop, &req, NULL, *host ? host : NULL, service, &hints);
    if (rc != 0)
        return rc;
    format_addr(req.addrinfo->ai_addr, ret_text, text_size);
    int fd = listener_open(req.addrinfo->ai_addr, BACKLOG);
    uv_freeaddrinfo(req.addrinfo);
    rc = fd < 0 ? fd : uv_tcp_open(&p->listener, fd);
    if (rc != 0)
        fd_close(&fd);
    else
        rc = uv_listen((uv_stream_t *)&p->listener, BACKLOG, on_connection);
    if (rc == 0)
        rc = uv_tcp_getsockname(&p->listener, (struct sockaddr *)&addr, &len);
    if (rc == 0)
        *ret_port = port_of((struct sockaddr *)&addr);
    return rc;
}

static void on_written(uv_write_t *req, int status)
{
    struct send *w = (struct send *)req;
    struct conn *c = req->handle->data;
    if (w->release != NULL)
        w->release(w->arg);
    free(w);
    if (status && status != UV_ECANCELED)
        conn_end(c, status);
}

void conn_write(struct conn *c, const void *head, size_t head_len, const void *payload, size_t payload_len,
                void (*release)(void *arg), void *arg)
{
    if (c->tls != NULL && !c->is_closed) {
        conn_write_encrypted(c, head, head_len, payload, payload_len, release, arg);
        return;
    }
    /* A small frame can usually be written immediately, which saves an iteration of the event loop. */
    if (!c->is_closed && release == NULL && !payload_len) {
        uv_buf_t buf = {.base = (char *)(uintptr_t)head, .len = head_len};
        int n = uv_try_write((uv_stream_t *)&c->tcp, &buf, 1);
        if (n == (int)head_len)
            return;
        if (n > 0) {
            head = (const char *)head + n;
            head_len -= (size_t)n;
        }
    }
    struct send *w = c->is_closed ? NULL : malloc(sizeof *w + head_len);
    if (w != NULL) {
        w->release = release;
        w->arg = arg;
        memcpy(w->head, head, head_len);
        uv_buf_t bufs[2] = {
            {.base = (char *)w->head, .len = head_len},
            {.base = (char *)(uintptr_t)payload, .len = payload_len},
        };
        if (uv_write(&w->write, (uv_stream_t *)&c->tcp, bufs, payload_len ? 2 : 1, on_written) == 0)
            return;
        free(w);
    }
    if (release != NULL)
        release(arg);
}

size_t conn_queued_bytes(const struct conn *c)
{
    return uv_stream_get_write_queue_size((const uv_stream_t *)&c->tcp) + c->unencrypted_bytes;
}
