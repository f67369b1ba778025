#include "healthd/checks/health_rules.h"
#include "shared/base/min_max.h"

#include "shared/base/time_limits.h"
#include "shared/proto/go_health_labels.h"

#include <stdarg.h>
#include <stdio.h>

/* Records a failed rule. The text starts with the Go op-conductor's error message, because existing alerts match on
 * it. */
__attribute__((format(printf, 3, 4))) static void fail(struct check_result *v, enum health_reason reason,
                                                       const char *format, ...)
{
    va_list args;
    v->failing |= HEALTH_BIT(reason);
    if (v->reason != HEALTH_OK)
        return;
    int used = snprintf(v->text, sizeof v->text, "%s: ", health_reason_text(reason));
    v->reason = reason;
    va_start(args, format);
    vsnprintf(v->text + used, sizeof v->text - (size_t)used, format, args);
    va_end(args);
}

/* Returns a block's age in seconds, or 0 if this machine's clock is wrong or the timestamp is in the future. */
static uint64_t age_s(const struct check_facts *f, uint64_t timestamp)
{
    return !f->wall_distrusted && f->wall_s > timestamp ? f->wall_s - timestamp : 0;
}

/* Records `reason` as a failed rule if a head's age, given in `seconds`, exceeds limit_ms. `which` is "unsafe" or
 * "safe". `timestamp` is 0 while op-node has no such head, which happens after op-node's start and briefly during a
 * reset. */
static void check_age(struct check_result *v, enum health_reason reason, const char *which, uint64_t timestamp,
                      uint64_t seconds, uint64_t limit_ms)
{
    if (seconds <= limit_ms / 1000)
        return;
    if (timestamp == 0)
        fail(v, reason, "op-node has no %s head yet", which);
    else
        fail(v, reason, "the %s head is %llu s old, more than %llu s", which, (unsigned long long)seconds,
             (unsigned long long)limit_ms / 1000);
}

/* Returns for how long the unsafe head should have changed, and has not. A chain is often deployed hours ahead of its
 * genesis time, and no block is due until then. Any other head from the future is the result of a wrong clock. */
static uint64_t standstill_s(const struct check_facts *f)
{
    if (!f->is_at_genesis)
        return f->head_unchanged_s;
    return min_u64(f->head_unchanged_s, saturating_sub(f->wall_s, f->unsafe_timestamp));
}

/* The unsafe head is stale if its timestamp is too old, or if it has not changed for too long. The second test works
 * even if this machine's clock is wrong. */
static void check_unsafe_head(const struct config_healthd *config, const struct check_facts *f, struct check_result *v)
{
    const uint64_t lag = age_s(f, f->unsafe_timestamp), still_s = standstill_s(f);
    const uint64_t limit_ms = limit_unsafe_age_ms(config->unsafe_interval_ms, f->block_ms);
    if (f->unsafe_timestamp > f->wall_s + 1 && still_s > limit_ms / 1000) {
        fail(v, HEALTH_UNSAFE_LAG,
             "the unsafe head has not moved for %llu s, and is %llu s ahead of this machine's clock",
             (unsigned long long)still_s, (unsigned long long)(f->unsafe_timestamp - f->wall_s));
        return;
    }
    check_age(v, HEALTH_UNSAFE_LAG, "unsafe", f->unsafe_timestamp, max_u64(lag, still_s), limit_ms);
}

static bool tolerate_partial(const struct config_healthd *config, uint64_t wall_s, struct boost_tolerance *t)
{
    uint64_t interval_s = config->boost_tolerance_interval_ms / 1000;
    if (interval_s == 0)
        return false;
    if (t->bucket != wall_s / interval_s) {
        t->bucket = wall_s / interval_s;
        t->count = 0;
    }
    if (t->count >= config->boost_tolerance_limit)
        return false;
    t->count++;
    return true;
}

static enum health_reason check_boost(const struct config_healthd *config, const struct check_facts *f,
                                      struct boost_tolerance *t)
{
    switch (f->boost) {
    case BOOST_HEALTHY:
        return HEALTH_OK;
    case BOOST_PARTIAL:
        return tolerate_partial(config, f->wall_s, t) ? HEALTH_OK : HEALTH_BOOST_PARTIAL;
    case BOOST_UNHEALTHY:
        return HEALTH_BOOST_UNHEALTHY;
    default:
        return HEALTH_BOOST_UNREACHABLE;
    }
}

static void check_peers(const struct config_healthd *config, const struct check_facts *f, struct check_result *v)
{
    /* A replica may need no peers. Its op-node can then run without P2P, in which case the call fails. */
    if (!f->peers.ok && config->min_peer_count > 0)
        fail(v, HEALTH_NODE_UNREACHABLE, "opp2p_peerStats: %s", f->peers.text);
    else if (f->peer_count < config->min_peer_count)
        fail(v, HEALTH_PEERS, "%llu peers are connected, fewer than %llu", (unsigned long long)f->peer_count,
             (unsigned long long)config->min_peer_count);
    if (config->el_p2p_enabled && !f->el_peers.ok)
        fail(v, HEALTH_EL_PEERS_ERROR, "execution client's peers: %s", f->el_peers.text);
    else if (config->el_p2p_enabled && f->el_peer_count < config->el_p2p_min_peer_count)
        fail(v, HEALTH_EL_PEERS, "the execution client has %llu peers, fewer than %llu",
             (unsigned long long)f->el_peer_count, (unsigned long long)config->el_p2p_min_peer_count);
}

static void check_builder(const struct config_healthd *config, const struct check_facts *f,
                          struct boost_tolerance *tolerance, struct check_result *v)
{
    /* Only a configured number of "partially healthy" responses from rollup-boost is tolerated per interval. A stale
     * unsafe head causes such responses too. Count those in a throwaway copy, so that a stall does not use up the
     * tolerance. */
    struct boost_tolerance copy = *tolerance;
    enum health_reason reason =
        check_boost(config, f, (v->failing & HEALTH_BIT(HEALTH_UNSAFE_LAG)) != 0 ? &copy : tolerance);
    if (reason == HEALTH_OK)
        return;
    v->failing |= HEALTH_BIT(reason);
    if (v->reason != HEALTH_OK)
        return;
    v->reason = reason;
    snprintf(v->text, sizeof v->text, "%s", health_reason_text(reason));
}

void check_evaluate(const struct config_healthd *config, const struct check_facts *f, struct boost_tolerance *tolerance,
                    struct check_result *v)
{
    *v = (struct check_result){.reason = HEALTH_OK};
    if (!f->sync.ok && f->hang_ms >= LIMIT_CLIENT_MS) {
        fail(v, HEALTH_NODE_UNREACHABLE, "op-node hangs: it has answered no call for %llu s",
             (unsigned long long)f->hang_ms / 1000);
        v->failing |= HEALTH_BIT(HEALTH_NODE_HANGS);
        return;
    }
    if (!f->sync.ok) {
        fail(v, HEALTH_NODE_UNREACHABLE, "optimism_syncStatus: %s", f->sync.text);
        return;
    }
    if (config->supervisor_rpc[0] != '\0' && !f->supervisor.ok)
        fail(v, HEALTH_SUPERVISOR_UNREACHABLE, "supervisor_syncStatus: %s", f->supervisor.text);
    if (f->el_gone) {
        fail(v, HEALTH_EL_GONE, "%s", f->el_text);
    } else if (f->el_lost) {
        fail(v, HEALTH_EL_LOST, "the execution client has lost blocks that op-node has");
    }
    if (f->is_wedged)
        fail(v, HEALTH_WEDGED,
             "op-node is stuck on a block and does not respond to admin_stopSequencer. It builds nothing until it is "
             "restarted");
    check_unsafe_head(config, f, v);
    if (config->safe_enabled)
        check_age(v, HEALTH_SAFE_LAG, "safe", f->safe_timestamp, age_s(f, f->safe_timestamp), config->safe_interval_ms);
    check_peers(config, f, v);
    if (config->boost_enabled || config->boost_next_enabled)
        check_builder(config, f, tolerance, v);
}
