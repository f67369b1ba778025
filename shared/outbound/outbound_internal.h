/* outbound.c queues calls and enforces their deadlines. http.c or pool.c carries them out. Both connect through
 * transfer.c, which sets libcurl's options, and curl_loop.c, which runs libcurl on the loop. */
#ifndef OC_SHARED_OUTBOUND_OUTBOUND_INTERNAL_H
#define OC_SHARED_OUTBOUND_OUTBOUND_INTERNAL_H

#include "shared/outbound/reply.h"

#include <curl/curl.h>
#include <uv.h>

struct outbound {
    struct outbound_options options;
    uv_loop_t *loop;
    struct outbound_call *calls; /* oldest first */
    struct pooled_stream *pool;  /* newest first */
    struct polled_socket *sockets;
    struct curl_transfer *to_wake; /* see wake_transfers */
    bool is_driving;               /* inside curl_multi_socket_action */
    CURLM *multi;
    uv_timer_t curl_timer, deadline_timer;
    uv_idle_t dispatcher;
    unsigned closing_count;
    outbound_lost_fn lost;
    void *lost_ctx;
};

/* An HTTP request, or the connection beneath a WebSocket. */
struct curl_transfer {
    struct curl_transfer *next_to_wake;
    struct outbound *client;
    CURL *easy;
    void (*done)(void *ctx, CURLcode code);
    void *ctx;
    bool has_address; /* the name has been resolved */
    int socket_errno; /* why socket() failed, which libcurl does not report */
    char error[CURL_ERROR_SIZE];
};

enum outbound_call_state { OUTBOUND_WAITING, OUTBOUND_RUNNING, OUTBOUND_DONE };

struct outbound_call {
    struct outbound_call *next;
    struct outbound *client;
    enum outbound_call_state state;
    unsigned ahead_count; /* older calls to the same URL */
    char *body;
    size_t body_len;
    uint64_t timeout_ms, deadline_ms;
    struct outbound_reply reply;
    size_t reply_share; /* of options.reply_budget */
    outbound_done_fn done;
    void *ctx;
    /* WebSocket and IPC: */
    struct pooled_stream *stream;
    /* HTTP: */
    struct curl_transfer curl_transfer;
    struct curl_slist *headers;
    struct reply_buffer received;
    char url[];
};

/* ---- outbound.c ---- */

/* Never returns NULL: a URL without an entry gets the defaults. */
const struct outbound_endpoint *outbound_find_endpoint(const struct outbound *o, const char *url);
/* The next loop iteration delivers the reply of a call that is done, and starts one that is waiting. */
void outbound_set_state(struct outbound_call *call, enum outbound_call_state state);

/* ---- curl_loop.c ---- */

void curl_loop_attach(struct outbound *o);
void curl_loop_track_sockets(struct curl_transfer *t);
/* After a successful request: if libcurl keeps the connection, watches it whenever it is idle. See outbound_watch. */
void curl_loop_watch_pooled(const struct curl_transfer *t, bool reports_loss);

/* ---- transfer.c ---- */

/* Set `client`, `done` and `ctx` first. Both return 0 or -ENOMEM; call curl_transfer_close in either case. */
int curl_transfer_open(struct curl_transfer *t, const char *url, const char *ca_file, uint64_t timeout_ms);
int curl_transfer_start(struct curl_transfer *t);
void curl_transfer_close(struct curl_transfer *t);
void curl_transfer_explain(const struct curl_transfer *t, CURLcode code, struct outbound_reply *ret);

/* ---- http.c ---- */

/* Returns 0 or -ENOMEM. */
int http_call_prepare(struct outbound_call *call, const struct outbound_request *request);
void http_call_release(struct outbound_call *call);

/* ---- pool.c ---- */

/* Returns 0 or -ENOMEM. */
int pool_start(struct outbound_call *call);
/* Accepts NULL. */
void pool_drop(struct pooled_stream *p);

#endif
