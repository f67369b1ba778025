#include "rpcd/status_reader/conductor_status.h"

#include "rpcd/status_reader/member_name.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

const char *conductor_status_explain_no_leader(const struct conductor_status *s)
{
    if (s->is_consensus_down)
        return "knows neither members nor leader while its consensus process is down";
    if (s->member_count == 0)
        return "is not in a cluster yet";
    return s->has_leader ? NULL : "knows no leader";
}

bool conductor_status_lacks_quorum(const struct conductor_status *s)
{
    return s->working_voters < s->quorum || (s->is_leader && !s->has_lease && !s->is_transferring);
}

bool conductor_status_op_node_is_silent(const struct conductor_status *s)
{
    return s->readiness == READY_NODE_DOWN || member_op_node_hangs(s->self);
}

const char *conductor_status_find_sequencer(const struct conductor_status *s)
{
    if (s->sequencer_active == NODE_YES)
        return s->node;
    FOR_EACH_MEMBER (m, s)
        if (m->is_current && m->is_sequencing)
            return m->id;
    return NULL;
}

const struct member_status *member_find(const struct conductor_status *s, const char *id)
{
    FOR_EACH_MEMBER (m, s)
        if (member_name_is_shown_as(id, m->id))
            return m;
    return &s->no_member;
}

bool member_is_ready(const struct member_status *m)
{
    return m->is_voter && m->is_current && !m->is_drained && m->readiness == READY_OK;
}

const char *conductor_status_qualify_working(const struct conductor_status *s)
{
    FOR_EACH_MEMBER (m, s)
        if (m->is_voter && member_log_lags(m))
            return " with an up-to-date Raft log";
    return s->working_voters < s->reachable_voters ? " with a working disk" : "";
}

bool member_is_needed_for_quorum(const struct conductor_status *s, const struct member_status *m)
{
    return member_is_working_voter(m) && s->working_voters == s->quorum && s->working_voters < s->voters;
}

const char *member_suffrage(const struct member_status *m)
{
    static const char *const names[] = {
        [SUFFRAGE_VOTER] = "voter", [SUFFRAGE_NONVOTER] = "standby", [SUFFRAGE_STAGING] = "joining"};
    if (m->is_replica && !m->is_voter)
        return "replica";
    return m->suffrage < sizeof names / sizeof names[0] ? names[m->suffrage] : "unknown";
}

void member_describe_absence(const struct member_status *m, char ret[MEMBER_ABSENCE_SIZE])
{
    if (m->is_reachable)
        snprintf(ret, MEMBER_ABSENCE_SIZE, "not reporting its status");
    else if (m->contact_age_ms == STATUS_NEVER)
        snprintf(ret, MEMBER_ABSENCE_SIZE, "unreachable (never seen)");
    else if (m->contact_age_ms > LIMIT_UNREACHABLE_MS)
        snprintf(ret, MEMBER_ABSENCE_SIZE, "unreachable for %" PRIu64 " s", m->contact_age_ms / 1000);
    else
        snprintf(ret, MEMBER_ABSENCE_SIZE, "unreachable (not connected)");
}

int64_t member_clock_ahead_ms(const struct conductor_status *s, const struct member_status *m)
{
    return s->self->clock_ms != 0 && m->clock_ms != 0 ? (int64_t)m->clock_ms - (int64_t)s->self->clock_ms : 0;
}
