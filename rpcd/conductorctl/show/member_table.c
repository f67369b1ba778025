/* Prints the cluster's members as a table, and the notices above it, based on the status of one node. */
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

/* If the names leave fewer columns for the state, each name gets a line of its own. */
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
    if (!batches_wait_in_halt(status))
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

void ctl_print_notices(FILE *out, const struct conductor_status *s)
{
    if (s->non_member_reason != REASON_NONE)
        fprintf(out, "this node is not a member, so what follows may be out of date: ask a member\n");
    if (s->halt.kind != HALT_NONE)
        print_halt(out, s);
    FOR_EACH_MEMBER (m, s)
        if (m->is_drained)
            fprintf(out, "%s is drained. To let it lead again: conductorctl undrain %s\n", m->id, m->id);
    FOR_EACH_MEMBER (m, s)
        if (m->version[0] != '\0' && strcmp(m->version, s->version) != 0)
            fprintf(out, "%s runs %s, this node %s\n", m->id, m->version, s->version);
}

int ctl_column_width(const struct conductor_status *status, bool is_address, int least)
{
    uint64_t width = (uint64_t)least;
    FOR_EACH_MEMBER (m, status)
        width = max_u64(width, strlen(is_address ? m->addr : m->id));
    return (int)width;
}

struct columns {
    int name, head, lag;
};

/* The state comes last, so that a long one can continue below itself. */
static void print_row(FILE *out, struct terminal t, struct columns widths, const char *const cells[5])
{
    const bool is_name_apart = strlen(cells[0]) > (size_t)widths.name;
    char start[CTL_NAME_SIZE + 96];
    if (is_name_apart)
        fprintf(out, "%s\n", cells[0]);
    snprintf(start, sizeof start, "%-*s  %-7s  %*s  %*s  ", widths.name, is_name_apart ? "" : cells[0], cells[1],
             widths.head, cells[2], widths.lag, cells[3]);
    terminal_printf(out, t, (unsigned)strlen(start), "%s%s\n", start, cells[4]);
}

static bool has_lag(const struct member_status *m)
{
    return m->unsafe_head.is_known && m->is_current && !expected_outdated_heads(m);
}

static int count_digits(uint64_t number, uint64_t least)
{
    return (int)max_u64((uint64_t)snprintf(NULL, 0, "%" PRIu64, number), least);
}

static struct columns measure_columns(struct terminal t, const struct conductor_status *s, uint64_t highest)
{
    uint64_t lag = 0;
    FOR_EACH_MEMBER (m, s)
        if (has_lag(m))
            lag = max_u64(lag, highest - m->unsafe_head.number);
    struct columns widths = {.name = ctl_column_width(s, false, strlen("NODE")),
                             .head = count_digits(highest, strlen("HEAD")),
                             .lag = count_digits(lag, strlen("LAG"))};
    const int before_state = widths.name + (int)strlen("  standby  ") + widths.head + 2 + widths.lag + 2;
    if (t.columns > 0 && before_state + STATE_COLUMNS_MIN > (int)t.columns)
        widths.name = strlen("NODE");
    return widths;
}

void ctl_print_member_table(FILE *out, struct terminal t, const struct conductor_status *status)
{
    uint64_t highest = 0;
    if (status->member_count == 0) {
        terminal_printf(out, t, 0, "this node %s\n", conductor_status_explain_no_leader(status));
        return;
    }
    FOR_EACH_MEMBER (m, status)
        highest = max_u64(highest, m->unsafe_head.number);
    const struct columns widths = measure_columns(t, status, highest);
    print_row(out, t, widths, (const char *const[]){"NODE", "VOTE", "HEAD", "LAG", "STATE"});
    FOR_EACH_MEMBER (m, status) {
        char state[STATE_SIZE], head[24] = "-", lag[24] = "-";
        describe_member(status, m, state);
        if (m->unsafe_head.is_known)
            snprintf(head, sizeof head, "%" PRIu64, m->unsafe_head.number);
        if (has_lag(m))
            snprintf(lag, sizeof lag, "%" PRIu64, highest - m->unsafe_head.number);
        print_row(out, t, widths, (const char *const[]){m->id, member_suffrage(m), head, lag, state});
    }
}
