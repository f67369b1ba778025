/* Finds settings that are probably mistakes, such as a comment or a shell variable that became part of a value. A
 * startup only warns, so that an installation that has such a setting still starts after an upgrade. For the same
 * reason, --check rejects only the few that it has always rejected, and warns of the others. */
#include "supervisor/config/options_internal.h"

#include "shared/base/typing_mistakes.h"
#include "shared/base/url.h"
#include "shared/proto/messages_supervisor_consensus.h"
#include "supervisor/config/env.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define NO_BREAK_SPACE "\xc2\xa0"
#define EN_DASH "\xe2\x80\x93"
#define EM_DASH "\xe2\x80\x94"

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* ---- the list of mistakes ---- */

/* `name` is the name of a flag, or an entry NAME=VALUE of the environment. Each setting keeps only its first
 * mistake. */
static void record(struct options *opts, enum mistake_kind kind, const char *name, const char *problem)
{
    struct options_mistake mistake = {.kind = kind, .problem = problem};
    if (problem == NULL || opts->mistakes.count == OPTIONS_MISTAKES_MAX)
        return;
    snprintf(mistake.setting, sizeof mistake.setting, "%s%.*s", strchr(name, '=') != NULL ? "" : "--",
             (int)strcspn(name, "="), name);
    if (options_mistake_of(opts, mistake.setting) == NULL)
        opts->mistakes.items[opts->mistakes.count++] = mistake;
}

const struct options_mistake *options_mistake_of(const struct options *opts, const char *setting)
{
    for (unsigned i = 0; i < opts->mistakes.count; i++)
        if (strcmp(opts->mistakes.items[i].setting, setting) == 0)
            return &opts->mistakes.items[i];
    return NULL;
}

void options_describe_mistake(const struct options_mistake *m, char ret[OPTIONS_MISTAKE_TEXT_SIZE])
{
    /* Whoever corrects only the value of one of these two starts a member with empty storage. */
    const bool locates_storage =
        strcmp(m->setting, "--raft.storage.dir") == 0 || strcmp(m->setting, "--raft.server.id") == 0;
    char line[32] = "";
    if (m->line != 0)
        snprintf(line, sizeof line, " in line %u", m->line);
    snprintf(ret, OPTIONS_MISTAKE_TEXT_SIZE, "%s%s %s%s", REDACTED(SECRET_BY_MISTAKE, m->setting), line, m->problem,
             locates_storage ? ". If the node has run before, a corrected value no longer leads to its storage" : "");
}

static void log_mistake(const struct options_mistake *m)
{
    char text[OPTIONS_MISTAKE_TEXT_SIZE], message[sizeof text + 64];
    options_describe_mistake(m, text);
    snprintf(message, sizeof message, "A setting looks like a mistake: %s", text);
    LOG_WARN(message);
}

void options_log_mistakes(const struct options *opts, const char *error)
{
    for (const struct options_mistake *m = opts->mistakes.items; m < opts->mistakes.items + opts->mistakes.count; m++)
        if (strstr(error, m->problem) == NULL || strstr(error, m->setting + strspn(m->setting, "-")) == NULL)
            log_mistake(m);
}

/* ---- what --check rejects ---- */

static const char *find_rejected_word(const char *word)
{
    if (starts_with(word, ENV_PREFIX) && strchr(word, '=') != NULL)
        return "continues into the next setting: remove the backslash at the end of its last line";
    if (*word == '#')
        return "has a comment, which op-node would get as arguments: remove it";
    if (strstr(word, NO_BREAK_SPACE "-") != NULL || starts_with(word, NO_BREAK_SPACE) || starts_with(word, EN_DASH) ||
        starts_with(word, EM_DASH))
        return "has a no-break space or a Unicode dash, perhaps pasted from a web page: replace it with ASCII";
    return NULL;
}

static const char *find_rejected_value(const struct flag *flag, const char *text)
{
    const enum secrecy secrecy = flag_secrecy(flag);
    /* The flags with SECRET_ALWAYS are not checked here. One is --l1.rpc, which options_read_l1 validates. The others
     * hold shell commands, which may contain any text. */
    if (secrecy == SECRET_ALWAYS || (flag->traits & FLAG_UNUSED) != 0)
        return NULL;
    if (strstr(text, " #") != NULL || strstr(text, "\t#") != NULL)
        return "has a comment, which counts as a part of the value: put it on a line of its own";
    if (secrecy != SECRET_IN_URL || !starts_with(text, "http") || url_find_server(text).port != 0)
        return NULL;
    const char *cause = typing_find_mistake(TYPED_ENDPOINT, text);
    return cause != NULL ? cause : "has no valid host and port";
}

/* ---- the values of flags ---- */

/* Checks a list of origins, or of members in the form NAME=HOST:PORT. */
static const char *find_mistake_in_list(const char *at)
{
    const char *mistake = NULL;
    while (mistake == NULL && *(at += strspn(at, LIST_SEPARATORS)) != '\0') {
        char entry[CONFIG_URL_SIZE];
        const size_t len = strcspn(at, LIST_SEPARATORS);
        snprintf(entry, sizeof entry, "%.*s", (int)len, at);
        const char *equals = strchr(entry, '=');
        mistake = typing_find_mistake(TYPED_WORD, entry);
        if (mistake == NULL && equals != NULL)
            mistake = typing_find_mistake(TYPED_ADDRESS, equals + 1);
        at += len;
    }
    return mistake;
}

/* The kind of a flag's value follows from its placeholder in --help, so a new flag is checked without further work. */
static enum typed_kind kind_of(const struct flag *flag)
{
    static const struct {
        const char *value_name;
        enum typed_kind kind;
    } kinds[] = {{"FILE", TYPED_PATH}, {"DIR", TYPED_PATH},          {"PATH", TYPED_PATH},
                 {"HOST", TYPED_HOST}, {"HOST:PORT", TYPED_ADDRESS}, {"URL", TYPED_ENDPOINT}};
    if (flag->type == FLAG_UINT || flag->type == FLAG_BYTES || flag->type == FLAG_INT || flag->type == FLAG_SECONDS)
        return TYPED_NUMBER;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds && flag->type == FLAG_STRING; i++)
        if (strcmp(flag->value_name, kinds[i].value_name) == 0)
            return kinds[i].kind;
    return TYPED_WORD;
}

static const char *find_mistake_in_value(const struct flag *flag, const char *text)
{
    const char *value_name = flag->type == FLAG_STRING ? flag->value_name : "";
    char url[CONFIG_URL_SIZE];
    const bool is_ignored = flag->type == FLAG_STRING && (flag->traits & FLAG_UNUSED) != 0;
    if (is_ignored || strcmp(value_name, "COMMAND") == 0)
        return NULL;
    if (strstr(value_name, ",...") != NULL)
        return find_mistake_in_list(text);
    const size_t len = strlen(text);
    if (strcmp(flag->name, "l1.rpc") != 0 || len == 0 || text[len - 1] != '\n')
        return typing_find_mistake(kind_of(flag), text);
    snprintf(url, sizeof url, "%.*s", (int)len - 1, text); /* options_read_l1 drops that newline. */
    return typing_find_mistake(TYPED_ENDPOINT, url);
}

/* ---- op-node's command and the other variables ---- */

static const char *find_mistake_in_command(char *const *argv)
{
    const char *mistake = NULL;
    for (char *const *word = argv; word != NULL && *word != NULL && mistake == NULL; word++) {
        const char *equals = strchr(*word, '=');
        /* What follows "sh -c" or "bash -ec" is a script, which that shell does expand. */
        const bool is_short_option = (*word)[0] == '-' && (*word)[1] != '-' && equals == NULL;
        if (is_short_option && (*word)[strlen(*word) - 1] == 'c')
            break;
        const char *after_descriptor = *word + strspn(*word, "12&");
        if (*after_descriptor == '>' || strcmp(*word, "|") == 0 || strcmp(*word, "&&") == 0)
            return "has a shell operator, which op-node gets as an argument: remove it, or use a start script";
        mistake = typing_find_mistake(TYPED_TEXT, *word);
        if (mistake == NULL && equals != NULL)
            mistake = typing_find_mistake(TYPED_TEXT, equals + 1);
    }
    return mistake;
}

static bool has_any_prefix(const char *entry, const char *const *prefixes)
{
    for (; *prefixes != NULL; prefixes++)
        if (strncasecmp(entry, *prefixes, strlen(*prefixes)) == 0)
            return true;
    return false;
}

static const char *find_mistake_in_variable(const struct options *opts, const char *entry)
{
    static const char *const of_node[] = {"OP_NODE_", "KONA_NODE_", "BASE_NODE_", NULL};
    static const char *const of_batcher[] = {"OP_BATCHER_", NULL};
    static const char *const of_connections[] = {
        "SSL_CERT_FILE=", "SSL_CERT_DIR=", "HTTP_PROXY=", "HTTPS_PROXY=", NULL};
    const char *equals = strchr(entry, '=');
    const bool is_of_node = opts->node_argv != NULL && has_any_prefix(entry, of_node);
    const bool is_of_program = is_of_node || (opts->batcher_argv != NULL && has_any_prefix(entry, of_batcher));
    if (equals == NULL)
        return NULL;
    if (env_is_misspelt(entry))
        return "sets nothing: write the name in upper case, beginning with " ENV_PREFIX "_";
    if (is_of_program && strcspn(entry, "abcdefghijklmnopqrstuvwxyz") < (size_t)(equals - entry))
        return "sets nothing: write the name in upper case";
    if (is_of_program)
        return typing_find_mistake(TYPED_TEXT, equals + 1);
    return has_any_prefix(entry, of_connections) ? typing_find_mistake(TYPED_WORD, equals + 1) : NULL;
}

void options_find_missing_prefixes(struct options *opts, const struct env_file *file)
{
    for (size_t i = 0; i < file->count; i++) {
        char name[ENV_NAME_SIZE];
        snprintf(name, sizeof name, ENV_PREFIX "_%.*s", (int)strcspn(file->entries[i], "="), file->entries[i]);
        /* If the flag is set too, or has no effect, the variable is probably meant for op-node's start script. */
        const int index = env_find_flag(name);
        if (index >= 0 && opts->given[index] == NULL && (flag_table[index].traits & FLAG_UNUSED) == 0)
            record(opts, MISTAKE_IN_VALUE, file->entries[i],
                   "sets nothing in the conductor: begin the name with " ENV_PREFIX "_");
    }
}

/* ---- PEM files ---- */

void options_note_skipped_pem(struct options *opts, const struct msg_skipped_pem *skipped)
{
    static const char problem[] = "has a PEM block that is not read: each must be a complete, plain CERTIFICATE or "
                                  "key in UTF-8, with its line breaks and without indentation";
    const struct options_mistakes before = opts->mistakes;
    opts->mistakes.count = 0;
    for (unsigned i = 0; i < before.count; i++)
        if (before.items[i].kind != MISTAKE_IN_FILE)
            opts->mistakes.items[opts->mistakes.count++] = before.items[i];
    record(opts, MISTAKE_IN_FILE, "consensus.tls.cert", skipped->in_cert != 0 ? problem : NULL);
    record(opts, MISTAKE_IN_FILE, "consensus.tls.key", skipped->in_key != 0 ? problem : NULL);
    record(opts, MISTAKE_IN_FILE, "consensus.tls.ca", skipped->in_ca != 0 ? problem : NULL);
}

/* The conductor starts without op-batcher's program, but the operator must not count on this candidate. */
static const char *find_missing_program(char *const *argv)
{
    const bool is_missing =
        argv != NULL && argv[0] != NULL && strchr(argv[0], '/') != NULL && access(argv[0], X_OK) != 0;
    return is_missing ? "names a program that is missing or not executable" : NULL;
}

void options_find_likely_mistakes(struct options *opts, const struct given *given)
{
    /* Those that fail --check come first, so that a full list cannot hide them. */
    for (char *const *word = opts->command_words; word != NULL && *word != NULL; word++)
        record(opts, MISTAKE_FAILS_CHECK, "node.command", find_rejected_word(*word));
    for (char *const *word = opts->batcher_words; word != NULL && *word != NULL; word++)
        record(opts, MISTAKE_FAILS_CHECK, "batcher.command", find_rejected_word(*word));
    for (unsigned i = 0; i < flag_count; i++)
        if (given->text[i] != NULL)
            record(opts, MISTAKE_FAILS_CHECK, flag_table[i].name, find_rejected_value(&flag_table[i], given->text[i]));
    for (unsigned i = 0; i < flag_count; i++)
        if (given->text[i] != NULL)
            record(opts, MISTAKE_IN_VALUE, flag_table[i].name, find_mistake_in_value(&flag_table[i], given->text[i]));
    record(opts, MISTAKE_IN_VALUE, "node.command", find_mistake_in_command(opts->node_argv));
    record(opts, MISTAKE_IN_VALUE, "batcher.command", find_mistake_in_command(opts->batcher_argv));
    record(opts, MISTAKE_IN_VALUE, "batcher.command", find_missing_program(opts->batcher_argv));
    for (char *const *entry = given->envp; entry != NULL && *entry != NULL; entry++)
        record(opts, MISTAKE_IN_VALUE, *entry, find_mistake_in_variable(opts, *entry));
}
