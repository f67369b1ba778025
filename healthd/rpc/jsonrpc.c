#include "healthd/rpc/jsonrpc.h"

#include "shared/base/err.h"
#include "shared/base/known_secrets.h"
#include "shared/base/redact.h"
#include "shared/base/url.h"
#include "shared/json/json_scan.h"
#include "shared/payload/hex.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MESSAGE_SIZE 4096
/* The limit on JSON values in one response, which bounds memory: cJSON needs about 100 bytes for a value that takes 2
 * bytes of text. The largest real response, a block with its transaction hashes, has fewer than half this many
 * values. */
#define VALUES_MAX 131072

struct rpc_call {
    struct outbound_call *request;
    rpc_done_fn done;
    void *ctx;
    char url[];
};

static bool has_too_many_values(const struct outbound_reply *reply)
{
    return reply->body_len > VALUES_MAX && json_count_values(reply->body, reply->body_len, VALUES_MAX + 1) > VALUES_MAX;
}

cJSON *rpc_parse_body(const struct outbound_reply *reply)
{
    return has_too_many_values(reply) ? NULL : cJSON_ParseWithLength(reply->body, reply->body_len);
}

static void read_object(const cJSON *root, struct rpc_answer *ret)
{
    const cJSON *error = cJSON_GetObjectItemCaseSensitive(root, "error");
    const cJSON *result = cJSON_GetObjectItemCaseSensitive(root, "result");
    if (cJSON_IsObject(error)) {
        const cJSON *code = cJSON_GetObjectItemCaseSensitive(error, "code");
        const cJSON *message = cJSON_GetObjectItemCaseSensitive(error, "message");
        ret->rc = NODE_REFUSED;
        ret->code = cJSON_IsNumber(code) ? code->valueint : 0;
        ret->text = cJSON_IsString(message) ? message->valuestring : "an error without a message";
    } else if (result != NULL) {
        ret->rc = NODE_OK;
        ret->result = result;
    } else {
        ret->text = "the answer has neither a result nor a JSON-RPC error object";
    }
}

static void on_reply(void *ctx, struct outbound_reply *reply)
{
    struct rpc_call *call = ctx;
    struct rpc_answer answer = {.rc = NODE_UNREACHABLE,
                                .http_status = reply->rc == 0 ? reply->status : 0,
                                .retry_after_ms = reply->retry_after_ms,
                                .text = ""};
    char status[MESSAGE_SIZE], message[MESSAGE_SIZE];
    cJSON *root = rpc_parse_body(reply);
    if (reply->rc != 0) {
        answer.rc = reply->rc == -ETIMEDOUT ? NODE_TIMEOUT : NODE_UNREACHABLE;
        answer.is_gone = reply->rc == -ECONNRESET;
        answer.is_silent = answer.is_gone || reply->rc == -EIO;
        answer.text = reply->text;
    } else if (reply->status < 200 || reply->status > 299) {
        /* An L1 provider explains a quota error in the body of an HTTP error, so keep the JSON-RPC code and message.
         * answer.rc stays NODE_UNREACHABLE, because the call did not reach the L1 node behind the provider. */
        struct rpc_answer body = {.rc = NODE_UNREACHABLE};
        read_object(root, &body);
        const bool has_error = body.rc == NODE_REFUSED;
        snprintf(status, sizeof status, "HTTP status %d%s%s", reply->status, has_error ? ": " : "",
                 has_error ? body.text : "");
        answer.code = body.code;
        answer.text = status;
    } else if (cJSON_IsObject(root)) {
        read_object(root, &answer);
    } else if (has_too_many_values(reply)) {
        snprintf(status, sizeof status, "the answer has more than %d JSON values", VALUES_MAX);
        answer.text = status;
    } else {
        answer.text = "the answer is not a JSON-RPC object";
    }
    /* Redact error messages, because they appear in the status and the events. op-node's errors quote the URLs of L1
     * and of the conductor, and a proxy's errors may quote an API key from the URL of this call. */
    if (answer.rc != NODE_OK) {
        struct known_secrets secrets = {.count = 0};
        if (!url_is_ipc(call->url))
            known_secrets_find_in_url(&secrets, call->url);
        known_secrets_redact(&secrets, message, redact_text(answer.text, strlen(answer.text), message, sizeof message));
        answer.text = message;
    }
    call->done(call->ctx, &answer);
    cJSON_Delete(root);
    free(call);
}

struct rpc_call *rpc_start(struct outbound *h, const char *url, const char *method, const char *params,
                           uint64_t timeout_ms, rpc_done_fn done, void *ctx)
{
    static const char format[] = "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"%s\",\"params\":%s}";
    size_t size = sizeof format + strlen(method) + strlen(params);
    struct rpc_call *call = calloc(1, sizeof *call + strlen(url) + 1);
    char *body = malloc(size);
    if (call == NULL || body == NULL) {
        free(call);
        free(body);
        return NULL;
    }
    int len = snprintf(body, size, format, method, params);
    memcpy(call->url, url, strlen(url) + 1);
    call->done = done;
    call->ctx = ctx;
    const struct outbound_request request = {
        .url = url, .body = body, .body_len = (size_t)len, .timeout_ms = timeout_ms};
    if (outbound_start(h, &request, on_reply, call, &call->request) < 0) {
        free(call);
        return NULL;
    }
    return call;
}

void rpc_cancel(struct rpc_call *call)
{
    if (call == NULL)
        return;
    outbound_cancel(call->request);
    free(call);
}

bool rpc_is_final(const struct rpc_answer *a)
{
    return a->http_status != 0 && a->http_status != 408 && a->http_status != 429 && a->http_status < 500;
}

enum client_error rpc_read_error(const struct rpc_answer *a)
{
    return a->rc == NODE_REFUSED ? client_read_error(a->code, a->text) : CLIENT_ERROR_UNRECOGNIZED;
}

bool rpc_read_block(const struct rpc_answer *a, struct block_id *ret)
{
    struct block_id block;
    if (a->rc != NODE_OK ||
        rpc_get_quantity(cJSON_GetObjectItemCaseSensitive(a->result, "number"), &block.number) != 0 ||
        rpc_get_hash(cJSON_GetObjectItemCaseSensitive(a->result, "hash"), block.hash) != 0)
        return false;
    *ret = block;
    return true;
}

int rpc_get_quantity(const cJSON *item, uint64_t *ret)
{
    if (!cJSON_IsString(item) || strncmp(item->valuestring, "0x", 2) != 0)
        return OC_ESYNTAX;
    const char *digits = item->valuestring + 2;
    size_t len = strlen(digits);
    if (len == 0 || len > 16 || strspn(digits, "0123456789abcdefABCDEF") != len)
        return OC_ESYNTAX;
    *ret = strtoull(digits, NULL, 16);
    return 0;
}

int rpc_get_hash(const cJSON *item, uint8_t ret[HASH_SIZE])
{
    if (!cJSON_IsString(item) || strncmp(item->valuestring, "0x", 2) != 0 ||
        strlen(item->valuestring) != 2 + (size_t)2 * HASH_SIZE)
        return OC_ESYNTAX;
    return hex_decode(item->valuestring + 2, (size_t)2 * HASH_SIZE, ret);
}
