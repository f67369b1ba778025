/* An HTTP client on a libuv loop, which also takes JSON-RPC calls to WebSocket and IPC endpoints. It cannot be freed
 * before its loop ends. healthd has its own client (healthd/http.h) because it has no libuv loop. */
#ifndef OC_SHARED_HTTP_CLIENT_H
#define OC_SHARED_HTTP_CLIENT_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct http_client;

struct http_client_result {
    int rc;           /* 0: the server answered, with any status. OC_EDEADLINE. OC_ERANGE: the answer is too large.
                         OC_ECLOSED: all other errors */
    int status;       /* the HTTP status, if rc is 0 */
    const char *text; /* the error message; "" if rc is 0 */
    char *body;       /* the answer, NUL-terminated, or NULL. To keep it, set this to NULL and free() it later */
    size_t body_len;
};

/* Called exactly once per request, from the loop, never from within http_client_post. */
typedef void (*http_client_fn)(void *ctx, struct http_client_result *result);

/* Returns NULL if out of memory. */
struct http_client *http_client_new(uv_loop_t *loop, uint64_t max_response_bytes);

/* Sends a POST request. Copies the body. Returns 0, OC_EFULL or -ENOMEM. Other errors go to the callback. */
int http_client_post(struct http_client *c, const char *url, const char *content_type, const void *body, size_t len,
                     uint32_t timeout_ms, http_client_fn fn, void *ctx);

#endif
