#include "shared/tls/stream.h"

#include "shared/base/err.h"

#include <limits.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A TLS 1.3 record holds up to 16 KiB of data, and adds a header, a content type and an authentication tag. */
#define RECORD_BYTES 16384
#define RECORD_EXTRA_BYTES 22
#define OUTPUT_SPARE_BYTES 512 /* Spare capacity avoids a realloc for each small write of a handshake. */

struct tls_stream {
    SSL *ssl;
    bool has_failed;
    bool has_ended; /* The peer has sent close_notify. */
    const uint8_t *in;
    size_t in_len;
    uint8_t *out;
    size_t out_len, out_size;
    char error[160];
};

/* ---- the BIO through which OpenSSL accesses the buffers ---- */

static int on_read(BIO *bio, char *buf, int size)
{
    struct tls_stream *s = BIO_get_data(bio);
    size_t len = (size_t)size < s->in_len ? (size_t)size : s->in_len;
    BIO_clear_retry_flags(bio);
    if (len == 0) {
        BIO_set_retry_read(bio);
        return -1;
    }
    memcpy(buf, s->in, len);
    s->in += len;
    s->in_len -= len;
    return (int)len;
}

static bool reserve_output(struct tls_stream *s, size_t more)
{
    size_t size = s->out_len + more + OUTPUT_SPARE_BYTES;
    if (s->out_len + more <= s->out_size)
        return true;
    uint8_t *out = realloc(s->out, size);
    if (out == NULL)
        return false;
    s->out = out;
    s->out_size = size;
    return true;
}

static int on_write(BIO *bio, const char *at, int len)
{
    struct tls_stream *s = BIO_get_data(bio);
    if (!reserve_output(s, (size_t)len))
        return -1;
    memcpy(s->out + s->out_len, at, (size_t)len);
    s->out_len += (size_t)len;
    return len;
}

static long on_control(BIO *bio, int command, long number, void *pointer)
{
    (void)bio, (void)number, (void)pointer;
    return command == BIO_CTRL_FLUSH;
}

static BIO *make_buffers(struct tls_stream *s)
{
    static BIO_METHOD *method; /* Created on first use, and never freed. */
    if (method == NULL) {
        method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "connection");
        if (method == NULL)
            return NULL;
        BIO_meth_set_read(method, on_read);
        BIO_meth_set_write(method, on_write);
        BIO_meth_set_ctrl(method, on_control);
    }
    BIO *bio = BIO_new(method);
    if (bio != NULL) {
        BIO_set_data(bio, s);
        BIO_set_init(bio, 1);
    }
    return bio;
}

/* ---- error messages ---- */

static void explain(struct tls_stream *s)
{
    unsigned long code = ERR_peek_last_error();
    int reason = ERR_GET_REASON(code);
    long verified = SSL_get_verify_result(s->ssl);
    if (s->has_ended)
        snprintf(s->error, sizeof s->error, "it has closed the connection");
    else if (verified != X509_V_OK)
        snprintf(s->error, sizeof s->error, "its certificate is refused: %s", X509_verify_cert_error_string(verified));
    else if (ERR_GET_LIB(code) == ERR_LIB_SSL && reason > SSL_AD_REASON_OFFSET)
        snprintf(s->error, sizeof s->error, "it refuses this server's certificate or TLS version: %s",
                 SSL_alert_desc_string_long(reason - SSL_AD_REASON_OFFSET));
    else if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE)
        snprintf(s->error, sizeof s->error, "it shows no certificate");
    else if (reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_PACKET_LENGTH_TOO_LONG)
        snprintf(s->error, sizeof s->error, "it does not use TLS");
    else
        snprintf(s->error, sizeof s->error, "TLS failed: %s", code != 0 ? ERR_reason_error_string(code) : "no reason");
}

/* ---- public functions ---- */

struct tls_stream *tls_stream_open(SSL_CTX *context, bool is_client)
{
    struct tls_stream *s = calloc(1, sizeof *s);
    BIO *buffers = s != NULL ? make_buffers(s) : NULL;
    if (buffers == NULL || (s->ssl = SSL_new(context)) == NULL) {
        BIO_free(buffers);
        free(s);
        return NULL;
    }
    SSL_set_bio(s->ssl, buffers, buffers);
    if (is_client) {
        SSL_set_connect_state(s->ssl);
        (void)SSL_do_handshake(s->ssl); /* This only produces the ClientHello, because there is no input yet. */
    } else {
        SSL_set_accept_state(s->ssl);
    }
    ERR_clear_error();
    return s;
}

void tls_stream_free(struct tls_stream *s)
{
    if (s == NULL)
        return;
    SSL_free(s->ssl);
    free(s->out);
    free(s);
}

void tls_stream_set_input(struct tls_stream *s, const void *at, size_t len)
{
    s->in = at;
    s->in_len = len;
}

/* Interprets the result of an unsuccessful OpenSSL call. Returns 0 if OpenSSL only needs more input. Otherwise records
 * the reason and returns OC_EPROTO. */
static int handle_failure(struct tls_stream *s, int result)
{
    const int why = SSL_get_error(s->ssl, result);
    if (why == SSL_ERROR_WANT_READ)
        return 0;
    s->has_ended = why == SSL_ERROR_ZERO_RETURN && SSL_is_init_finished(s->ssl) == 1;
    s->has_failed = !s->has_ended;
    explain(s);
    ERR_clear_error();
    return OC_EPROTO;
}

int tls_stream_handshake(struct tls_stream *s)
{
    if (s->has_failed)
        return OC_EPROTO;
    ERR_clear_error();
    int result = SSL_do_handshake(s->ssl);
    return result == 1 ? 0 : handle_failure(s, result);
}

int tls_stream_read(struct tls_stream *s, void *buf, size_t size)
{
    if (s->has_failed)
        return OC_EPROTO;
    ERR_clear_error();
    int n = SSL_read(s->ssl, buf, size < INT_MAX ? (int)size : INT_MAX);
    return n > 0 ? n : handle_failure(s, n);
}

bool tls_stream_has_ended(const struct tls_stream *s)
{
    return s->has_ended;
}

bool tls_stream_is_ready(const struct tls_stream *s)
{
    return !s->has_failed && SSL_is_init_finished(s->ssl) == 1;
}

int tls_stream_write(struct tls_stream *s, const void *at, size_t len)
{
    if (len == 0)
        return 0;
    if (!tls_stream_is_ready(s) || len > INT_MAX ||
        !reserve_output(s, len + (len / RECORD_BYTES + 1) * RECORD_EXTRA_BYTES))
        return OC_EPROTO;
    ERR_clear_error();
    if (SSL_write(s->ssl, at, (int)len) == (int)len)
        return 0;
    s->has_failed = true;
    explain(s);
    ERR_clear_error();
    return OC_EPROTO;
}

void tls_stream_shutdown(struct tls_stream *s)
{
    if (!tls_stream_is_ready(s) || (SSL_get_shutdown(s->ssl) & SSL_SENT_SHUTDOWN) != 0)
        return;
    (void)SSL_shutdown(s->ssl);
    ERR_clear_error();
}

const uint8_t *tls_stream_output(const struct tls_stream *s, size_t *ret_len)
{
    *ret_len = s->out_len;
    return s->out;
}

void tls_stream_clear_output(struct tls_stream *s)
{
    s->out_len = 0;
}

char *tls_stream_detach_output(struct tls_stream *s, size_t *ret_len)
{
    char *out = (char *)s->out;
    *ret_len = s->out_len;
    s->out = NULL;
    s->out_len = s->out_size = 0;
    return out;
}

const char *tls_stream_error(const struct tls_stream *s)
{
    return s->error;
}

const SSL *tls_stream_ssl(const struct tls_stream *s)
{
    return s->ssl;
}
