/* Collects findings in a report, picks the most important one, and encodes them as JSON. */
#include "rpcd/findings/findings.h"

#include "rpcd/findings/stale_view.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum scope { SCOPE_NODE, SCOPE_CHAIN, SCOPE_AHEAD };

static const struct {
    const char *code, *runbook, *check;
    enum scope scope;
} kinds[] = {
    {"", "", "", SCOPE_NODE},
#define FINDING(id, code, check, scope) {code, "docs/runbooks.md#" code, check, SCOPE_##scope},
#include "rpcd/findings/findings.def"
#include "shared/base/manual_path.h"
#undef FINDING
};

/* Appends a finding to the report. `remedy` is the fix of a warning or an error. With DOCTOR_OK it is advice, or "" for
 * a check that has passed. */
__attribute__((format(printf, 6, 0))) static void add(struct doctor_report *r, const char *member,
                                                      enum doctor_severity severity, enum finding_id id,
                                                      const char *remedy, const char *format, va_list args)
{
    if (r->count == DOCTOR_FINDINGS_MAX)
        return;
    struct doctor_finding *f = &r->findings[r->count++];
    f->id = severity != DOCTOR_OK || remedy[0] != '\0' ? id : FINDING_NONE;
    f->severity = severity;
    f->is_outage = severity == DOCTOR_ERROR && kinds[id].scope == SCOPE_CHAIN;
    f->is_ahead = severity != DOCTOR_OK && kinds[id].scope == SCOPE_AHEAD;
    f->code = kinds[f->id].code;
    f->runbook = kinds[f->id].runbook;
    f->check = kinds[id].check;
    f->member = member;
    f->advice = severity == DOCTOR_OK ? remedy : "";
    vsnprintf(f->text, sizeof f->text, format, args);
    (void)manual_resolve(severity == DOCTOR_OK ? "" : remedy, f->fix, sizeof f->fix);
}

void doctor_add_about(struct doctor_report *r, const char *member, enum doctor_severity severity, enum finding_id id,
                      const char *fix, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    add(r, member, severity, id, severity != DOCTOR_OK ? fix : "", format, args);
    va_end(args);
}

void doctor_advise(struct doctor_report *r, enum finding_id id, const char *advice, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    add(r, "", DOCTOR_OK, id, advice, format, args);
    va_end(args);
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

/* Returns whether `a` should be fixed before `b`. Among findings of equal severity, the one that comes first in
 * findings.def has priority. */
static bool has_priority_over(const struct doctor_finding *a, const struct doctor_finding *b)
{
    if (a->severity != b->severity)
        return a->severity > b->severity;
    return a->id < b->id;
}

const struct doctor_finding *doctor_next_step(const struct doctor_report *r)
{
    const struct doctor_finding *next = NULL;
    for (const struct doctor_finding *f = r->findings; f < r->findings + r->count; f++) {
        if (f->severity == DOCTOR_OK)
            continue;
        if (next == NULL || has_priority_over(f, next))
            next = f;
    }
    return next;
}

const struct doctor_finding *doctor_find_outage(const struct doctor_report *r)
{
    const struct doctor_finding *outage = NULL;
    for (const struct doctor_finding *f = r->findings; f < r->findings + r->count; f++)
        if (f->is_outage && (outage == NULL || f->id < outage->id))
            outage = f;
    return outage;
}

cJSON *doctor_finding_to_json(const struct doctor_finding *f)
{
    cJSON *item = cJSON_CreateObject();
    (void)cJSON_AddStringToObject(item, "severity", doctor_severity_name(f->severity));
    (void)cJSON_AddStringToObject(item, "check", f->check);
    (void)cJSON_AddStringToObject(item, "text", f->text);
    (void)cJSON_AddStringToObject(item, "fix", f->fix);
    (void)cJSON_AddStringToObject(item, "code", f->code);
    (void)cJSON_AddStringToObject(item, "runbook", f->runbook);
    return item;
}

cJSON *doctor_report_to_json(const struct doctor_report *r)
{
    const struct doctor_finding *next = doctor_next_step(r);
    cJSON *list = cJSON_CreateArray();
    for (const struct doctor_finding *f = r->findings; f < r->findings + r->count && list != NULL; f++) {
        cJSON *item = doctor_finding_to_json(f);
        (void)cJSON_AddStringToObject(item, "advice", MANUAL_TEXT(f->advice));
        (void)cJSON_AddBoolToObject(item, "next_step", f == next);
        (void)cJSON_AddItemToArray(list, item);
    }
    return list;
}

struct doctor_report *doctor_check_status(const struct conductor_status *s)
{
    /* The large report is not zeroed, so that only the findings in use occupy memory. */
    struct doctor_report *r = malloc(sizeof *r);
    if (r == NULL)
        return NULL;
    r->count = 0;
    if (!doctor_check_own_release(r, s))
        return r;
    doctor_check_releases(r, s);
    doctor_check_shadow(r, s);
    doctor_check_other_cluster(r, s);
    doctor_check_halt(r, s);
    const unsigned first_own = r->count;
    doctor_check_node(r, s);
    doctor_check_client(r, s);
    for (unsigned i = first_own; i < r->count; i++)
        r->findings[i].member = s->node;
    doctor_check_cluster(r, s);
    if (stale_view_find_cause(s) == NULL) {
        doctor_check_l1(r, s);
        doctor_check_evidence(r, s);
    }
    doctor_check_forks(r, s);
    doctor_check_batcher(r, s);
    doctor_check_batches(r, s);
    doctor_check_disks(r, s);
    doctor_check_links(r, s);
    return r;
}
