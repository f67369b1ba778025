/* Implements rolling_plan.h. */
#include "rpcd/ctl/cluster/rolling_plan.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

__attribute__((format(printf, 3, 4))) static enum rolling_verdict tell(enum rolling_verdict verdict,
                                                                       char why[JUDGE_WHY_SIZE], const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    vsnprintf(why, JUDGE_WHY_SIZE, fmt, args);
    va_end(args);
    return verdict;
}

static bool is(const cJSON *object, const char *key, const char *text)
{
    return strcmp(field_text(object, key), text) == 0;
}

static uint64_t read_head(const cJSON *status, const char *key)
{
    return field_number(field_get(status, key), "number");
}

/* ---- one member ---- */

uint64_t rolling_incarnation(const cJSON *own)
{
    return field_number(member_find_op_node(own), "incarnation");
}

/* These are an operator's choice, and hide how op-node is. */
static bool is_set_aside(const cJSON *own)
{
    return is(own, "ready_reason", "paused") || is(own, "ready_reason", "drained") ||
           is(own, "ready_reason", "stopped");
}

static enum rolling_verdict judge_soundness(const cJSON *own, char why[JUDGE_WHY_SIZE])
{
    const char *text = field_text(own, "health_text"), *colon = text[0] != '\0' ? ": " : "";
    if (is(own, "ready_reason", "ready") || is(own, "ready_reason", "held_down"))
        return ROLLING_GOOD;
    if (!is_set_aside(own))
        return tell(ROLLING_NOT_YET, why, "not ready: %s%s%s", field_text(own, "ready_reason"), colon, text);
    /* While the chain stands still, every head is old. */
    if (!is(own, "health_reason", "ok") && !is(own, "health_reason", "unsafe_lag"))
        return tell(ROLLING_NOT_YET, why, "not healthy: %s%s%s", field_text(own, "health_reason"), colon, text);
    if (field_is(own, "el_syncing"))
        return tell(ROLLING_NOT_YET, why, "its execution client is syncing");
    if (is(own, "health_reason", "unsafe_lag") &&
        read_head(own, "node_head") + ROLLING_LAG_MAX_BLOCKS < read_head(own, "unsafe_head"))
        return tell(ROLLING_NOT_YET, why, "its op-node is behind");
    return ROLLING_GOOD;
}

void rolling_sort(struct rolling_member *m, const cJSON *own)
{
    const cJSON *op_node = member_find_op_node(own);
    /* A paused witness does not say that it is one, but it has no client. */
    const bool is_witness = is(own, "ready_reason", "witness") ||
                            (op_node == NULL && is_set_aside(own) && !cJSON_IsObject(field_get(own, "node_head")) &&
                             !cJSON_IsObject(field_get(own, "client")));
    m->state = ROLLING_SKIPPED;
    m->is_ready = is(own, "ready_reason", "ready") || is(own, "ready_reason", "held_down");
    if (is_witness) {
        m->state = ROLLING_UNMANAGED;
        snprintf(m->why, sizeof m->why, "a witness has no op-node");
    } else if (op_node != NULL && !is(op_node, "state", "running")) {
        snprintf(m->why, sizeof m->why, "its op-node does not run (%.32s)", field_text(op_node, "state"));
    } else if (judge_soundness(own, m->why) == ROLLING_GOOD) {
        m->state = op_node != NULL ? ROLLING_PENDING : ROLLING_UNMANAGED;
        snprintf(m->why, sizeof m->why, "%s", op_node != NULL ? "" : "its op-node is not managed: restart it yourself");
    }
}

enum rolling_verdict rolling_judge_return(const cJSON *own, uint64_t incarnation, char ret_why[JUDGE_WHY_SIZE])
{
    const cJSON *op_node = member_find_op_node(own);
    const uint64_t now = rolling_incarnation(own), head = read_head(own, "unsafe_head");
    if (own == NULL)
        return tell(ROLLING_NOT_YET, ret_why, "its conductor does not answer");
    if (is(op_node, "state", "failed"))
        return tell(ROLLING_BAD, ret_why, "its op-node cannot be started");
    if (now > incarnation + ROLLING_EXITS_MAX)
        return tell(ROLLING_BAD, ret_why, "its op-node keeps exiting");
    if (now == incarnation || !is(op_node, "state", "running"))
        return tell(ROLLING_NOT_YET, ret_why, "its new op-node does not run yet");
    if (judge_soundness(own, ret_why) != ROLLING_GOOD)
        return ROLLING_NOT_YET;
    if (!cJSON_IsObject(field_get(own, "node_head")) || read_head(own, "node_head") + ROLLING_LAG_MAX_BLOCKS < head)
        return tell(ROLLING_NOT_YET, ret_why, "its op-node is not at the head yet");
    return ROLLING_GOOD;
}

/* ---- the next step ---- */

/* The first leader goes last, so that an untouched op-node is there until a new one has built blocks. */
static unsigned find_pending(const struct rolling_plan *plan, const char *leader, unsigned *ret_count)
{
    unsigned best = plan->count, best_rank = 0;
    for (unsigned i = 0; i < plan->count; i++) {
        const char *name = plan->members[i].name;
        const unsigned rank = strcmp(name, leader) == 0 ? 1 : strcmp(name, plan->first_leader) == 0 ? 2 : 3;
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

/* A restarted voter before one that is not ours to restart, then the higher --raft.priority. */
static unsigned find_heir(const struct rolling_plan *plan, const cJSON *status)
{
    unsigned best = plan->count;
    uint64_t best_rank = 0;
    for (unsigned i = 0; i < plan->count; i++) {
        const struct rolling_member *m = &plan->members[i];
        const cJSON *member = member_find(status, m->name);
        const uint64_t rank = (m->state == ROLLING_DONE ? UINT64_C(2) << 32 : UINT64_C(1) << 32) +
                              (uint32_t)field_number(field_get(member, "record"), "priority");
        if (m->state != ROLLING_PENDING && judge_is_ready(status, member, NULL) && rank > best_rank) {
            best = i;
            best_rank = rank;
        }
    }
    return best;
}

static unsigned find_unproven(const struct rolling_plan *plan, const char *leader)
{
    unsigned i = 0;
    while (i < plan->count && (strcmp(plan->members[i].name, leader) != 0 || plan->members[i].state != ROLLING_DONE))
        i++;
    return plan->proven == NULL ? i : plan->count;
}

/* Then nobody is ready, and nobody has to be. */
static bool sleeps(const cJSON *status)
{
    return is(field_get(status, "halt"), "kind", "paused") && judge_find_sequencer(status) == NULL;
}

bool rolling_can_finish(const struct rolling_plan *plan, const cJSON *status, char ret_why[JUDGE_WHY_SIZE])
{
    const struct rolling_member *last = NULL;
    unsigned ready = 0;
    for (const struct rolling_member *m = plan->members; m < plan->members + plan->count; m++) {
        if (!m->is_ready || !member_is_voter(member_find(status, m->name)))
            continue;
        last = m;
        ready++;
    }
    if (sleeps(status) || ready > 1 || (last != NULL && last->state != ROLLING_PENDING))
        return true;
    if (last == NULL)
        snprintf(ret_why, JUDGE_WHY_SIZE,
                 "no voter is ready to sequence (see conductorctl status). %s restart each "
                 "op-node with conductorctl node restart --node NAME",
                 cJSON_IsObject(field_get(status, "halt")) ? "A halt is in force, so" : "Resume or undrain two, or");
    else
        snprintf(
            ret_why, JUDGE_WHY_SIZE,
            "no voter but %.128s is ready to sequence. If the chain may stand meanwhile, restart each op-node with "
            "conductorctl node restart --node NAME",
            last->name);
    return false;
}

struct rolling_step rolling_choose(const struct rolling_plan *plan, const cJSON *status)
{
    const char *leader = judge_leader(status);
    unsigned pending = 0;
    const unsigned next = find_pending(plan, leader, &pending);
    struct rolling_step step = {.action = ROLLING_WAIT, .member = next, .untouched = next};
    if (pending == 0) {
        step.action = ROLLING_FINISH;
        return step;
    }
    const char *name = plan->members[next].name;
    const unsigned heir = find_heir(plan, status), unproven = find_unproven(plan, leader);
    const bool is_leader = strcmp(name, leader) == 0;
    const bool is_asleep = sleeps(status);
    if (leader[0] == '\0' || !is(status, "node", leader)) {
        snprintf(step.why, sizeof step.why, "no leader is reached");
    } else if (!is_asleep && (!judge_has_other_ready(status, name) || (is_leader && heir == plan->count))) {
        snprintf(step.why, sizeof step.why, "no other voter is ready to sequence while %.128s restarts", name);
    } else if (!is_asleep && is_leader) {
        step.action = ROLLING_TRANSFER;
        step.member = heir;
    } else if (!is_asleep && pending == 1 && unproven < plan->count) {
        step.action = ROLLING_PROVE;
        step.member = unproven;
    } else {
        step.action = ROLLING_RESTART;
    }
    return step;
}

/* ---- the grace period ---- */

/* The new version may accept its own mistakes. So the op-node that was not restarted must take its blocks, too. */
static enum rolling_verdict ask_untouched(const struct rolling_proof *p, const cJSON *status, uint64_t now_ms,
                                          char why[JUDGE_WHY_SIZE])
{
    const cJSON *member = member_find(status, p->untouched);
    if (strcmp(member_reason(member), "refuses_block") == 0)
        return tell(ROLLING_BAD, why, "%s, whose op-node was not restarted, refuses a block", p->untouched);
    const uint64_t head = read_head(field_get(member, "record"), "unsafe_head");
    if (head >= p->goal || member == NULL)
        return ROLLING_GOOD;
    if (now_ms < p->grace_ms + p->stall_ms)
        return ROLLING_NOT_YET;
    return tell(ROLLING_BAD, why, "%s, whose op-node was not restarted, does not follow it", p->untouched);
}

enum rolling_verdict rolling_judge_proof(struct rolling_proof *p, const cJSON *status, uint64_t now_ms,
                                         char ret_why[JUDGE_WHY_SIZE])
{
    const char *leader = judge_leader(status);
    const bool is_seen = strcmp(leader, p->leader) == 0 && is(status, "node", leader);
    if (is_seen && p->term == 0) {
        p->term = field_number(status, "term");
        p->incarnation = rolling_incarnation(status);
        p->head = read_head(status, "unsafe_head");
    }
    if (leader[0] != '\0' && strcmp(leader, p->leader) != 0 && is(status, "node", leader))
        return tell(ROLLING_BAD, ret_why, "it has lost leadership to %s", leader);
    if (is_seen && field_number(status, "term") != p->term)
        return tell(ROLLING_BAD, ret_why, "it had lost leadership meanwhile");
    if (is_seen && rolling_incarnation(status) != p->incarnation)
        return tell(ROLLING_BAD, ret_why, "its op-node has exited");
    const bool is_halted = cJSON_IsObject(field_get(status, "halt"));
    const bool does_well = is_seen && (is_halted ? judge_soundness(status, ret_why) == ROLLING_GOOD
                                                 : read_head(status, "unsafe_head") > p->head);
    if (does_well) {
        p->head = read_head(status, "unsafe_head");
        p->progress_ms = now_ms;
    }
    if (does_well && !is_halted && (p->goal == 0 || now_ms < p->grace_ms))
        p->goal = p->head;
    const enum rolling_verdict second =
        is_seen && !is_halted ? ask_untouched(p, status, now_ms, ret_why) : ROLLING_GOOD;
    if (second == ROLLING_BAD || (second == ROLLING_GOOD && does_well && now_ms >= p->grace_ms))
        return second;
    if (now_ms - p->progress_ms >= p->stall_ms)
        return tell(ROLLING_BAD, ret_why, "it has %s for %" PRIu64 " s",
                    is_halted ? "not been ready" : "committed no block", (now_ms - p->progress_ms) / 1000);
    return ROLLING_NOT_YET;
}
