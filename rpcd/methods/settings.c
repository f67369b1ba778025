/* conductor_settings and conductor_reload. The supervisor has the settings, and writes the result. */
#include "rpcd/channels.h"
#include "rpcd/methods/methods.h"
#include "rpcd/rpcd.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_NS UINT64_C(10000000000)
#define RESULT_MAX_BYTES ((size_t)256 << 10)

static void reply_file(struct rpc_call *call, int fd)
{
    uint64_t bytes = 0;
    bool is_usable = fd_check_sealed(fd, F_SEAL_SHRINK, &bytes) == 0 && bytes > 0 && bytes <= RESULT_MAX_BYTES;
    char *json = is_usable ? malloc(bytes) : NULL;
    if (json != NULL && fd_pread_all(fd, json, bytes, 0) == 0)
        rpc_reply_json(call, json, bytes);
    else
        rpc_reply_error(call, JSONRPC_SERVER, "cannot read the answer of the supervisor");
    free(json);
}

static void on_answer(void *ctx, int rc, const void *body, int *fd)
{
    struct rpc_call *call = ctx;
    struct msg_admin_result result;
    if (rc < 0) {
        rpc_reply_outcome(call, rc, "");
        return;
    }
    memcpy(&result, body, sizeof result);
    result.text[sizeof result.text - 1] = '\0';
    if (result.rc != 0)
        rpc_reply_outcome(call, result.rc, result.text);
    else
        reply_file(call, *fd);
}

void ask_settings(struct rpc_call *call)
{
    struct msg_ask_settings ask = {.is_reload = call->msg.method->id == METHOD_RELOAD};
    snprintf(ask.who, sizeof ask.who, "%s", call->who);
    int rc = channels_request(call->app->channels, ROLE_SUPERVISOR, MSG_ASK_SETTINGS, &ask, -1,
                              clock_mono_ns() + TIMEOUT_NS, on_answer, call);
    if (rc < 0)
        rpc_reply_outcome(call, rc, "");
}
