/* Prints the text of `conductorctl status`: a summary, the cluster's members, and details of the node that was
 * queried. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/findings/verdict.h"
#include "rpcd/status_reader/batcher_words.h"
#include "rpcd/status_reader/status_words.h"
#include "shared/base/min_max.h"

#include <inttypes.h>
#include <stdlib.h>

#define LABEL "%-14s "
#define LABEL_COLUMNS 15
/* A smaller terminal scrolls, which is better than to hide the headline. */
#define SUMMARY_ROWS_MIN 4
#define SEE_DOCTOR " (see conductorctl doctor)"

static const char *yes_no(bool value)
{
    return value ? "yes" : "no";
}

static void print_verdict(FILE *out, const struct conductor_status *s)
{
    struct doctor_report *report = doctor_check_status(s);
    struct verdict verdict;
    if (report == NULL)
        return;
    const struct doctor_finding *next = doctor_next_step(report);
    verdict_summarize(s, report, &verdict);
    fprintf(out, "%s\n", verdict.text);
    if (next != NULL)
        fprintf(out, "Run conductorctl doctor: it reports the %s %s.\n", doctor_severity_name(next->severity),
                next->code);
    free(report);
}

static void print_head(FILE *out, const char *label, const struct status_block *head)
{
    if (head->is_known)
        fprintf(out, LABEL "%" PRIu64 " %s\n", label, head->number, head->hash);
    else
        fprintf(out, LABEL "none\n", label);
}

static void print_endpoints(FILE *out, const struct conductor_status *s)
{
    const char *label = "L1 endpoints";
    FOR_EACH_MEMBER (m, s) {
        if (!m->is_current || m->l1.state == L1_ENDPOINT_COUNT)
            continue;
        fprintf(out, LABEL "%s: %s", label, m->id, words_describe_endpoint(m->l1.state));
        if (m->l1.head.is_known)
            fprintf(out, ", at block %" PRIu64, m->l1.head.number);
        fprintf(out, "\n");
        label = "";
    }
}

static void print_addresses(FILE *out, const struct conductor_status *s)
{
    const char *label = "addresses";
    FOR_EACH_MEMBER (m, s) {
        fprintf(out, LABEL "%s: %s", label, m->id, m->addr);
        if (m->contact_age_ms != STATUS_NEVER && !m->is_self)
            fprintf(out, ", last message %" PRIu64 " ms ago", m->contact_age_ms);
        fprintf(out, "\n");
        label = "";
    }
}

static void print_clients(FILE *out, const struct conductor_status *s)
{
    const char *label = "clients";
    FOR_EACH_MEMBER (m, s) {
        const char *consensus = m->consensus_client_version, *execution = m->execution_client_version;
        if (consensus[0] == '\0' && execution[0] == '\0')
            continue;
        fprintf(out, LABEL "%s: %s on %s\n", label, m->id, consensus[0] != '\0' ? consensus : "unknown",
                execution[0] != '\0' ? execution : "unknown");
        label = "";
    }
}

static void print_eligibility(FILE *out, const struct conductor_status *s)
{
    const char *label = "eligibility";
    FOR_EACH_MEMBER (m, s) {
        if (!m->is_current || m->eligibility == ELIGIBILITY_UNREPORTED)
            continue;
        fprintf(out, LABEL "%s: %s", label, m->id, words_describe_eligibility(m->eligibility));
        if (m->failures > 0)
            fprintf(out, ", gave up leadership %" PRIu64 " time%s", m->failures, m->failures == 1 ? "" : "s");
        if (m->is_behind)
            fprintf(out, ", behind");
        for (unsigned check = 0; check < HEALTH_REASON_COUNT; check++)
            if ((m->failing & HEALTH_BIT(check)) != 0)
                fprintf(out, ", %s", words_describe_check(check));
        fprintf(out, ", disk write %" PRIu64 " ms\n", m->disk_ms);
        label = "";
    }
}

static void print_chain(FILE *out, const struct conductor_status *s)
{
    print_head(out, "consensus head", &s->consensus_head);
    print_head(out, "op-node's head", &s->node_head);
    print_head(out, "its safe head", &s->safe_head);
    if (s->unproven.is_known)
        fprintf(out, LABEL "unconfirmed, an op-node rewound to block %" PRIu64 SEE_DOCTOR "\n", "L1 reorg",
                s->unproven.number);
    else if (s->recovery.state != RECOVERY_NONE)
        fprintf(out, LABEL "%s, op-nodes at block %" PRIu64 SEE_DOCTOR "\n", "recovery",
                words_describe_recovery(s->recovery.state), s->recovery.head.number);
    if (s->safe_mark > 0)
        fprintf(out, LABEL "a quorum reports block %" PRIu64 " as safe, and %" PRIu64 " as finalized\n", "on L1",
                s->safe_mark, s->finalized_mark);
    if (s->chain.is_known)
        fprintf(out, LABEL "%" PRIu64 " on L1 %" PRIu64 ", genesis %s\n", "chain", s->chain.l2_id, s->chain.l1_id,
                s->chain.genesis);
    if (s->retained.is_reported)
        fprintf(out, LABEL "%" PRIu64 " payloads, %.1f of %.0f MB%s\n", "retained", s->retained.blocks,
                (double)s->retained.bytes / 1e6, (double)s->retained.limit_bytes / 1e6,
                s->retained.is_capped ? ", at the limit" SEE_DOCTOR : "");
    char awaited[WORDS_AWAITED_SIZE];
    if (words_describe_awaited(s, awaited))
        fprintf(out, LABEL "%s\n", "fetch", awaited);
}

static void print_conductor(FILE *out, const struct conductor_status *s)
{
    const struct member_state own = verdict_member_state(s, s->self);
    const bool is_overruled = s->readiness == READY_OK && s->self->exists && own.is_overruled,
               has_text = s->health_text[0] != '\0';
    const bool is_expected =
        s->health == HEALTH_UNSAFE_LAG && (s->self->failing & ~HEALTH_BITS_OF_AGE) == 0 && expected_no_blocks(s);
    fprintf(out, LABEL "%s (version %s)\n", "node", s->node, s->version);
    fprintf(out, LABEL "%s, term %" PRIu64 "%s\n", "role", s->role_name, s->term,
            s->is_overridden ? ", leadership overridden" : "");
    if (s->level > 0)
        fprintf(out, LABEL "%" PRIu64 " (this release supports %" PRIu64 ")\n", "feature level", s->level,
                s->highest_level);
    if (s->is_unchecked_copy)
        fprintf(out, LABEL "is a file copy, and may lack entries" SEE_DOCTOR "\n", "raft log");
    else if (s->lost_index > 0)
        fprintf(out, LABEL "has lost its tail, up to entry %" PRIu64 SEE_DOCTOR "\n", "raft log", s->lost_index);
    fprintf(out, LABEL "%s%s%s%s\n", "active", yes_no(s->is_active), s->is_paused ? ", paused" : "",
            s->is_stopped ? ", stopped" : "", s->halt.kind != HALT_NONE ? ", halted" : "");
    fprintf(out, LABEL "%s%s%s%s%s\n", "healthy", yes_no(s->is_healthy), has_text ? " (" : "", s->health_text,
            has_text ? ")" : "", is_expected ? ", as expected while no block is due" : "");
    fprintf(out, LABEL "%s\n", "readiness", is_overruled ? own.text : words_describe_node(s));
    fprintf(out, LABEL "%s\n", "sequencing",
            s->sequencer_active == NODE_DONT_KNOW ? "unknown" : yes_no(s->sequencer_active == NODE_YES));
    if (s->wait != WAIT_NONE)
        fprintf(out, LABEL "%s\n", "waits for", s->wait_text);
}

static const char *describe_process(const struct conductor_status *s, const struct status_process *p)
{
    if (p == s->op_node && p->state == LIFE_RUNNING && conductor_status_op_node_is_silent(s))
        return "not responding";
    if (p->state == LIFE_BACKOFF)
        return "waiting to restart";
    return p->state == LIFE_REAPED ? "exited" : p->state_name;
}

static void print_next_fork(FILE *out, const struct conductor_status *s)
{
    char text[DOCTOR_TEXT_SIZE] = "";
    if (s->next_fork.time_s == 0)
        return;
    words_describe_next_fork(s, text, sizeof text);
    fprintf(out, "next hard fork: %s\n", text);
}

static void print_batcher(FILE *out, const struct conductor_status *s)
{
    char line[BATCHER_LINE_SIZE];
    batcher_words_summarize(s, line);
    if (line[0] != '\0')
        fprintf(out, "op-batcher: %s\n", line);
}

static void print_details(FILE *out, const struct conductor_status *s)
{
    print_conductor(out, s);
    print_addresses(out, s);
    print_clients(out, s);
    print_eligibility(out, s);
    print_chain(out, s);
    print_endpoints(out, s);
    fprintf(out, LABEL "%" PRIu64, "commits", s->commits);
    if (s->last_commit_us > 0)
        fprintf(out, ", the last in %" PRIu64 " us", s->last_commit_us);
    fprintf(out, "\n");
    if (s->flashblocks.is_configured)
        fprintf(out, LABEL "%s\n", "flashblocks", s->flashblocks.text);
    fprintf(out, "processes\n");
    for (const struct status_process *p = s->processes; p < s->processes + s->process_count; p++)
        fprintf(out, "  %-12s %-18s pid %-8" PRIu64 " restarts %" PRIu64 "\n", p->name, describe_process(s, p), p->pid,
                p->restarts);
}

/* Returns the headline and the notices, wrapped. The caller frees the text. */
static char *write_summary(struct terminal t, const struct conductor_status *s)
{
    struct draft draft;
    FILE *out = draft_open(&draft);
    print_verdict(out, s);
    ctl_print_notices(out, s);
    print_batcher(out, s);
    print_next_fork(out, s);
    char *text = draft_close(&draft);
    terminal_print(draft_open(&draft), t, 0, text);
    free(text);
    return draft_close(&draft);
}

/* Returns the member table and the lines around it, wrapped. The caller frees the text. */
static char *write_table(struct terminal t, const struct conductor_status *s)
{
    struct draft draft;
    FILE *out = draft_open(&draft);
    fprintf(out, "\n");
    ctl_print_member_table(out, t, s);
    fprintf(out, "\n");
    if (s->member_count > 0)
        terminal_printf(out, t, 0, "%u voter%s, %u needed; leader %s, term %" PRIu64 "\n", s->voters,
                        s->voters == 1 ? "" : "s", s->quorum, s->has_leader ? s->leader_id : "unknown", s->term);
    if (t.is_brief)
        terminal_printf(out, t, 0, "This is the view of %s. For details, add --verbose.\n", s->node);
    return draft_close(&draft);
}

/* The summary gives way to the table, because a halt's reason and the notices have no useful limit. */
static void print_summary(FILE *out, struct terminal t, const char *summary, unsigned table_rows)
{
    const unsigned rows = (unsigned)max_u64(saturating_sub(t.rows, TERMINAL_SHELL_ROWS + table_rows), SUMMARY_ROWS_MIN);
    if (!t.is_brief || terminal_count_rows(t, summary) <= rows)
        fprintf(out, "%s", summary);
    else
        fprintf(out, "%.*s[...] --verbose shows the rest.\n", (int)terminal_fit_rows(t, summary, rows - 1), summary);
}

void ctl_print_status(FILE *out, struct terminal t, const struct conductor_status *s)
{
    char *summary = write_summary(t, s), *table = write_table(t, s);
    print_summary(out, t, summary, terminal_count_rows(t, table));
    fprintf(out, "%s", table);
    free(summary);
    free(table);
    if (t.is_brief)
        return;
    struct draft draft;
    print_details(draft_open(&draft), s);
    char *details = draft_close(&draft);
    terminal_print(out, t, LABEL_COLUMNS, details);
    free(details);
}
