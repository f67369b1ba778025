/* Prints the findings of `conductorctl doctor` as text, the worst first. */
#include "rpcd/conductorctl/doctor/doctor.h"
#include "shared/base/manual_path.h"
#include "shared/base/min_max.h"

#include <stdlib.h>

#define LABEL "%-8s "
#define LABEL_COLUMNS 9

/* The sections of the report, in their order. */
enum section { SECTION_ERRORS, SECTION_WARNINGS, SECTION_ADVICE, SECTION_PASSED };

static enum section find_section(const struct doctor_finding *f)
{
    if (f->severity != DOCTOR_OK)
        return f->severity == DOCTOR_ERROR ? SECTION_ERRORS : SECTION_WARNINGS;
    return f->advice[0] != '\0' ? SECTION_ADVICE : SECTION_PASSED;
}

static void print_text(FILE *out, struct terminal t, const struct doctor_finding *f)
{
    const char *label = find_section(f) == SECTION_ADVICE ? "advice" : doctor_severity_name(f->severity);
    terminal_printf(out, t, LABEL_COLUMNS, LABEL "%s\n", label, f->text);
}

static void print_remedy(FILE *out, struct terminal t, const struct doctor_finding *f, const char *fix_label)
{
    if (f->fix[0] != '\0')
        terminal_printf(out, t, LABEL_COLUMNS, LABEL "%s: %s\n", "", fix_label, f->fix);
    if (f->advice[0] != '\0')
        terminal_printf(out, t, LABEL_COLUMNS, LABEL "suggestion: %s\n", "", MANUAL_TEXT(f->advice));
    if (f->severity != DOCTOR_OK)
        terminal_printf(out, t, LABEL_COLUMNS, LABEL "runbook: %s#%s\n", "", MANUAL_TEXT(MANUAL_DIR "runbooks.md"),
                        f->code);
}

/* Returns the findings up to the section `last`, except the next step. The caller frees the text. */
static char *write_others(struct terminal t, const struct doctor_report *r, enum section last, bool has_remedies)
{
    const struct doctor_finding *next = doctor_next_step(r);
    struct draft draft;
    FILE *out = draft_open(&draft);
    for (enum section section = 0; section <= last; section++) {
        for (const struct doctor_finding *f = r->findings; f < r->findings + r->count; f++) {
            if (f == next || find_section(f) != section)
                continue;
            print_text(out, t, f);
            if (has_remedies)
                print_remedy(out, t, f, "fix");
        }
    }
    return draft_close(&draft);
}

/* Prints the other problems within `rows`, so that they do not push the next step off the screen. */
static void print_others_briefly(FILE *out, struct terminal t, const struct doctor_report *r, unsigned rows)
{
    char *text = write_others(t, r, SECTION_WARNINGS, true);
    if (terminal_count_rows(t, text) > rows) {
        free(text);
        text = write_others(t, r, SECTION_WARNINGS, false);
    }
    if (terminal_count_rows(t, text) <= rows)
        fprintf(out, "%s", text);
    else
        fprintf(out, "%.*s[...]\n", (int)terminal_fit_rows(t, text, (unsigned)saturating_sub(rows, 1)), text);
    free(text);
}

static void print_count(FILE *out, const struct doctor_report *r, enum doctor_severity severity, const char *after)
{
    unsigned count = 0;
    for (const struct doctor_finding *f = r->findings; f < r->findings + r->count; f++)
        if (f->severity == severity)
            count++;
    fprintf(out, "%u %s%s%s", count, doctor_severity_name(severity), count == 1 ? "" : "s", after);
}

void doctor_print_report(FILE *out, struct terminal t, const struct doctor_report *r)
{
    const struct doctor_finding *next = doctor_next_step(r);
    const bool is_brief = t.is_brief && next != NULL;
    struct draft draft;
    FILE *first = draft_open(&draft);
    if (next != NULL) {
        print_text(first, t, next);
        print_remedy(first, t, next, "next step");
    } else {
        fprintf(first, "No problem was found.");
    }
    fprintf(first, "\n");
    char *text = draft_close(&draft);
    const unsigned taken = TERMINAL_SHELL_ROWS + terminal_count_rows(t, text) + 1; /* The counts take the last row. */
    fprintf(out, "%s", text);
    free(text);
    if (is_brief) {
        print_others_briefly(out, t, r, (unsigned)saturating_sub(t.rows, taken));
    } else {
        text = write_others(t, r, SECTION_PASSED, true);
        fprintf(out, "%s", text);
        free(text);
    }
    print_count(out, r, DOCTOR_ERROR, ", ");
    print_count(out, r, DOCTOR_WARNING, is_brief ? ". For every check and fix, add --verbose.\n" : "\n");
}
