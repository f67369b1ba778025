/* The client for all outgoing requests, on a libuv loop. The URL selects HTTP, WebSocket or IPC. With each transport, a
 * connection carries one request at a time and is then reused. A connection is closed if its request times out or is
 * cancelled. No request therefore waits behind a large one or receives another request's late reply, and a broken
 * connection fails only one request.
 *
 * Only unfinished calls keep the loop alive, so a command-line program can wait for its calls with uv_run. */
#ifndef OC_SHARED_OUTBOUND_OUTBOUND_H
#define OC_SHARED_OUTBOUND_OUTBOUND_H

#include "shared/base/memory_budget.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The most concurrent connections per URL. Further calls wait for a connection, and that wait counts towards their
 * timeout. */
#define OUTBOUND_CONNECTIONS_MAX 32
/* The most unfinished calls per URL. The limit is per URL so that one hung server cannot make calls to other servers
 * fail. */
#define OUTBOUND_CALLS_MAX 256
#define OUTBOUND_ENDPOINTS_MAX 2
#define OUTBOUND_HEADERS_MAX 3

struct outbound;
struct outbound_call;
struct uv_loop_s;

/* Settings for all requests to one URL. A URL that uses only the defaults needs no entry. */
struct outbound_endpoint {
    const char *url;
    const uint8_t *jwt_secret; /* If not NULL, each HTTP request carries a new JWT signed with this secret. */
    const char *proxy;         /* The URL of a proxy to tunnel through, or NULL or "" for none. */
    const char *no_proxy;      /* Hosts that bypass the proxy, as in NO_PROXY. Loopback always bypasses it. */
    /* The server is a third-party RPC provider. Requests to it accept gzip and follow redirects. If it closes an idle
     * connection, that is not taken for a crash, so the callback of outbound_watch is not called. */
    bool is_provider;
};

/* The options of outbound_new. The client copies this struct but not the data that it points to, so that data must
 * outlive the client. */
struct outbound_options {
    size_t reply_max_bytes;             /* The size limit for one reply, after decompression. */
    struct memory_budget *reply_budget; /* Each reply is charged to this budget until its callback runs. May be NULL. */
    uint64_t connect_timeout_ms;        /* If 0, the request's own timeout applies to connecting. */
    /* If true, libcurl uses the proxy environment variables, as the curl command does. Workers leave this false,
     * because their sandbox would block the connection to the proxy. */
    bool uses_proxy_variables;
    struct outbound_endpoint endpoints[OUTBOUND_ENDPOINTS_MAX];
};

struct outbound_request {
    const char *url; /* An http://, https://, ws:// or wss:// URL, or the absolute path of an IPC socket. */
    char *body;      /* The body, from malloc. NULL makes an HTTP GET request, even to a WebSocket URL. */
    size_t body_len;
    uint64_t timeout_ms;
    /* The remaining fields are optional, and apply only to HTTP. */
    const char *method;
    const char *content_type;                  /* NULL means application/json. */
    const char *headers[OUTBOUND_HEADERS_MAX]; /* Additional headers, each as "Name: value" or NULL. */
    const char *unix_socket;                   /* A Unix socket to connect to instead of the URL's host. */
    const char *ca_file;                       /* A CA file to trust instead of the CAs of authorities.h. */
};

struct outbound_reply {
    /* The result is 0 if the server replied, whatever the status. It is -ETIMEDOUT after a timeout, -ECONNRESET if the
     * connection was refused or broke, OC_ERANGE if the reply is too large, and -EIO for any other error. */
    int rc;
    /* The HTTP status, valid if rc is 0. WebSocket and IPC calls report the equivalent status, such as 200, 413 or
     * 429. */
    int status;
    uint64_t retry_after_ms; /* The delay from the Retry-After header, or 0 if there is none. */
    /* The NUL-terminated body, or NULL if it is empty. To take ownership of it, the callback sets this field to
     * NULL. */
    char *body;
    size_t body_len;
    bool was_sent;        /* The server may have received the request. */
    bool has_status_line; /* An HTTP status line arrived, even if the connection broke afterwards. */
    bool is_untrusted;    /* The server's TLS certificate was rejected. */
    char text[384];       /* The error message, if the call failed. */
};

/* The completion callback of a call. It runs once, from the loop, and never from within outbound_start. It may start
 * and cancel other calls. */
typedef void (*outbound_done_fn)(void *ctx, struct outbound_reply *reply);
typedef void (*outbound_lost_fn)(void *ctx);

/* Creates a client. Returns NULL if out of memory or file descriptors. */
struct outbound *outbound_new(struct uv_loop_s *loop, const struct outbound_options *options);
/* Cancels all calls and frees the client. The memory is released in the loop's next iteration. `o` may be NULL. */
void outbound_free(struct outbound *o);

/* Starts a call. Takes ownership of the request's body even on failure, and copies the other fields. `ret`, which may
 * be NULL, receives the handle for outbound_cancel. Returns 0, OC_EFULL or -ENOMEM. All other errors are reported to
 * `done`. */
int outbound_start(struct outbound *o, const struct outbound_request *request, outbound_done_fn done, void *ctx,
                   struct outbound_call **ret);
/* Cancels a call. Its completion callback does not run. */
void outbound_cancel(struct outbound_call *call);

/* Registers `lost` to be called when a server closes an idle connection, which reveals a crashed server before the next
 * request would. It is also called if an HTTP call reuses such a connection just then, and fails. */
void outbound_watch(struct outbound *o, outbound_lost_fn lost, void *ctx);

#endif
