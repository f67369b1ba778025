/* A probe connects to an address and reads the hello, to identify a server before it is added to the configuration (see
 * peers.h). */
#include "consensus/peers/peers_internal.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* How long a refused connection is retried. A starting conductor answers RPC calls shortly before its consensus worker
 * listens. */
#define REFUSED_TIMEOUT_MS 1500
#define REFUSED_RETRY_MS 50

struct peer_probe {
    uv_timer_t timer; /* Starts the probe from the event loop, and later fires for the next retry or the deadline. */
    struct peers *peers;
    peer_probe_fn done;
    void *ctx;
    char host_port[SERVER_ADDR_SIZE];
    char host[SERVER_ADDR_SIZE];
    uint64_t timeout_ms;
    uint64_t begun_ms;
    struct sockaddr_storage addr;
    /* The index of the address being tried, and the number of addresses that the host name has. */
    unsigned attempt, address_count;
    struct name_lookup *lookup;
    struct conn *conn;
    bool is_plain;  /* The next dial uses plaintext. */
    bool is_hinted; /* `addr` is not from DNS, but is an address at which the host was recently seen. */
};

static void on_timer_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void close_probe(struct peer_probe *b)
{
    name_lookup_cancel(b->lookup);
    b->lookup = NULL;
    if (b->conn != NULL)
        conn_close(b->conn);
    b->conn = NULL;
    uv_close((uv_handle_t *)&b->timer, on_timer_closed);
}

static void answer(struct peer_probe *b, int rc, const struct frame_hello *hello, const char *text)
{
    peer_probe_fn done = b->done;
    void *ctx = b->ctx;
    close_probe(b);
    done(ctx, rc, hello, text);
}

__attribute__((format(printf, 3, 4))) static void fail_probe(struct peer_probe *b, int rc, const char *format, ...)
{
    char text[TEXT_SIZE];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    answer(b, rc, NULL, text);
}

static void dial(struct peer_probe *b);

static uint64_t age_ms(const struct peer_probe *b)
{
    return clock_mono_ms() - b->begun_ms;
}

static void on_retry(uv_timer_t *timer)
{
    dial(timer->data);
}

static void on_start(uv_timer_t *timer);

/* Moves on to the host name's next IP address, or else to an address at which that host has recently been seen
 * (address_hints.c). Returns false if there is nothing left to try. */
static bool try_next_address(struct peer_probe *b)
{
    if (b->attempt + 1 < b->address_count)
        b->attempt++;
    else if (!b->is_hinted && hint_find(b->peers, b->host_port, &b->addr, clock_mono_ms(), &b->addr))
        b->is_hinted = true;
    else
        return false;
    if (b->conn != NULL)
        conn_close(b->conn);
    b->conn = NULL;
    uv_timer_start(&b->timer, b->is_hinted ? on_retry : on_start, 0, 0);
    return true;
}

static void on_up(struct conn *c)
{
    struct peer_probe *b = c->owner;
    struct frame_hello hello = c->hello;
    bool is_other_server = hello.formation.list_id != 0 && strcmp(hello.address, b->host_port) != 0;
    if (!is_other_server || !try_next_address(b))
        answer(b, 0, &hello, "");
}

/* Retries or fails the probe after its connection has failed. The error texts match those of Go's dialer, which
 * operators and their tools expect. */
static void on_down(struct conn *c, int rc, const char *refusal)
{
    struct peer_probe *b = c->owner;
    b->conn = NULL;
    b->is_plain = conn_may_retry_in_plaintext(c);
    if (!c->has_tcp && try_next_address(b))
        return;
    if ((rc == UV_ECONNREFUSED || b->is_plain) && age_ms(b) < REFUSED_TIMEOUT_MS &&
        age_ms(b) + REFUSED_RETRY_MS < b->timeout_ms) {
        uv_timer_start(&b->timer, on_retry, REFUSED_RETRY_MS, 0);
        return;
    }
    if (refusal != NULL)
        fail_probe(b, rc, "%s", refusal);
    else if (rc == UV_EOF || rc == OC_EPROTO || rc == OC_ECORRUPT || rc == OC_EVERSION || rc == UV_ECONNRESET)
        fail_probe(b, rc, "no conductor of this version answers at %.200s", b->host_port);
    else
        fail_probe(b, rc, "dial tcp %.64s: connect: %s", c->address, uv_strerror(rc));
}

static void on_deadline(uv_timer_t *timer)
{
    struct peer_probe *b = timer->data;
    if (b->lookup != NULL)
        fail_probe(b, OC_EDEADLINE, "dial tcp: lookup %.200s: i/o timeout", b->host);
    else
        fail_probe(b, OC_EDEADLINE, "dial tcp %.200s: i/o timeout", b->host_port);
}

static uint64_t left_ms(const struct peer_probe *b)
{
    uint64_t age = age_ms(b);
    return age < b->timeout_ms ? b->timeout_ms - age : 0;
}

static void on_slow(uv_timer_t *timer)
{
    struct peer_probe *b = timer->data;
    if (b->conn->has_tcp || !try_next_address(b))
        uv_timer_start(&b->timer, on_deadline, left_ms(b), 0);
}

static void dial(struct peer_probe *b)
{
    uv_timer_start(&b->timer, on_slow, left_ms(b) < HINT_CONNECT_TIMEOUT_MS ? left_ms(b) : HINT_CONNECT_TIMEOUT_MS, 0);
    int rc;
    b->conn =
        conn_dial(b->peers, (const struct sockaddr *)&b->addr, b->is_plain, PURPOSE_PROBE, on_up, on_down, b, &rc);
    if (b->conn == NULL)
        fail_probe(b, rc, "%s", err_text(rc));
}

static void on_lookup(void *ctx, int rc, const struct sockaddr *addr, unsigned count)
{
    struct peer_probe *b = ctx;
    b->address_count = count;
    b->lookup = NULL;
    if (rc != 0) {
        if (!try_next_address(b))
            fail_probe(b, rc, "dial tcp: lookup %.128s: no such host", b->host);
        return;
    }
    memcpy(&b->addr, addr, addr->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in));
    dial(b);
}

static void on_start(uv_timer_t *timer)
{
    struct peer_probe *b = timer->data;
    uint16_t port;
    uv_timer_start(&b->timer, on_deadline, left_ms(b), 0);
    const char *reason = host_port_split(b->host_port, b->host, sizeof b->host, &port);
    if (reason != NULL) {
        fail_probe(b, OC_ESYNTAX, "dial tcp: address %.150s: %s", b->host_port, reason);
        return;
    }
    /* name_lookup_start may call on_lookup synchronously, which may end the probe. `b` stays valid until its timer's
     * close callback runs. */
    struct name_lookup *l = name_lookup_start(b->peers->loop, b->host, port, b->attempt, on_lookup, b);
    if (l != NULL)
        b->lookup = l;
}

struct peer_probe *peer_probe_start(struct peers *p, const char *host_port, uint64_t timeout_ms, peer_probe_fn done,
                                    void *ctx)
{
    struct peer_probe *b = calloc(1, sizeof *b);
    if (b == NULL)
        return NULL;
    b->peers = p;
    b->done = done;
    b->ctx = ctx;
    b->timeout_ms = timeout_ms;
    b->begun_ms = clock_mono_ms();
    snprintf(b->host_port, sizeof b->host_port, "%s", host_port);
    uv_timer_init(p->loop, &b->timer);
    b->timer.data = b;
    uv_timer_start(&b->timer, on_start, 0, 0);
    return b;
}

void peer_probe_cancel(struct peer_probe *probe)
{
    if (probe != NULL)
        close_probe(probe);
}
