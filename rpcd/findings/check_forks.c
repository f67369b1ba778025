/* Checks whether all clients of all members are prepared for the same hard forks. */
#include "rpcd/findings/findings.h"
#include "rpcd/status_reader/phrase.h"
#include "rpcd/status_reader/status_words.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* A difference is an error from this long before it takes effect. */
#define URGENT_S (UINT64_C(24) * 3600)

static enum doctor_severity judge_urgency(uint64_t left_s)
{
    return left_s <= URGENT_S ? DOCTOR_ERROR : DOCTOR_WARNING;
}

static void add_fork_time(char text[DOCTOR_TEXT_SIZE], uint64_t time_s)
{
    if (time_s == STATUS_NEVER) {
        phrase_add(text, DOCTOR_TEXT_SIZE, "not scheduled");
    } else if (time_s == 0) {
        phrase_add(text, DOCTOR_TEXT_SIZE, "active from genesis");
    } else {
        phrase_add_time(text, DOCTOR_TEXT_SIZE, time_s);
        phrase_add(text, DOCTOR_TEXT_SIZE, " (%" PRIu64 ")", time_s);
    }
}

/* Appends when the difference begins to matter, and what happens then. */
static void add_deadline(char text[DOCTOR_TEXT_SIZE], uint64_t left_s, const char *consequence)
{
    if (left_s == 0) {
        phrase_add(text, DOCTOR_TEXT_SIZE, ". That time has come, so %s", consequence);
    } else if (left_s != STATUS_NEVER) {
        phrase_add(text, DOCTOR_TEXT_SIZE, ". In ");
        phrase_add_duration(text, DOCTOR_TEXT_SIZE, left_s);
        phrase_add(text, DOCTOR_TEXT_SIZE, ", %s", consequence);
    }
}

static bool is_first_with_value(const struct status_difference *d, unsigned index)
{
    for (unsigned i = 0; i < index; i++)
        if (strcmp(d->of[i].value, d->of[index].value) == 0)
            return false;
    return true;
}

/* Appends "VALUE on A, B; VALUE on C". */
static void add_values(char text[DOCTOR_TEXT_SIZE], const struct status_difference *d)
{
    for (unsigned i = 0; i < d->count; i++) {
        const char *value = d->of[i].value;
        if (!is_first_with_value(d, i))
            continue;
        phrase_add(text, DOCTOR_TEXT_SIZE, "%s", i > 0 ? "; " : "");
        if (d->is_fork)
            add_fork_time(text, value[0] != '\0' ? strtoull(value, NULL, 10) : STATUS_NEVER);
        else
            phrase_add(text, DOCTOR_TEXT_SIZE, "%s", value[0] != '\0' ? value : "none");
        for (unsigned j = i; j < d->count; j++)
            if (strcmp(d->of[j].value, value) == 0)
                phrase_add(text, DOCTOR_TEXT_SIZE, "%s%s", j == i ? " on " : ", ", d->of[j].id);
    }
}

static void report_difference(struct doctor_report *r, const struct status_difference *d)
{
    char text[DOCTOR_TEXT_SIZE] = "";
    phrase_add(text, sizeof text,
               "the op-nodes' rollup configs disagree about %s%s: ", d->is_fork ? "the hard fork " : "", d->name);
    add_values(text, d);
    add_deadline(text, d->left_s, "they reject each other's blocks, and committed blocks can be lost");
    if (d->left_s == STATUS_NEVER)
        phrase_add(text, sizeof text, ". Those with a wrong value may reject or derive other blocks than the rest");
    doctor_add(
        r, judge_urgency(d->left_s), FINDING_ROLLUP_CONFIG_DIFFERS,
        "find the right value in the chain's published config. Correct the rollup config, --override flags or "
        "version of the other op-nodes, and restart them. Until then, keep any sequencer among them from leading with "
        "conductorctl drain NAME",
        "%s", text);
}

static void report_execution_fork(struct doctor_report *r, const struct member_status *m)
{
    const struct status_execution_fork *e = &m->execution_fork;
    char text[DOCTOR_TEXT_SIZE] = "";
    phrase_add(text, sizeof text, "op-node and the execution client of %s disagree about %s hard fork%s%s: ", m->id,
               e->name[0] != '\0' ? "the" : "a", e->name[0] != '\0' ? " " : "", e->name);
    add_fork_time(text, e->node_time_s);
    phrase_add(text, sizeof text, " in op-node; ");
    add_fork_time(text, e->client_time_s);
    phrase_add(text, sizeof text, " in the execution client");
    add_deadline(text, e->left_s, "that member may be unable to build or follow the chain");
    doctor_add_about(
        r, m->id, member_is_other_replica(m) ? DOCTOR_WARNING : judge_urgency(e->left_s),
        FINDING_EXECUTION_FORK_DIFFERS,
        "upgrade both clients to versions that know the fork, give them the same time, and restart them. "
        "op-geth ignores a changed genesis file, and needs an --override flag. For Karst or later, replace it "
        "with op-reth",
        "%s", text);
}

/* A member that cannot be checked is only advice, because a client without the debug API works too. */
static void check_next_fork(struct doctor_report *r, const struct conductor_status *s)
{
    char text[DOCTOR_TEXT_SIZE] = "";
    if (s->next_fork.time_s == 0 || s->next_fork.counts[FORK_NOT_READY] > 0)
        return;
    words_describe_next_fork(s, text, sizeof text);
    if (s->next_fork.counts[FORK_UNCHECKED] == 0)
        doctor_pass(r, FINDING_FORK_UNCHECKED, "the next hard fork is %s", text);
    else
        doctor_advise(r, FINDING_FORK_UNCHECKED,
                      "check those members' clients yourself. A conductor needs the execution client's web3 API and, "
                      "with op-geth, "
                      "its debug API. It cannot check two forks with the same time on op-reth",
                      "the next hard fork is %s", text);
}

void doctor_check_forks(struct doctor_report *r, const struct conductor_status *s)
{
    for (const struct status_difference *d = s->differences; d < s->differences + s->difference_count; d++)
        report_difference(r, d);
    FOR_EACH_MEMBER (m, s)
        if (m->is_current && m->execution_fork.differs && m->readiness != READY_OTHER_CHAIN)
            report_execution_fork(r, m);
    check_next_fork(r, s);
}
