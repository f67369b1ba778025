/* conductorctl history prints the result of conductor_clusterHistory. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/since.h"
#include "rpcd/conductorctl/terminal.h"
#include "rpcd/status_reader/json_field.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

/* The width of the time and the kind, below which a long line is not continued. */
#define INDENT 21

struct time_text {
    char day[32], second[16], zone[16];
};

static struct time_text format_time(uint64_t wall_ms)
{
    const time_t seconds = (time_t)(wall_ms / 1000);
    struct time_text ret = {0};
    struct tm tm;
    if (localtime_r(&seconds, &tm) == NULL)
        return ret;
    (void)strftime(ret.day, sizeof ret.day, "%Y-%m-%d", &tm);
    (void)strftime(ret.second, sizeof ret.second, "%H:%M:%S", &tm);
    (void)strftime(ret.zone, sizeof ret.zone, "%Z", &tm);
    return ret;
}

static void print_lines(struct terminal t, const cJSON *lines)
{
    const cJSON *line;
    struct time_text shown = {0};
    cJSON_ArrayForEach(line, lines)
    {
        const struct time_text when = format_time(field_number(line, "begin_ms"));
        if (strcmp(when.day, shown.day) != 0 || strcmp(when.zone, shown.zone) != 0)
            printf("%s (%s)\n", when.day, when.zone);
        shown = when;
        terminal_printf(stdout, t, INDENT, "%s  %-10s %s\n", when.second, field_text(line, "kind"),
                        field_text(line, "text"));
    }
    if (shown.day[0] != '\0')
        printf("\n");
}

static void print_history(const cJSON *result, bool has_end)
{
    const struct terminal t = terminal_measure(stdout, false);
    const uint64_t since_ms = field_number(result, "since_ms"), begin_ms = field_number(result, "records_since_ms");
    const struct time_text since = format_time(since_ms), begin = format_time(begin_ms),
                           until = format_time(field_number(result, "until_ms"));
    const cJSON *missing;
    print_lines(t, field_get(result, "lines"));
    cJSON_ArrayForEach(missing, field_get(result, "missing"))
    {
        terminal_printf(stdout, t, 2, "%s\n", field_text(missing, "text"));
    }
    if (begin_ms > since_ms)
        terminal_printf(stdout, t, 0, "The records do not reach back to %s %s.\n", since.day, since.second);
    if (has_end)
        terminal_printf(stdout, t, 0, "From %s %s to %s %s %s: %s\n", begin.day, begin.second, until.day, until.second,
                        until.zone, field_text(result, "text"));
    else
        terminal_printf(stdout, t, 0, "Since %s %s %s: %s\n", begin.day, begin.second, begin.zone,
                        field_text(result, "text"));
}

/* An age is passed on as such, because this machine's clock may be the one that is wrong. */
static void format_bound(const char *text, uint64_t time_ms, char ret[24])
{
    uint64_t age_s;
    if (text == NULL)
        snprintf(ret, 24, "null");
    else if (since_parse_age(text, &age_s))
        snprintf(ret, 24, "-%" PRIu64, age_s * 1000);
    else
        snprintf(ret, 24, "%" PRIu64, time_ms);
}

int ctl_history(const struct ctl_request *req)
{
    char since[24], until[24], params[64];
    cJSON *result = NULL;
    format_bound(req->since, req->since_ms, since);
    format_bound(req->until, req->until_ms, until);
    snprintf(params, sizeof params, "[%s,%s]", since, until);
    const int code = ctl_ask(stderr, req, req->method, params, &result);
    if (code == CTL_OK && req->is_json)
        ctl_print_json_line(result);
    else if (code == CTL_OK)
        print_history(result, req->until != NULL);
    cJSON_Delete(result);
    return code;
}
