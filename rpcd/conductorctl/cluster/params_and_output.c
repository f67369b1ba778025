/* Builds JSON-RPC params and prints messages for the commands that concern the whole cluster. */
#include "rpcd/conductorctl/cluster/cluster.h"

#include <stdarg.h>
#include <stdlib.h>

/* Durations are capped at a little over a year, which is effectively unlimited and cannot overflow in milliseconds. */
#define SECONDS_MAX 40000000

static void exit_without_memory(void)
{
    fprintf(stderr, "conductorctl: out of memory\n");
    exit(CTL_REFUSED);
}

char *cluster_print_params(cJSON *params)
{
    char *text = cJSON_PrintUnformatted(params);
    cJSON_Delete(params);
    if (text == NULL)
        exit_without_memory();
    return text;
}

char *cluster_make_params(const char *first, const char *second, bool is_forced)
{
    const char *const texts[] = {first, second};
    cJSON *params = cJSON_CreateStringArray(texts, second != NULL ? 2 : 1);
    if (is_forced && !cJSON_AddItemToArray(params, cJSON_CreateTrue()))
        exit_without_memory();
    return cluster_print_params(params);
}

uint64_t cluster_read_seconds_ms(const char *digits, uint64_t default_s)
{
    const uint64_t seconds = digits != NULL ? strtoull(digits, NULL, 10) : default_s;
    return (seconds < SECONDS_MAX ? seconds : SECONDS_MAX) * 1000;
}

void cluster_print_line(const struct ctl_request *req, const char *fmt, ...)
{
    FILE *out = req->is_json ? stderr : stdout;
    struct draft draft;
    va_list args;
    va_start(args, fmt);
    vfprintf(draft_open(&draft), fmt, args);
    va_end(args);
    char *text = draft_close(&draft);
    terminal_printf(out, terminal_measure(out, false), 0, "%s\n", text);
    free(text);
    (void)fflush(out);
}

void cluster_print_done(const struct ctl_request *req)
{
    if (req->is_json)
        printf("null\n");
    else
        ctl_print_outcome(req);
}
