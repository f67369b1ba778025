#include "supervisor/config/show_settings.h"

#include "shared/base/url.h"
#include "shared/json/json_text.h"
#include "supervisor/config/env.h"
#include "supervisor/config/options_internal.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VALUE_SIZE (CLUSTER_SERVERS_MAX * sizeof(struct listed_member))
#define LIST_MAX 160 /* The most items in each list of a reload's result, which keeps the result small. */

struct json {
    FILE *out;
    char *text;
    size_t len;
    unsigned item_count; /* The number of items in the list that is being written. */
};

static char *finish(struct json *j)
{
    if (fclose(j->out) == 0)
        return j->text;
    free(j->text);
    return NULL;
}

static void put_string(struct json *j, const char *text)
{
    char encoded[2 * VALUE_SIZE];
    fprintf(j->out, "%.*s", (int)json_string_encode(text, encoded, sizeof encoded), encoded);
}

__attribute__((format(printf, 3, 4))) static void append(char *text, size_t size, const char *format, ...)
{
    const size_t len = strlen(text);
    va_list args;
    va_start(args, format);
    vsnprintf(text + len, size - len, format, args);
    va_end(args);
}

/* Ends the list that is being written, and the object, with the member "warnings". */
static void end_with_warnings(struct json *j, const struct options *opts)
{
    fprintf(j->out, "],\"warnings\":[");
    for (unsigned i = 0; i < opts->mistakes.count; i++) {
        char text[OPTIONS_MISTAKE_TEXT_SIZE];
        options_describe_mistake(&opts->mistakes.items[i], text);
        fprintf(j->out, "%s", i > 0 ? "," : "");
        put_string(j, text);
    }
    fprintf(j->out, "]}");
}

/* ---- the settings in effect ---- */

static void show_text(const struct flag *flag, const char *text, char *ret)
{
    /* A URL flag is not validated while its health check is disabled, so it may hold anything, even a bare secret. A
     * value that is not a URL is therefore redacted completely. */
    const bool is_no_url = flag_secrecy(flag) == SECRET_IN_URL && !url_is_ipc(text) && strstr(text, "://") == NULL;
    redact_value(is_no_url ? SECRET_ALWAYS : flag_secrecy(flag), text, ret, VALUE_SIZE);
}

static void show_members(const struct member_list *list, unsigned from, unsigned to, char *ret)
{
    /* List the members sorted by name, so that the same members give the same text on every node. */
    for (const char *last = "";;) {
        const struct listed_member *next = NULL;
        for (const struct listed_member *m = list->members + from; m < list->members + to; m++)
            if (strcmp(m->name, last) > 0 && (next == NULL || strcmp(m->name, next->name) < 0))
                next = m;
        if (next == NULL)
            return;
        append(ret, VALUE_SIZE, "%s%s=%s", *ret != '\0' ? "," : "", next->name, next->address);
        last = next->name;
    }
}

static void show_without_field(const struct options *o, unsigned index, char *ret)
{
    const struct flag *flag = &flag_table[index];
    const char *name = flag->name;
    if (strcmp(name, "raft.initial-members") == 0)
        show_members(&o->listed, 0, o->listed.initial_count, ret);
    else if (strcmp(name, "raft.optional-members") == 0)
        show_members(&o->listed, o->listed.initial_count, o->listed.count, ret);
    else if (strcmp(name, "l1.rpc") == 0)
        show_text(flag, o->l1_rpc, ret);
    else if (strcmp(name, "node.command") == 0)
        show_text(flag, o->node_argv != NULL ? o->node_argv[0] : "", ret);
    else if (strcmp(name, "batcher.command") == 0)
        show_text(flag, o->batcher_argv != NULL ? o->batcher_argv[0] : "", ret);
    else if (o->given[index] != NULL)
        show_text(flag, o->given[index], ret);
}

/* Formats a flag's parsed value, so that equal values give the same text however the operator wrote them. */
static void show_field(const struct options *o, unsigned index, char *ret)
{
    const struct flag *flag = &flag_table[index];
    const void *field = (const char *)o + flag->offset;
    switch (flag->type) {
    case FLAG_STRING:
        show_text(flag, field, ret);
        break;
    case FLAG_BOOL:
        append(ret, VALUE_SIZE, "%s", *(const bool *)field ? "true" : "false");
        break;
    case FLAG_UINT:
    case FLAG_BYTES:
        append(ret, VALUE_SIZE, "%" PRIu64, *(const uint64_t *)field);
        break;
    case FLAG_INT:
        append(ret, VALUE_SIZE, "%" PRIu32, *(const uint32_t *)field);
        break;
    case FLAG_DURATION:
    case FLAG_SECONDS: {
        const uint64_t ms = *(const uint64_t *)field;
        append(ret, VALUE_SIZE, "%" PRIu64 "%s", ms % 1000 == 0 ? ms / 1000 : ms, ms % 1000 == 0 ? "s" : "ms");
        break;
    }
    case FLAG_LEVEL:
        append(ret, VALUE_SIZE, "%s", log_level_name(o->log_level));
        break;
    /* Flags of the other types hold keywords and cannot be reloaded, so the text given at startup is still current. */
    default:
        append(ret, VALUE_SIZE, "%s", o->given[index] != NULL ? o->given[index] : flag->default_text);
        break;
    }
}

static bool is_in_effect(const struct options *o, const struct flag *flag)
{
    const bool is_for_node = flag->group == GROUP_HEALTH || flag->offset == offsetof(struct options, max_safe_lag);
    return (flag->traits & FLAG_UNUSED) == 0 && !(o->raft_witness && is_for_node);
}

char *settings_show(const struct options *opts)
{
    struct json j = {.text = NULL};
    j.out = open_memstream(&j.text, &j.len);
    if (j.out == NULL)
        return NULL;
    fprintf(j.out, "{\"settings\":[");
    for (unsigned i = 0; i < flag_count; i++) {
        const struct flag *flag = &flag_table[i];
        char value[VALUE_SIZE] = "";
        if (!is_in_effect(opts, flag))
            continue;
        if (flag->offset == FLAG_NO_FIELD)
            show_without_field(opts, i, value);
        else
            show_field(opts, i, value);
        fprintf(j.out, "%s{\"name\":\"%s\",\"value\":", j.item_count++ > 0 ? "," : "", flag->name);
        put_string(&j, value);
        fprintf(j.out, ",\"should_match\":%s,\"reloads\":%s}", (flag->traits & FLAG_MATCHES) != 0 ? "true" : "false",
                (flag->traits & FLAG_RELOADS) != 0 ? "true" : "false");
    }
    end_with_warnings(&j, opts);
    return finish(&j);
}

/* ---- the result of a reload ---- */

struct summary {
    char *text;
    size_t size;
    const char *title; /* The summary's heading for the list being written, such as "changed: ". */
};

static void begin_list(struct json *j, const char *text)
{
    fprintf(j->out, "%s", text);
    j->item_count = 0;
}

static void put_item(struct json *j, const char *text)
{
    if (j->item_count == LIST_MAX)
        return;
    fprintf(j->out, "%s", j->item_count++ > 0 ? "," : "");
    put_string(j, text);
}

/* Adds the name of a flag or variable to the JSON list being written and to the one-line summary `s`. If `name` is a
 * NAME=VALUE entry, the value is dropped. */
static void put_name(struct json *j, const struct summary *s, const char *name)
{
    char text[ENV_NAME_SIZE];
    snprintf(text, sizeof text, "%.*s", (int)strcspn(name, "="), name);
    /* Even a name may be a secret: a base64 key pasted into the --config file ends with '=', and is therefore parsed as
     * a variable's name. */
    const char *shown = REDACTED(SECRET_BY_MISTAKE, text);
    append(s->text, s->size, "%s%s", j->item_count == 0 ? s->title : ", ", shown);
    put_item(j, shown);
}

static void put_flags(struct json *j, const struct summary *s, const struct changes *changes, enum change change)
{
    for (unsigned i = 0; i < flag_count; i++)
        if (changes->of_flag[i] == change)
            put_name(j, s, flag_table[i].name);
}

static bool is_ours(const char *entry)
{
    return strncmp(entry, ENV_PREFIX, strlen(ENV_PREFIX)) == 0 || env_is_misspelt(entry);
}

/* Lists the environment variables that differ between `before` and `now`, except the conductor's own OP_CONDUCTOR_*
 * variables. The listed ones are typically op-node's. */
static void put_variables(struct json *j, const struct summary *s, char *const before[], char *const now[])
{
    for (char *const *entry = now; *entry != NULL; entry++) {
        const char *old = env_find(before, *entry), *value = env_find(now, *entry);
        if (!is_ours(*entry) && value != NULL && (old == NULL || strcmp(old, value) != 0))
            put_name(j, s, *entry);
    }
    for (char *const *entry = before; *entry != NULL; entry++)
        if (!is_ours(*entry) && env_find(before, *entry) != NULL && env_find(now, *entry) == NULL)
            put_name(j, s, *entry);
}

/* Returns why an entry of the --config file has no effect, or NULL if the entry is effective. */
static const char *explain_ignored_line(const struct config_file *config, const struct options *wanted,
                                        const char *entry)
{
    const char *value = strchr(entry, '=') + 1, *own = env_find(config->own_envp, entry);
    const int index = env_find_flag(entry);
    if (env_is_unknown(entry))
        return "there is no such setting";
    if (own != NULL && strcmp(own, value) != 0)
        return "the environment overrides it";
    if (index >= 0 && *value != '\0' && wanted->given[index] != NULL && strcmp(wanted->given[index], value) != 0)
        return "the command line overrides it";
    return NULL;
}

static void put_notes(struct json *j, const struct config_file *config, const struct env_file *file,
                      const struct options *wanted)
{
    if (config->path == NULL)
        put_item(j, "there is no --config: only the files with secrets and certificates were read again");
    for (size_t i = 0; i < file->count; i++) {
        const char *entry = file->entries[i], *reason = explain_ignored_line(config, wanted, entry);
        char note[TEXT_SIZE];
        if (reason == NULL)
            continue;
        snprintf(note, sizeof note, "line %u, %.*s, has no effect: %s", file->lines[i], (int)strcspn(entry, "="), entry,
                 reason);
        put_item(j, note);
    }
}

char *settings_show_reload(const struct config_file *config, const struct config_snapshot *reading,
                           const struct options *wanted, const struct changes *changes, char *ret_summary, size_t size)
{
    struct summary s = {ret_summary, size, "changed: "};
    struct json j = {.text = NULL};
    *ret_summary = '\0';
    j.out = open_memstream(&j.text, &j.len);
    if (j.out == NULL)
        return NULL;
    begin_list(&j, "{\"changed\":[");
    put_flags(&j, &s, changes, CHANGE_NOW);
    if (j.item_count == 0)
        append(ret_summary, size, "nothing changed");
    s.title = "; needs a restart: ";
    begin_list(&j, "],\"needs_restart\":[");
    put_flags(&j, &s, changes, CHANGE_AT_RESTART);
    put_variables(&j, &s, config->at_start.envp, reading->envp);
    begin_list(&j, "],\"notes\":[");
    put_notes(&j, config, &reading->file, wanted);
    if (config->path == NULL)
        append(ret_summary, size, "; there is no --config");
    else if (j.item_count > 0)
        append(ret_summary, size, "; lines without effect: %u", j.item_count);
    end_with_warnings(&j, wanted);
    return finish(&j);
}
