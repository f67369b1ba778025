/* Implements `conductorctl batcher`, which shows the chain's op-batcher, whoever runs it. */
#include "rpcd/conductorctl/call.h"
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/findings/findings.h"
#include "rpcd/status_reader/batcher_words.h"
#include "rpcd/status_reader/json_field.h"
#include "rpcd/status_reader/phrase.h"
#include "shared/base/manual_path.h"

#include <inttypes.h>
#include <stdlib.h>

#define LABEL "%-11s "
#define LABEL_COLUMNS 12

static void print_duration(FILE *out, const char *before, uint64_t seconds, const char *after)
{
    char text[32] = "";
    phrase_add_duration(text, sizeof text, seconds);
    fprintf(out, "%s%s%s", before, text, after);
}

static void print_place(FILE *out, const struct conductor_status *s)
{
    const struct status_batcher *b = &s->batcher;
    const struct member_status *holder = member_find(s, b->holder);
    char state[BATCHER_LINE_SIZE] = "";
    batcher_words_add_state(s, state, sizeof state);
    fprintf(out, LABEL "%s", "state", state);
    if (holder->is_current && holder->batcher.uptime_s != STATUS_NEVER)
        print_duration(out, ", started ", holder->batcher.uptime_s, " ago");
    fprintf(out, "\n");
    if (b->reason != ASSIGNED_NEVER && b->reason < BATCHER_REASON_COUNT)
        fprintf(out, LABEL "to %s, because %s\n", "assigned", holder->exists ? holder->id : "nobody",
                batcher_reason_text(b->reason));
    const char *label = "candidates";
    FOR_EACH_MEMBER (m, s) {
        if (m->batcher.fitness <= FITNESS_NO_COMMAND)
            continue;
        fprintf(out, LABEL "%s: %s%s%s\n", label, m->id, batcher_words_candidate(m),
                m->batcher.failure[0] != '\0' ? "; last failure: " : "", m->batcher.failure);
        label = "";
    }
}

static void print_progress(FILE *out, const struct conductor_status *s)
{
    const struct status_batcher *b = &s->batcher;
    const uint64_t channel = member_find(s, b->holder)->batcher.channel_duration;
    if (b->loaded_age_s == STATUS_NEVER) {
        fprintf(out, LABEL "nothing yet\n", "loaded");
    } else {
        fprintf(out, LABEL, "loaded");
        if (b->loaded_number != 0)
            fprintf(out, "block %" PRIu64 ", ", b->loaded_number);
        print_duration(out, "", b->loaded_age_s, " ago\n");
    }
    fprintf(out, LABEL, "posted");
    if (b->posted_age_s == STATUS_NEVER)
        fprintf(out, "no batch seen yet");
    else
        print_duration(out, "", b->posted_age_s, " ago");
    if (channel != 0)
        fprintf(out, "; a channel stays open for up to %" PRIu64 " L1 blocks", channel);
    fprintf(out, "\n" LABEL "block %" PRIu64 ", %" PRIu64 " behind the consensus head", "safe head", b->safe_number,
            b->unsafe_blocks);
    if (b->unsafe_blocks > 0 && s->block_time_ms != 0)
        print_duration(out, " (", b->unsafe_blocks * s->block_time_ms / 1000, ")");
    fprintf(out, "\n");
    if (s->window.unsafe_blocks > 0 && !s->window.has_expired) {
        fprintf(out, LABEL, "window");
        print_duration(out, "the oldest unsafe block must reach L1 within ", s->window.left_s, "\n");
    }
    char funds[BATCHER_LINE_SIZE] = "";
    if (b->funds != FUNDS_UNKNOWN) {
        batcher_words_add_funds(b, funds, sizeof funds);
        fprintf(out, LABEL "%s\n" LABEL "%s\n", "funds", funds, "account", b->address);
    } else {
        fprintf(out, LABEL "unknown, because no member has read the balance through --l1.rpc\n", "funds");
    }
}

static void print_findings(FILE *out, const struct conductor_status *s)
{
    struct doctor_report *report = malloc(sizeof *report);
    if (report == NULL)
        return;
    report->count = 0;
    doctor_check_batcher(report, s);
    for (const struct doctor_finding *f = report->findings; f < report->findings + report->count; f++) {
        if (f->severity != DOCTOR_OK)
            fprintf(out, "\n" LABEL "%s\n" LABEL "%s\n", doctor_severity_name(f->severity), f->text, "fix", f->fix);
        else if (f->advice[0] != '\0')
            fprintf(out, "\n" LABEL "%s\n", "advice", MANUAL_TEXT(f->advice));
    }
    free(report);
}

static void print_batcher(const struct conductor_status *s)
{
    struct draft draft;
    FILE *out = draft_open(&draft);
    if (s->batcher.state == POSTING_UNKNOWN) {
        fprintf(out, LABEL "unknown: no member has --batcher.command, and no op-batcher has loaded blocks from one\n",
                "state");
    } else {
        print_place(out, s);
        print_progress(out, s);
    }
    print_findings(out, s);
    char *text = draft_close(&draft);
    terminal_print(stdout, terminal_measure(stdout, false), LABEL_COLUMNS, text);
    free(text);
}

int ctl_batcher(const struct ctl_request *req)
{
    struct conductor_status *s = NULL;
    int code = ctl_call_status(stderr, req->rpc, CALL_TIMEOUT_LONG_MS, &s);
    if (code != CTL_OK)
        return code;
    const cJSON *json = field_get(s->json, "batcher");
    if (json == NULL) {
        fprintf(stderr, "conductorctl: %s runs %s, which does not watch op-batcher\n", s->node, s->version);
        code = CTL_REFUSED;
    } else if (s->is_consensus_down || !s->self->exists) {
        fprintf(stderr, "conductorctl: %s %s\n", s->node,
                s->is_consensus_down ? "knows nothing of op-batcher while its consensus process is down"
                                     : "is not a member, so it knows nothing of op-batcher");
        code = CTL_REFUSED;
    } else if (req->is_json) {
        ctl_print_json_line(json);
    } else {
        print_batcher(s);
    }
    ctl_status_free(s);
    return code;
}
