#include "healthd/checks/engine_probe.h"

#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/base/time_limits.h"

#define TIMEOUT_MS 2000
#define RETRY_MS 5000
/* The Engine API is tested again even after a success, because the execution client may restart with another JWT
 * secret. */
#define RECHECK_MS 30000

static enum engine_state classify(const struct rpc_answer *a)
{
    if (a->http_status == 401 || a->http_status == 403)
        return ENGINE_UNAUTHORIZED;
    if (rpc_read_error(a) == CLIENT_ERROR_NO_METHOD)
        return ENGINE_WRONG_API;
    return a->rc == NODE_OK || a->rc == NODE_REFUSED ? ENGINE_OK : ENGINE_UNREACHABLE;
}

static void on_answer(void *ctx, const struct rpc_answer *a)
{
    struct engine_probe *p = ctx;
    const enum engine_state before = p->state;
    p->call = NULL;
    p->state = classify(a);
    p->next_ns = clock_mono_ns() + (p->state == ENGINE_OK ? RECHECK_MS : RETRY_MS) * MS_NS;
    if (p->state == before)
        return;
    if (p->state == ENGINE_OK)
        LOG_INFO("The Engine API accepts the secret");
    else if (p->state == ENGINE_UNAUTHORIZED)
        LOG_ERROR("The Engine API rejects this conductor: check --engine.jwt-secret and the clock",
                  LOG_S("reason", a->text));
    else
        LOG_WARN("Cannot use the Engine API: check --engine.rpc", LOG_S("reason", a->text));
}

uint64_t engine_probe_tick(struct engine_probe *p, uint64_t now_ns)
{
    if (*p->url == '\0')
        return UINT64_MAX;
    if (p->call == NULL && now_ns >= p->next_ns) {
        /* This method has no side effects. Unlike eth_chainId, it fails if the URL is the execution client's public RPC
         * port. */
        p->call = rpc_start(p->outbound, p->url, "engine_getPayloadBodiesByHashV1", "[[]]", TIMEOUT_MS, on_answer, p);
        p->next_ns = now_ns + RETRY_MS * MS_NS;
    }
    return p->next_ns;
}
