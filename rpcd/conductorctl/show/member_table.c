/* Prints the cluster's members as a table, based on the status of one node. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/findings/check_batches.h"
#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/findings/verdict.h"
#include "rpcd/status_reader/phrase.h"
#include "rpcd/status_reader/status_words.h"
#include "shared/base/min_max.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define STATE_COLUMNS_MIN 26
#define STATE_SIZE 96

static const char *describe_sequencer(const struct conductor_status *s, const struct member_status *leader)
{
    if (!leader->is_sequencing)
        return "not sequencing";
    return s->stall_ms > 0 ? "sequencer stalled" : "sequencing";
}

static void describe_member(const struct conductor_status *s, const struct member_status *m, char ret[STATE_SIZE])
{
    const struct member_state verdict = verdict_member_state(s, m);
    const char *readiness = verdict.is_overruled ? verdict.text : words_describe_member(m);
    if (m->is_catching_up && m->readiness == READY_OK && !verdict.is_overruled)
        readiness = "catching up with the Raft log";
    if (!m->is_current)
        member_describe_absence(m, ret);
    else if (m->is_leader && s->shadow.mode != SHADOW_OFF)
        snprintf(ret, STATE_SIZE, "leads the shadowing cluster, %s%s", readiness,
                 m->is_sequencing ? ", sequencing" : "");
    else if (m->is_leader)
        snprintf(ret, STATE_SIZE, "leads, %s, %s", readiness, describe_sequencer(s, m));
    else
        snprintf(ret, STATE_SIZE, "%s%s", readiness, m->is_sequencing ? ", sequencing" : "");
    if (m->is_drained && (!m->is_current || m->readiness != READY_DRAINED))
        phrase_add(ret, STATE_SIZE, ", drained");
}

void ctl_describe_halt(const struct status_halt *halt, char *ret, size_t size)
{
    char when[CTL_TIME_SIZE];
    ctl_format_time(halt->wall_ms, when, sizeof when);
    when[strcspn(when, ".")] = '\0';
    if (halt->is_superseded)
        snprintf(ret, size, "%s (since %s)", halt->reason, when);
    else if (halt->kind == HALT_PAUSED)
        snprintf(ret, size, "the conductors were paused and the sequencer was stopped (at %s)", when);
    else
        snprintf(ret, size, "%s (ordered%s%s at %s)", halt->reason[0] != '\0' ? halt->reason : "no reason was given",
                 halt->by[0] != '\0' ? " by " : "", halt->by, when);
}

void ctl_print_unposted(FILE *out, const struct conductor_status *status)
{
    char blocks[DOCTOR_TEXT_SIZE] = "", posting[DOCTOR_FIX_SIZE] = "";
    if (!batches_are_held_back(status))
        return;
    batches_describe_unposted(status, blocks, sizeof blocks);
    batches_describe_posting(status, posting, sizeof posting);
    fprintf(out, "%s\n%s\n", blocks, posting);
}

static void print_halt(FILE *out, const struct conductor_status *s)
{
    char text[CTL_HALT_SIZE];
    const char *sequencer = conductor_status_find_sequencer(s);
    ctl_describe_halt(&s->halt, text, sizeof text);
    if (s->halt.kind == HALT_PAUSED && sequencer != NULL) {
        fprintf(out,
                "WARNING: %s BUILDS BLOCKS, although %s. There is no failover. To stop the chain: conductorctl halt. "
                "To end the halt: conductorctl unpause --all\n",
                sequencer, text);
        return;
    }
    if (s->halt.is_superseded) {
        fprintf(out, "THIS CLUSTER IS SUPERSEDED AND HAS HALTED: %s. Do not resume it: see conductorctl doctor\n",
                text);
        return;
    }
    fprintf(out, "THE CHAIN IS HALTED: %s. To end the halt: conductorctl %s\n", text,
            s->halt.kind == HALT_PAUSED ? "unpause --all" : "resume");
    if (sequencer != NULL)
        fprintf(out,
                "WARNING: %s still sequences, but the cluster commits none of its blocks. If this persists, call "
                "admin_stopSequencer on its op-node\n",
                sequencer);
    ctl_print_unposted(out, s);
}

static void print_notices(FILE *out, const struct conductor_status *s)
{
    if (s->non_member_reason != REASON_NONE)
        fprintf(out, "this node is not a member, so what follows may be out of date: ask a member\n");
    if (s->halt.kind != HALT_NONE)
        print_halt(out, s);
    FOR_EACH_MEMBER (m, s)
        if (m->is_drained)
            fprintf(out, "%s is drained. To let it lead again: conductorctl undrain %s\n", m->id, m->id);
}

int ctl_column_width(const struct conductor_status *status, bool is_address, int least)
{
    uint64_t width = (uint64_t)least;
    FOR_EACH_MEMBER (m, status)
        width = max_u64(width, strlen(is_address ? m->addr : m->id));
    return (int)width;
}

static void print_names(FILE *out, const struct conductor_status *s, char mark, const char *id, const char *addr)
{
    fprintf(out, "%c %-*s %-*s ", mark, ctl_column_width(s, false, 20), id, ctl_column_width(s, true, 24), addr);
}

static void print_member(FILE *out, const struct conductor_status *s, const struct member_status *m, int state_width,
                         uint64_t highest)
{
    char state[STATE_SIZE], head[24] = "-", lag[24] = "-", contact[24] = "-";
    describe_member(s, m, state);
    if (m->unsafe_head.is_known)
        snprintf(head, sizeof head, "%" PRIu64, m->unsafe_head.number);
    if (m->unsafe_head.is_known && m->is_current && !expected_outdated_heads(m))
        snprintf(lag, sizeof lag, "%" PRIu64, highest - m->unsafe_head.number);
    if (m->contact_age_ms != STATUS_NEVER && !m->is_self)
        snprintf(contact, sizeof contact, "%" PRIu64 " ms", m->contact_age_ms);
    print_names(out, s, m->is_self ? '*' : ' ', m->id, m->addr);
    fprintf(out, "%-8s %-*s %10s %5s %9s\n", member_suffrage(m), state_width, state, head, lag, contact);
}

void ctl_print_cluster(FILE *out, const struct conductor_status *status)
{
    uint64_t highest = 0, width = STATE_COLUMNS_MIN;
    if (status->member_count == 0) {
        fprintf(out, "this node %s\n", conductor_status_explain_no_leader(status));
        return;
    }
    FOR_EACH_MEMBER (m, status) {
        char state[STATE_SIZE];
        describe_member(status, m, state);
        width = max_u64(width, strlen(state));
        highest = max_u64(highest, m->unsafe_head.number);
    }
    print_notices(out, status);
    fprintf(out, "%u voter%s, %u needed; leader %s, term %" PRIu64 "\n", status->voters, status->voters == 1 ? "" : "s",
            status->quorum, status->has_leader ? status->leader_id : "unknown", status->term);
    print_names(out, status, ' ', "NODE", "ADDRESS");
    fprintf(out, "%-8s %-*s %10s %5s %9s\n", "VOTE", (int)width, "STATE", "HEAD", "LAG", "HEARD");
    FOR_EACH_MEMBER (m, status)
        print_member(out, status, m, (int)width, highest);
    FOR_EACH_MEMBER (m, status)
        if (m->version[0] != '\0' && strcmp(m->version, status->version) != 0)
            fprintf(out, "  %s runs %s, this node %s\n", m->id, m->version, status->version);
}
