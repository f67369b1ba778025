/* JSON-RPC calls over WebSocket and IPC, for any kind of loop. As with HTTP, a connection carries one call at a time,
 * is kept for the next, and is closed when its call is given up. So no call waits behind a large one, and none gets the
 * late answer to another. */
#ifndef OC_SHARED_SOCKET_RPC_POOL_H
#define OC_SHARED_SOCKET_RPC_POOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* For one URL. When all are in use, calls wait for one. */
#define SOCKET_POOL_LINKS_MAX 32

struct socket_pool;
struct socket_call;

struct socket_reply {
    /* 0: the server answered. -ETIMEDOUT. -ECONNRESET: the connection was refused or broke. OC_ERANGE: the answer is
     * too long. -EIO: all other errors. */
    int rc;
    int status; /* if rc is 0: 200, or the status with which HTTP would refuse the call, such as 401 or 413 */
    char *body; /* NUL-terminated, or NULL. To keep it, set this to NULL and free() it later */
    size_t body_len;
    char text[384]; /* the error message; "" if rc is 0 */
};

/* Called once, from socket_pool_step. May start and cancel other calls. */
typedef void (*socket_done_fn)(void *ctx, struct socket_reply *reply);

/* Whether the URL is one for this pool: ws://, wss://, or the absolute path of a Unix socket. */
bool socket_pool_takes(const char *url);

/* Call curl_global_init first. Returns NULL if out of memory or file descriptors. */
struct socket_pool *socket_pool_new(size_t reply_max_bytes);
void socket_pool_free(struct socket_pool *p); /* cancels all calls; accepts NULL */

/* Takes over the body, which must come from malloc, even on failure. The caller limits the number of calls. Returns
 * NULL if out of memory. */
struct socket_call *socket_pool_call(struct socket_pool *p, const char *url, char *body, size_t body_len,
                                     uint64_t timeout_ms, socket_done_fn done, void *ctx);
/* Ends a call without calling its callback. */
void socket_pool_cancel(struct socket_pool *p, struct socket_call *call);

/* socket_pool_step is due when the descriptor is readable, or after the wait (-1: no limit). Each call of a function
 * above or below may change the wait. */
int socket_pool_fd(const struct socket_pool *p);
int socket_pool_wait_ms(const struct socket_pool *p);

/* Does what is possible without waiting. Returns whether a server has ended an idle connection. */
bool socket_pool_step(struct socket_pool *p);

#endif
