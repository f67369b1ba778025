/* conductorctl report writes the status, events, settings and findings of all members into one file for a bug
 * report. */
#include "rpcd/conductorctl/cluster/cluster.h"
#include "rpcd/conductorctl/cluster/redact_secrets.h"
#include "rpcd/conductorctl/event_position.h"
#include "rpcd/findings/findings.h"
#include "shared/base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* The timeout for fetching a member's events or settings. It is generous because the events take a few hundred
 * kilobytes. */
#define EVENTS_TIMEOUT_MS 5000

static void add_findings(cJSON *entry)
{
    struct conductor_status decoded;
    conductor_status_decode(field_get(entry, "status"), &decoded);
    struct doctor_report *r = decoded.has_answered ? doctor_check_status(&decoded) : NULL;
    if (r != NULL)
        (void)cJSON_AddItemToObject(entry, "doctor", doctor_report_to_json(r));
    free(r);
}

/* Calls the method on all nodes, and adds each result to that node's entry in `members`. `part` names the field of the
 * result to add. If it is NULL, the whole result is added as "status". */
static void collect(struct survey *s, cJSON *members, const char *method, const char *params, const char *part)
{
    survey_ask_all(s, method, params, part == NULL ? CALL_TIMEOUT_SHORT_MS : EVENTS_TIMEOUT_MS);
    for (unsigned i = 0; i < s->count; i++) {
        const cJSON *result = part != NULL ? field_get(s->calls[i].result, part) : s->calls[i].result;
        if (s->calls[i].failure == CALL_SUCCEEDED && result != NULL)
            (void)cJSON_AddItemToObject(cJSON_GetArrayItem(members, (int)i), part != NULL ? part : "status",
                                        cJSON_Duplicate(result, true));
    }
}

static cJSON *make_report(const struct ctl_request *req, struct survey *s)
{
    cJSON *root = cJSON_CreateObject();
    (void)cJSON_AddStringToObject(root, "conductorctl", req->version);
    (void)cJSON_AddNumberToObject(root, "time_ms", (double)clock_wall_ms());
    (void)cJSON_AddStringToObject(root, "asked", s->names[s->self]);
    cJSON *members = cJSON_AddArrayToObject(root, "members");
    for (unsigned i = 0; i < s->count && members != NULL; i++) {
        cJSON *entry = cJSON_CreateObject();
        (void)cJSON_AddStringToObject(entry, "node", s->names[i]);
        (void)cJSON_AddStringToObject(entry, "version", member_find(s->status, s->names[i])->version);
        (void)cJSON_AddItemToArray(members, entry);
    }
    collect(s, members, "conductor_status", "[]", NULL);
    collect(s, members, "conductor_events", "[null," EVENT_PAGE_LIMIT "]", "events");
    collect(s, members, "conductor_settings", "[]", "settings");
    for (unsigned i = 0; i < s->count; i++) {
        cJSON *entry = cJSON_GetArrayItem(members, (int)i);
        add_findings(entry);
        if (s->calls[i].failure != CALL_SUCCEEDED)
            (void)cJSON_AddStringToObject(entry, "error", s->calls[i].problem);
    }
    return root;
}

/* Writes the report, and returns NULL or the reason for a failure. Links and other users' files are refused, because
 * root may run the command in a directory that others can write to. */
static const char *write_file(const char *path, const char *text)
{
    struct stat st;
    const char *why = NULL;
    const int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
    if (fd < 0)
        return errno == ELOOP ? "it is a symbolic link" : strerror(errno);
    if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode) || st.st_uid != geteuid() || st.st_nlink != 1)
        why = "it exists, and is no plain file of this user";
    else if (fchmod(fd, 0600) != 0 || ftruncate(fd, 0) != 0 || dprintf(fd, "%s\n", text) < 0)
        why = strerror(errno);
    if (close(fd) != 0 && why == NULL)
        why = strerror(errno);
    return why;
}

static int save(const struct ctl_request *req, const char *text)
{
    char name[64] = "op-conductor-report.json";
    const time_t now = (time_t)(clock_wall_ms() / 1000);
    struct tm tm;
    if (localtime_r(&now, &tm) != NULL)
        (void)strftime(name, sizeof name, "op-conductor-report-%Y%m%d-%H%M%S.json", &tm);
    const char *path = req->word_count > 0 ? req->words[0] : name;
    if (strcmp(path, "-") == 0) {
        ctl_print_json_text(text);
        return CTL_OK;
    }
    const char *why = write_file(path, text);
    if (why != NULL)
        fprintf(stderr, "conductorctl: cannot write %s: %s\n", path, why);
    else
        cluster_print_line(req, "wrote %s. It has no tokens, keys or output of op-node, but it names hosts and users",
                           path);
    return why == NULL ? CTL_OK : CTL_REFUSED;
}

int ctl_report(const struct ctl_request *req)
{
    struct survey s;
    int code = survey_begin(stderr, req, &s);
    if (code != CTL_OK)
        return code;
    cJSON *report = make_report(req, &s);
    char *text = redact_secrets(report) ? cJSON_Print(report) : NULL;
    if (text == NULL)
        fprintf(stderr, "conductorctl: no report was written: out of memory, or an answer is nested too deeply\n");
    code = text != NULL ? save(req, text) : CTL_REFUSED;
    if (code == CTL_OK)
        code = survey_explain(&s, "report");
    free(text);
    cJSON_Delete(report);
    survey_end(&s);
    return code;
}
