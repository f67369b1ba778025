/* The supervisor's shutdown: transfers leadership, and then stops op-node, the relay, rpcd, healthd and consensus in
 * that order. */
#include "supervisor/wiring/runtime_internal.h"

#include "shared/base/log.h"

/* The limit for the leadership transfer at shutdown. It is a backstop, because each step of the transfer has its own
 * deadline. */
#define TRANSFER_LIMIT_NS UINT64_C(30000000000)

static const unsigned stage_child[] = {
    [STOP_NODE] = CHILD_NODE,       [STOP_RELAY] = CHILD_RELAY,         [STOP_RPCD] = CHILD_RPCD,
    [STOP_HEALTHD] = CHILD_HEALTHD, [STOP_CONSENSUS] = CHILD_CONSENSUS,
};

static void record(struct runtime *rt, uint64_t now_ns, enum event_kind kind, const char *why)
{
    struct event_record r = event_record_make(kind, rt->opts->server_id, why);
    r.code = rt->exit_code;
    recorder_put(rt->recorder, now_ns, &r);
}

/* Sends `text` to systemd, and asks it for the time that the current stage and the later ones can take, because
 * --node.stop-timeout may exceed the unit's TimeoutStopSec. Each stage asks again, because a reload during the transfer
 * can raise the stop timeout. */
static void ask_for_time(struct runtime *rt, uint64_t now_ns, const char *text)
{
    /* The last run of the leader-change hook may have to wait for the previous one. */
    uint64_t limit_ms = 2 * HOOK_STOP_LIMIT_NS / MS_NS;
    for (unsigned stage = rt->stage; stage < STOP_DONE; stage++) {
        if (stage == STOP_TRANSFER)
            limit_ms += TRANSFER_LIMIT_NS / MS_NS;
        else if (!child_is_down_for_good(&rt->children[stage_child[stage]]))
            limit_ms += child_stop_limit_ms(&rt->children[stage_child[stage]], now_ns);
    }
    service_manager_send_and_extend(&rt->service_manager, text, limit_ms);
}

void stop_processes_begin(struct runtime *rt, uint64_t now_ns, int exit_code, const char *why)
{
    if (rt->exit_code == 0)
        rt->exit_code = exit_code;
    if (rt->stage != STOP_NOT_BEGUN)
        return;
    rt->stage = STOP_TRANSFER;
    rt->transfer_deadline_ns = now_ns + TRANSFER_LIMIT_NS;
    if (exit_code == 0)
        LOG_INFO("op-conductor is stopping", LOG_S("reason", why));
    else
        LOG_CRIT("Application failed", LOG_S("message", why));
    record(rt, now_ns, RECORDED_STOPPING, why);
    ask_for_time(rt, now_ns, "STOPPING=1\nSTATUS=stopping");
    conductor_begin_shutdown(rt->conductor, now_ns);
}

void stop_processes_skip_wait(struct runtime *rt, uint64_t now_ns)
{
    LOG_WARN("op-conductor was asked to stop again: skipping the current wait");
    if (rt->stage == STOP_TRANSFER)
        conductor_begin_shutdown(rt->conductor, now_ns);
    else if (rt->stage > STOP_TRANSFER && rt->stage < STOP_DONE)
        child_event(&rt->children[stage_child[rt->stage]], now_ns, LIFE_EV_SKIP_WAIT);
}

void stop_processes_advance(struct runtime *rt, uint64_t now_ns)
{
    while (rt->stage != STOP_NOT_BEGUN && rt->stage != STOP_DONE) {
        if (rt->stage == STOP_TRANSFER) {
            if (!rt->is_transfer_over && now_ns < rt->transfer_deadline_ns)
                return;
        } else if (!child_is_down_for_good(&rt->children[stage_child[rt->stage]])) {
            return;
        }
        rt->stage++;
        if (rt->stage == STOP_DONE)
            return;
        ask_for_time(rt, now_ns, "STATUS=stopping");
        /* Record the end of the run before consensus stops, because consensus is the process that saves events to
         * disk. */
        if (rt->stage == STOP_CONSENSUS)
            record(rt, now_ns, RECORDED_ENDED, "");
        child_request_stop(&rt->children[stage_child[rt->stage]]);
        child_tick(&rt->children[stage_child[rt->stage]], now_ns);
    }
}

uint64_t stop_processes_deadline(const struct runtime *rt)
{
    if (rt->stage == STOP_TRANSFER)
        return rt->is_transfer_over ? 0 : rt->transfer_deadline_ns;
    return UINT64_MAX;
}
