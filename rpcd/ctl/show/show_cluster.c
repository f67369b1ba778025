/* Prints the cluster as a table, as one node sees it. */
#include "rpcd/ctl/conductorctl.h"
#include "rpcd/ctl/judge.h"
#include "rpcd/fields/member.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define STATE_COLUMNS_MIN 26

/* Only the leader's own conductor knows what it waits for. */
static void describe_leader(const cJSON *status, const cJSON *server, char *ret, size_t size)
{
    const char *wait = member_is_self(status, server) ? field_text(status, "waits_for") : "";
    snprintf(ret, size, "leads, %s, %s%s%s", member_reason(server),
             field_is(field_get(server, "record"), "sequencing") ? "sequencing" : "not sequencing",
             wait[0] != '\0' ? ", waits for " : "", wait);
}

void ctl_describe_member(const cJSON *status, const cJSON *server, char *ret, size_t size)
{
    const cJSON *record = field_get(server, "record");
    bool leads = strcmp(field_text(field_get(status, "leader"), "id"), field_text(server, "id")) == 0;
    uint64_t age_ms = field_number(record, "age_ms");
    if (!cJSON_IsObject(record))
        snprintf(ret, size, "%s%s", leads ? "leads, " : "",
                 cJSON_IsNumber(field_get(server, "contact_age_ms")) ? "no report yet" : "never heard from");
    else if (age_ms > CTL_SILENCE_MS && !member_is_self(status, server))
        snprintf(ret, size, "silent for %" PRIu64 " s", age_ms / 1000);
    else if (leads)
        describe_leader(status, server, ret, size);
    else
        snprintf(ret, size, "%s%s", member_reason(server), field_is(record, "sequencing") ? ", sequencing" : "");
    const size_t len = strlen(ret);
    if (field_is(server, "drained") && strstr(ret, "drained") == NULL) /* another reason may hide it */
        snprintf(ret + len, size - len, ", drained");
}

void ctl_describe_halt(const cJSON *halt, char *ret, size_t size)
{
    char when[CTL_TIME_SIZE];
    const char *reason = field_text(halt, "reason"), *by = field_text(halt, "by");
    ctl_format_time(field_number(halt, "wall_ms"), when, sizeof when);
    when[strcspn(when, ".")] = '\0';
    if (strcmp(field_text(halt, "kind"), "paused") == 0)
        snprintf(ret, size, "the conductors were paused and the sequencer was stopped (at %s)", when);
    else
        snprintf(ret, size, "%s (ordered%s%s at %s)", reason[0] != '\0' ? reason : "no reason was given",
                 by[0] != '\0' ? " by " : "", by, when);
}

static void print_halt(FILE *out, const cJSON *status)
{
    char text[CTL_HALT_SIZE];
    const cJSON *halt = field_get(status, "halt");
    const char *sequencer = judge_find_sequencer(status);
    const bool is_by_pauses = strcmp(field_text(halt, "kind"), "paused") == 0;
    ctl_describe_halt(halt, text, sizeof text);
    if (is_by_pauses && sequencer != NULL) {
        fprintf(out,
                "WARNING: %s BUILDS BLOCKS, although %s. Nobody would take over. To stop the chain: conductorctl halt. "
                "To go on: conductorctl resume --all, which ends this halt\n",
                sequencer, text);
        return;
    }
    fprintf(out, "THE CHAIN IS HALTED: %s. To go on: conductorctl resume%s\n", text, is_by_pauses ? " --all" : "");
    if (sequencer != NULL)
        fprintf(out,
                "WARNING: %s still sequences, but the cluster commits none of its blocks. If this lasts, call "
                "admin_stopSequencer on its op-node\n",
                sequencer);
}

static void print_orders(FILE *out, const cJSON *status)
{
    const cJSON *name;
    if (field_text(status, "outside")[0] != '\0')
        fprintf(out, "this node is not a member, so what follows may be out of date: ask a member\n");
    if (cJSON_IsObject(field_get(status, "halt")))
        print_halt(out, status);
    cJSON_ArrayForEach(name, field_get(status, "drained"))
    {
        if (!cJSON_IsString(name))
            continue;
        field_make_plain(name->valuestring, false);
        fprintf(out, "%s is drained. To let it lead again: conductorctl undrain %s\n", name->valuestring,
                name->valuestring);
    }
}

static int measure_states(const cJSON *status)
{
    const cJSON *server;
    size_t width = STATE_COLUMNS_MIN;
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        char state[CTL_STATE_SIZE];
        ctl_describe_member(status, server, state, sizeof state);
        if (strlen(state) > width)
            width = strlen(state);
    }
    return (int)width;
}

static void print_names(FILE *out, const cJSON *status, char mark, const char *id, const char *addr)
{
    fprintf(out, "%c %-*s %-*s ", mark, member_column_width(status, "id", 20), id,
            member_column_width(status, "addr", 24), addr);
}

static void print_member(FILE *out, const cJSON *status, const cJSON *server, uint64_t highest)
{
    char state[CTL_STATE_SIZE], head[24] = "-", lag[24] = "-", contact[24] = "-";
    const cJSON *age = field_get(server, "contact_age_ms");
    ctl_describe_member(status, server, state, sizeof state);
    if (cJSON_IsObject(field_get(field_get(server, "record"), "unsafe_head"))) {
        snprintf(head, sizeof head, "%" PRIu64, member_head(server));
        snprintf(lag, sizeof lag, "%" PRIu64, highest - member_head(server));
    }
    if (cJSON_IsNumber(age) && !member_is_self(status, server))
        snprintf(contact, sizeof contact, "%" PRIu64 " ms", field_number(server, "contact_age_ms"));
    print_names(out, status, member_is_self(status, server) ? '*' : ' ', field_text(server, "id"),
                field_text(server, "addr"));
    fprintf(out, "%-8s %-*s %10s %5s %9s\n", member_suffrage(server), measure_states(status), state, head, lag,
            contact);
}

void ctl_print_cluster(FILE *out, const cJSON *status)
{
    const cJSON *servers = field_get(status, "servers"), *server;
    const char *leader = field_text(field_get(status, "leader"), "id");
    unsigned voters = 0;
    uint64_t highest = 0;
    cJSON_ArrayForEach(server, servers)
    {
        voters += member_is_voter(server);
        if (member_head(server) > highest)
            highest = member_head(server);
    }
    if (cJSON_GetArraySize(servers) == 0) {
        fprintf(out, "this node %s\n", member_explain_no_leader(status));
        return;
    }
    print_orders(out, status);
    fprintf(out, "%u voter%s, %u needed; leader %s, term %" PRIu64 "\n", voters, voters == 1 ? "" : "s", voters / 2 + 1,
            leader[0] != '\0' ? leader : "unknown", field_number(status, "term"));
    print_names(out, status, ' ', "NODE", "ADDRESS");
    fprintf(out, "%-8s %-*s %10s %5s %9s\n", "VOTE", measure_states(status), "STATE", "HEAD", "LAG", "HEARD");
    cJSON_ArrayForEach(server, servers) print_member(out, status, server, highest);
    cJSON_ArrayForEach(server, servers)
    {
        const char *version = field_text(server, "version");
        if (version[0] != '\0' && strcmp(version, field_text(status, "version")) != 0)
            fprintf(out, "  %s runs %s, this node %s\n", field_text(server, "id"), version,
                    field_text(status, "version"));
    }
}
