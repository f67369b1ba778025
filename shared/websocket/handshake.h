/* The HTTP request and answer that open a WebSocket. No input or output. */
#ifndef OC_SHARED_WEBSOCKET_HANDSHAKE_H
#define OC_SHARED_WEBSOCKET_HANDSHAKE_H

#include <stddef.h>

#define HANDSHAKE_KEY_SIZE 25
#define HANDSHAKE_ANSWER_SIZE 160
#define HANDSHAKE_HEAD_SIZE 16384 /* of what a client sends, and of what it takes */

/* ---- the server ---- */

/* NULL: the request has no such header. */
struct handshake_request {
    const char *method, *host, *origin, *connection, *upgrade, *version, *key;
};

struct handshake_refusal {
    int status;
    const char *header; /* a line to add to the answer, or "" */
    const char *text;
};

/* Returns NULL if the server may accept the request. */
const struct handshake_refusal *handshake_check_request(const struct handshake_request *request);
/* Returns the length of the answer. */
size_t handshake_write_answer(const char *key, char ret[HANDSHAKE_ANSWER_SIZE]);

/* ---- the client ---- */

/* Returns 0 or -errno. */
int handshake_make_key(char ret[HANDSHAKE_KEY_SIZE]);
/* A user and a password in the URL become basic authentication. Returns 0, or OC_ESYNTAX if the URL is malformed. */
int handshake_write_request(const char *http_url, const char *key, char ret[HANDSHAKE_HEAD_SIZE]);
/* `head`: the status line and the headers. Returns -1 if that is not HTTP. */
int handshake_find_status(const char *head);
/* Returns the start of the value within `head`, or "". */
const char *handshake_find_header(const char *head, const char *name);
/* Returns 0, or OC_EPROTO with a message in `error`. */
int handshake_check_answer(const char *head, const char *key, char *error, size_t error_size);

#endif
