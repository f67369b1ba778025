/* TLS for one connection. It sends and receives nothing itself: the caller puts in what arrived, and sends what
 * tls_stream_output returns. */
#ifndef OC_SHARED_TLS_STREAM_H
#define OC_SHARED_TLS_STREAM_H

#include <openssl/types.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The first byte that a TLS client sends. */
#define TLS_FIRST_BYTE 0x16

struct tls_stream;

/* Keeps a reference to the context. A client has output at once. Returns NULL when out of memory. */
struct tls_stream *tls_stream_open(SSL_CTX *context, bool is_client);
void tls_stream_free(struct tls_stream *s); /* accepts NULL */

/* Bytes that arrived. They must stay valid until tls_stream_read returns 0. */
void tls_stream_set_input(struct tls_stream *s, const void *at, size_t len);
/* Continues the handshake and decrypts. Returns the number of bytes, 0 if it needs more input, or OC_EPROTO; then
 * tls_stream_error says why. There may be new output in any case. */
int tls_stream_read(struct tls_stream *s, void *buf, size_t size);
/* Only continues the handshake. Returns 0 or OC_EPROTO. The input behind it stays for tls_stream_read. */
int tls_stream_handshake(struct tls_stream *s);
/* Whether OC_EPROTO only means that the other side sends no more. It may still read. */
bool tls_stream_has_ended(const struct tls_stream *s);
/* Whether the handshake is done. Before that, nothing can be written. */
bool tls_stream_is_ready(const struct tls_stream *s);
/* Encrypts into the output. Returns 0 or OC_EPROTO. */
int tls_stream_write(struct tls_stream *s, const void *at, size_t len);
/* Writes into the output that nothing follows, once. */
void tls_stream_shutdown(struct tls_stream *s);
/* Returns what has to be sent. The next call of another function may change it. */
const uint8_t *tls_stream_output(const struct tls_stream *s, size_t *ret_len);
/* Call it when the output was sent or copied. */
void tls_stream_clear_output(struct tls_stream *s);
/* Like both, but the caller frees the result, and the stream keeps no buffer. */
char *tls_stream_detach_output(struct tls_stream *s, size_t *ret_len);

/* A sentence without a full stop. */
const char *tls_stream_error(const struct tls_stream *s);

/* For questions about the other side. */
const SSL *tls_stream_ssl(const struct tls_stream *s);

#endif
