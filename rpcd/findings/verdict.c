#include "rpcd/findings/verdict.h"

#include "rpcd/report/phrase.h"
#include "rpcd/report/status_words.h"
#include "shared/proto/ready_reason.h"

#include <ctype.h>
#include <string.h>

#define APPEND(v, ...) phrase_add((v)->text, sizeof(v)->text, __VA_ARGS__)

const char *verdict_level_name(enum verdict_level level)
{
    static const char *const names[] = {[VERDICT_GOOD] = "good", [VERDICT_WARN] = "warn", [VERDICT_BAD] = "bad"};
    return names[level];
}

/* Returns the member's readiness reason, corrected for an outdated status report and for a drain that the report does
 * not reflect yet. */
static enum ready_reason effective_readiness(const struct member_status *m)
{
    if (!m->is_current)
        return READY_UNKNOWN;
    if (m->readiness == READY_OK && m->is_drained)
        return READY_DRAINED;
    return m->readiness;
}

struct member_state verdict_member_state(const struct conductor_status *s, const struct member_status *m)
{
    const enum ready_reason own = effective_readiness(m);
    const bool lacks_lease = s->is_leader && !s->has_lease && !s->is_transferring;
    const bool looks_ready = own == READY_OK || own == READY_WITNESS;
    if (!m->is_reachable)
        return (struct member_state){"unreachable", "unreachable", true};
    if (looks_ready && (s->reachable_voters < s->quorum || lacks_lease))
        return (struct member_state){"no_quorum", "no quorum", true};
    if (looks_ready && !s->has_leader)
        return (struct member_state){"no_leader", "no leader", true};
    const struct ready_reason_texts *texts = ready_reason_texts(own);
    const bool is_as_reported = m->is_current && own == m->readiness;
    return (struct member_state){texts->name, is_as_reported ? words_describe_member(m) : texts->state, false};
}

/* Returns the finding to quote in the one-sentence summary of the cluster, or NULL. A finding about a stopped or
 * overridden conductor takes precedence over one about an outage. A stopped node would not sequence even without the
 * outage, and an override is the operator's response to the outage. */
static const struct doctor_finding *find_headline(const struct doctor_report *r)
{
    for (const struct doctor_finding *f = r->findings; f < r->findings + r->count; f++)
        if (f->id == FINDING_CONDUCTOR_STOPPED || f->id == FINDING_OVERRIDDEN)
            return f;
    return doctor_find_outage(r);
}

/* Appends the first sentence of the finding, and capitalizes it unless it begins with a member's name. */
static void append_finding(const struct conductor_status *s, const struct doctor_finding *f, struct verdict *v)
{
    const char *end = strstr(f->text, ". ");
    bool starts_with_name = false;
    FOR_EACH_MEMBER (m, s)
        if (strncmp(f->text, m->id, strlen(m->id)) == 0 && f->text[strlen(m->id)] == ' ')
            starts_with_name = true;
    APPEND(v, "%.*s.", (int)(end != NULL ? (size_t)(end - f->text) : strlen(f->text)), f->text);
    if (!starts_with_name)
        v->text[0] = (char)toupper((unsigned char)v->text[0]);
}

static void append_failover_targets(const struct conductor_status *s, struct verdict *v)
{
    char others[512] = "";
    unsigned ready = 0;
    FOR_EACH_MEMBER (m, s) {
        const bool is_witness = m->is_current && m->readiness == READY_WITNESS;
        if (!m->is_voter || m->is_leader || is_witness)
            continue;
        if (member_is_ready(m))
            ready++;
        else
            phrase_add(others, sizeof others, "%s%s (%s)", others[0] != '\0' ? ", " : "", m->id,
                       verdict_member_state(s, m).text);
    }
    if (s->voters == 1)
        APPEND(v, "; it is the only voter.");
    else if (ready == 0)
        APPEND(v, ", but no other node could take over: %s.",
               others[0] != '\0' ? others : "the other voters are witnesses");
    else
        APPEND(v, "; %u other%s could take over%s%s.", ready, ready == 1 ? "" : "s",
               others[0] != '\0' ? ", but not " : "", others);
    if (ready == 0 || others[0] != '\0')
        v->level = VERDICT_WARN;
}

void verdict_summarize(const struct conductor_status *s, const struct doctor_report *r, struct verdict *ret)
{
    const struct doctor_finding *headline = find_headline(r);
    *ret = (struct verdict){.level = VERDICT_WARN};
    if (s->shadow.mode != SHADOW_OFF) {
        char text[DOCTOR_TEXT_SIZE];
        doctor_describe_shadowing(s, text);
        ret->level = doctor_worst(r) == DOCTOR_OK ? VERDICT_GOOD : VERDICT_WARN;
        APPEND(ret, "%s", text);
    } else if (headline != NULL) {
        ret->level = headline->is_outage ? VERDICT_BAD : VERDICT_WARN;
        append_finding(s, headline, ret);
    } else if (s->is_transferring) {
        APPEND(ret, "A leadership transfer is in progress.");
    } else if (s->halt.kind == HALT_ORDERED) {
        APPEND(ret, "The chain is halted. %s leads, and waits for an operator to end the halt.", s->leader_id);
    } else if (s->halt.kind == HALT_PAUSED && !s->leader->is_sequencing) {
        APPEND(ret, "The chain is halted. %s leads, but all conductors are paused.", s->leader_id);
    } else if (s->is_leader && s->wait != WAIT_NONE) { /* A follower's status lacks the leader's wait reason. */
        APPEND(ret, "%s leads, and waits for %s.", s->leader_id, s->wait_text);
    } else if (!s->leader->is_sequencing) {
        APPEND(ret, "%s leads, but its sequencer is not running (%s).", s->leader_id,
               s->leader->exists ? verdict_member_state(s, s->leader).text : "not a member");
    } else {
        ret->level = doctor_worst(r) == DOCTOR_OK ? VERDICT_GOOD : VERDICT_WARN;
        APPEND(ret, "%s leads and sequences", s->leader_id);
        append_failover_targets(s, ret);
    }
}
