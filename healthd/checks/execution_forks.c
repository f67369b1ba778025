#include "healthd/checks/execution_forks.h"

#include "healthd/rpc/rollup_config.h"
#include "shared/base/min_max.h"

#include <string.h>

void execution_schedule_read_list(struct execution_schedule *s, const cJSON *result)
{
    s->has_list = cJSON_IsObject(result) && result->child != NULL;
    memset(s->list, 0, sizeof s->list);
    rollup_config_read_forks(result, "", "Time", s->list);
}

static uint64_t read_activation(const cJSON *result, const char *key)
{
    const cJSON *time =
        cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(result, key), "activationTime");
    if (!cJSON_IsNumber(time) || time->valuedouble < 0 || time->valuedouble > ACTIVATION_MAX_S)
        return FORK_NEVER;
    return (uint64_t)time->valuedouble;
}

void execution_schedule_read_times(struct execution_schedule *s, const cJSON *result)
{
    s->current_s = read_activation(result, "current");
    s->next_s = read_activation(result, "next");
    s->last_s = read_activation(result, "last");
    s->has_times = s->current_s != FORK_NEVER;
}

static bool relies_on_times(const struct execution_schedule *s)
{
    return s->kind == EXECUTION_RETH && s->has_times;
}

bool execution_schedule_is_told(const struct execution_schedule *s)
{
    return s->has_list || relies_on_times(s);
}

enum verdict { UNCHECKED, AGREES, DIFFERS };

static bool shares_its_time(const struct rollup_rules *rules, const struct hard_fork *fork)
{
    FOR_EACH_FORK (other, rules->forks)
        if (other != fork && other->time_s == fork->time_s && fork_concerns_execution(other->name))
            return true;
    return false;
}

static bool has_time(const struct execution_schedule *s, uint64_t time_s)
{
    return s->has_times && (time_s == s->current_s || time_s == s->next_s || time_s == s->last_s);
}

static enum verdict judge_by_times(const struct rollup_rules *rules, const struct execution_schedule *s,
                                   const struct hard_fork *fork)
{
    const uint64_t time_s = fork->time_s;
    if (!s->has_times || time_s < s->current_s)
        return UNCHECKED;
    /* eth_config shows a time once, so a client that knows only one of two forks at that time gives the same answer. */
    if (has_time(s, time_s))
        return shares_its_time(rules, fork) ? UNCHECKED : AGREES;
    /* eth_config leaves out the forks between the next and the last one. */
    return s->next_s < time_s && time_s < s->last_s ? UNCHECKED : DIFFERS;
}

static enum verdict judge_by_list(const struct execution_schedule *s, const struct hard_fork *fork)
{
    if (!s->has_list)
        return UNCHECKED;
    if (forks_find_time(s->list, fork->name) != fork->time_s)
        return DIFFERS;
    /* A client that does not name itself may be op-geth, whose list proves nothing about a fork after Jovian. */
    return fork_find_kind(fork->name) == FORK_OF_BOTH ? AGREES : UNCHECKED;
}

/* Returns whether the execution client applies a fork of op-node at the same time. */
static enum verdict judge(const struct rollup_rules *rules, const struct execution_schedule *s,
                          const struct hard_fork *fork)
{
    const enum verdict by_list = judge_by_list(s, fork), by_times = judge_by_times(rules, s, fork);
    if (s->kind == EXECUTION_GETH)
        return by_list;
    if (relies_on_times(s))
        return by_times;
    if (by_list == DIFFERS && !has_time(s, fork->time_s))
        return DIFFERS;
    return by_list == AGREES && by_times == AGREES ? AGREES : UNCHECKED;
}

/* Returns the execution client's time for a fork about which it differs from op-node. eth_config has no names, so a
 * next fork that op-node lacks is taken for the same one. */
static uint64_t find_client_time(const struct rollup_rules *rules, const struct execution_schedule *s, const char *name)
{
    if (!relies_on_times(s))
        return forks_find_time(s->list, name);
    return forks_concern_execution_at(rules->forks, s->next_s) ? FORK_NEVER : s->next_s;
}

static void note_difference(struct execution_forks *result, const struct hard_fork *fork, uint64_t client_time_s)
{
    const uint64_t deadline_s = min_u64(fork->time_s, client_time_s);
    result->agree_before_s = min_u64(result->agree_before_s, deadline_s);
    if (result->differs != 0 && execution_forks_deadline_s(result) <= deadline_s)
        return;
    result->differs = 1;
    result->fork = *fork;
    result->client_time_s = client_time_s;
}

/* op-geth goes on under the old rules, so such a fork remains a difference after the head has passed it. */
static void check_forks_beyond_op_geth(const struct rollup_rules *rules, struct execution_forks *result)
{
    FOR_EACH_FORK (fork, rules->forks)
        if (fork_find_kind(fork->name) == FORK_OF_NOT_GETH)
            note_difference(result, fork, FORK_NEVER);
}

static void check_op_node_forks(const struct rollup_rules *rules, const struct execution_schedule *s, uint64_t head_s,
                                struct execution_forks *result)
{
    FOR_EACH_FORK (fork, rules->forks) {
        if (fork->time_s <= head_s || !fork_concerns_execution(fork->name))
            continue;
        const enum verdict verdict = judge(rules, s, fork);
        if (verdict == DIFFERS)
            note_difference(result, fork, find_client_time(rules, s, fork->name));
        else if (verdict == UNCHECKED)
            result->agree_before_s = min_u64(result->agree_before_s, fork->time_s);
    }
}

/* Looks for the forks that only the execution client schedules, as after an upgrade that has left out op-node. Its list
 * also has Ethereum's forks, which activate together with a fork of op-node under another name. */
static void check_client_list(const struct rollup_rules *rules, const struct execution_schedule *s, uint64_t head_s,
                              bool is_known_name, struct execution_forks *result)
{
    FOR_EACH_FORK (listed, s->list) {
        struct hard_fork fork = *listed;
        if (listed->time_s <= head_s || fork_is_known(listed->name) != is_known_name ||
            !fork_concerns_execution(listed->name))
            continue;
        fork.time_s = forks_find_time(rules->forks, listed->name);
        if (is_known_name ? fork.time_s != listed->time_s : !forks_concern_execution_at(rules->forks, listed->time_s))
            note_difference(result, &fork, listed->time_s);
    }
}

static void check_client_time(const struct rollup_rules *rules, uint64_t time_s, uint64_t head_s,
                              struct execution_forks *result)
{
    if (time_s != FORK_NEVER && time_s > head_s && !forks_concern_execution_at(rules->forks, time_s))
        note_difference(result, &(struct hard_fork){.time_s = FORK_NEVER}, time_s);
}

struct execution_forks execution_forks_compare(const struct rollup_rules *rules, const struct execution_schedule *s,
                                               uint64_t head_s)
{
    struct execution_forks result = {0};
    if (!rollup_rules_are_known(rules))
        return result;
    result.agree_before_s = execution_schedule_is_told(s) ? FORK_NEVER : 0;
    if (s->kind == EXECUTION_GETH)
        check_forks_beyond_op_geth(rules, &result);
    if (!execution_schedule_is_told(s))
        return result;
    check_op_node_forks(rules, s, head_s, &result);
    if (relies_on_times(s)) {
        check_client_time(rules, s->next_s, head_s, &result);
        check_client_time(rules, s->last_s, head_s, &result);
    } else {
        /* The known names come first, so that a difference is called Isthmus rather than Prague. */
        check_client_list(rules, s, head_s, true, &result);
        check_client_list(rules, s, head_s, false, &result);
    }
    return result;
}
