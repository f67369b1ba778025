/* The client for every outgoing request, on a libuv loop. The URL selects HTTP, WebSocket or IPC. On all three, a
 * connection carries one request at a time, is kept for the next, and is closed if its request times out or is
 * cancelled. So no request waits behind a large one or receives a late reply, and a dead connection costs one request.
 *
 * Only unfinished calls keep the loop alive, so a command-line program waits for them with uv_run. */
#ifndef OC_SHARED_OUTBOUND_OUTBOUND_H
#define OC_SHARED_OUTBOUND_OUTBOUND_H

#include "shared/base/memory_budget.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Per URL. Further calls wait, and their timeouts run meanwhile. */
#define OUTBOUND_CONNECTIONS_MAX 32
/* Per URL, so that a hung server does not make the calls to another fail. */
#define OUTBOUND_CALLS_MAX 256
#define OUTBOUND_ENDPOINTS_MAX 2
#define OUTBOUND_HEADERS_MAX 2

struct outbound;
struct outbound_call;
struct uv_loop_s;

/* Settings for all requests to one URL. A URL without special needs has no entry. */
struct outbound_endpoint {
    const char *url;
    const uint8_t *jwt_secret; /* if set, each HTTP request carries a new Engine API token */
    const char *proxy;         /* tunnels the connection, unless NULL or "" */
    const char *no_proxy;      /* as in NO_PROXY; loopback always bypasses the proxy */
    bool is_provider; /* a third party: ask for gzip, follow redirects, and expect it to close idle connections */
};

/* The client borrows what the pointers refer to. */
struct outbound_options {
    size_t reply_max_bytes;             /* after decompression */
    struct memory_budget *reply_budget; /* for all replies until their callbacks are called; may be NULL */
    uint64_t connect_timeout_ms;        /* 0: the request's timeout */
    bool uses_proxy_variables;          /* as the curl command does; a worker's sandbox would deny the connection */
    struct outbound_endpoint endpoints[OUTBOUND_ENDPOINTS_MAX];
};

struct outbound_request {
    const char *url; /* http://, https://, ws://, wss://, or the absolute path of an IPC socket */
    char *body;      /* from malloc. NULL makes an HTTP GET request, even to a WebSocket URL */
    size_t body_len;
    uint64_t timeout_ms;
    /* These are optional, and apply to HTTP only. */
    const char *method;
    const char *content_type;                  /* default: application/json */
    const char *headers[OUTBOUND_HEADERS_MAX]; /* "Name: value" */
    const char *unix_socket;                   /* connects to this path instead of the URL's host */
    const char *ca_file;                       /* replaces the authorities of shared/curl/authorities.h */
};

struct outbound_reply {
    /* 0: the server replied, with any status. -ETIMEDOUT. -ECONNRESET: the connection was refused or broke.
     * OC_ERANGE: the reply is too large. -EIO: any other error. */
    int rc;
    int status;              /* if rc is 0. WebSocket and IPC report what HTTP would, such as 200, 413 or 429 */
    uint64_t retry_after_ms; /* from the Retry-After header, or 0 */
    char *body;              /* NUL-terminated; NULL if empty. To keep it, set this to NULL and free it later */
    size_t body_len;
    bool was_sent;        /* the server may have received the request */
    bool has_status_line; /* an HTTP status line arrived, even if the connection broke afterwards */
    bool is_untrusted;    /* the server's certificate was rejected */
    char text[384];       /* the error message */
};

/* Called once, from the loop, never from within outbound_start. May start and cancel other calls. */
typedef void (*outbound_done_fn)(void *ctx, struct outbound_reply *reply);
typedef void (*outbound_lost_fn)(void *ctx);

/* Returns NULL if out of memory or file descriptors. */
struct outbound *outbound_new(struct uv_loop_s *loop, const struct outbound_options *options);
/* Cancels all calls. The loop releases the memory in its next iteration. Accepts NULL. */
void outbound_free(struct outbound *o);

/* Takes over the body, even on failure, and copies the rest. `ret` may be NULL. Returns 0, OC_EFULL or -ENOMEM; all
 * other errors go to the callback. */
int outbound_start(struct outbound *o, const struct outbound_request *request, outbound_done_fn done, void *ctx,
                   struct outbound_call **ret);
/* Ends a call without calling its callback. */
void outbound_cancel(struct outbound_call *call);

/* Calls `lost` when a server closes an idle connection, which reveals a crash before the next request does. */
void outbound_watch(struct outbound *o, outbound_lost_fn lost, void *ctx);

#endif
