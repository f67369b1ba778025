#include "healthd/checks/schedule_watch.h"

#include "shared/base/clock.h"
#include "shared/base/time_limits.h"

#include <stdio.h>
#include <string.h>

#define TIMEOUT_MS 5000

static void on_version(void *ctx, const struct rpc_answer *a);

static void ask(struct schedule_watch *w, const char *method, rpc_done_fn done)
{
    const char *url = w->uses_peer_check_url ? w->config->el_p2p_rpc : w->config->execution_rpc;
    w->call = rpc_start(w->outbound, url, method, "[]", TIMEOUT_MS, done, w);
}

static void begin(struct schedule_watch *w)
{
    memset(&w->partial, 0, sizeof w->partial);
    ask(w, "web3_clientVersion", on_version);
}

static void finish(struct schedule_watch *w)
{
    const struct config_healthd *c = w->config;
    const bool has_other_url = c->el_p2p_rpc[0] != '\0' && strcmp(c->el_p2p_rpc, c->execution_rpc) != 0;
    const bool is_told = execution_schedule_is_told(&w->partial);
    if (!is_told && has_other_url && !w->uses_peer_check_url) {
        w->uses_peer_check_url = true;
        begin(w);
        return;
    }
    if (!w->has_told_version)
        w->version[0] = '\0';
    if (is_told) {
        w->schedule = w->partial;
        w->misses = 0;
        return;
    }
    w->uses_peer_check_url = false;
    if (!execution_schedule_is_told(&w->schedule)) {
        w->schedule.kind = w->partial.kind; /* That alone shows which forks op-geth lacks. */
        w->retry_ns = clock_mono_ns() + SCHEDULE_RETRY_MS * MS_NS;
        if (!w->has_told_version)
            w->next_ns = w->retry_ns;
    }
}

/* Returns false if the client is down or overloaded. The poll then ends. */
static bool end_call(struct schedule_watch *w, const struct rpc_answer *a)
{
    w->call = NULL;
    return rpc_is_final(a);
}

static void on_list(void *ctx, const struct rpc_answer *a)
{
    struct schedule_watch *w = ctx;
    if (!end_call(w, a))
        return;
    execution_schedule_read_list(&w->partial, a->result);
    finish(w);
}

static void on_times(void *ctx, const struct rpc_answer *a)
{
    struct schedule_watch *w = ctx;
    if (!end_call(w, a))
        return;
    execution_schedule_read_times(&w->partial, a->result);
    if (execution_schedule_is_told(&w->partial))
        finish(w);
    else
        ask(w, "debug_chainConfig", on_list);
}

static void note_version(struct schedule_watch *w, const char *told)
{
    char version[sizeof w->version] = "";
    if (told == NULL || w->has_told_version)
        return;
    snprintf(version, sizeof version, "%s", told);
    client_version_sanitize(version, sizeof version);
    if (strcmp(version, w->version) != 0)
        w->retry_ns = 0;
    memcpy(w->version, version, sizeof version);
    w->has_told_version = true;
}

static void on_version(void *ctx, const struct rpc_answer *a)
{
    struct schedule_watch *w = ctx;
    if (!end_call(w, a))
        return;
    note_version(w, a->rc == NODE_OK ? cJSON_GetStringValue(a->result) : NULL);
    if (clock_mono_ns() < w->retry_ns) {
        if (!w->has_told_version)
            w->next_ns = w->retry_ns;
        return;
    }
    if (a->rc == NODE_OK)
        w->partial.kind = execution_kind_detect(cJSON_GetStringValue(a->result));
    else if (execution_schedule_is_told(&w->schedule))
        w->partial.kind = w->schedule.kind;
    if (w->partial.kind == EXECUTION_GETH)
        ask(w, "debug_chainConfig", on_list);
    else
        ask(w, "eth_config", on_times);
}

void schedule_watch_note_check(struct schedule_watch *w, bool has_head, uint64_t now_ns)
{
    if (!has_head) {
        schedule_watch_hurry(w);
    } else if (w->call == NULL && now_ns >= w->next_ns) {
        w->next_ns = now_ns + SCHEDULE_POLL_MS * MS_NS;
        if (w->misses++ >= SCHEDULE_MISSES_MAX && execution_schedule_is_told(&w->schedule))
            memset(&w->schedule, 0, sizeof w->schedule);
        w->has_told_version = false;
        begin(w);
    }
}

void schedule_watch_hurry(struct schedule_watch *w)
{
    w->next_ns = w->retry_ns = 0;
}

void schedule_watch_cancel(struct schedule_watch *w)
{
    rpc_cancel(w->call);
    w->call = NULL;
}
