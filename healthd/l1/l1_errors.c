#include "healthd/l1/l1_errors.h"

#include "shared/base/known_secrets.h"
#include "shared/base/log.h"
#include "shared/base/url.h"

#include <stdio.h>

enum { PAYMENT_REQUIRED = 402, TOO_MANY_REQUESTS = 429, LIMIT_EXCEEDED = -32005 };

/* Over HTTP, the status reveals a quota error. Over WebSocket there is no status, but Alchemy uses the JSON-RPC code
 * 429, and Infura -32005 or 402. The quota codes of other providers, such as QuickNode's -32007 and -32012, have
 * different meanings on other servers, so those errors are recognized by their message. */
int64_t l1_error_quota_code(const struct rpc_answer *a)
{
    static const char *const PHRASES[] = {"rate limit", "rate exceeded", "request limit",  "too many requests",
                                          "quota",      "credits",       "capacity limit", "compute units"};
    bool is_quota = a->http_status == TOO_MANY_REQUESTS || a->http_status == PAYMENT_REQUIRED ||
                    a->code == TOO_MANY_REQUESTS || a->code == PAYMENT_REQUIRED || a->code == LIMIT_EXCEEDED;
    for (size_t i = 0; i < sizeof PHRASES / sizeof PHRASES[0] && a->code != 0; i++)
        if (strcasestr(a->text, PHRASES[i]) != NULL)
            is_quota = true;
    if (!is_quota)
        return 0;
    return a->code != 0 ? a->code : a->http_status;
}

/* A provider's error message may repeat the API key from the URL, so it is never logged. libcurl's message may name the
 * host, which can contain a key too, so the host is redacted. */
void l1_error_log(const struct rpc_answer *a, const char *url, uint64_t backoff_ms)
{
    const struct url_server server = url_find_server(url);
    const bool is_providers_text = a->rc == NODE_REFUSED || a->code != 0;
    struct known_secrets host = {.count = 0};
    char text[256];
    if (a->http_status >= 300)
        snprintf(text, sizeof text, "HTTP status %ld", a->http_status);
    else if (a->rc == NODE_OK)
        snprintf(text, sizeof text, "%s", "the result is malformed");
    else
        snprintf(text, sizeof text, "%s", is_providers_text ? "a JSON-RPC error" : a->text);
    if (!url_server_is_address(&server))
        known_secrets_add(&host, server.host, strlen(server.host));
    known_secrets_redact(&host, text, strlen(text));
    LOG_WARN(l1_error_quota_code(a) != 0 ? "Request to --l1.rpc failed: the provider's rate limit or quota is exceeded"
                                         : "Request to --l1.rpc failed",
             LOG_S("err", text), LOG_I("code", a->code), LOG_U("backoff_ms", backoff_ms));
}
