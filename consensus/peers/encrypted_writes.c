/* Sends data over TLS. A payload is encrypted piece by piece, as fast as the socket accepts it. Queued payloads
 * therefore need no copy, and the receiver decrypts one piece while the sender encrypts the next. */
#include "consensus/peers/peers_internal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define PIECE_BYTES ((size_t)128 << 10)
/* After encrypting this many bytes for one connection, return to the event loop so that other connections are
 * served. */
#define YIELD_AFTER_BYTES ((size_t)1 << 20)

struct unencrypted {
    struct unencrypted *next;
    void (*release)(void *arg);
    void *arg;
    const uint8_t *payload;
    size_t payload_len;
    size_t head_len; /* The length of `head`, or 0 once the head has been encrypted. */
    uint8_t head[];
};

/* Encrypted bytes that the socket did not accept immediately, and their write request. */
struct leftover {
    uv_write_t write;
    uint8_t bytes[];
};

static void encrypt(struct conn *c);

/* Shuts the socket down, so that the next read fails and ends the connection. A TLS stream cannot continue after some
 * of its bytes were dropped. */
static void shut_down_socket(struct conn *c)
{
    uv_os_fd_t fd;
    if (uv_fileno((uv_handle_t *)&c->tcp, &fd) == 0)
        (void)shutdown(fd, SHUT_RDWR);
}

static void on_written(uv_write_t *req, int status)
{
    struct conn *c = req->handle->data;
    free(req);
    c->is_encrypting = false;
    if (status == 0 && !c->is_closed)
        encrypt(c);
    else if (status != 0 && status != UV_ECANCELED)
        conn_end(c, status);
}

/* Writes the pending TLS output to the socket. Returns true if everything was written immediately. Otherwise, the rest
 * is queued and on_written resumes the encryption. With `must_yield`, all output is queued, so that the event loop can
 * serve other connections first. */
static bool send_output(struct conn *c, bool must_yield)
{
    size_t len;
    const uint8_t *at = tls_stream_output(c->tls, &len);
    uv_buf_t buf = {.base = (char *)(uintptr_t)at, .len = len};
    int n = len == 0 || must_yield ? 0 : uv_try_write((uv_stream_t *)&c->tcp, &buf, 1);
    size_t sent = n > 0 ? (size_t)n : 0;
    if (sent < len) {
        struct leftover *left = malloc(sizeof *left + len - sent);
        buf = (uv_buf_t){.base = left != NULL ? (char *)left->bytes : NULL, .len = len - sent};
        if (left != NULL)
            memcpy(left->bytes, at + sent, len - sent);
        if (left == NULL || uv_write(&left->write, (uv_stream_t *)&c->tcp, &buf, 1, on_written) != 0) {
            free(left);
            shut_down_socket(c);
        }
    }
    tls_stream_clear_output(c->tls);
    return sent == len;
}

static void forget_first(struct conn *c)
{
    struct unencrypted *u = c->unencrypted;
    c->unencrypted = u->next;
    c->unencrypted_bytes -= u->head_len + u->payload_len;
    if (u->release != NULL)
        u->release(u->arg);
    free(u);
}

/* Encrypts the next piece of the oldest queued message. Returns 0 or a negative error code. */
static int encrypt_piece(struct conn *c, size_t *ret_bytes)
{
    struct unencrypted *u = c->unencrypted;
    size_t len = u->payload_len < PIECE_BYTES ? u->payload_len : PIECE_BYTES;
    int rc = tls_stream_write(c->tls, u->head, u->head_len);
    if (rc == 0)
        rc = tls_stream_write(c->tls, u->payload, len);
    *ret_bytes = u->head_len + len;
    c->unencrypted_bytes -= *ret_bytes;
    u->head_len = 0;
    u->payload += len;
    u->payload_len -= len;
    return rc;
}

static void encrypt(struct conn *c)
{
    size_t encrypted_bytes = 0, bytes;
    if (c->is_encrypting)
        return;
    c->is_encrypting = true; /* The flag prevents recursion, because a release callback may queue more data. */
    /* First send any TLS protocol messages that accumulated while the socket was full. */
    bool is_sent = send_output(c, false);
    while (is_sent && c->unencrypted != NULL && !c->is_closed) {
        if (encrypt_piece(c, &bytes) != 0) {
            shut_down_socket(c);
            return;
        }
        encrypted_bytes += bytes;
        is_sent = send_output(c, encrypted_bytes > YIELD_AFTER_BYTES);
        if (c->unencrypted->payload_len == 0)
            forget_first(c);
    }
    c->is_encrypting = !is_sent;
}

void conn_write_encrypted(struct conn *c, const void *head, size_t head_len, const void *payload, size_t payload_len,
                          void (*release)(void *arg), void *arg)
{
    struct unencrypted *u = malloc(sizeof *u + head_len);
    if (u == NULL) {
        if (release != NULL)
            release(arg);
        return;
    }
    *u = (struct unencrypted){
        .release = release, .arg = arg, .payload = payload, .payload_len = payload_len, .head_len = head_len};
    memcpy(u->head, head, head_len);
    if (c->unencrypted == NULL)
        c->unencrypted = u;
    else
        c->last_unencrypted->next = u;
    c->last_unencrypted = u;
    c->unencrypted_bytes += head_len + payload_len;
    encrypt(c);
}

void conn_flush_encrypted(struct conn *c)
{
    if (!c->is_closed && !c->is_encrypting)
        c->is_encrypting = !send_output(c, false);
}

void conn_drop_unencrypted(struct conn *c)
{
    while (c->unencrypted != NULL)
        forget_first(c);
}
