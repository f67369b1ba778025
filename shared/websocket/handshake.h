/* Builds and validates the HTTP request and response that open a WebSocket. This module does no I/O. */
#ifndef OC_SHARED_WEBSOCKET_HANDSHAKE_H
#define OC_SHARED_WEBSOCKET_HANDSHAKE_H

#include <stddef.h>

#define HANDSHAKE_KEY_SIZE 25
#define HANDSHAKE_ANSWER_SIZE 160
#define HANDSHAKE_HEAD_SIZE 16384 /* The client's size limit for both the handshake request and the response. */

/* ---- server side ---- */

/* The method and headers of a handshake request. A field is NULL if the request lacks that header. */
struct handshake_request {
    const char *method, *host, *origin, *connection, *upgrade, *version, *key;
};

struct handshake_refusal {
    int status;
    const char *header; /* A header line to add to the response, or "". */
    const char *text;
};

/* Returns NULL if the request is an acceptable WebSocket handshake, and otherwise the error response to send. */
const struct handshake_refusal *handshake_check_request(const struct handshake_request *request);
/* Writes the "101 Switching Protocols" response for the client's Sec-WebSocket-Key, and returns its length. */
size_t handshake_write_answer(const char *key, char ret[HANDSHAKE_ANSWER_SIZE]);

/* ---- client side ---- */

/* Generates a random Sec-WebSocket-Key. Returns 0 or -errno. */
int handshake_make_key(char ret[HANDSHAKE_KEY_SIZE]);
/* Writes the handshake request. A user name and password in the URL are sent with HTTP basic authentication. Returns 0,
 * or OC_ESYNTAX if the URL is malformed. */
int handshake_write_request(const char *http_url, const char *key, char ret[HANDSHAKE_HEAD_SIZE]);
/* Returns the status code in `head`, which holds a response's status line and headers, or -1 if `head` is not HTTP. */
int handshake_find_status(const char *head);
/* Returns a pointer to the named header's value within `head`, or "" if the header is absent. The value ends at the
 * next CR. */
const char *handshake_find_header(const char *head, const char *name);
/* Validates the server's handshake response. Returns 0, or OC_EPROTO with a message in `error`. */
int handshake_check_answer(const char *head, const char *key, char *error, size_t error_size);

#endif
