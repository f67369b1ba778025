/* Runs TLS on the connections to other conductors (see consensus/tls/).
 *
 * Once certificates are configured, plaintext connections are refused, unless the operator allows them while migrating
 * a running cluster. The first byte of an accepted connection shows whether it uses TLS. During a migration, a dial
 * whose TLS handshake fails is repeated in plaintext.
 */
#include "consensus/peers/peers_internal.h"

#include "shared/base/err.h"
#include "shared/base/log.h"

#include <stdio.h>
#include <string.h>

#define NO_TLS_TEXT                                                                                                    \
    "this conductor accepts only TLS: set --consensus.tls.cert, --consensus.tls.key and --consensus.tls.ca"

/* Counts and logs a connection that is refused because of TLS. Returns rc unchanged. */
static int refuse_connection(struct conn *c, int rc, const char *reason)
{
    c->peers->tls_refused_total++;
    if (conn_may_log_refusal(c))
        LOG_WARN("Refused a connection from another conductor", LOG_S("from", c->address), LOG_S("reason", reason));
    return rc;
}

int conn_start_tls(struct conn *c)
{
    c->tls = tls_stream_new(c->peers->certificates, c->dialed);
    if (c->tls == NULL)
        return UV_ENOMEM;
    conn_flush_encrypted(c);
    return 0;
}

int conn_choose_tls(struct conn *c, const uint8_t *at, size_t n)
{
    struct peers *p = c->peers;
    struct frame_out out = {.payload_len = 0};
    if (*at == TLS_FIRST_BYTE && p->certificates == NULL)
        return refuse_connection(c, OC_ENOTLS,
                                 "it uses TLS, but this conductor does not: set --consensus.tls.cert, .key and .ca");
    if (*at == TLS_FIRST_BYTE) {
        int rc = conn_start_tls(c);
        memcpy(p->tls_bytes, at, n);
        return rc == 0 ? conn_process_encrypted(c, n) : rc;
    }
    if (p->certificates != NULL && !p->allows_plain) {
        frame_put_refuse(&out, NO_TLS_TEXT);
        conn_send_small(c, &out);
        return refuse_connection(c, OC_ENOTLS, "it does not use TLS");
    }
    return conn_process_bytes(c, n);
}

/* Handles a TLS error. If it occurred while dialing, closes the connection, passes the reason to the `down` callback
 * and returns 0. Otherwise, returns a negative code, and the caller closes the connection. */
static int fail(struct conn *c)
{
    conn_flush_encrypted(c); /* Send the TLS alert to the peer. */
    if (!c->dialed || c->is_up)
        return refuse_connection(c, OC_EPROTO, tls_stream_error(c->tls));
    conn_fail(c, tls_stream_error(c->tls));
    return 0;
}

int conn_process_encrypted(struct conn *c, size_t n)
{
    bool was_ready = tls_stream_is_ready(c->tls);
    tls_stream_set_input(c->tls, c->peers->tls_bytes, n);
    for (;;) {
        size_t capacity;
        uint8_t *buf = frame_receiver_buffer(c->receiver, &capacity);
        int got = tls_stream_read(c->tls, buf, capacity);
        if (got < 0)
            return fail(c);
        if (!was_ready && tls_stream_is_ready(c->tls)) {
            was_ready = true;
            conn_flush_encrypted(c);
            if (c->dialed)
                conn_start_hello(c);
            else
                conn_enforce_limit(c);
        }
        if (got == 0)
            break;
        int rc = conn_process_bytes(c, (size_t)got);
        if (rc < 0 || c->is_closed)
            return rc;
    }
    conn_flush_encrypted(c);
    return 0;
}

bool conn_may_retry_in_plaintext(const struct conn *c)
{
    return c->peers->allows_plain && c->tls != NULL && c->has_tcp && !c->is_connected;
}

/* A new connection takes three round trips, which on a long link or a busy machine is more than the election timeout. A
 * leader that closed the old one first would step down meanwhile. */
static void renew(struct dialer *d)
{
    const struct peers *p = d->peer->peers;
    const struct conn *c = d->established;
    dialer_renew(d, c != NULL && (c->tls != NULL ? tls_stream_is_trusted(c->tls, p->certificates) : p->allows_plain));
}

void peer_return_to_tls(struct peer *peer)
{
    struct dialer *dialers[] = {&peer->control, &peer->log};
    peer->is_plain = false;
    for (unsigned i = 0; i < 2; i++)
        if (dialers[i]->state == DIAL_UP && dialers[i]->established->tls == NULL)
            renew(dialers[i]);
}

void peers_set_certificates(struct peers *p, struct certificates *certificates, bool allows_plain)
{
    struct conn *next;
    certificates_free(p->certificates);
    p->certificates = certificates;
    p->allows_plain = allows_plain;
    /* Redial all members, so that both sides check each other's current certificates now. During a CA rotation, no
     * connection in use then depends on the old CA when the members later stop trusting it. */
    for (struct peer *peer = p->list; peer != NULL; peer = peer->next) {
        peer->is_plain = false;
        renew(&peer->control);
        renew(&peer->log);
    }
    for (struct conn *c = p->conns; c != NULL; c = next) {
        next = c->next;
        if (c->dialed || c->tls == NULL || tls_stream_is_trusted(c->tls, certificates))
            continue;
        /* A connection whose TLS handshake is unfinished is closed too, because the handshake would complete with the
         * old certificates. That needs no warning. */
        if (tls_stream_is_ready(c->tls))
            LOG_WARN("Closed a connection to another conductor, because its certificate is no longer trusted",
                     LOG_S("server", c->hello.name), LOG_S("address", c->address));
        conn_close(c);
    }
    peers_close_misnamed(p);
}

uint64_t peers_tls_refused_total(const struct peers *p)
{
    return p->tls_refused_total;
}
