/* One connection of the pool. It calls nobody back: the pool looks at `state` and `has_reply` after each function. */
#ifndef OC_SHARED_SOCKET_RPC_LINK_H
#define OC_SHARED_SOCKET_RPC_LINK_H

#include "shared/socket_rpc/json_stream.h"
#include "shared/socket_rpc/pool.h"
#include "shared/websocket/frames.h"
#include "shared/websocket/handshake.h"

#include <curl/curl.h>

/* What all links of a pool share. */
struct link_context {
    int epoll_fd; /* the events carry the descriptor */
    CURLM *multi; /* connects to WebSocket servers */
    size_t reply_max_bytes;
};

/* A link goes through these in order. IPC skips the first two. */
enum link_state { LINK_DIALING, LINK_GREETING, LINK_OPEN, LINK_ENDED };

struct link {
    enum link_state state;
    int fd;            /* -1 while libcurl dials */
    bool has_reply;    /* then the pool takes `reply`. A link that has ended always has one */
    bool is_answering; /* a part of an answer to this request has come */
    struct socket_reply reply;

    /* The pool's: */
    struct link *next;
    struct socket_call *call; /* NULL: idle */
    uint64_t idle_since_ms;   /* 0: this is its first call */

    /* Private: */
    const struct link_context *context;
    uint32_t polled_events;
    const char *request; /* NULL: none, or it has moved to `out` */
    size_t request_len;
    bool awaits_answer;
    uint8_t *out;
    size_t out_len, out_sent_bytes;
    char *in; /* the answer to the handshake, or a message on IPC */
    size_t in_len, in_size;
    struct json_stream stream;
    CURL *easy; /* NULL: IPC, which needs nothing below but the URL */
    struct frames *frames;
    char key[HANDSHAKE_KEY_SIZE];
    bool owes_pong;
    uint8_t ping[FRAMES_CONTROL_MAX_BYTES];
    size_t ping_len;
    char curl_error[CURL_ERROR_SIZE];
    char url[];
};

/* Begins to connect. CURLINFO_PRIVATE of its transfer is the link. Returns NULL if out of memory. */
struct link *link_open(const struct link_context *context, const char *url);
void link_free(struct link *l);

/* Call it when libcurl has finished the transfer. */
void link_finish_dial(struct link *l, CURLcode code);

/* Sends a request as soon as it can. Borrows it until there is a reply. */
void link_ask(struct link *l, const char *request, size_t len);

/* Call it when `fd` has an event. */
void link_advance(struct link *l);

#endif
