/* Reports the operator actions that affect the whole cluster: halts, drains, and pauses of all voters. */
#include "rpcd/findings/check_batches.h"
#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/findings/findings.h"
#include "rpcd/status_reader/phrase.h"

#include <inttypes.h>
#include <stdio.h>

#define TO_CONTINUE(command) "when the chain may continue, run conductorctl " command " on any node"

/* Writes " since TIME", or "" if the halt's start is unknown. */
static void describe_start(const struct status_halt *halt, char *ret, size_t size)
{
    ret[0] = '\0';
    if (halt->wall_ms < 1000)
        return;
    phrase_add(ret, size, " since ");
    phrase_add_time(ret, size, halt->wall_ms / 1000);
}

/* Reports a halt in which no sequencer runs. `cause` follows the halt's start, and `command` ends the halt. */
static void report_standstill(struct doctor_report *r, const struct conductor_status *s, const char *since,
                              const char *cause, const char *command)
{
    char text[DOCTOR_TEXT_SIZE] = "", fix[DOCTOR_FIX_SIZE] = "";
    phrase_add(text, sizeof text, "the chain is halted%s%s", since, cause);
    phrase_add(fix, sizeof fix, "%s", command);
    if (batches_wait_in_halt(s)) {
        phrase_add(text, sizeof text, ". ");
        batches_describe_unposted(s, text, sizeof text);
        phrase_add(fix, sizeof fix, ". ");
        batches_describe_posting(s, fix, sizeof fix);
    }
    doctor_add(r, DOCTOR_WARNING, FINDING_HALTED, fix, "%s", text);
}

static void report_halt(struct doctor_report *r, const struct conductor_status *s)
{
    const char *sequencer = conductor_status_find_sequencer(s), *by = s->halt.by, *reason = s->halt.reason;
    char since[48], order[DOCTOR_TEXT_SIZE];
    snprintf(order, sizeof order, "%s%s%s%s", by[0] != '\0' ? ", by " : "", by, reason[0] != '\0' ? ": " : "", reason);
    describe_start(&s->halt, since, sizeof since);
    if (s->halt.kind == HALT_PAUSED && sequencer != NULL)
        doctor_add(r, DOCTOR_WARNING, FINDING_HALTED,
                   "to end this halt and restore failover, run conductorctl unpause --all",
                   "all conductors are paused%s. %s sequences without them, so there is no failover", since, sequencer);
    else if (s->halt.kind == HALT_PAUSED)
        report_standstill(r, s, since, ": the conductors were paused, and no sequencer runs",
                          TO_CONTINUE("unpause --all"));
    else if (expected_blocks_despite_halt(s))
        doctor_add(
            r, DOCTOR_WARNING, FINDING_HALTED,
            "if the chain has gone back to a single sequencer, disable this conductor. Only if that sequencer has "
            "stopped for good, run conductorctl resume --force",
            "this cluster is halted%s, but a sequencer outside it has continued the chain%s%s", since,
            reason[0] != '\0' ? ". The halt's reason: " : "", reason);
    else
        report_standstill(r, s, since, order, TO_CONTINUE("resume"));
}

static void report_drain(struct doctor_report *r, const struct conductor_status *s, const struct member_status *m)
{
    const struct sequencer_counts count = expected_count_sequencers(s);
    char fix[DOCTOR_FIX_SIZE];
    snprintf(fix, sizeof fix, "when its maintenance is over, run conductorctl undrain %s%s", m->id,
             count.undrained > 0 && count.available == 0 ? ", or restore another voter" : "");
    if (m->is_current && m->is_sequencing)
        doctor_add_about(r, m->id, DOCTOR_WARNING, FINDING_DRAINED, fix,
                         "%s is drained, but sequences until another voter can take over", m->id);
    else if (expected_stall_by_drain(s))
        doctor_add_about(r, m->id, DOCTOR_ERROR, FINDING_DRAINED, fix,
                         "%s is drained and no other voter can sequence, so the chain is stalled", m->id);
    else
        doctor_add_about(r, m->id, DOCTOR_WARNING, FINDING_DRAINED, fix, "%s is drained, so it does not sequence%s",
                         m->id, count.undrained <= 1 ? ". No failover target is left" : "");
}

static void check_pauses(struct doctor_report *r, const struct conductor_status *s)
{
    const struct sequencer_counts count = expected_count_sequencers(s);
    const bool are_all_paused = count.paused > 0 && count.paused == count.available;
    const bool has_several_sequencers = count.undrained + count.drained > 1;
    if (are_all_paused && has_several_sequencers && s->has_leader && conductor_status_find_sequencer(s) == NULL)
        doctor_add(r, DOCTOR_ERROR, FINDING_ALL_PAUSED, TO_CONTINUE("unpause --all"),
                   "every voter that could sequence is paused, and no sequencer runs");
}

/* The cluster adopts the blocks by itself once a quorum has them, and an ordered halt has its own finding. */
static void check_outside_head(struct doctor_report *r, const struct conductor_status *s)
{
    const struct status_block *head = &s->outside_head.block;
    char fix[DOCTOR_FIX_SIZE];
    if (!head->is_known || s->outside_head.has_quorum || s->halt.kind == HALT_ORDERED ||
        conductor_status_find_sequencer(s) != NULL)
        return;
    snprintf(fix, sizeof fix,
             "let the other op-nodes catch up, or start %.64s if it is down, transfer leadership to it, and run "
             "conductorctl adopt-head %" PRIu64
             " %s. To give up those blocks instead, run conductorctl unpause --force",
             s->outside_head.member, head->number, head->hash);
    doctor_add(r, DOCTOR_ERROR, FINDING_OUTSIDE_BLOCKS, fix,
               "%s has blocks up to %" PRIu64 " that were built outside this cluster, and no quorum has them. No "
               "sequencer starts, because it would replace them",
               s->outside_head.member, head->number);
}

void doctor_check_halt(struct doctor_report *r, const struct conductor_status *s)
{
    if (s->halt.kind != HALT_NONE && !s->halt.is_superseded)
        report_halt(r, s);
    else if (s->halt.kind == HALT_NONE && s->shadow.mode == SHADOW_OFF)
        check_pauses(r, s);
    check_outside_head(r, s);
    FOR_EACH_MEMBER (m, s)
        if (m->is_drained)
            report_drain(r, s, m);
}
