#include "supervisor/conductor/health_log.h"

#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "shared/proto/go_health_labels.h"

#include <stdio.h>
#include <string.h>

/* During a halt, an op-node may be this far behind the consensus head without a fault, because the halt can begin
 * before the last committed blocks have reached every op-node. */
#define HALT_LAG_MAX_BLOCKS 2

/* Returns whether op-node's unsafe head is expected to be stale now, either because the chain is halted or because it
 * is catching up after a halt. The chain counts as catching up for as long as the head's age keeps falling. */
static enum halt_effect track_halt(struct health_log *state, const struct facts *f)
{
    const uint64_t now_s = f->wall_ms / 1000, age_s = saturating_sub(now_s, f->node.health.unsafe_timestamp);
    const bool is_halted = facts_is_halted(f);
    if (!is_halted && (op_node_is_healthy(&f->node) || f->now_ns >= state->catch_up_until_ns)) {
        state->catch_up_until_ns = 0;
        return HALT_EFFECT_NONE;
    }
    if (is_halted || age_s < state->lowest_age_s) {
        state->lowest_age_s = age_s;
        state->catch_up_until_ns = f->now_ns + (f->last_check_interval_ms + facts_unsafe_age_ms(f)) * MS_NS;
    }
    return is_halted ? HALT_EFFECT_STALE : HALT_EFFECT_CATCHING_UP;
}

/* Returns the HEALTH_BIT()s of the health checks that are expected to fail during a halt, or while the chain catches up
 * after one. */
static uint32_t find_expected(const struct health_log *state, const struct facts *f, enum halt_effect effect)
{
    const struct op_node *n = &f->node;
    /* rollup-boost derives its health from the age of the head, so it reports itself unhealthy during any halt. */
    uint32_t expected = HEALTH_BIT(HEALTH_BOOST_PARTIAL) | HEALTH_BIT(HEALTH_BOOST_UNHEALTHY);
    if (effect == HALT_EFFECT_NONE)
        return 0;
    if (effect == HALT_EFFECT_CATCHING_UP) {
        /* A stale safe head that already counted as a fault in the previous check remains a fault while the chain
         * catches up. */
        const uint32_t safe = HEALTH_BIT(HEALTH_SAFE_LAG) & ~state->faults;
        return expected | HEALTH_BIT(HEALTH_UNSAFE_LAG) | safe;
    }
    if (f->lag_blocks <= HALT_LAG_MAX_BLOCKS)
        expected |= HEALTH_BIT(HEALTH_UNSAFE_LAG);
    /* A halt explains a stale safe head only if all blocks are safe. Otherwise op-batcher or derivation is behind. */
    if (n->health.safe_head.number >= n->health.unsafe_head.number)
        expected |= HEALTH_BIT(HEALTH_SAFE_LAG);
    return expected;
}

/* Logs one failed check. The first three messages must stay as they are, because alerts written for the Go op-conductor
 * match them. */
static void log_check(enum health_reason reason, const char *text)
{
    const struct log_attr role = LOG_S("role", "healthd"), why = LOG_S("reason", text);
    if (reason == HEALTH_UNSAFE_LAG)
        LOG_ERROR("unsafe head is falling behind the unsafe interval", role, why);
    else if (reason == HEALTH_SAFE_LAG)
        LOG_ERROR("safe head is falling behind the safe interval", role, why);
    else if (reason == HEALTH_PEERS)
        LOG_ERROR("peer count is below minimum", role, why);
    else
        LOG_ERROR("health check failed", role, LOG_S("err", health_reason_text(reason)), why);
}

/* Writes a description of the failed check `reason` to `ret`. A health report has a text only for the first check that
 * failed. If that failure is expected because of a halt, the other failed checks are logged instead, with these
 * descriptions. */
static void describe_later_check(enum health_reason reason, char *ret, size_t size)
{
    static const char *const details[HEALTH_REASON_COUNT] = {
        [HEALTH_NODE_UNREACHABLE] = ": opp2p_peerStats failed",
        [HEALTH_SAFE_LAG] = ": the safe head is older than --healthcheck.safe-interval",
        [HEALTH_PEERS] = ": op-node has fewer peers than --healthcheck.min-peer-count",
        [HEALTH_EL_PEERS] = ": the execution client has too few peers",
    };
    snprintf(ret, size, "%s%s", health_reason_text(reason), details[reason] != NULL ? details[reason] : "");
}

static void log_faults(const struct facts *f, uint32_t faults)
{
    const struct msg_health *h = &f->node.health;
    char text[TEXT_SIZE];
    memcpy(text, h->text, sizeof text);
    if ((faults & HEALTH_BIT(h->reason)) != 0) {
        log_check((enum health_reason)h->reason, text);
        faults = 0;
    }
    for (enum health_reason reason = HEALTH_UNKNOWN; reason < HEALTH_REASON_COUNT; reason++) {
        if ((faults & HEALTH_BIT(reason)) == 0)
            continue;
        describe_later_check(reason, text, sizeof text);
        log_check(reason, text);
    }
    LOG_ERROR("Sequencer is unhealthy", LOG_S("server", f->opts->server_id), LOG_S("err", text));
}

/* Failed checks that no halt explains are logged every time, as in the Go op-conductor, because alerts count these
 * lines. Without a quorum they would bury the line that names the cause, so they are then repeated only rarely, until
 * other checks fail. */
static bool should_log_faults(struct health_log *state, bool is_quorum_lost, uint64_t now_ns)
{
    if (is_quorum_lost && state->faults != 0)
        return log_repeat_should_log(&state->without_quorum, state->faults, now_ns);
    state->without_quorum = (struct log_repeat){0};
    return state->faults != 0;
}

void health_log_check(struct health_log *state, const struct facts *f, bool is_quorum_lost)
{
    const enum halt_effect effect = track_halt(state, f);
    const uint32_t faults = f->node.failing & ~find_expected(state, f, effect);
    const bool is_expected = !op_node_is_healthy(&f->node) && faults == 0;
    state->faults = faults;
    if (should_log_faults(state, is_quorum_lost, f->now_ns))
        log_faults(f, faults);
    if (is_expected && effect != state->logged_effect)
        LOG_INFO(effect == HALT_EFFECT_STALE
                     ? "The head is stale because the chain is halted; all other health checks pass"
                     : "The head is stale while the chain catches up after a halt",
                 LOG_U("unsafe", f->node.health.unsafe_head.number));
    state->logged_effect = is_expected ? effect : HALT_EFFECT_NONE;
}
