#include "tests/fuzz/op_node_http.h"
#include "shared/base/err.h"
#include "shared/outbound/outbound.h"

#include <errno.h>

struct outbound_call {
    struct outbound_call *next;
    outbound_done_fn done;
    void *ctx;
};

static struct outbound_call *calls; /* oldest first */

int outbound_start(struct outbound *o, const struct outbound_request *request, outbound_done_fn done, void *ctx,
                   struct outbound_call **ret)
{
    (void)o;
    if (request->body != NULL && strlen(request->body) != request->body_len)
        fail("a request of another length", strlen(request->body), request->body_len);
    free(request->body);
    struct outbound_call *call = malloc(sizeof *call), **last = &calls;
    *call = (struct outbound_call){.done = done, .ctx = ctx};
    while (*last != NULL)
        last = &(*last)->next;
    *ret = *last = call;
    return 0;
}

void outbound_cancel(struct outbound_call *call)
{
    struct outbound_call **link = &calls;
    while (*link != call)
        link = &(*link)->next;
    *link = call->next;
    free(call);
}

bool op_node_answer(struct input *in)
{
    static const int CODES[] = {-ETIMEDOUT, -ECONNRESET, OC_ERANGE, -EIO};
    static const int STATUSES[] = {206, 503, 429, 100};
    if (calls == NULL)
        return false;
    const uint8_t how = take_byte(in);
    struct input part = take_part(in, UINT16_MAX);
    size_t len = (size_t)(part.end - part.at);
    char *body = malloc(len + 1);
    if (len > 0)
        memcpy(body, part.at, len);
    body[len] = '\0';
    struct outbound_reply reply = {.status = 200, .body = len > 0 ? body : NULL, .body_len = len};
    if (how >= 0xf0) {
        reply = (struct outbound_reply){.rc = CODES[how % 4]};
        snprintf(reply.text, sizeof reply.text, "%s", body);
    } else if (how >= 0xe0) {
        reply.status = STATUSES[how % 4];
    }
    const struct outbound_call call = *calls;
    outbound_cancel(calls);
    call.done(call.ctx, &reply);
    free(body);
    return true;
}
