/* Declarations that are private to shared/outbound. outbound.c queues calls and enforces their deadlines. http.c
 * performs HTTP calls, and pool.c performs WebSocket and IPC calls. Both connect through curl_transfer.c, which sets
 * libcurl's options, and curl_loop.c, which runs libcurl on the event loop. */
#ifndef OC_SHARED_OUTBOUND_OUTBOUND_INTERNAL_H
#define OC_SHARED_OUTBOUND_OUTBOUND_INTERNAL_H

#include "shared/outbound/reply.h"

#include <curl/curl.h>
#include <uv.h>

struct outbound {
    struct outbound_options options;
    uv_loop_t *loop;
    struct outbound_call *calls; /* The unfinished calls, oldest first. */
    struct pooled_stream *pool;  /* The WebSocket and IPC connections, newest first. */
    struct polled_socket *sockets;
    /* The requests that have just begun or ended a connection attempt. libcurl 7.88 may leave such a request asleep, so
     * wake_transfers makes libcurl process it again. */
    struct curl_transfer *to_wake;
    bool is_driving; /* True during a call of curl_multi_socket_action. */
    CURLM *multi;
    uv_timer_t curl_timer, deadline_timer;
    uv_idle_t dispatcher;
    unsigned closing_count;
    outbound_lost_fn lost;
    void *lost_ctx;
    bool has_loss; /* `lost` is due to be called. */
};

/* One libcurl easy handle, which performs an HTTP request or provides the connection for a WebSocket. */
struct curl_transfer {
    struct curl_transfer *next_to_wake;
    struct outbound *client;
    CURL *easy;
    void (*done)(void *ctx, CURLcode code);
    void *ctx;
    bool has_address; /* The host name has been resolved. */
    int socket_errno; /* The errno of a failed socket() call, which libcurl does not report, or 0. */
    char error[CURL_ERROR_SIZE];
};

enum outbound_call_state { OUTBOUND_WAITING, OUTBOUND_RUNNING, OUTBOUND_DONE };

struct outbound_call {
    struct outbound_call *next;
    struct outbound *client;
    enum outbound_call_state state;
    unsigned ahead_count; /* The number of older unfinished calls to the same URL. */
    char *body;
    size_t body_len;
    uint64_t timeout_ms, deadline_ms;
    struct outbound_reply reply;
    size_t reply_share; /* The bytes charged to options.reply_budget for this call's reply. */
    outbound_done_fn done;
    void *ctx;
    /* This field is used only for WebSocket and IPC calls. */
    struct pooled_stream *stream;
    /* The next four fields are used only for HTTP calls. */
    struct curl_transfer transfer;
    struct curl_slist *headers;
    struct reply_buffer received;
    bool has_reused_connection;
    char url[];
};

/* ---- outbound.c ---- */

/* Returns the settings for a URL, or the default settings if the URL has no entry. Never returns NULL. */
const struct outbound_endpoint *outbound_find_endpoint(const struct outbound *o, const char *url);
/* Sets the call's state. The next loop iteration then delivers the reply if the call is done, or starts the call if it
 * is waiting. */
void outbound_set_state(struct outbound_call *call, enum outbound_call_state state);
/* Has the `lost` callback called later, because it may start or cancel calls, which libcurl forbids in its callbacks.
 */
void outbound_note_loss(struct outbound *o);

/* ---- curl_loop.c ---- */

void curl_loop_attach(struct outbound *o);
void curl_loop_track_sockets(struct curl_transfer *t);
/* Starts watching the connection of a request that has just succeeded. If libcurl keeps the connection for reuse, it is
 * polled whenever it is idle. If `reports_loss` is true and the server closes the idle connection, the callback of
 * outbound_watch is called. */
void curl_loop_watch_pooled(const struct curl_transfer *t, bool reports_loss);

/* ---- curl_transfer.c ---- */

/* These functions create, start and free a libcurl handle. Set t->client, t->done and t->ctx before curl_transfer_open.
 * curl_transfer_open and curl_transfer_start return 0 or -ENOMEM. Call curl_transfer_close even after a failure. */
int curl_transfer_open(struct curl_transfer *t, const char *url, const char *ca_file, uint64_t timeout_ms);
int curl_transfer_start(struct curl_transfer *t);
void curl_transfer_close(struct curl_transfer *t);
void curl_transfer_explain(const struct curl_transfer *t, CURLcode code, struct outbound_reply *ret);

/* ---- http.c ---- */

/* Sets up the libcurl handle of an HTTP call, without starting it. Returns 0 or -ENOMEM. */
int http_call_prepare(struct outbound_call *call, const struct outbound_request *request);
void http_call_release(struct outbound_call *call);

/* ---- pool.c ---- */

/* Starts a WebSocket or IPC call on an idle connection, or on a new one. Returns 0 or -ENOMEM. */
int pool_start(struct outbound_call *call);
/* Closes a pooled connection, and detaches its call if it has one. `p` may be NULL. */
void pool_drop(struct pooled_stream *p);

#endif
