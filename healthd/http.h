/* Calls to op-node and the execution client, over HTTP, WebSocket or IPC as the URL says. Several can run at once, and
 * each has a deadline. healthd cannot use shared/http/client.h, which needs a libuv loop and does not notice when an
 * idle connection ends. */
#ifndef OC_HEALTHD_HTTP_H
#define OC_HEALTHD_HTTP_H

#include <stddef.h>
#include <stdint.h>

/* A longer answer is refused. */
#define HTTP_REPLY_MAX_BYTES ((size_t)4 << 20)

struct outbound;
struct http_call;

struct http_reply {
    /* 0: the server answered, with any status. -ETIMEDOUT. -ECONNRESET: the connection was refused or broke.
     * OC_ERANGE: the answer is too long. -EIO: all other errors. */
    int rc;
    long http_status; /* if rc is 0 */
    uint64_t retry_after_ms;
    const char *body; /* NUL-terminated */
    size_t body_len;
    const char *text; /* the error message; "" if rc is 0 */
};

/* Called once, from http_step. The reply is only valid during the call. May start and cancel other calls. */
typedef void (*http_done_fn)(void *ctx, const struct http_reply *reply);

struct outbound *http_new(void);    /* returns NULL if out of memory */
void http_free(struct outbound *h); /* cancels all calls; accepts NULL */

/* Sends a POST request with a JSON body, or a GET request if body is NULL. Takes over the body, which must come from
 * malloc, even on failure. Returns NULL if out of memory. A GET request always uses HTTP, also for a ws:// URL. */
struct http_call *http_start(struct outbound *h, const char *url, char *body, size_t body_len, uint64_t timeout_ms,
                             http_done_fn done, void *ctx);

/* From now on, each request to that very string, not to an equal one, gets a token made from the secret. Both must stay
 * valid. */
void http_sign_for(struct outbound *h, const char *url, const uint8_t *secret);

/* Makes http_step call `lost` when an idle connection ends. So the death of a server is noticed before the next request
 * to it. `lost` may start calls. */
typedef void (*http_lost_fn)(void *ctx);
void http_watch(struct outbound *h, http_lost_fn lost, void *ctx);

/* Ends a call without calling its callback. */
void http_cancel(struct http_call *c);

/* Waits up to timeout_ms for the network, or for poll `events` on `fd` (-1: none). Runs the callbacks of finished
 * calls, and never waits after one. */
void http_step(struct outbound *h, int fd, short events, int timeout_ms);

#endif
