/* Decrypts requests and encrypts responses on TLS connections whose handshake is complete. */
#include "shared/http/server_internal.h"

#include <stdlib.h>

#define RECORD_BYTES 16384

void http_tls_flush(struct http_conn *c)
{
    size_t len;
    char *out = tls_stream_detach_output(c->tls, &len);
    const uv_buf_t buf = uv_buf_init(out, (unsigned)len);
    if (len > 0)
        http_conn_send(c, &buf, 1);
    free(out);
}

void http_tls_decrypt(struct http_conn *c)
{
    char clear[RECORD_BYTES];
    size_t output_len;
    int n;
    while ((n = tls_stream_read(c->tls, clear, sizeof clear)) > 0) {
        http_conn_receive(c, clear, (size_t)n);
        if (c->state == CONN_CLOSED || c->state == CONN_LINGER)
            return; /* The connection accepts no more requests, so the remaining input is ignored. */
    }
    /* OpenSSL replies to some TLS messages by itself. A client that triggers such replies without reading them is
     * disconnected, because they would otherwise accumulate without limit. */
    (void)tls_stream_output(c->tls, &output_len);
    if (output_len > 0 && uv_stream_get_write_queue_size(&c->uv.stream) > 0) {
        http_conn_close(c);
        return;
    }
    http_tls_flush(c);
    if (n < 0 && c->state != CONN_CLOSED)
        http_conn_receive_end(c, tls_stream_has_ended(c->tls) ? UV_EOF : UV_EPROTO);
}

void http_tls_send(struct http_conn *c, const uv_buf_t *bufs, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        if (tls_stream_write(c->tls, bufs[i].base, bufs[i].len) < 0) {
            http_conn_close(c);
            return;
        }
    }
    http_tls_flush(c);
}

void http_tls_close(struct http_conn *c)
{
    size_t len;
    if (http_conn_unsent_bytes(c) == 0) { /* Without close_notify, some clients report a broken connection. */
        tls_stream_shutdown(c->tls);
        char *out = tls_stream_detach_output(c->tls, &len);
        const uv_buf_t buf = uv_buf_init(out, (unsigned)len);
        if (len > 0)
            (void)uv_try_write(&c->uv.stream, &buf, 1);
        free(out);
    }
}
