/* The checks of what operators have ordered for the whole cluster: a halt, and drained members. */
#include "rpcd/findings/doctor_orders.h"

#include "rpcd/fields/member.h"
#include "rpcd/findings/findings.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

bool orders_halt(const cJSON *status)
{
    return cJSON_IsObject(field_get(status, "halt"));
}

bool orders_pause_all(const cJSON *status)
{
    return strcmp(field_text(field_get(status, "halt"), "kind"), "paused") == 0;
}

/* NULL: nobody does. */
static const cJSON *find_sequencer(const cJSON *status)
{
    const cJSON *server;
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        if (doctor_is_in_contact(status, server) && field_is(field_get(server, "record"), "sequencing"))
            return server;
    }
    return NULL;
}

struct sequencers {
    unsigned drained, left; /* voters that have an op-node */
    unsigned present;       /* of those left: in contact, and neither stopped nor without their op-node */
    unsigned paused;        /* of those present */
};

static struct sequencers count_sequencers(const cJSON *status)
{
    struct sequencers count = {0};
    const cJSON *server;
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        if (!member_is_voter(server) || strcmp(member_reason(server), "witness") == 0)
            continue;
        count.drained += field_is(server, "drained");
        count.left += !field_is(server, "drained");
        const char *reason = member_reason(server);
        if (field_is(server, "drained") || !doctor_is_in_contact(status, server) || strcmp(reason, "stopped") == 0 ||
            strcmp(reason, "node_down") == 0)
            continue;
        count.present++;
        count.paused += strcmp(reason, "paused") == 0;
    }
    return count;
}

/* Without a leader, the chain would stand without the drains, too. */
static bool are_only_drained_left(const cJSON *status)
{
    const struct sequencers count = count_sequencers(status);
    return count.drained > 0 && (count.left == 0 || (count.present == 0 && member_explain_no_leader(status) == NULL));
}

bool orders_stop_chain(const cJSON *status)
{
    if (orders_halt(status) && !orders_pause_all(status))
        return true;
    /* A sequencer that was started by hand still commits, and so does a drained one that nobody can relieve. */
    return (orders_halt(status) || are_only_drained_left(status)) && find_sequencer(status) == NULL;
}

/* The builder judges its health by the age of its head, too. */
bool orders_explain_failure(const char *health_reason)
{
    static const char *const by_age[] = {"unsafe_lag", "safe_lag", "boost_partial", "boost_unhealthy"};
    for (size_t i = 0; i < sizeof by_age / sizeof by_age[0]; i++)
        if (strcmp(health_reason, by_age[i]) == 0)
            return true;
    return false;
}

static const cJSON *failures_of(const cJSON *server)
{
    return field_get(field_get(field_get(server, "record"), "fitness"), "failing");
}

const char *orders_find_other_failure(const cJSON *server)
{
    const cJSON *failure;
    cJSON_ArrayForEach(failure, failures_of(server))
    {
        char *name = cJSON_GetStringValue(failure);
        if (name == NULL || orders_explain_failure(name))
            continue;
        field_make_plain(name, false);
        return name;
    }
    return NULL;
}

bool orders_leave_ready(const cJSON *status, const cJSON *server)
{
    const char *reason = member_reason(server);
    if (strcmp(reason, "unhealthy") == 0)
        return orders_stop_chain(status) && cJSON_GetArraySize(failures_of(server)) > 0 &&
               orders_find_other_failure(server) == NULL;
    return strcmp(reason, "ready") == 0 || strcmp(reason, "drained") == 0 ||
           (strcmp(reason, "paused") == 0 && orders_pause_all(status));
}

/* In UTC, because the status page and conductorctl may run in different time zones. */
static void describe_start(const cJSON *halt, char *ret, size_t size)
{
    const time_t since = (time_t)(field_number(halt, "wall_ms") / 1000);
    struct tm tm;
    if (since == 0 || gmtime_r(&since, &tm) == NULL || strftime(ret, size, " since %Y-%m-%d %H:%M:%S UTC", &tm) == 0)
        ret[0] = '\0';
}

static void judge_halt(struct doctor_report *r, const cJSON *status)
{
    const cJSON *halt = field_get(status, "halt"), *sequencer = find_sequencer(status);
    const char *by = field_text(halt, "by"), *reason = field_text(halt, "reason");
    char since[48];
    describe_start(halt, since, sizeof since);
    if (orders_pause_all(status) && sequencer != NULL)
        doctor_add(r, DOCTOR_WARNING, "halt", "to end this halt and restore failover, run conductorctl resume --all",
                   "all conductors are paused%s. %s sequences without them, and nobody would take over", since,
                   field_text(sequencer, "id"));
    else if (orders_pause_all(status))
        doctor_add(r, DOCTOR_WARNING, "halt", "when the chain may go on, run conductorctl resume --all on any node",
                   "the chain is halted%s: the conductors were paused, and no sequencer runs", since);
    else
        doctor_add(r, DOCTOR_WARNING, "halt", "when the chain may go on, run conductorctl resume on any node",
                   "the chain is halted%s%s%s%s%s", since, by[0] != '\0' ? ", by " : "", by,
                   reason[0] != '\0' ? ": " : "", reason);
}

static void judge_drain(struct doctor_report *r, const cJSON *status, const cJSON *server)
{
    const struct sequencers count = count_sequencers(status);
    const char *id = field_text(server, "id");
    char fix[sizeof r->findings[0].fix];
    snprintf(fix, sizeof fix, "when its maintenance is over, run conductorctl undrain %s%s", id,
             count.left > 0 && count.present == 0 ? ". Or bring another voter back" : "");
    if (server == find_sequencer(status))
        doctor_add(r, DOCTOR_WARNING, "drained", fix, "%s is drained, but sequences until another voter can take over",
                   id);
    else if (are_only_drained_left(status) && find_sequencer(status) == NULL)
        doctor_add(r, DOCTOR_ERROR, "drained", fix,
                   "%s is drained. No voter is left that may sequence, so the chain stands still", id);
    else
        doctor_add(r, DOCTOR_WARNING, "drained", fix, "%s is drained, so it does not sequence%s", id,
                   count.left <= 1 ? ". No spare voter is left, so nobody can take over" : "");
}

/* The finding "successor" has the same severity, but does not know the cause. */
static void judge_pauses(struct doctor_report *r, const cJSON *status)
{
    const struct sequencers count = count_sequencers(status);
    if (count.paused > 0 && count.paused == count.present && count.left + count.drained > 1 &&
        member_explain_no_leader(status) == NULL && find_sequencer(status) == NULL)
        doctor_add(r, DOCTOR_ERROR, "all-paused", "when the chain may go on, run conductorctl resume --all on any node",
                   "every voter that could sequence is paused, and no sequencer runs");
}

void doctor_judge_orders(struct doctor_report *r, const cJSON *status)
{
    const cJSON *server;
    if (orders_halt(status))
        judge_halt(r, status);
    else
        judge_pauses(r, status);
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        if (field_is(server, "drained"))
            judge_drain(r, status, server);
    }
}
