#include "rpcd/conductorctl/cluster/rolling_plan.h"

#include "rpcd/conductorctl/canary.h"
#include "rpcd/status_reader/status_words.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

__attribute__((format(printf, 3, 4))) static enum rolling_result
explain(enum rolling_result result, char why[PREFLIGHT_WHY_SIZE], const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    vsnprintf(why, PREFLIGHT_WHY_SIZE, fmt, args);
    va_end(args);
    return result;
}

/* ---- one member ---- */

uint64_t rolling_incarnation(const struct conductor_status *own)
{
    return own->op_node != NULL ? own->op_node->incarnation : 0;
}

/* Returns whether an operator has paused, drained or stopped the member. These readiness reasons mask the health of its
 * op-node, which must therefore be checked separately. */
static bool is_disabled_by_operator(const struct conductor_status *own)
{
    return own->readiness == READY_PAUSED || own->readiness == READY_DRAINED || own->readiness == READY_STOPPED;
}

static enum rolling_result check_health(const struct conductor_status *own, char why[PREFLIGHT_WHY_SIZE])
{
    const char *text = own->health_text, *colon = text[0] != '\0' ? ": " : "";
    if (own->readiness == READY_OK || own->readiness == READY_HELD_DOWN)
        return ROLLING_GOOD;
    if (!is_disabled_by_operator(own))
        return explain(ROLLING_NOT_YET, why, "not ready: %s%s%s", words_describe_node(own), colon, text);
    /* A stale unsafe head is tolerated here, because every head is stale while the chain is halted or stalled. */
    if (own->health != HEALTH_OK && own->health != HEALTH_UNSAFE_LAG)
        return explain(ROLLING_NOT_YET, why, "not healthy: %s", words_describe_health(own));
    if (own->el_syncing == NODE_YES)
        return explain(ROLLING_NOT_YET, why, "its execution client is syncing");
    if (own->health == HEALTH_UNSAFE_LAG && own->node_head.number + ROLLING_LAG_MAX_BLOCKS < own->consensus_head.number)
        return explain(ROLLING_NOT_YET, why, "its op-node is behind");
    return ROLLING_GOOD;
}

static bool is_witness(const struct conductor_status *own)
{
    if (own->readiness == READY_WITNESS)
        return true;
    /* A paused witness reports "paused" instead of "witness" as its readiness reason, so it is recognized by having no
     * op-node. */
    const bool has_client = own->op_node != NULL || own->node_head.is_known || own->client.kind != CLIENT_AUTO;
    return is_disabled_by_operator(own) && !has_client;
}

void rolling_classify(struct rolling_member *m, const struct conductor_status *own)
{
    const struct status_process *op_node = own->op_node;

    m->state = ROLLING_SKIPPED;
    m->incarnation = rolling_incarnation(own);
    m->uptime_ms = op_node != NULL ? op_node->uptime_ms : 0;
    if (is_witness(own)) {
        m->state = ROLLING_UNMANAGED;
        snprintf(m->why, sizeof m->why, "a witness has no op-node");
    } else if (op_node != NULL && op_node->state != LIFE_RUNNING) {
        snprintf(m->why, sizeof m->why, "its op-node does not run (%.32s)", op_node->state_name);
    } else if (check_health(own, m->why) == ROLLING_GOOD) {
        m->state = op_node != NULL ? ROLLING_PENDING : ROLLING_UNMANAGED;
        snprintf(m->why, sizeof m->why, "%s", op_node != NULL ? "" : "its op-node is not managed: restart it yourself");
    }
    m->is_ready = own->readiness == READY_OK || (own->readiness == READY_HELD_DOWN && m->state == ROLLING_PENDING);
}

enum rolling_result rolling_check_restarted(const struct conductor_status *own, uint64_t incarnation,
                                            char ret_why[PREFLIGHT_WHY_SIZE])
{
    const struct status_process *op_node = own->op_node;
    const uint64_t now = rolling_incarnation(own), head = own->consensus_head.number;
    if (!own->has_answered)
        return explain(ROLLING_NOT_YET, ret_why, "its conductor does not answer");
    if (op_node != NULL && op_node->state == LIFE_FAILED)
        return explain(ROLLING_BAD, ret_why, "its op-node cannot be started");
    if (now > incarnation + ROLLING_EXITS_MAX)
        return explain(ROLLING_BAD, ret_why, "its op-node keeps exiting");
    if (now == incarnation || op_node == NULL || op_node->state != LIFE_RUNNING)
        return explain(ROLLING_NOT_YET, ret_why, "its new op-node does not run yet");
    if (check_health(own, ret_why) != ROLLING_GOOD)
        return ROLLING_NOT_YET;
    if (!own->node_head.is_known || own->node_head.number + ROLLING_LAG_MAX_BLOCKS < head)
        return explain(ROLLING_NOT_YET, ret_why, "its op-node is not at the head yet");
    if (own->rereads_l1)
        return explain(ROLLING_NOT_YET, ret_why, "its op-node is still reading L1 again");
    return ROLLING_GOOD;
}

bool rolling_has_exited(const struct rolling_member *m, const struct conductor_status *own)
{
    if ((m->state != ROLLING_PENDING && m->state != ROLLING_DONE) || own->op_node == NULL)
        return false;
    return own->op_node->state != LIFE_RUNNING || rolling_incarnation(own) != m->incarnation;
}

/* ---- the next step ---- */

/* A follower in hold-down is no failover target, so its restart costs nothing, and ends the hold-down. */
static bool is_held_down_follower(const struct conductor_status *status, const char *name)
{
    const struct member_status *m = member_find(status, name);
    return m->is_current && !m->is_leader && m->readiness == READY_HELD_DOWN;
}

/* Returns whether the member is a follower that does not sequence, and is in hold-down, has no vote, or was disabled by
 * an operator. It is no failover target, and its conductor keeps running, so restarting its op-node costs nothing. */
static bool is_unneeded_follower(const struct conductor_status *status, const char *name)
{
    const struct member_status *m = member_find(status, name);
    if (!m->is_current || m->is_leader || m->is_sequencing)
        return false;
    return m->readiness == READY_HELD_DOWN || preflight_is_disabled(m, m->readiness);
}

/* Returns a number that orders the restarts, highest first. The current leader goes last, and the member that led when
 * the command began goes just before it. An op-node that is known to build blocks is thus not restarted until a
 * restarted op-node has built some. A follower in hold-down goes first, because the others may have to wait for it to
 * become ready. */
static unsigned restart_priority(const struct rolling_plan *plan, const char *name,
                                 const struct conductor_status *status)
{
    if (strcmp(name, status->leader_id) == 0)
        return 1;
    if (strcmp(name, plan->first_leader) == 0)
        return 2;
    return is_held_down_follower(status, name) ? 4 : 3;
}

/* Returns the index of the member to restart next, and adds the number of pending members to *ret_count. */
static unsigned find_pending(const struct rolling_plan *plan, const struct conductor_status *status,
                             unsigned *ret_count)
{
    unsigned best = plan->count, best_rank = 0;
    for (unsigned i = 0; i < plan->count; i++) {
        const unsigned rank = restart_priority(plan, plan->members[i].name, status);
        if (plan->members[i].state != ROLLING_PENDING)
            continue;
        ++*ret_count;
        if (rank > best_rank) {
            best = i;
            best_rank = rank;
        }
    }
    return best;
}

/* Returns whether `a` is a better transfer target than `b`. A member whose op-node has been restarted is preferred,
 * because the transfer is meant to test the new op-node version. Otherwise the higher --raft.priority wins. */
static bool is_better_target(const struct rolling_member *a, const struct rolling_member *b,
                             const struct conductor_status *status)
{
    if ((a->state == ROLLING_DONE) != (b->state == ROLLING_DONE))
        return a->state == ROLLING_DONE;
    return (uint32_t)member_find(status, a->name)->priority > (uint32_t)member_find(status, b->name)->priority;
}

/* Returns the index of the best transfer target, or plan->count if there is none. The candidates are the ready voters
 * that are not waiting for their restart. */
static unsigned find_target(const struct rolling_plan *plan, const struct conductor_status *status)
{
    unsigned best = plan->count;
    for (unsigned i = 0; i < plan->count; i++) {
        const struct rolling_member *m = &plan->members[i];
        if (m->state == ROLLING_PENDING || !member_is_ready(member_find(status, m->name)))
            continue;
        if (best == plan->count || is_better_target(m, &plan->members[best], status))
            best = i;
    }
    return best;
}

/* Returns the leader's index if it must still prove that a restarted op-node builds blocks. It must if its op-node has
 * been restarted and no member has given that proof yet. Otherwise returns plan->count. */
static unsigned find_unverified(const struct rolling_plan *plan, const char *leader)
{
    if (plan->verified != NULL)
        return plan->count;
    for (unsigned i = 0; i < plan->count; i++)
        if (strcmp(plan->members[i].name, leader) == 0 && plan->members[i].state == ROLLING_DONE)
            return i;
    return plan->count;
}

/* Returns whether the chain is halted by pausing and no sequencer runs. No voter is ready in that state, and none has
 * to be, because a restart cannot interrupt anything. */
static bool is_halted_by_pausing(const struct conductor_status *status)
{
    return status->halt.kind == HALT_PAUSED && conductor_status_find_sequencer(status) == NULL;
}

bool rolling_can_finish(const struct rolling_plan *plan, const struct conductor_status *status,
                        char ret_why[PREFLIGHT_WHY_SIZE])
{
    const struct rolling_member *last = NULL;
    unsigned ready = 0;
    for (const struct rolling_member *m = plan->members; m < plan->members + plan->count; m++) {
        if (!m->is_ready || !member_find(status, m->name)->is_voter)
            continue;
        last = m;
        ready++;
    }
    const bool one_keeps_running = last != NULL && last->state != ROLLING_PENDING;
    if (is_halted_by_pausing(status) || ready > 1 || one_keeps_running)
        return true;
    if (last == NULL)
        snprintf(ret_why, PREFLIGHT_WHY_SIZE,
                 "no voter is ready to sequence (see conductorctl status). %s restart each "
                 "op-node with conductorctl node restart --node NAME",
                 status->halt.kind != HALT_NONE ? "A halt is in force, so" : "Resume or undrain two, or");
    else
        snprintf(
            ret_why, PREFLIGHT_WHY_SIZE,
            "no voter but %.128s is ready to sequence. If the chain may stall meanwhile, restart each op-node with "
            "conductorctl node restart --node NAME",
            last->name);
    return false;
}

struct rolling_step rolling_find_unfinished_grace(const struct rolling_plan *plan,
                                                  const struct conductor_status *status, uint64_t grace_ms)
{
    struct rolling_step step = {.action = ROLLING_FINISH, .member = plan->count};
    uint64_t oldest_ms = 0;
    unsigned never_restarted = 0;
    for (unsigned i = 0; i < plan->count; i++) {
        const struct rolling_member *m = &plan->members[i];
        const struct member_status *seen = member_find(status, m->name);
        if (m->state != ROLLING_PENDING)
            continue;
        if (m->incarnation == 1)
            never_restarted++;
        if (seen->is_leader) {
            step.member = i;
        } else if (member_is_ready(seen) && !seen->has_published_nothing && m->uptime_ms > oldest_ms) {
            oldest_ms = m->uptime_ms;
            step.not_restarted = i;
        }
    }
    if (step.member == plan->count || !status->is_leader || status->halt.kind != HALT_NONE)
        return step;
    const struct rolling_member *leader = &plan->members[step.member];
    /* A grace period begins only when all op-nodes but one have been restarted. */
    const bool is_new = never_restarted <= 1 && leader->incarnation > 1 && leader->uptime_ms < oldest_ms;
    const bool has_led_briefly = status->self->clock_ms < status->last_takeover_wall_ms + grace_ms;
    if (is_new && (has_led_briefly || status->self->gossip == GOSSIP_MISSING))
        step.action = ROLLING_VERIFY;
    return step;
}

struct rolling_step rolling_choose(const struct rolling_plan *plan, const struct conductor_status *status)
{
    const char *leader = status->leader_id;
    unsigned pending = 0;
    const unsigned next = find_pending(plan, status, &pending);
    struct rolling_step step = {.action = ROLLING_WAIT, .member = next, .not_restarted = next};
    if (pending == 0) {
        step.action = ROLLING_FINISH;
        return step;
    }
    const char *name = plan->members[next].name;
    const unsigned target = find_target(plan, status), unverified = find_unverified(plan, leader);
    const bool is_leader = strcmp(name, leader) == 0;
    const bool lacks_transfer_target = is_leader && target == plan->count;
    if (!status->is_leader) {
        snprintf(step.why, sizeof step.why, "%s",
                 status->has_answered ? "no leader is reachable" : "the conductor at --rpc does not answer");
        return step;
    }
    /* The new version may lose op-node's unsafe blocks, and any voter must then be able to replay them. */
    step.awaits_payloads = words_describe_awaited(status, step.why);
    if (step.awaits_payloads)
        return step;
    if (is_halted_by_pausing(status)) {
        step.action = ROLLING_RESTART;
        return step;
    }
    const bool can_be_spared = preflight_has_other_ready(status, name) || is_unneeded_follower(status, name);
    if (!can_be_spared || lacks_transfer_target) {
        snprintf(step.why, sizeof step.why, "no other voter is ready to sequence while %.128s restarts", name);
    } else if (is_leader) {
        step.action = ROLLING_TRANSFER;
        step.member = target;
    } else if (pending == 1 && unverified < plan->count) {
        step.action = ROLLING_VERIFY;
        step.member = unverified;
    } else {
        step.action = ROLLING_RESTART;
    }
    return step;
}

/* ---- the grace period ---- */

/* A rolling restart leaves one member's op-node for last. Checks that this op-node accepts the new leader's blocks,
 * because a faulty new op-node version could build invalid blocks that only op-nodes of the same version accept. */
static enum rolling_result check_not_restarted(const struct rolling_grace *p, const struct conductor_status *status,
                                               uint64_t now_ms, char why[PREFLIGHT_WHY_SIZE])
{
    const struct member_status *member = member_find(status, p->not_restarted);
    if (member->readiness == READY_REJECTS_BLOCK)
        return explain(ROLLING_BAD, why, "%s, whose op-node was not restarted, refuses a block", p->not_restarted);
    const uint64_t head = member->unsafe_head.number;
    if (head >= p->last_block || !member->exists)
        return ROLLING_GOOD;
    if (now_ms < p->grace_ms + p->stall_ms)
        return ROLLING_NOT_YET;
    return explain(ROLLING_BAD, why, "%s, whose op-node was not restarted, %s", p->not_restarted,
                   member->is_reachable ? "does not follow it" : "is unreachable and cannot confirm its blocks");
}

/* Returns whether the new leader has committed another block. During a halt, being healthy counts as progress. */
static bool has_progressed(const struct rolling_grace *p, const struct conductor_status *status,
                           char why[PREFLIGHT_WHY_SIZE])
{
    if (status->halt.kind != HALT_NONE)
        return check_health(status, why) == ROLLING_GOOD;
    return status->consensus_head.number > p->head;
}

enum rolling_result rolling_check_grace(struct rolling_grace *p, const struct conductor_status *status, uint64_t now_ms,
                                        char ret_why[PREFLIGHT_WHY_SIZE])
{
    const char *leader = status->leader_id;
    const bool is_seen = strcmp(leader, p->leader->name) == 0 && status->is_leader;
    if (is_seen && p->term == 0) {
        p->term = status->term;
        p->first_head = p->head = status->consensus_head.number;
    }
    if (leader[0] != '\0' && strcmp(leader, p->leader->name) != 0 && status->is_leader)
        return explain(ROLLING_BAD, ret_why, "it has lost leadership to %s%s", leader,
                       p->awaits_gossip ? " before another member received its blocks by gossip" : "");
    if (is_seen && status->term != p->term)
        return explain(ROLLING_BAD, ret_why, "it had lost leadership meanwhile");
    if (is_seen && rolling_has_exited(p->leader, status))
        return explain(ROLLING_BAD, ret_why, "its op-node has exited");
    const bool is_halted = status->halt.kind != HALT_NONE;
    const bool makes_progress = is_seen && has_progressed(p, status, ret_why);
    const bool is_last_block_fixed = p->last_block != 0 && now_ms >= p->grace_ms;
    if (makes_progress) {
        if (status->consensus_head.number > p->head && !is_last_block_fixed)
            p->last_block = status->consensus_head.number;
        p->head = status->consensus_head.number;
        p->progress_ms = now_ms;
    }
    /* This applies during a halt too, because the leader may have built invalid blocks before the halt. */
    const enum rolling_result follower = is_seen ? check_not_restarted(p, status, now_ms, ret_why) : ROLLING_GOOD;
    if (follower == ROLLING_BAD)
        return ROLLING_BAD;
    if (is_seen && canary_has_published(status, p->first_head))
        p->awaits_gossip = false;
    if (p->awaits_gossip && (status->leader->gossip == GOSSIP_MISSING || now_ms >= p->grace_ms + p->stall_ms))
        return explain(ROLLING_BAD, ret_why, "no other member has received its blocks by gossip");
    if (follower == ROLLING_GOOD && makes_progress && !p->awaits_gossip && now_ms >= p->grace_ms)
        return ROLLING_GOOD;
    if (now_ms - p->progress_ms >= p->stall_ms)
        return explain(ROLLING_BAD, ret_why, "it has %s for %" PRIu64 " s",
                       is_halted ? "not been ready" : "committed no block", (now_ms - p->progress_ms) / 1000);
    return ROLLING_NOT_YET;
}
