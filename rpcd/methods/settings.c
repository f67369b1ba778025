/* Implements conductor_settings and conductor_reload. The supervisor owns the settings, so rpcd passes both calls to
 * it, and receives the JSON result in a memfd. */
#include "rpcd/core/channels.h"
#include "rpcd/core/rpcd.h"
#include "rpcd/methods/methods.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/jwt/jwt.h"
#include "shared/payload/hex.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_NS UINT64_C(10000000000)
#define RESULT_MAX_BYTES ((size_t)256 << 10)
#define FINGERPRINT_BYTES 4
#define FINGERPRINTS_SIZE 64

/* Writes "secret_fingerprints" as the last member of a JSON object, closes the object, and returns the length. The
 * short fingerprint of each JWT secret shows whether conductors share that secret, without revealing it. rpcd adds the
 * fingerprints to the supervisor's answer because the supervisor has no hash function. */
static size_t put_fingerprints(const struct config_rpcd *config, char ret[FINGERPRINTS_SIZE])
{
    static const char purpose[] = "op-conductor fingerprint";
    int len = snprintf(ret, FINGERPRINTS_SIZE, ",\"secret_fingerprints\":[");
    for (uint32_t i = 0; i < config->jwt_secret_count; i++) {
        uint8_t mac[JWT_MAC_BYTES];
        char text[2 * FINGERPRINT_BYTES + 1] = "";
        jwt_sign(config->jwt_secrets[i], purpose, sizeof purpose - 1, mac);
        hex_encode(mac, FINGERPRINT_BYTES, text);
        len += snprintf(ret + len, FINGERPRINTS_SIZE - (size_t)len, "%s\"%s\"", i > 0 ? "," : "", text);
    }
    return (size_t)len + (size_t)snprintf(ret + len, FINGERPRINTS_SIZE - (size_t)len, "]}");
}

static void reply_file(struct rpc_call *call, int fd)
{
    uint64_t bytes = 0;
    bool is_usable = fd_check_sealed(fd, F_SEAL_SHRINK, &bytes) == 0 && bytes > 0 && bytes <= RESULT_MAX_BYTES;
    char *json = is_usable ? malloc(bytes + FINGERPRINTS_SIZE) : NULL;
    if (json == NULL || fd_pread_all(fd, json, bytes, 0) < 0)
        rpc_reply_error(call, JSONRPC_SERVER, "cannot read the answer of the supervisor");
    else if (call->msg.method->id == METHOD_RELOAD)
        rpc_reply_json(call, json, bytes);
    else
        rpc_reply_json(call, json, bytes - 1 + put_fingerprints(&call->app->config, json + bytes - 1));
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
