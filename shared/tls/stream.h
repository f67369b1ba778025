/* TLS for one connection, without I/O. The caller supplies the received bytes with tls_stream_set_input, and sends the
 * bytes that tls_stream_output returns. */
#ifndef OC_SHARED_TLS_STREAM_H
#define OC_SHARED_TLS_STREAM_H

#include <openssl/types.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The first byte that a TLS client sends, which is the record type of a handshake message. */
#define TLS_FIRST_BYTE 0x16

struct tls_stream;

/* Creates a stream that holds a reference to `context`. A client stream immediately has its ClientHello as output.
 * Returns NULL if out of memory. */
struct tls_stream *tls_stream_open(SSL_CTX *context, bool is_client);
void tls_stream_free(struct tls_stream *s); /* `s` may be NULL. */

/* Supplies bytes received from the peer. They are not copied, and must stay valid until tls_stream_read returns 0. */
void tls_stream_set_input(struct tls_stream *s, const void *at, size_t len);
/* Continues the handshake if necessary, and decrypts input into `buf`. Returns the number of bytes, 0 if more input is
 * needed, or OC_EPROTO, which tls_stream_error explains. Any call may produce new output. */
int tls_stream_read(struct tls_stream *s, void *buf, size_t size);
/* Continues the handshake without decrypting application data, which remains for tls_stream_read. Returns 0 or
 * OC_EPROTO. */
int tls_stream_handshake(struct tls_stream *s);
/* After OC_EPROTO, returns whether the cause was the peer's close_notify alert rather than an error. The peer may still
 * read in that case. */
bool tls_stream_has_ended(const struct tls_stream *s);
/* Returns whether the handshake is complete and the stream has not failed. tls_stream_write requires both. */
bool tls_stream_is_ready(const struct tls_stream *s);
/* Encrypts the bytes and appends them to the output. Returns 0 or OC_EPROTO. */
int tls_stream_write(struct tls_stream *s, const void *at, size_t len);
/* Appends a close_notify alert to the output, unless the stream is not ready or has already sent one. */
void tls_stream_shutdown(struct tls_stream *s);
/* Returns the bytes that must be sent to the peer. Any later call on the stream may invalidate the pointer. */
const uint8_t *tls_stream_output(const struct tls_stream *s, size_t *ret_len);
/* Empties the output buffer. Call this once the output has been sent or copied. */
void tls_stream_clear_output(struct tls_stream *s);
/* Returns the bytes that must be sent to the peer, and passes their buffer to the caller, who must free it. The
 * stream's output is empty afterwards. */
char *tls_stream_detach_output(struct tls_stream *s, size_t *ret_len);

/* Returns the reason for the last OC_EPROTO, as a sentence without a full stop. */
const char *tls_stream_error(const struct tls_stream *s);

/* Returns the OpenSSL connection, so that the caller can inspect the peer's certificate. */
const SSL *tls_stream_ssl(const struct tls_stream *s);

#endif
