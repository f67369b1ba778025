/* status and doctor on a terminal of 80 by 24 characters, and in a pipe. */
#include "rpcd/conductorctl/doctor/doctor.h"
#include "tests/unit/rpcd/conductorctl/status_texts.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define LONG_NAME "op-conductor-mainnet-sequencer-europe-west-4-zone-"
#define HEAD "'unsafe_head':{'number':123456789}"
#define UP(id) SERVER(id, "", "10", "'ready_reason':'ready'," HEAD)
#define LEADS(id) SERVER(id, "", "10", "'ready_reason':'ready','sequencing':true," HEAD)
#define DRAINED(id) SERVER(id, "'drained':true,", "9000", "'ready_reason':'ready'," HEAD)
#define FIVE(head, a, b, c, d, e) "{" head ",'servers':[" a "," b "," c "," d "," e "]}"
#define HEALTHY(p)                                                                                                     \
    FIVE(LED_BY(p "1") ",'leader_ready':true,'sequencer_active':true", LEADS(p "1"), UP(p "2"), UP(p "3"), UP(p "4"),  \
         UP(p "5"))
#define OUTAGE(p) FIVE("'node':'" p "1'", UP(p "1"), UP(p "2"), SILENT(p "3"), SILENT(p "4"), SILENT(p "5"))
#define REASON "the bridge is being drained through a bug in the portal, and the security council is in a call; "
#define HALTED(p)                                                                                                      \
    FIVE("'node':'" p "1','halt':{'kind':'ordered','reason':'" REASON REASON "','by':'alice'}", UP(p "1"),             \
         DRAINED(p "2"), DRAINED(p "3"), DRAINED(p "4"), DRAINED(p "5"))

static const struct {
    const char *status, *headline, *next_step;
} clusters[] = {
    {HEALTHY("seq-"), "seq-1 leads and sequences", NULL},
    {HEALTHY(LONG_NAME), LONG_NAME "1 leads and sequences", NULL},
    {OUTAGE("seq-"), "No block is being committed", "next step: "},
    {OUTAGE(LONG_NAME), "No block is being committed", "next step: "},
    {HALTED(LONG_NAME), "The chain is halted", "next step: "},
};

static struct terminal measure_pty(bool is_verbose)
{
    const struct winsize size = {.ws_col = 80, .ws_row = 24};
    FILE *pty = fdopen(posix_openpt(O_RDWR | O_NOCTTY), "w");
    assert_non_null(pty);
    assert_int_equal(ioctl(fileno(pty), TIOCSWINSZ, &size), 0);
    const struct terminal t = terminal_measure(pty, is_verbose);
    assert_int_equal(fclose(pty), 0);
    return t;
}

static char *render(const char *json, struct terminal t, bool is_doctor)
{
    struct conductor_status *status = ctl_status_from_json(parse(json));
    struct doctor_report *report = doctor_check_status(status);
    struct draft draft;
    if (is_doctor)
        doctor_print_report(draft_open(&draft), t, report);
    else
        ctl_print_status(draft_open(&draft), t, status);
    free(report);
    ctl_status_free(status);
    return draft_close(&draft);
}

static void expect_size(const char *text, unsigned lines_max)
{
    unsigned lines = 0;
    for (const char *line = text; *line != '\0'; line += strcspn(line, "\n") + 1)
        if (strcspn(line, "\n") > 80 || ++lines > lines_max)
            fail_msg("line %u does not fit:\n%s", lines, text);
}

static unsigned count_parts(const char *text, const char *part)
{
    unsigned count = 0;
    for (const char *at = text; (at = strstr(at, part)) != NULL; at++)
        count++;
    return count;
}

/* 22 lines leave room for the typed command and the next prompt. */
static void status_fits_with_its_headline_and_all_members(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT(clusters); i++) {
        char *text = render(clusters[i].status, measure_pty(false), false);
        expect_size(text, 22);
        if (strstr(text, clusters[i].headline) != text || count_parts(text, "  voter  ") != 5)
            fail_msg("row %zu:\n%s", i, text);
        assert_null(strstr(text, "consensus head"));
        free(text);
    }
}

static void verbose_and_a_pipe_have_everything(void **state)
{
    (void)state;
    char *verbose = render(HALTED(LONG_NAME), measure_pty(true), false);
    char *piped = render(HALTED(LONG_NAME), TERMINAL_NONE, false);
    expect_size(verbose, 200);
    assert_has(0, verbose, "consensus head");
    assert_has(0, piped, "consensus head");
    assert_int_equal(count_parts(verbose, "5 is drained"), 1);
    assert_has(0, piped, REASON REASON);
    free(verbose);
    free(piped);
}

static void doctor_keeps_the_next_step_on_the_screen(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT(clusters); i++) {
        char *text = render(clusters[i].status, measure_pty(false), true);
        char *verbose = render(clusters[i].status, measure_pty(true), true);
        expect_size(text, 22);
        expect_size(verbose, 200);
        if (clusters[i].next_step != NULL) {
            const char *step = strstr(text, clusters[i].next_step);
            assert_true(strncmp(text, "error", strlen("error")) == 0);
            assert_true(step != NULL && step < strstr(text, "runbook: "));
            assert_true(count_parts(verbose, "runbook:") > count_parts(text, "runbook:"));
        }
        free(text);
        free(verbose);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(status_fits_with_its_headline_and_all_members),
        cmocka_unit_test(verbose_and_a_pipe_have_everything),
        cmocka_unit_test(doctor_keeps_the_next_step_on_the_screen),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
