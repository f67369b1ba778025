#include "rpcd/http/rpc_tls.h"

#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/tls/expiry.h"
#include "shared/tls/skipped_pem.h"
#include "shared/tls/web_context.h"

#include <netinet/in.h>
#include <openssl/ssl.h>
#include <string.h>

#define CHECK_PERIOD_MS (TLS_DAY_S * UINT64_C(1000))
#define LOG_PERIOD_MS 10000
#define CHAIN_MAX 8
#define CHAIN_MAX_BYTES 16384

static struct {
    SSL_CTX *context; /* NULL if the RPC port has no TLS. */
    struct tls_validity valid;
    uv_timer_t check;
    uint64_t next_plain_log_ms, next_failure_log_ms;
} port;

static int64_t now_s(void)
{
    return (int64_t)(clock_wall_ms() / 1000);
}

static SSL_CTX *load(const struct config_tls *tls, struct tls_validity *ret_valid, char error[TLS_ERROR_SIZE])
{
    if ((uint64_t)tls->cert_bytes + tls->key_bytes > sizeof tls->pem) {
        (void)tls_fail(error, "the files of --rpc.tls.cert and --rpc.tls.key are too large");
        return NULL;
    }
    const struct tls_own_files files = {.flags = "--rpc.tls",
                                        .cert = tls->pem,
                                        .cert_bytes = tls->cert_bytes,
                                        .key = tls->pem + tls->cert_bytes,
                                        .key_bytes = tls->key_bytes,
                                        .chain_max = CHAIN_MAX,
                                        .chain_max_bytes = CHAIN_MAX_BYTES};
    (void)pem_warn_of_skipped_block("--rpc.tls.cert", files.cert, files.cert_bytes);
    (void)pem_warn_of_skipped_block("--rpc.tls.key", files.key, files.key_bytes);
    return tls_web_context_new(&files, ret_valid, error);
}

static void on_check(uv_timer_t *timer)
{
    (void)timer;
    if (port.context == NULL)
        return;
    const char *problem = tls_validity_check(&port.valid, now_s());
    const int64_t days = (port.valid.expire_s - now_s()) / TLS_DAY_S;
    /* rpcd keeps running with an invalid certificate, because a local op-node can still commit without TLS. */
    if (problem != NULL)
        LOG_ERROR("Clients refuse the certificate of the RPC port", LOG_S("reason", problem));
    else if (tls_needs_renewal(port.valid.expire_s, port.valid.renewal_s, now_s()))
        LOG_WARN("The certificate of the RPC port expires soon: renew it", LOG_I("days", days));
}

static void serve(struct rpcd *app)
{
    http_server_set_tls(app->rpc_server, port.context);
    app->status.rpc_certificate_expires_s = (uint64_t)port.valid.expire_s;
    app->status.rpc_certificate_renewal_s = (uint64_t)port.valid.renewal_s;
    if (port.context != NULL)
        uv_timer_start(&port.check, on_check, 0, CHECK_PERIOD_MS);
}

int rpc_tls_load_initial(const struct rpcd *app)
{
    char error[TLS_ERROR_SIZE];
    if (app->config.tls.cert_bytes == 0)
        return 0;
    port.context = load(&app->config.tls, &port.valid, error);
    if (port.context != NULL)
        return 0;
    LOG_CRIT("Cannot use TLS on the RPC port", LOG_S("reason", error));
    return -1;
}

void rpc_tls_start(struct rpcd *app)
{
    uv_timer_init(&app->loop, &port.check);
    serve(app);
}

static bool is_same_certificate(const struct config_tls *a, const struct config_tls *b)
{
    return a->cert_bytes == b->cert_bytes && a->key_bytes == b->key_bytes &&
           memcmp(a->pem, b->pem, (size_t)a->cert_bytes + a->key_bytes) == 0;
}

static int replace_certificate(struct rpcd *app, const struct config_tls *tls, char error[TLS_ERROR_SIZE])
{
    struct tls_validity valid;
    if (tls->cert_bytes == 0) /* A reload must not open the port to plaintext clients. */
        return tls_fail(error, "TLS on the RPC port can be turned off only by a restart");
    SSL_CTX *context = load(tls, &valid, error);
    if (context == NULL)
        return -1;
    const char *problem = tls_validity_check(&valid, now_s());
    if (problem != NULL) {
        SSL_CTX_free(context);
        return tls_fail(error, "--rpc.tls.cert: %s", problem);
    }
    SSL_CTX_free(port.context);
    port.context = context;
    port.valid = valid;
    serve(app);
    LOG_INFO("Using the new certificate for the RPC port");
    return 0;
}

int rpc_tls_change(struct rpcd *app, const struct config_tls *tls, char error[TLS_ERROR_SIZE])
{
    /* An unchanged certificate is not validated again, so that its expiry does not block a reload of other settings. */
    if (!is_same_certificate(&app->config.tls, tls) && replace_certificate(app, tls, error) < 0)
        return -1;
    app->config.tls = *tls;
    return 0;
}

/* Returns whether a log line may be written now, which is true once per LOG_PERIOD_MS. This limits lines that any
 * remote client can trigger. */
static bool may_log(uint64_t *next_ms)
{
    const uint64_t now_ms = clock_mono_ms();
    if (now_ms < *next_ms)
        return false;
    *next_ms = now_ms + LOG_PERIOD_MS;
    return true;
}

/* Returns whether the request is a load balancer's probe. Probes are allowed without TLS, because they carry no token
 * and reveal no secret, and many load balancers cannot send them over TLS. */
static bool is_probe(const struct http_request *req)
{
    static const char *const paths[] = {"/healthz", "/healthz/", "/leader", "/ready"};
    const char *method = http_request_method(req);
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++)
        if (strcmp(http_request_path(req), paths[i]) == 0)
            return strcmp(method, "GET") == 0 || strcmp(method, "HEAD") == 0;
    return false;
}

const char *rpc_tls_check_plaintext(void *ctx, const struct http_request *req)
{
    const struct rpcd *app = ctx;
    const bool is_allowed = app->config.tls.allow_plain != 0;
    char from[INET6_ADDRSTRLEN];
    if (is_probe(req))
        return NULL;
    if (may_log(&port.next_plain_log_ms)) {
        http_request_peer(req, from, sizeof from);
        LOG_WARN(is_allowed ? "A client on another machine does not use TLS yet" : "Refused a client without TLS",
                 LOG_S("from", from));
    }
    return is_allowed ? NULL : "this port needs TLS for clients on other machines: use https://";
}

void rpc_tls_log_failure(void *ctx, const char *peer, const char *reason)
{
    (void)ctx;
    if (may_log(&port.next_failure_log_ms))
        LOG_WARN("TLS handshake with a client failed", LOG_S("from", peer), LOG_S("reason", reason));
}
