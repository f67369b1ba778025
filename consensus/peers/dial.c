/* A dialer maintains one outgoing connection to one member. It waits for its backoff, resolves the host name, connects
 * and exchanges hellos, and starts over when the connection fails. */
#include "consensus/peers/peers_internal.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"

#include <stdio.h>
#include <string.h>

#define RETRY_MIN_MS 20
#define RETRY_MAX_MS 500
#define RETRY_REFUSED_MS 1000

static void close_conn(struct conn **c)
{
    if (*c != NULL)
        conn_close(*c);
    *c = NULL;
}

void dialer_close(struct dialer *d)
{
    name_lookup_cancel(d->lookup);
    d->lookup = NULL;
    close_conn(&d->pending);
    close_conn(&d->established);
    d->state = DIAL_WAIT;
    d->deadline_ms = UINT64_MAX;
    d->is_suspect = false;
}

/* Call this after a failed dial. If an established control connection to the peer broke just before that dial, this
 * function reports that the peer's process has exited. Any other failed dial is not reported, because the link may only
 * be slow, and Raft's election timeout detects a silent peer. */
static void report_gone(struct dialer *d)
{
    struct peers *p = d->peer->peers;
    if (!d->is_suspect)
        return;
    d->is_suspect = false;
    p->events.gone(p->events.ctx, d->peer->id);
}

static void wait_and_retry(struct dialer *d, uint64_t delay_ms)
{
    d->state = DIAL_WAIT;
    d->deadline_ms = clock_mono_ms() + delay_ms;
}

/* Finds an alternative IP address (a hint, see address_hints.c) to try if the current dial fails. Returns false if
 * there is none, or if the current dial already uses a hint, so that hints alternate with the host name. */
static bool find_hint(const struct dialer *d, struct sockaddr_storage *ret_addr)
{
    return d->hint.ss_family == AF_UNSPEC &&
           hint_find(d->peer->peers, d->peer->host_port, &d->addr, clock_mono_ms(), ret_addr);
}

/* Schedules the next dial after a failure. If an alternative IP address (a hint) is known for the peer, it is dialed
 * immediately. Otherwise, the dial follows after delay_ms, with a new DNS lookup. */
static void schedule_redial(struct dialer *d, uint64_t delay_ms)
{
    bool has_hint = find_hint(d, &d->hint);
    if (!has_hint) {
        d->hint.ss_family = AF_UNSPEC;
        d->attempt++;
    }
    d->addr_known = has_hint;
    wait_and_retry(d, has_hint ? 0 : delay_ms);
}

static void dial_failed(struct dialer *d, int rc)
{
    if (d->hint.ss_family != AF_UNSPEC)
        rc = d->last_rc; /* A failure at an alternative address (address_hints.c) is not logged. */
    if (rc != d->last_rc && d->purpose == PURPOSE_CONTROL)
        LOG_INFO("Cannot reach another conductor", LOG_S("peer", d->peer->name), LOG_S("address", d->peer->host_port),
                 LOG_S("err", rc > OC_ERR_BASE && rc < OC_ERR_LAST ? err_text(rc) : uv_strerror(rc)));
    d->last_rc = rc;
    d->peer->refuses_us = false;
    d->backoff_ms = d->backoff_ms ? d->backoff_ms * 2 : RETRY_MIN_MS;
    if (d->backoff_ms > RETRY_MAX_MS)
        d->backoff_ms = RETRY_MAX_MS;
    schedule_redial(d, d->backoff_ms);
    report_gone(d);
}

static void note_refusal(struct peer *peer, const char *what, const char *reason)
{
    if (strcmp(peer->refusal, reason) == 0)
        return;
    snprintf(peer->refusal, sizeof peer->refusal, "%s", reason);
    LOG_WARN(what, LOG_S("peer", peer->name), LOG_S("address", peer->host_port), LOG_S("reason", reason));
}

static void refused(struct dialer *d, const char *text)
{
    close_conn(&d->established);
    note_refusal(d->peer, "Another conductor refuses this one, or its address belongs to another server", text);
    /* Look up the host name again, because the member may have moved and another server may now have its old
     * address. */
    schedule_redial(d, RETRY_REFUSED_MS);
    /* If the control connection has just broken, this refusal shows that the peer's previous process has exited. */
    report_gone(d);
}

static void on_established_down(struct dialer *d)
{
    LOG_DEBUG("Connection to another conductor ended", LOG_S("peer", d->peer->name), LOG_U("purpose", d->purpose));
    d->established = NULL;
    if (d->state == DIAL_UP)
        d->state = DIAL_WAIT;
    d->backoff_ms = 0;
    d->is_suspect = d->purpose == PURPOSE_CONTROL;
    dialer_retry_now(d, false);
}

static void on_down(struct conn *c, int rc, const char *refusal)
{
    struct dialer *d = c->owner;
    d->peer->is_plain = conn_may_retry_in_plaintext(c);
    if (c == d->established) {
        on_established_down(d);
        return;
    }
    d->pending = NULL;
    if (d->peer->is_plain) {
        note_refusal(d->peer, "Connecting to another conductor without TLS, because TLS failed",
                     refusal != NULL ? refusal : err_text(OC_ENOTLS));
        wait_and_retry(d, RETRY_MIN_MS);
    } else if (refusal != NULL) {
        refused(d, refusal);
    } else {
        dial_failed(d, rc);
    }
}

static void warn_if_timeouts_differ(struct peer *peer, const struct frame_hello *h)
{
    uint32_t own_ms = peer->peers->self.election_timeout_ms;
    if (peer->timeout_warned || h->election_timeout_ms == own_ms)
        return;
    peer->timeout_warned = true;
    LOG_WARN("Election timeouts differ: set --raft.heartbeat-timeout the same on every node", LOG_S("peer", h->name),
             LOG_U("peer_ms", h->election_timeout_ms), LOG_U("own_ms", own_ms));
}

static void on_up(struct conn *c)
{
    struct dialer *d = c->owner;
    struct peers *p = d->peer->peers;
    char text[TEXT_SIZE];
    bool is_known = conn_check_hello(p, &c->hello, text, sizeof text);
    if (!is_known || c->hello.raft_id != d->peer->id) {
        if (is_known)
            snprintf(text, sizeof text, "server %s %s", c->hello.name,
                     strcmp(c->hello.name, d->peer->name) == 0 ? "has another storage" : "uses this address");
        close_conn(&d->pending);
        refused(d, text);
        return;
    }
    close_conn(&d->established);
    d->established = c;
    d->pending = NULL;
    if (d->hint.ss_family != AF_UNSPEC)
        d->addr = d->hint;
    d->hint.ss_family = AF_UNSPEC;
    d->state = DIAL_UP;
    d->addr_known = true;
    d->is_suspect = false;
    d->backoff_ms = 0;
    d->last_rc = 0;
    if (!d->peer->is_plain)
        d->peer->refusal[0] = '\0';
    memcpy(d->peer->version, c->hello.version, sizeof d->peer->version);
    d->peer->proposal_level = c->hello.proposal_level;
    d->peer->features = c->hello.features;
    warn_if_timeouts_differ(d->peer, &c->hello);
    d->peer->received_ms = c->received_ms;
    bool is_restarted = d->nonce && d->nonce != c->hello.process_nonce;
    d->nonce = c->hello.process_nonce;
    if (d->purpose == PURPOSE_CONTROL)
        LOG_DEBUG("Connected to another conductor", LOG_S("peer", d->peer->name), LOG_S("to", d->peer->host_port));
    else
        p->events.connected(p->events.ctx, d->peer->id);
    /* If the peer has restarted, its previous process is gone. Report that now, so that Raft need not wait for the
     * election timeout in case that process was the leader. */
    if (is_restarted)
        p->events.gone(p->events.ctx, d->peer->id);
}

static void dial_addr(struct dialer *d)
{
    const struct sockaddr_storage *addr = d->hint.ss_family != AF_UNSPEC ? &d->hint : &d->addr;
    int rc;
    d->pending =
        conn_dial(d->peer->peers, (const struct sockaddr *)addr, d->peer->is_plain, d->purpose, on_up, on_down, d, &rc);
    if (d->pending == NULL) {
        dial_failed(d, rc);
        return;
    }
    d->pending->dialed_peer = d->peer;
    d->state = DIAL_HELLO;
    d->deadline_ms = clock_mono_ms() + HELLO_TIMEOUT_MS;
}

/* If the DNS lookup has failed, the last known address is dialed, so that the quorum does not depend on DNS. */
static void on_lookup(void *ctx, int rc, const struct sockaddr *addr, unsigned count)
{
    struct dialer *d = ctx;
    (void)count;
    d->lookup = NULL;
    if (rc != 0 && d->addr.ss_family == AF_UNSPEC) {
        dial_failed(d, rc);
        return;
    }
    if (rc == 0) {
        memset(&d->addr, 0, sizeof d->addr);
        memcpy(&d->addr, addr, addr->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in));
    }
    d->addr_known = rc == 0;
    dial_addr(d);
}

static void dial(struct dialer *d)
{
    char host[SERVER_ADDR_SIZE];
    uint16_t port;
    if (d->addr_known) {
        dial_addr(d);
        return;
    }
    if (host_port_split(d->peer->host_port, host, sizeof host, &port) != NULL) {
        dial_failed(d, UV_EINVAL);
        return;
    }
    d->state = DIAL_LOOKUP;
    /* name_lookup_start may call on_lookup synchronously, which advances the state. The state must therefore be set
     * before this call. */
    struct name_lookup *l = name_lookup_start(d->peer->peers->loop, host, port, d->attempt, on_lookup, d);
    if (l != NULL)
        d->lookup = l;
}

void dialer_retry_now(struct dialer *d, bool is_suspect)
{
    uint64_t now_ms = clock_mono_ms();
    /* TCP retransmits a lost SYN only after a second. If a connection attempt has been pending for a while, starting a
     * new one is faster. */
    if (d->state == DIAL_HELLO && !d->pending->is_connected && now_ms - d->pending->opened_ms > RETRY_MAX_MS) {
        close_conn(&d->pending);
        schedule_redial(d, 0);
    }
    if (d->state != DIAL_WAIT)
        return;
    if (is_suspect && d->established == NULL)
        d->is_suspect = true;
    /* Leave the dial to the next peers_tick, because the caller may be inside a connection callback. */
    d->deadline_ms = now_ms;
}

void dialer_renew(struct dialer *d, bool keeps_established)
{
    if (!keeps_established)
        close_conn(&d->established);
    if (d->state != DIAL_HELLO && d->state != DIAL_UP)
        return;
    close_conn(&d->pending);
    wait_and_retry(d, 0);
}

/* Returns whether the current dial should be aborted. A stale IP address often does not answer at all. If the dialer
 * has two addresses to choose from, one from DNS and one from a hint (address_hints.c), the TCP connect therefore gets
 * only HINT_CONNECT_TIMEOUT_MS. */
static bool is_overdue(const struct dialer *d, uint64_t now_ms)
{
    struct sockaddr_storage unused;
    if (now_ms >= d->deadline_ms)
        return true;
    if (d->pending->has_tcp || now_ms < d->pending->opened_ms + HINT_CONNECT_TIMEOUT_MS)
        return false;
    return d->hint.ss_family != AF_UNSPEC || find_hint(d, &unused);
}

void dialer_tick(struct dialer *d, uint64_t now_ms)
{
    if (d->state == DIAL_WAIT && now_ms >= d->deadline_ms) {
        dial(d);
        return;
    }
    if (d->state == DIAL_HELLO && is_overdue(d, now_ms)) {
        close_conn(&d->pending);
        dial_failed(d, UV_ETIMEDOUT);
    }
}

uint64_t dialer_deadline_ms(const struct dialer *d)
{
    return d->state == DIAL_WAIT || d->state == DIAL_HELLO ? d->deadline_ms : UINT64_MAX;
}
