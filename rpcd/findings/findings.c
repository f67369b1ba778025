/* The list of findings, and which of them comes first. */
#include "rpcd/findings/findings.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void doctor_add(struct doctor_report *r, enum doctor_severity severity, const char *check, const char *fix,
                const char *format, ...)
{
    va_list args;
    if (r->count == DOCTOR_FINDINGS_MAX)
        return;
    struct doctor_finding *f = &r->findings[r->count++];
    f->severity = severity;
    f->check = check;
    f->advice = "";
    va_start(args, format);
    vsnprintf(f->text, sizeof f->text, format, args);
    va_end(args);
    snprintf(f->fix, sizeof f->fix, "%s", severity == DOCTOR_OK ? "" : fix);
}

void doctor_advise(struct doctor_report *r, const char *check, const char *advice, const char *text)
{
    const unsigned at = r->count;
    doctor_add(r, DOCTOR_OK, check, "", "%s", text);
    if (r->count > at)
        r->findings[at].advice = advice;
}

enum doctor_severity doctor_worst(const struct doctor_report *r)
{
    const struct doctor_finding *next = doctor_next_step(r);
    return next != NULL ? next->severity : DOCTOR_OK;
}

const char *doctor_severity_name(enum doctor_severity severity)
{
    static const char *const names[] = {[DOCTOR_OK] = "ok", [DOCTOR_WARNING] = "warning", [DOCTOR_ERROR] = "error"};
    return names[severity];
}

/* Causes go before what they cause. A chain that stands makes every head old, so "health" comes late. */
static size_t rank_of(const char *check)
{
    static const char *const order[] = {
        "process",    "stopped",      "member",      "cluster",     "lost-end", "halt",  "drained", "quorum",
        "op-node",    "large_blocks", "catching-up", "lost-blocks", NULL, /* all others */
        "all-paused", "leader",       "waits",       "contact",     "health",   "ready", "lag",     "successor",
    };
    size_t rank = 0;
    for (size_t i = 0; i < sizeof order / sizeof order[0]; i++) {
        if (order[i] == NULL)
            rank = i;
        else if (strcmp(order[i], check) == 0)
            return i;
    }
    return rank;
}

const struct doctor_finding *doctor_next_step(const struct doctor_report *r)
{
    const struct doctor_finding *next = NULL;
    for (const struct doctor_finding *f = r->findings; f < r->findings + r->count; f++) {
        if (f->severity == DOCTOR_OK)
            continue;
        if (next == NULL || f->severity > next->severity ||
            (f->severity == next->severity && rank_of(f->check) < rank_of(next->check)))
            next = f;
    }
    return next;
}

void doctor_judge_status(struct doctor_report *r, const cJSON *status)
{
    doctor_judge_orders(r, status);
    doctor_judge_node(r, status);
    doctor_judge_client(r, status);
    doctor_judge_cluster(r, status);
    doctor_judge_l1(r, status);
    doctor_judge_evidence(r, status);
    doctor_judge_disks(r, status);
}
