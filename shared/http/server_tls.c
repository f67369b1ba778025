/* Decrypts requests and encrypts answers. A long answer is encrypted in slices, one for each turn of the loop, and only
 * as fast as its client reads. */
#include "shared/http/server_internal.h"

#include <stdlib.h>
#include <string.h>

#define RECORD_BYTES 16384
#define SLICE_BYTES ((size_t)64 << 10)

struct http_clear_text {
    struct http_clear_text *next;
    const char *at; /* what is left: in `owned` or in `copy` */
    size_t len;
    char *owned;
    char copy[];
};

void http_tls_flush(struct http_conn *c)
{
    size_t len;
    char *out = tls_stream_take_output(c->tls, &len);
    if (len > 0)
        http_conn_send(c, NULL, 0, out, len, out);
    else
        free(out);
}

void http_tls_decrypt(struct http_conn *c)
{
    char clear[RECORD_BYTES];
    size_t output_len;
    int n;
    while ((n = tls_stream_read(c->tls, clear, sizeof clear)) > 0) {
        http_conn_take(c, clear, (size_t)n);
        if (c->state == CONN_CLOSED || c->state == CONN_LINGER)
            return; /* nothing more is decrypted */
    }
    /* TLS answers some messages by itself. A client must not pile those answers up. */
    (void)tls_stream_output(c->tls, &output_len);
    if (output_len > 0 && uv_stream_get_write_queue_size(&c->uv.stream) > 0) {
        http_conn_close(c);
        return;
    }
    http_tls_flush(c);
    if (n < 0 && c->state != CONN_CLOSED)
        http_conn_take_end(c, tls_stream_has_ended(c->tls) ? UV_EOF : UV_EPROTO);
}

/* Takes over `owned`; without it, copies. Returns false if out of memory. */
static bool keep(struct http_conn *c, const char *at, size_t len, char *owned)
{
    struct http_clear_text *text = len > 0 ? malloc(sizeof *text + (owned == NULL ? len : 0)) : NULL;
    if (text == NULL) {
        free(owned);
        return len == 0;
    }
    *text = (struct http_clear_text){.at = at, .len = len, .owned = owned};
    if (owned == NULL)
        text->at = memcpy(text->copy, at, len);
    *(c->clear == NULL ? &c->clear : &c->clear_last->next) = text;
    c->clear_last = text;
    c->clear_bytes += len;
    c->server->queued_bytes += len;
    return true;
}

/* Forgets the first bytes of the first text. */
static void drop(struct http_conn *c, size_t len)
{
    struct http_clear_text *text = c->clear;
    c->clear_bytes -= len;
    c->server->queued_bytes -= len;
    text->at += len;
    text->len -= len;
    if (text->len > 0)
        return;
    c->clear = text->next;
    free(text->owned);
    free(text);
}

static void send_slice(struct http_conn *c)
{
    size_t len;
    for (size_t room = SLICE_BYTES; room > 0 && c->clear != NULL; room -= len) {
        len = c->clear->len < room ? c->clear->len : room;
        if (tls_stream_write(c->tls, c->clear->at, len) < 0) {
            http_conn_close(c);
            return;
        }
        drop(c, len);
    }
    char *out = tls_stream_take_output(c->tls, &len);
    http_conn_queue(c, out, len);
}

void http_tls_write_more(struct http_conn *c)
{
    if (c->clear != NULL && uv_stream_get_write_queue_size(&c->uv.stream) == 0)
        send_slice(c);
}

void http_tls_write(struct http_conn *c, const char *head, size_t head_len, const char *body, size_t body_len,
                    char *owned)
{
    const bool is_first = c->clear == NULL;
    if (is_first && head_len + body_len <= SLICE_BYTES) {
        if (tls_stream_write(c->tls, head, head_len) == 0 && tls_stream_write(c->tls, body, body_len) == 0)
            http_tls_flush(c);
        else
            http_conn_close(c);
        free(owned);
    } else if (!http_server_has_room(c->server, head_len + body_len) || !keep(c, head, head_len, NULL)) {
        free(owned);
        http_conn_close(c);
    } else if (!keep(c, body, body_len, owned)) {
        http_conn_close(c);
    } else if (is_first) {
        send_slice(c);
    }
}

void http_tls_close(struct http_conn *c)
{
    size_t len;
    if (http_conn_unsent_bytes(c) == 0) { /* without this, some clients report a broken connection */
        tls_stream_end(c->tls);
        char *out = tls_stream_take_output(c->tls, &len);
        const uv_buf_t buf = uv_buf_init(out, (unsigned)len);
        if (len > 0)
            (void)uv_try_write(&c->uv.stream, &buf, 1);
        free(out);
    }
    while (c->clear != NULL)
        drop(c, c->clear->len);
}
