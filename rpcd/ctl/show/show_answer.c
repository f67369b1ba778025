/* Prints results. */
#include "rpcd/ctl/conductorctl.h"
#include "rpcd/fields/member.h"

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

static const char *yes_no(const cJSON *item)
{
    return cJSON_IsTrue(item) ? "yes" : cJSON_IsFalse(item) ? "no" : "unknown";
}

static void print_head(FILE *out, const char *label, const cJSON *head)
{
    if (cJSON_IsObject(head))
        fprintf(out, "%-14s %" PRIu64 " %s\n", label, field_number(head, "number"), text(head, "hash"));
    else
        fprintf(out, "%-14s none\n", label);
}

static void print_endpoints(FILE *out, const cJSON *s)
{
    const char *label = "L1 endpoints";
    const cJSON *server;
    cJSON_ArrayForEach(server, field_get(s, "servers"))
    {
        const cJSON *endpoint = field_get(field_get(server, "record"), "l1_endpoint");
        if (endpoint == NULL)
            continue;
        fprintf(out, "%-14s %s: %s", label, text(server, "id"), text(endpoint, "state"));
        if (cJSON_IsObject(field_get(endpoint, "head")))
            fprintf(out, ", at block %" PRIu64, field_number(field_get(endpoint, "head"), "number"));
        fprintf(out, "\n");
        label = "";
    }
}

static void print_abilities(FILE *out, const cJSON *s)
{
    const char *label = "ability";
    const cJSON *server, *check;
    cJSON_ArrayForEach(server, field_get(s, "servers"))
    {
        const cJSON *record = field_get(server, "record"), *fitness = field_get(record, "fitness");
        if (!cJSON_IsObject(fitness) || field_number(record, "age_ms") > CTL_SILENCE_MS)
            continue;
        fprintf(out, "%-14s %s: %s", label, text(server, "id"), text(fitness, "ability"));
        if (field_number(fitness, "failures") > 0)
            fprintf(out, ", failures in a row: %" PRIu64, field_number(fitness, "failures"));
        if (field_is(fitness, "is_behind"))
            fprintf(out, ", behind");
        cJSON_ArrayForEach(check, field_get(fitness, "failing"))
        {
            if (!cJSON_IsString(check))
                continue;
            field_make_plain(check->valuestring, false);
            fprintf(out, ", fails %s", check->valuestring);
        }
        fprintf(out, ", disk %" PRIu64 " ms\n", field_number(record, "disk_ms"));
        label = "";
    }
}

static void print_chain(FILE *out, const cJSON *s)
{
    const cJSON *chain = field_get(s, "chain"), *kept = field_get(s, "kept"), *recovery = field_get(s, "recovery");
    if (cJSON_IsObject(field_get(s, "unproven")))
        fprintf(out, "%-14s an op-node went back to %" PRIu64 " (see conductorctl doctor)\n", "unproven reorg",
                field_number(field_get(s, "unproven"), "number"));
    else if (cJSON_IsObject(recovery))
        fprintf(out, "%-14s %s, op-nodes at block %" PRIu64 " (see conductorctl doctor)\n", "recovery",
                text(recovery, "state"), field_number(field_get(recovery, "head"), "number"));
    if (field_number(s, "safe_mark") > 0)
        fprintf(out, "%-14s %" PRIu64 ", finalized %" PRIu64 "\n", "safe by quorum", field_number(s, "safe_mark"),
                field_number(s, "finalized_mark"));
    if (cJSON_IsObject(chain))
        fprintf(out, "%-14s %" PRIu64 " on L1 %" PRIu64 ", genesis %s\n", "chain", field_number(chain, "l2_id"),
                field_number(chain, "l1_id"), text(chain, "genesis"));
    if (cJSON_IsObject(kept))
        fprintf(out, "%-14s %" PRIu64 ", %.1f of %.0f MB%s\n", "kept blocks", field_number(kept, "blocks"),
                (double)field_number(kept, "bytes") / 1e6, (double)field_number(kept, "limit_bytes") / 1e6,
                field_is(kept, "capped") ? ", at the limit (see conductorctl doctor)" : "");
    print_endpoints(out, s);
}

void ctl_print_status(FILE *out, const cJSON *s)
{
    const cJSON *item;
    ctl_print_cluster(out, s);
    fprintf(out, "\n%-14s %s (version %s)\n", "node", text(s, "node"), text(s, "version"));
    fprintf(out, "%-14s %s, term %" PRIu64 "%s\n", "role", text(s, "role"), field_number(s, "term"),
            field_is(s, "overridden") ? ", leadership overridden" : "");
    if (field_number(s, "level") > 0)
        fprintf(out, "%-14s %" PRIu64 " (this release knows %" PRIu64 ")\n", "level", field_number(s, "level"),
                field_number(s, "highest_level"));
    if (field_number(s, "lost_index") > 0)
        fprintf(out, "%-14s has lost its newest entries, up to %" PRIu64 " (see conductorctl doctor)\n", "raft log",
                field_number(s, "lost_index"));
    fprintf(out, "%-14s %s%s%s%s\n", "conducting", yes_no(field_get(s, "active")),
            field_is(s, "paused") ? ", paused" : "", field_is(s, "stopped") ? ", stopped" : "",
            cJSON_IsObject(field_get(s, "halt")) ? ", halted" : "");
    const char *why = field_text(s, "health_text");
    fprintf(out, "%-14s %s%s%s%s\n", "healthy", yes_no(field_get(s, "healthy")), why[0] != '\0' ? " (" : "", why,
            why[0] != '\0' ? ")" : "");
    fprintf(out, "%-14s %s\n", "readiness", text(s, "ready_reason"));
    fprintf(out, "%-14s %s\n", "sequencing", yes_no(field_get(s, "sequencer_active")));
    if (field_text(s, "waits_for")[0] != '\0')
        fprintf(out, "%-14s %s\n", "waits for", text(s, "waits_for_text"));
    print_abilities(out, s);
    print_head(out, "unsafe head", field_get(s, "unsafe_head"));
    print_head(out, "op-node's head", field_get(s, "node_head"));
    print_head(out, "its safe head", field_get(s, "safe_head"));
    print_chain(out, s);
    fprintf(out, "%-14s %" PRIu64, "commits", field_number(s, "commits"));
    if (field_number(s, "last_commit_us") > 0)
        fprintf(out, ", the last in %" PRIu64 " us", field_number(s, "last_commit_us"));
    fprintf(out, "\n");
    if (cJSON_IsObject(field_get(s, "flashblocks")))
        fprintf(out, "%-14s %s\n", "flashblocks", text(field_get(s, "flashblocks"), "text"));
    fprintf(out, "processes\n");
    cJSON_ArrayForEach(item, field_get(s, "children"))
        fprintf(out, "  %-12s %-12s pid %-8" PRIu64 " restarts %" PRIu64 "\n", text(item, "name"), text(item, "state"),
                field_number(item, "pid"), field_number(item, "restarts"));
}

static void print_members(const cJSON *m)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, field_get(m, "servers"))
        printf("%-*s %-*s %s\n", member_column_width(m, "id", 20), text(item, "id"), member_column_width(m, "addr", 28),
               text(item, "addr"), member_suffrage(item));
    printf("version %" PRIu64 "\n", field_number(m, "version"));
}

static void print_settings(const cJSON *result)
{
    const cJSON *item;
    int width = 0;
    cJSON_ArrayForEach(item, field_get(result, "settings"))
    {
        if ((int)strlen(text(item, "name")) > width)
            width = (int)strlen(text(item, "name"));
    }
    printf("%-*s %-8s %s\n", width, "SETTING", "NEEDS", "VALUE");
    cJSON_ArrayForEach(item, field_get(result, "settings"))
        printf("%-*s %-8s %s\n", width, text(item, "name"), field_is(item, "reloads") ? "reload" : "restart",
               text(item, "value"));
    cJSON_ArrayForEach(item, field_get(result, "secret_fingerprints"))
    {
        if (!cJSON_IsString(item))
            continue;
        field_make_plain(item->valuestring, false);
        printf("%-*s %-8s %s\n", width, "(fingerprint of a secret)", "reload", item->valuestring);
    }
}

int ctl_flush(void)
{
    static bool is_told;
    errno = 0; /* after an earlier failure, the reason is unknown */
    if (fflush(stdout) == 0 && !ferror(stdout))
        return CTL_OK;
    if (errno != EPIPE && !is_told)
        fprintf(stderr, "conductorctl: cannot write the output%s%s\n", errno != 0 ? ": " : "",
                errno != 0 ? strerror(errno) : "");
    is_told = true;
    return CTL_REFUSED;
}

void ctl_print_json_text(const char *json)
{
    for (const char *at = json; *at != '\0'; at++) {
        const unsigned char *c = (const unsigned char *)at;
        /* cJSON does not escape DEL and U+0080 to U+009F, which may control a terminal. They occur only in strings. */
        bool is_wide = c[0] == 0xc2 && c[1] >= 0x80 && c[1] <= 0x9f;
        if (is_wide || c[0] == 0x7f) {
            printf("\\u%04x", c[is_wide]);
            at += is_wide;
        } else {
            (void)putchar(c[0]);
        }
    }
    printf("\n");
}

static void print_json(const cJSON *value, bool is_compact)
{
    char *json = value == NULL ? NULL : is_compact ? cJSON_PrintUnformatted(value) : cJSON_Print(value);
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
        ctl_print_status(stdout, result);
    else if (!req->is_json && strcmp(req->command, "members") == 0)
        print_members(result);
    else if (!req->is_json && strcmp(req->command, "settings") == 0)
        print_settings(result);
    else if (!req->is_json && strcmp(req->command, "leader") == 0)
        printf("%s %s\n", text(result, "id"), text(result, "addr"));
    else if (!req->is_json && strcmp(req->command, "call") != 0 && cJSON_IsNull(result))
        printf("done\n");
    else
        print_json(result, strcmp(req->command, "payload") == 0 || !cJSON_IsObject(result));
}
