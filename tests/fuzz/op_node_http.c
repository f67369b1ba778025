#include "tests/fuzz/op_node_http.h"
#include "healthd/http.h"
#include "shared/base/err.h"

#include <errno.h>

struct http_call {
    struct http_call *next;
    http_done_fn done;
    void *ctx;
};

static struct http_call *calls; /* oldest first */

struct http_call *http_start(struct outbound *h, const char *url, char *body, size_t body_len, uint64_t timeout_ms,
                             http_done_fn done, void *ctx)
{
    (void)h;
    (void)url;
    (void)timeout_ms;
    if (body != NULL && strlen(body) != body_len)
        fail("a request of another length", strlen(body), body_len);
    free(body);
    struct http_call *call = malloc(sizeof *call), **last = &calls;
    *call = (struct http_call){.done = done, .ctx = ctx};
    while (*last != NULL)
        last = &(*last)->next;
    *last = call;
    return call;
}

void http_cancel(struct http_call *c)
{
    struct http_call **link = &calls;
    while (*link != c)
        link = &(*link)->next;
    *link = c->next;
    free(c);
}

bool op_node_answer(struct input *in)
{
    static const int CODES[] = {-ETIMEDOUT, -ECONNRESET, OC_ERANGE, -EIO};
    static const long STATUSES[] = {206, 503, 404, 100};
    if (calls == NULL)
        return false;
    const uint8_t how = take_byte(in);
    struct input part = take_part(in, UINT16_MAX);
    size_t len = (size_t)(part.end - part.at);
    char *body = malloc(len + 1);
    if (len > 0)
        memcpy(body, part.at, len);
    body[len] = '\0';
    struct http_reply reply = {.http_status = 200, .body = body, .body_len = len, .text = ""};
    if (how >= 0xf0)
        reply = (struct http_reply){.rc = CODES[how % 4], .text = body};
    else if (how >= 0xe0)
        reply.http_status = STATUSES[how % 4];
    const struct http_call call = *calls;
    http_cancel(calls);
    call.done(call.ctx, &reply);
    free(body);
    return true;
}
