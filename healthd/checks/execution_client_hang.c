#include "healthd/checks/execution_client_hang.h"

#include "shared/base/clock.h"
#include "shared/base/time_limits.h"

/* A silence counts from the last answer, so it can be overestimated by this much. */
#define INTERVAL_NS (250 * MS_NS)
#define TIMEOUT_MS 30000

static void on_answer(void *ctx, const struct rpc_answer *a)
{
    struct el_watch *w = ctx;
    w->call = NULL;
    if (a->rc != NODE_TIMEOUT)
        w->since_ns = clock_mono_ns();
    if (a->http_status != 0)
        w->answer_ns = w->since_ns;
}

uint64_t el_watch_tick(struct el_watch *w, enum el_watch_mode mode, uint64_t now_ns)
{
    if (mode == EL_WATCH_OFF) {
        rpc_cancel(w->call);
        *w = (struct el_watch){.outbound = w->outbound, .config = w->config};
        return UINT64_MAX;
    }
    if (w->since_ns == 0)
        w->since_ns = now_ns;
    if (w->call == NULL && now_ns >= w->asked_ns + INTERVAL_NS) {
        w->asked_ns = now_ns;
        const char *method = mode == EL_WATCH_BLOCK ? "eth_getBlockByNumber" : "eth_blockNumber";
        const char *params = mode == EL_WATCH_BLOCK ? "[\"latest\",false]" : "[]";
        w->call = rpc_start(w->outbound, w->config->execution_rpc, method, params, TIMEOUT_MS, on_answer, w);
    }
    return w->call == NULL ? w->asked_ns + INTERVAL_NS : UINT64_MAX;
}

uint64_t el_watch_silent_since_ns(const struct el_watch *w, uint64_t now_ns)
{
    return now_ns > w->since_ns + 2 * INTERVAL_NS ? w->since_ns : 0;
}
