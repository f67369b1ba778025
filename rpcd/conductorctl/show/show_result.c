/* Prints the results of RPC calls, as text or as JSON. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/status_reader/json_field.h"
#include "shared/base/control_char.h"
#include "shared/base/utf8.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *text(const cJSON *object, const char *key)
{
    const char *s = field_text(object, key);
    return s[0] != '\0' ? s : "-";
}

static void print_status(const struct ctl_request *req, const cJSON *result)
{
    struct conductor_status *status = ctl_status_from_json(cJSON_Duplicate(result, true));
    ctl_print_status(stdout, terminal_measure(stdout, req->is_verbose), status);
    ctl_status_free(status);
}

static void print_members(const cJSON *result)
{
    struct conductor_status s;
    conductor_status_decode_membership(result, &s);
    FOR_EACH_MEMBER (m, &s)
        printf("%-*s %-*s %s\n", ctl_column_width(&s, false, 20), m->id, ctl_column_width(&s, true, 28), m->addr,
               member_suffrage(m));
    printf("version %" PRIu64 "\n", s.membership_version);
}

void ctl_print_warnings(const char *node, const cJSON *result)
{
    const cJSON *warning;
    (void)fflush(stdout);
    cJSON_ArrayForEach(warning, field_get(result, "warnings"))
    {
        if (!cJSON_IsString(warning))
            continue;
        field_sanitize(warning->valuestring, false);
        fprintf(stderr, "conductorctl: warning: %s%s%s\n", node != NULL ? node : "", node != NULL ? ": " : "",
                warning->valuestring);
    }
}

static void print_settings(const cJSON *result)
{
    ctl_print_warnings(NULL, result);
    const cJSON *item;
    int width = 0;
    cJSON_ArrayForEach(item, field_get(result, "settings"))
    {
        if ((int)strlen(text(item, "name")) > width)
            width = (int)strlen(text(item, "name"));
    }
    printf("%-*s %-8s %s\n", width, "SETTING", "NEEDS", "VALUE");
    cJSON_ArrayForEach(item, field_get(result, "settings"))
        printf("%-*s %-8s %s\n", width, text(item, "name"), field_is_true(item, "reloads") ? "reload" : "restart",
               text(item, "value"));
    cJSON_ArrayForEach(item, field_get(result, "secret_fingerprints"))
    {
        if (!cJSON_IsString(item))
            continue;
        field_sanitize(item->valuestring, false);
        printf("%-*s %-8s %s\n", width, "(fingerprint of a secret)", "reload", item->valuestring);
    }
}

int ctl_flush(void)
{
    static bool is_reported;
    errno = 0; /* If only an earlier write failed, errno stays 0, and the message gives no reason. */
    if (fflush(stdout) == 0 && !ferror(stdout))
        return CTL_OK;
    if (errno != EPIPE && !is_reported)
        fprintf(stderr, "conductorctl: cannot write the output%s%s\n", errno != 0 ? ": " : "",
                errno != 0 ? strerror(errno) : "");
    is_reported = true;
    return CTL_REFUSED;
}

void ctl_print_json_text(const char *json)
{
    const char *unprinted = json;
    for (const char *at = json, *end = json + strlen(json); at < end;) {
        /* Escape the control characters from U+007F upwards, so that they cannot affect the terminal. They occur only
         * inside JSON strings, where an escape is valid. Those below U+0020 are printed unchanged, because in valid
         * JSON they can only be white space between tokens. */
        if ((unsigned char)*at < 0x7f) {
            at++;
            continue;
        }
        int32_t code;
        const size_t len = utf8_decode(at, (size_t)(end - at), &code);
        if (code >= 0x20 && control_char_length(at, len) > 0) {
            (void)fwrite(unprinted, 1, (size_t)(at - unprinted), stdout);
            printf("\\u%04x", (unsigned)code);
            unprinted = at + len;
        }
        at += len;
    }
    (void)puts(unprinted);
}

static void print_json(const cJSON *value, bool is_compact)
{
    char *json = NULL;
    if (value != NULL)
        json = is_compact ? cJSON_PrintUnformatted(value) : cJSON_Print(value);
    ctl_print_json_text(json != NULL ? json : "out of memory");
    free(json);
}

void ctl_print_json_line(const cJSON *value)
{
    print_json(value, true);
}

void ctl_print(const struct ctl_request *req, const cJSON *result)
{
    if (!req->is_json && strcmp(req->command, "status") == 0)
        print_status(req, result);
    else if (!req->is_json && strcmp(req->command, "members") == 0)
        print_members(result);
    else if (!req->is_json && strcmp(req->command, "settings") == 0)
        print_settings(result);
    else if (!req->is_json && strcmp(req->command, "leader") == 0)
        printf("%s %s\n", text(result, "id"), text(result, "addr"));
    else if (!req->is_json && strcmp(req->command, "call") != 0 && cJSON_IsNull(result))
        ctl_print_outcome(req);
    else
        print_json(result, strcmp(req->command, "payload") == 0 || !cJSON_IsObject(result));
}
