#include "rpcd/status/fork_outlook.h"

#include "rpcd/status/heads.h"
#include "shared/base/min_max.h"

const struct rollup_rules *fork_outlook_rules(const struct page_consensus *c, const struct page_server *member)
{
    const struct rollup_rules *rules = &member->report.outlook.clients.rules;
    return heads_are_usable(c, member) && rollup_rules_are_known(rules) ? rules : NULL;
}

/* Inserts a difference in the order of the deadlines. A full list loses its last one. */
static void add_difference(struct rollup_differences *list, struct rollup_difference d)
{
    unsigned at = list->count;
    while (at > 0 && list->of[at - 1].deadline_s > d.deadline_s)
        at--;
    if (at == ROLLUP_DIFFERENCES_MAX)
        return;
    if (list->count < ROLLUP_DIFFERENCES_MAX)
        list->count++;
    memmove(list->of + at + 1, list->of + at, (list->count - at - 1) * sizeof d);
    list->of[at] = d;
}

/* Returns whether a member before `member` schedules the fork, so that it has been compared already. */
static bool is_compared(const struct page_consensus *c, const struct page_server *member, const char *name)
{
    for (const struct page_server *s = c->servers; s < member; s++) {
        const struct rollup_rules *rules = fork_outlook_rules(c, s);
        if (rules != NULL && forks_find_time(rules->forks, name) != FORK_NEVER)
            return true;
    }
    return false;
}

struct time_range {
    uint64_t earliest_s, latest_s;
};

static void widen(struct time_range *range, uint64_t time_s)
{
    range->earliest_s = min_u64(range->earliest_s, time_s);
    range->latest_s = max_u64(range->latest_s, time_s);
}

static void compare_fork(const struct page_consensus *c, const struct hard_fork *fork, uint64_t now_s,
                         struct rollup_differences *list)
{
    struct time_range all = {.earliest_s = FORK_NEVER}, sequencers = all;
    FOR_EACH_PAGE_SERVER (s, c) {
        const struct rollup_rules *rules = fork_outlook_rules(c, s);
        if (rules == NULL)
            continue;
        uint64_t time_s = forks_find_time(rules->forks, fork->name);
        if (time_s == FORK_NEVER && forks_may_omit(rules->forks, fork->time_s))
            continue;
        if (time_s <= rollup_rules_get_number(rules, ROLLUP_GENESIS_TIME))
            time_s = 0;
        widen(&all, time_s);
        if (s->is_replica == 0)
            widen(&sequencers, time_s);
    }
    /* An unknown key that ends in "_time" and has a small value may be a duration that only some versions report. */
    const bool may_be_no_fork = all.earliest_s == 0 && all.latest_s == FORK_NEVER && !fork_is_known(fork->name);
    if (all.earliest_s == all.latest_s || may_be_no_fork)
        return;
    const bool endangers_chain = sequencers.earliest_s < sequencers.latest_s && sequencers.latest_s > now_s;
    add_difference(list, (struct rollup_difference){
                             .fork = fork->name, .deadline_s = endangers_chain ? sequencers.earliest_s : FORK_NEVER});
}

static bool field_differs(const struct page_consensus *c, enum rollup_field field, uint64_t now_s)
{
    const char *ended_by = rollup_field_info(field)->ended_by;
    const uint8_t *first = NULL;
    FOR_EACH_PAGE_SERVER (s, c) {
        const struct rollup_rules *rules = fork_outlook_rules(c, s);
        const uint8_t *value = rules != NULL ? rollup_rules_get(rules, field) : NULL;
        if (value == NULL || (ended_by != NULL && forks_find_time(rules->forks, ended_by) <= now_s))
            continue;
        if (first != NULL && memcmp(first, value, rollup_field_bytes(field)) != 0)
            return true;
        first = value;
    }
    return false;
}

void fork_outlook_find_differences(const struct page_consensus *c, uint64_t now_s, struct rollup_differences *ret)
{
    ret->count = 0;
    FOR_EACH_PAGE_SERVER (s, c) {
        const struct rollup_rules *rules = fork_outlook_rules(c, s);
        if (rules == NULL)
            continue;
        FOR_EACH_FORK (fork, rules->forks)
            if (!is_compared(c, s, fork->name))
                compare_fork(c, fork, now_s, ret);
    }
    for (enum rollup_field field = 0; field < ROLLUP_FIELD_COUNT; field++)
        if (field_differs(c, field, now_s))
            add_difference(ret, (struct rollup_difference){.field = field, .deadline_s = FORK_NEVER});
}

const struct hard_fork *fork_outlook_next(const struct page_consensus *c, uint64_t now_s)
{
    const struct hard_fork *next = NULL;
    FOR_EACH_PAGE_SERVER (s, c) {
        const struct rollup_rules *rules = fork_outlook_rules(c, s);
        if (rules == NULL)
            continue;
        FOR_EACH_FORK (fork, rules->forks)
            if (fork->time_s > now_s && (next == NULL || fork->time_s < next->time_s))
                next = fork;
    }
    return next;
}

const struct hard_fork *fork_outlook_last(const struct page_consensus *c, uint64_t now_s)
{
    const struct hard_fork *last = NULL;
    FOR_EACH_PAGE_SERVER (s, c) {
        const struct rollup_rules *rules = fork_outlook_rules(c, s);
        if (rules == NULL)
            continue;
        FOR_EACH_FORK (fork, rules->forks)
            if (fork->time_s <= now_s && (last == NULL || fork->time_s >= last->time_s))
                last = fork;
    }
    return last;
}

/* Several forks may activate together, so this looks at every fork that any member schedules for that time. */
static bool has_all_forks_at(const struct page_consensus *c, const struct rollup_rules *own, uint64_t time_s)
{
    FOR_EACH_PAGE_SERVER (s, c) {
        const struct rollup_rules *rules = fork_outlook_rules(c, s);
        if (rules == NULL)
            continue;
        FOR_EACH_FORK (fork, rules->forks)
            if (fork->time_s == time_s && forks_find_time(own->forks, fork->name) != time_s)
                return false;
    }
    return true;
}

enum fork_readiness fork_outlook_readiness(const struct page_consensus *c, const struct page_server *member,
                                           const struct hard_fork *next)
{
    const struct rollup_rules *rules = fork_outlook_rules(c, member);
    const struct execution_forks *execution = &member->report.outlook.clients.execution;
    if (next == NULL || member->report.reason == READY_WITNESS)
        return FORK_UNCONCERNED;
    if (rules == NULL)
        return FORK_UNCHECKED;
    const bool has_wrong_client = execution->differs != 0 && execution_forks_deadline_s(execution) <= next->time_s;
    if (has_wrong_client || !has_all_forks_at(c, rules, next->time_s))
        return FORK_NOT_READY;
    if (execution->agree_before_s <= next->time_s && forks_concern_execution_at(rules->forks, next->time_s))
        return FORK_UNCHECKED;
    return FORK_READY;
}
