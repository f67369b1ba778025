/* Implements `conductorctl node logs`, which prints the newest output of the managed op-node. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/status_reader/json_field.h"
#include "shared/base/control_char.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#define FOLLOW_PERIOD_MS 500

/* The read position in op-node's log. */
struct position {
    bool is_known;
    uint64_t instance;
    uint64_t last; /* The sequence number of the last line printed. */
    /* Without --follow, printing stops before this sequence number, because op-node may write faster than conductorctl
     * reads. */
    uint64_t end;
};

/* Prints one log line. Colour sequences are passed through to a terminal, and removed otherwise. Other control
 * characters except tabs are escaped, because op-node logs text from untrusted peers. */
static void print_text(const char *text)
{
    const bool is_terminal = isatty(STDOUT_FILENO) != 0;
    bool is_coloured = false;
    for (const char *end = text + strlen(text); text < end;) {
        const unsigned char *c = (const unsigned char *)text;
        const size_t colour = control_char_colour_length(text, (size_t)(end - text));
        const bool is_c1_control = c[0] == 0xc2 && c[1] >= 0x80 && c[1] <= 0x9f;
        const bool is_ascii_control = (c[0] < 0x20 && c[0] != '\t') || c[0] == 0x7f;
        if (colour > 0) {
            if (is_terminal) {
                printf("%.*s", (int)colour, text);
                is_coloured = true;
            }
            text += colour;
        } else if (is_c1_control) {
            printf("\\x%02x", c[1]);
            text += 2;
        } else if (is_ascii_control) {
            printf("\\x%02x", c[0]);
            text++;
        } else {
            (void)putchar(c[0]);
            text++;
        }
    }
    printf("%s\n", is_coloured ? "\033[0m" : "");
}

static void print_line(const struct ctl_request *req, cJSON *line, uint64_t instance)
{
    const char *text = cJSON_GetStringValue(field_get(line, "text"));
    char when[CTL_TIME_SIZE];
    if (req->is_json) {
        (void)cJSON_AddNumberToObject(line, "instance", (double)instance);
        ctl_print_json_line(line);
    } else if (strcmp(field_text(line, "kind"), "line") == 0) {
        print_text(text != NULL ? text : "");
    } else {
        ctl_format_time(field_number(line, "time_ms"), when, sizeof when);
        printf("--- %s op-node %s ---\n", when, field_text(line, "text"));
    }
}

/* Prints the log lines in one RPC result. Returns whether more lines should be requested immediately. */
static bool show(const struct ctl_request *req, const cJSON *result, struct position *p)
{
    const uint64_t instance = field_number(result, "instance"), next = field_number(result, "next_sequence");
    const cJSON *lines = field_get(result, "lines");
    cJSON *line;
    if (p->is_known && instance != p->instance) {
        fprintf(stderr, "conductorctl: op-conductor was restarted, so op-node's log begins anew\n");
        *p = (struct position){.is_known = true, .instance = instance, .end = next};
        return true;
    }
    if (!p->is_known) {
        uint64_t first = lines != NULL && lines->child != NULL ? field_number(lines->child, "sequence") : next;
        *p = (struct position){.is_known = true, .instance = instance, .last = first > 0 ? first - 1 : 0, .end = next};
    }
    cJSON_ArrayForEach(line, lines)
    {
        const uint64_t sequence = field_number(line, "sequence");
        if (!req->is_follow && sequence >= p->end)
            return false;
        if (sequence > p->last + 1 && fflush(stdout) == 0)
            fprintf(stderr, "conductorctl: lines lost: %" PRIu64 " (op-node writes more than is kept)\n",
                    sequence - p->last - 1);
        p->last = sequence;
        print_line(req, line, instance);
    }
    return cJSON_GetArraySize(lines) > 0 && p->last + 1 < (req->is_follow ? next : p->end);
}

int ctl_node_logs(const struct ctl_request *req)
{
    struct position p = {0};
    bool is_lost = false;
    if (req->is_follow)
        ctl_exit_on_interrupt();
    for (;;) {
        char params[64];
        cJSON *result = NULL;
        if (p.is_known)
            snprintf(params, sizeof params, "[%" PRIu64 "]", p.last);
        else
            snprintf(params, sizeof params, "[null,%.20s]", req->lines != NULL ? req->lines : "null");
        int code = ctl_poll_call(req, params, req->is_follow && p.is_known, &is_lost, &result);
        if (code != CTL_OK)
            return code;
        bool has_more = !is_lost && show(req, result, &p);
        cJSON_Delete(result);
        if (ctl_flush() != CTL_OK)
            return CTL_REFUSED;
        if (!has_more && !req->is_follow)
            return CTL_OK;
        if (!has_more)
            ctl_sleep_ms(FOLLOW_PERIOD_MS);
    }
}
