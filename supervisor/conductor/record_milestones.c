#include "supervisor/conductor/record_milestones.h"

#include "supervisor/conductor/conductor_internal.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

struct event_record milestone_make(const char *subject, const char *by, const char *format, ...)
{
    char text[2 * TEXT_SIZE];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    struct event_record r = event_record_make(RECORDED_MILESTONE, subject, text);
    event_copy_text(r.detail, WHO_SIZE, by);
    return r;
}

void milestones_put(struct conductor *c, struct event_record *r)
{
    const uint64_t now_ms = facts_cluster_wall_ms(&c->facts);
    r->term = c->facts.cluster.last.term;
    if (milestone_repeats_too_often(&c->milestones.repeats, r, now_ms))
        return;
    milestone_repeats_add(&c->milestones.repeats, r, now_ms);
    events_put(c, r);
}

static void record_members(struct conductor *c)
{
    const struct facts *f = &c->facts;
    struct member_change change;
    if (!f->cluster.view_valid ||
        !member_changes_observe(&c->milestones.members, &f->cluster.view, f->opts->server_id, f->now_ns, &change))
        return;
    struct event_record r = milestone_make(MILESTONE_MEMBERS, change.by, "%s", change.text);
    r.count = f->cluster.view.membership_version;
    r.wall_ms = f->wall_ms - change.age_ms;
    milestones_put(c, &r);
}

/* Every member records a fork, because a fork is when clients fail. The record has the fork's own time, so it does not
 * matter how late a member gets there. An op-node that syncs the chain passes old forks, which do not count. */
static void record_forks(struct conductor *c)
{
    const struct facts *f = &c->facts;
    const struct msg_health *h = &f->node.health;
    const uint64_t before_s = c->milestones.chain_time_s;
    if (h->unsafe_timestamp <= before_s || !rollup_rules_are_known(&h->outlook.rules) ||
        f->cluster.view.head_valid == 0 || !facts_is_current(f))
        return;
    c->milestones.chain_time_s = h->unsafe_timestamp;
    FOR_EACH_FORK (fork, h->outlook.rules.forks) {
        if (before_s == 0 || fork->time_s <= before_s || fork->time_s > h->unsafe_timestamp)
            continue;
        struct event_record r = milestone_make(MILESTONE_FORK, "", "the hard fork %s activated", fork->name);
        r.count = fork->time_s;
        r.wall_ms = saturating_sub(f->wall_ms, saturating_sub(facts_cluster_wall_ms(f), fork->time_s * 1000));
        milestones_put(c, &r);
    }
}

/* A node that has run before without recording the conductor's version had an earlier release. */
static void record_version(struct conductor *c, enum program program, const char *version)
{
    static const char *const names[PROGRAM_COUNT] = {"op-conductor", "the consensus client", "the execution client"};
    char *known = c->milestones.versions[program], text[TEXT_SIZE];
    if (version[0] == '\0')
        return;
    snprintf(text, sizeof text, "%.100s now runs %s %.100s", c->facts.opts->server_id, names[program], version);
    if (strcmp(text, known) == 0)
        return;
    const bool is_change = known[0] != '\0' || (program == PROGRAM_CONDUCTOR && c->milestones.has_run_before);
    struct event_record r = milestone_make(is_change ? MILESTONE_VERSION : MILESTONE_FIRST_VERSION, "", "%s", text);
    r.code = (int32_t)program;
    memcpy(known, text, sizeof text);
    milestones_put(c, &r);
}

void milestones_record_changes(struct conductor *c)
{
    record_members(c);
    record_forks(c);
    record_version(c, PROGRAM_CONDUCTOR, options_version());
    struct client_versions clients = c->facts.node.health.versions;
    client_versions_sanitize(&clients);
    record_version(c, PROGRAM_CONSENSUS_CLIENT, clients.consensus);
    record_version(c, PROGRAM_EXECUTION_CLIENT, clients.execution);
}

void conductor_inherit_record(struct conductor *c, const struct event_record *r)
{
    struct milestones *m = &c->milestones;
    m->has_run_before = true;
    if (r->kind == RECORDED_SAFE_STALL)
        safe_stall_inherit(&c->batcher.safe_stall, r->head.number, saturating_sub(r->wall_ms, r->duration_us / 1000),
                           strcmp(r->subject, "ongoing") == 0 ? r->detail : NULL);
    if (r->kind != RECORDED_MILESTONE)
        return;
    milestone_repeats_add(&m->repeats, r, r->wall_ms);
    const bool is_version =
        strcmp(r->subject, MILESTONE_VERSION) == 0 || strcmp(r->subject, MILESTONE_FIRST_VERSION) == 0;
    if (is_version && r->code >= 0 && r->code < PROGRAM_COUNT)
        memcpy(m->versions[r->code], r->text, TEXT_SIZE);
}
