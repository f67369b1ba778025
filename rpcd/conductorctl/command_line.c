/* Parses conductorctl's command line into a request. */
#include "rpcd/conductorctl/arguments.h"
#include "rpcd/conductorctl/command_help.h"
#include "rpcd/conductorctl/command_lookup.h"
#include "rpcd/conductorctl/option_table.h"
#include "shared/base/redact.h"
#include "shared/base/typing_mistakes.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define UINT64_MAX_TEXT "18446744073709551615"

/* The command line, split into options and other words. */
struct arguments {
    char *words[CTL_WORDS_MAX];
    unsigned count;
    bool is_given[CTL_OPTIONS_MAX]; /* Indexed by the row in option_table. */
    bool has_short_help;
};

/* Records a usage error unless one is already recorded, and returns CTL_USAGE. Scanning continues after an error,
 * because --help may follow. */
__attribute__((format(printf, 2, 3))) static int fail(struct ctl_request *req, const char *fmt, ...)
{
    if (req->error[0] != '\0')
        return CTL_USAGE;
    va_list args;
    va_start(args, fmt);
    vsnprintf(req->error, sizeof req->error, fmt, args);
    va_end(args);
    return CTL_USAGE;
}

static bool is_number(const char *text)
{
    size_t len = strlen(text);
    return len > 0 && len <= 20 && strspn(text, "0123456789") == len;
}

/* JSON allows no leading zeros. */
static const char *skip_zeros(const char *number)
{
    while (number[0] == '0' && number[1] != '\0')
        number++;
    return number;
}

static bool fits_64_bits(const char *number)
{
    return strlen(number) < strlen(UINT64_MAX_TEXT) || strcmp(number, UINT64_MAX_TEXT) <= 0;
}

/* Appends `word` to the JSON-RPC params as a string, boolean or unsigned number, for `type` 's', 'b' or 'u'. Returns
 * false if `word` is not a valid value of that type. */
static bool add_param(cJSON *params, char type, const char *word)
{
    cJSON *item = NULL;
    if (type == 's')
        item = cJSON_CreateString(word);
    else if (type == 'b' && strcmp(word, "true") == 0)
        item = cJSON_CreateTrue();
    else if (type == 'b' && strcmp(word, "false") == 0)
        item = cJSON_CreateFalse();
    else if (type == 'u' && is_number(word) && fits_64_bits(word))
        item = cJSON_CreateRaw(skip_zeros(word));
    return item != NULL && cJSON_AddItemToArray(params, item);
}

/* Returns the types of the parameters that a command sends, in the notation of the method table. The membership version
 * is always among them, because the Go op-conductor requires it. */
static const char *find_param_types(const struct method *m)
{
    if (m->id == METHOD_ADD_VOTER || m->id == METHOD_ADD_NONVOTER)
        return "ssu";
    return m->id == METHOD_REMOVE_SERVER ? "su?b" : m->params;
}

static int build_params(const struct command *c, struct ctl_request *ret)
{
    const struct method *m = method_get(c->method);
    cJSON *params = cJSON_CreateArray();
    int rc = CTL_OK;
    const char *types = find_param_types(m);
    /* In the method's list of parameter types, '?' marks the start of the optional ones. If all are optional, send them
     * only if the operator gave arguments. */
    if (types[0] == '?' && ret->word_count > 0)
        types++;
    for (unsigned i = 0; types[i] != '\0' && types[i] != '?' && rc == CTL_OK; i++) {
        /* Membership commands may omit two arguments. The membership version then defaults to 0. The member's address
         * is left empty here, and the command looks it up later. */
        const char *fallback = types[i] == 's' ? "" : "0";
        const char *word = i < ret->word_count ? ret->words[i] : fallback;
        if (!add_param(params, types[i], word))
            rc = fail(ret, "%s: '%s' is not %s", c->name, REDACTED(SECRET_OR_PATH, word),
                      types[i] == 'u' ? "a number" : "true or false");
    }
    if (ret->is_forced && strstr(find_param_types(m), "?b") != NULL)
        (void)cJSON_AddItemToArray(params, cJSON_CreateTrue());
    ret->method = m->name;
    ret->params = cJSON_PrintUnformatted(params);
    cJSON_Delete(params);
    return rc;
}

static int build_call(struct ctl_request *ret)
{
    const char *text = ret->word_count == 2 ? ret->words[1] : "[]";
    cJSON *params = cJSON_ParseWithOpts(text, NULL, true);
    bool is_array = cJSON_IsArray(params) != 0;
    cJSON_Delete(params);
    if (!is_array)
        return fail(ret, "call: PARAMS-JSON must be a JSON array, for example '[]'");
    ret->method = ret->words[0];
    /* The original text is sent, because printing it with cJSON would round large numbers. */
    ret->params = strdup(text);
    return CTL_OK;
}

static int fail_unknown(char *const *words, unsigned count, struct ctl_request *ret)
{
    char typed[128], similar[256];
    const bool has_subcommand = count > 1 && command_is_group(words[0]);
    snprintf(typed, sizeof typed, "%.64s%s%.32s", REDACTED(SECRET_OR_PATH, words[0]), has_subcommand ? " " : "",
             has_subcommand ? REDACTED(SECRET_OR_PATH, words[1]) : "");
    command_suggest(words[0], similar, sizeof similar);
    if (similar[0] == '\0')
        return fail(ret, "unknown command '%s'", typed);
    return fail(ret, "unknown command '%s': did you mean %s?", typed, similar);
}

/* A member's name can be an argument or the value of --node. This moves it to where the command `c` reads it. */
static int place_member_name(const struct command *c, struct ctl_request *req)
{
    static const char twice[] = "%s: name the member once, either as an argument or with --node";
    if (option_node_can_be_last_argument(c) && req->word_count == c->args_max + 1) {
        /* This is more likely an option with a typographic dash, so it remains a usage error. */
        if (typing_find_mistake(TYPED_TEXT, req->words[c->args_max]) != NULL)
            return CTL_OK;
        if (req->node != NULL)
            return fail(req, twice, c->name);
        req->node = req->words[--req->word_count];
        req->words[req->word_count] = NULL;
        return req->node[0] != '\0' ? CTL_OK : fail(req, "%s: NAME is empty", c->name);
    }
    if ((c->traits & COMMAND_NAME_FIRST) == 0 || req->node == NULL)
        return CTL_OK;
    /* Only an address may follow. Otherwise "--node 1 remove 3" would remove member 1, with 3 as the VERSION. */
    if (req->word_count > 0 && strchr(req->words[0], ':') == NULL)
        return fail(req, twice, c->name);
    memmove(req->words + 1, req->words, req->word_count * sizeof *req->words);
    req->words[0] = (char *)(uintptr_t)req->node;
    req->word_count++;
    req->node = NULL;
    return CTL_OK;
}

static int parse_command(char *const *words, unsigned count, const struct command **ret_form, struct ctl_request *ret)
{
    const struct command *named = command_find(words, count);
    if (named == NULL)
        return fail_unknown(words, count, ret);
    const unsigned skip = strchr(named->name, ' ') != NULL ? 2 : 1;
    ret->word_count = count - skip;
    memcpy(ret->words, words + skip, (count - skip) * sizeof *words);
    if (place_member_name(named, ret) != CTL_OK)
        return CTL_USAGE;
    const struct command *c = named;
    while (ret->word_count < c->args_min || ret->word_count > c->args_max) {
        char usage[COMMAND_USAGE_SIZE];
        const struct command *next = command_next_form(c);
        if (next == NULL)
            return fail(ret, "usage: %s", command_format_usage(c, usage));
        c = next;
    }
    *ret_form = c;
    ret->command = c->name;
    ret->run = c->run;
    ret->is_dangerous = (c->traits & COMMAND_CONFIRMS) != 0;
    ret->is_for_leader = (c->traits & COMMAND_FOR_LEADER) != 0;
    ret->must_confirm_twice = (c->traits & COMMAND_CONFIRMS_TWICE) != 0;
    if (c->method != METHOD_COUNT)
        return build_params(c, ret);
    return c->run == NULL ? build_call(ret) : CTL_OK;
}

/* Handles a request for help. Stores the command or group to explain in ret->command, and ignores errors in the rest of
 * the command line. */
static int parse_help(char *const *words, unsigned count, struct ctl_request *ret)
{
    ret->is_help = true;
    ret->error[0] = '\0';
    if (count == 0)
        return CTL_OK;
    const struct command *c = command_find(words, count);
    const bool is_topic = command_is_group(words[0]) || strcmp(words[0], COMMAND_HELP_OPTIONS) == 0;
    if (c == NULL && (count > 1 || !is_topic))
        return fail_unknown(words, count, ret);
    ret->command = c != NULL ? c->name : words[0];
    return CTL_OK;
}

static bool is_valid_value(const struct ctl_option *o, const char *value)
{
    if (!o->is_text)
        return is_number(value);
    /* Only --reason may be empty, so that a script with an unset reason can still halt the chain. */
    return *value != '\0' || o->field == offsetof(struct ctl_request, reason);
}

/* Parses --name, --name VALUE, --name=VALUE or -nVALUE at argv[*i]. Returns the option's row, or NULL with req->error
 * set. */
static const struct ctl_option *parse_option(char **argv, int argc, int *i, struct ctl_request *req)
{
    const char *word = argv[*i], *value = NULL;
    const size_t len = word[1] == 'n' ? 2 : strcspn(word, "=");
    const struct ctl_option *o = option_find(word, len);
    if (o == NULL || (word[len] == '=' && o->value == NULL)) {
        (void)fail(req, "unknown option '%.64s'", REDACTED(SECRET_BY_MISTAKE, word));
        return NULL;
    }
    char *field = (char *)req + o->field;
    if (o->value == NULL) {
        bool yes = true;
        memcpy(field, &yes, sizeof yes);
        return o;
    }
    /* -h is never consumed as an option's value, because "halt --yes --reason -h" must not halt the chain. */
    if (word[len] == '=')
        value = word + len + 1;
    else if (word[len] != '\0')
        value = word + len;
    else if (*i + 1 < argc && strncmp(argv[*i + 1], "--", 2) != 0 && strcmp(argv[*i + 1], "-h") != 0)
        value = argv[++*i];
    if (value == NULL || !is_valid_value(o, value)) {
        (void)fail(req, "%s needs a %s: %s %s", o->name, o->is_text ? "value" : "number", o->name, o->value);
        return NULL;
    }
    if (!o->is_text)
        value = skip_zeros(value);
    memcpy(field, &value, sizeof value);
    return o;
}

static void scan_arguments(int argc, char **argv, struct arguments *args, struct ctl_request *req)
{
    bool takes_options = true;
    for (int i = 1; i < argc; i++) {
        if (takes_options && strcmp(argv[i], "--") == 0) {
            takes_options = false;
        } else if (takes_options && argv[i][0] == '-' && argv[i][1] != '\0') {
            if (strcmp(argv[i], "-h") == 0)
                args->has_short_help = true;
            const struct ctl_option *o = parse_option(argv, argc, &i, req);
            if (o != NULL)
                args->is_given[o - option_table] = true;
        } else if (args->count < CTL_WORDS_MAX) {
            args->words[args->count++] = argv[i];
        } else {
            (void)fail(req, "too many arguments: the limit is %d", CTL_WORDS_MAX);
        }
    }
}

static int check_combination(struct ctl_request *ret)
{
    if (ret->is_watch && ret->is_json)
        return fail(ret, "--watch and --json cannot be combined");
    if (ret->is_ready && ret->is_leading)
        return fail(ret, "--ready and --leading cannot be combined");
    if (ret->is_ready && ret->is_publishing)
        return fail(ret, "--ready and --publishing cannot be combined");
    if (ret->node != NULL && (ret->is_all || ret->is_rolling))
        return fail(ret, "a member's name and %s cannot be combined", ret->is_all ? "--all" : "--rolling");
    if (ret->is_if_healthy && (ret->is_forced || ret->word_count != 1))
        return fail(ret, "transfer: --if-healthy requires NAME, without an address or --force");
    const bool has_rolling_option = ret->grace != NULL || ret->timeout != NULL || ret->is_forced;
    if (strcmp(ret->command, "node restart") == 0 && !ret->is_rolling && has_rolling_option)
        return fail(ret, "node restart: --grace, --timeout and --force require --rolling");
    if (ret->is_here)
        ret->is_for_leader = false;
    if (ret->is_watch)
        ret->run = ctl_watch_status;
    if (ret->is_rolling) {
        ret->run = ctl_rolling_restart;
        ret->is_dangerous = false; /* A rolling restart asks for confirmation itself, after its initial checks. */
    }
    return CTL_OK;
}

/* To other clients, -h names the host. Help would be a success for "halt -h HOST" or "halt -h --yes", although the
 * chain goes on. */
static bool is_help_in_doubt(const struct arguments *args, const struct ctl_request *req)
{
    const struct command *c = command_find(args->words, args->count);
    if (!args->has_short_help || c == NULL)
        return false;
    const unsigned name_words = strchr(c->name, ' ') != NULL ? 2 : 1;
    return req->is_yes || args->count > name_words;
}

static int parse_arguments(const struct arguments *args, struct ctl_request *ret)
{
    const bool is_help_command = args->count > 0 && strcmp(args->words[0], "help") == 0;
    /* "help --help" asks for the help of the help command itself. */
    const bool is_about_help = args->count == 1 && ret->is_help;
    if (is_help_command && !is_about_help)
        return parse_help(args->words + 1, args->count - 1, ret);
    if (is_help_in_doubt(args, ret)) {
        ret->is_help = false;
        return fail(ret, "-h shows the help, and cannot be combined with arguments or --yes; --rpc names the host");
    }
    if (ret->is_help)
        return parse_help(args->words, args->count, ret);
    if (ret->error[0] != '\0')
        return CTL_USAGE;
    if (ret->is_version && args->count > 0)
        return fail(ret, "-v and --version print the version, and cannot be combined with a command");
    if (ret->is_version)
        return CTL_OK;
    if (args->count == 0)
        return fail(ret, "no command given");
    const struct command *form = NULL;
    if (parse_command(args->words, args->count, &form, ret) != CTL_OK)
        return CTL_USAGE;
    for (size_t i = 0; i < option_count; i++) {
        char commands[400];
        if (!args->is_given[i] || option_is_accepted(option_table[i].name, ret->command))
            continue;
        option_list_commands(option_table[i].name, commands, sizeof commands);
        return fail(ret, "%s works only with: %s", option_table[i].name, commands);
    }
    return check_combination(ret) == CTL_OK ? arguments_check(form, ret) : CTL_USAGE;
}

/* Adds a mistake in any argument to a usage error, because an option with a Unicode dash, or a command with a carriage
 * return, looks right in the error's text. */
static void add_likely_cause(int argc, char **argv, struct ctl_request *req)
{
    const size_t len = strlen(req->error);
    for (int i = 1; i < argc; i++) {
        const char *mistake = typing_find_mistake(TYPED_TEXT, argv[i]);
        if (mistake == NULL)
            continue;
        if (strstr(req->error, mistake) == NULL)
            snprintf(req->error + len, sizeof req->error - len, "; argument %d %s", i, mistake);
        return;
    }
}

static void point_to_help(const struct arguments *args, struct ctl_request *req)
{
    const struct command *c = req->is_help ? NULL : command_find(args->words, args->count);
    const size_t len = strlen(req->error);
    snprintf(req->error + len, sizeof req->error - len, " (see conductorctl %s%s--help)", c != NULL ? c->name : "",
             c != NULL ? " " : "");
}

int ctl_parse(int argc, char **argv, const char *rpc_default, struct ctl_request *ret)
{
    struct arguments args = {0};
    memset(ret, 0, sizeof *ret);
    scan_arguments(argc, argv, &args, ret);
    ret->is_rpc_given = ret->rpc != NULL;
    if (ret->rpc == NULL)
        ret->rpc = rpc_default;
    const int code = parse_arguments(&args, ret);
    if (code != CTL_OK) {
        add_likely_cause(argc, argv, ret);
        point_to_help(&args, ret);
    }
    return code;
}
