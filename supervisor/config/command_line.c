/* Reads the command line and the environment into struct options. */
#include "supervisor/config/options.h"

#include "shared/base/err.h"
#include "shared/base/typing_mistakes.h"
#include "supervisor/config/env.h"
#include "supervisor/config/help.h"
#include "supervisor/config/options_internal.h"
#include "supervisor/config/parse_values.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OVERRIDE_PREFIX "override."

void options_warn(struct options *opts, const char *env_var, const char *format, ...)
{
    va_list args;
    if (opts->warning_count == OPTIONS_WARNINGS_MAX)
        return;
    struct options_warning *warning = &opts->warnings[opts->warning_count++];
    snprintf(warning->env_var, sizeof warning->env_var, "%s", env_var);
    va_start(args, format);
    vsnprintf(warning->message, sizeof warning->message, format, args);
    va_end(args);
}

void options_log_warnings(const struct options *opts)
{
    for (unsigned i = 0; i < opts->warning_count; i++) {
        const struct options_warning *w = &opts->warnings[i];

        if (*w->env_var != '\0')
            LOG_WARN(w->message, LOG_S("prefix", ENV_PREFIX), LOG_S("env_var", w->env_var));
        else
            LOG_WARN(w->message);
    }
}

const char *given_text(const struct given *given, const char *flag_name)
{
    int index = flag_find(flag_name, strlen(flag_name));
    return index >= 0 ? given->text[index] : NULL;
}

/* ---- the command line ---- */

struct line {
    struct given given;
    bool help;
    bool version;
    bool is_abbreviated; /* By -h or -v, which mean other things to other programs. */
    bool check;
    char err[512];
};

static bool name_equals(const char *name, size_t len, const char *expected)
{
    return len == strlen(expected) && memcmp(name, expected, len) == 0;
}

/* Adds a hint to the error about an argument that is no flag: the flag that differs only in case and punctuation, or
 * else a mistake in its characters. */
static void explain_unknown_argument(struct line *line, const char *argument)
{
    char name[ENV_NAME_SIZE], variable[ENV_NAME_SIZE];
    const size_t len = strlen(line->err);
    argument += strspn(argument, "-");
    snprintf(name, sizeof name, "%.*s", (int)strcspn(argument, "= "), argument);
    env_name_from_flag(name, variable);
    const int similar = env_find_flag(variable);
    const char *mistake = typing_find_mistake(TYPED_TEXT, argument);
    if (similar >= 0)
        snprintf(line->err + len, sizeof line->err - len, "; did you mean --%s%s?", flag_table[similar].name,
                 argument[strlen(name)] == ' ' ? ", with its value after '='" : "");
    else if (mistake != NULL)
        snprintf(line->err + len, sizeof line->err - len, "; it %s", mistake);
}

/* Reads the flag at argv[0]. `rest` is the number of arguments in `argv`. Returns the number of arguments consumed, or
 * 0 with a message in line->err. */
static int line_read_flag(struct line *line, int rest, char *const argv[])
{
    const char *name = argv[0] + (argv[0][1] == '-' ? 2 : 1);
    size_t len = strcspn(name, "=");
    const char *value = name[len] == '=' ? name + len + 1 : NULL;
    int used = 1, index;
    if (len == 0 || *name == '-') {
        snprintf(line->err, sizeof line->err, "bad flag syntax: %s", REDACTED(SECRET_BY_MISTAKE, argv[0]));
        return 0;
    }
    if (name_equals(name, len, "h") || name_equals(name, len, "v"))
        line->is_abbreviated = true;
    if (name_equals(name, len, "help") || name_equals(name, len, "h")) {
        line->help = true;
        return 1;
    }
    if (name_equals(name, len, "version") || name_equals(name, len, "v")) {
        line->version = true;
        return 1;
    }
    if (strcmp(name, "check") == 0) {
        line->check = true;
        return 1;
    }
    index = flag_find(name, len);
    /* Ignore unknown --override.* flags, because each OP Stack hard fork adds some. Such a flag may or may not take a
     * value, so the next argument is skipped too unless it starts with '-'. That is safe, because a valid command line
     * has no positional arguments. */
    if (index < 0 && len > strlen(OVERRIDE_PREFIX) && strncmp(name, OVERRIDE_PREFIX, strlen(OVERRIDE_PREFIX)) == 0)
        return value == NULL && rest > 1 && argv[1][0] != '-' ? 2 : 1;
    if (index < 0) {
        char alone[2 * REDACTED_SIZE];
        snprintf(alone, sizeof alone, "%.*s", (int)len, name);
        snprintf(line->err, sizeof line->err, "flag provided but not defined: -%s", REDACTED(SECRET_BY_MISTAKE, alone));
        explain_unknown_argument(line, alone);
        return 0;
    }
    if (value == NULL && flag_table[index].type == FLAG_BOOL) {
        value = "true";
    } else if (value == NULL) {
        if (rest < 2) {
            snprintf(line->err, sizeof line->err, "flag needs an argument: -%s", flag_table[index].name);
            return 0;
        }
        value = argv[1];
        used = 2;
    }
    line->given.by[index] = GIVEN_BY_LINE;
    line->given.text[index] = value;
    return used;
}

static int line_read(struct line *line, int argc, char *const argv[])
{
    for (int i = 1; i < argc;) {
        const char *arg = argv[i];

        if (strcmp(arg, "--") == 0) {
            line->given.command = argv + i + 1;
            return 0;
        }
        if (arg[0] != '-' || arg[1] == '\0') {
            bool after_bool = i > 1 && argv[i - 1][0] == '-' && strchr(argv[i - 1], '=') == NULL;
            bool ignored;

            if (i == 1 && (strcmp(arg, "help") == 0 || strcmp(arg, "h") == 0)) {
                line->help = true;
                return 0;
            }
            snprintf(line->err, sizeof line->err, "unexpected argument \"%.200s\": %s", REDACTED(SECRET_OR_PATH, arg),
                     after_bool && go_parse_bool(arg, &ignored) == 0
                         ? "a boolean flag takes its value with '=', as in --paused=false"
                         : "flags start with '-'; the op-node command comes after '--'");
            explain_unknown_argument(line, arg);
            return OC_ESYNTAX;
        }
        int used = line_read_flag(line, argc - i, argv + i);
        if (used == 0)
            return OC_ESYNTAX;
        i += used;
    }
    return 0;
}

/* Printing is a success, which must not pass for that of a check or a start. Returns why it would, or NULL. As in the
 * Go op-conductor, settings may stand beside --version, so that a wrapper script can add them. */
static const char *line_find_conflict(const struct line *line, int argc)
{
    if (line->help)
        return line->is_abbreviated && line->check ? "-h shows the help, and cannot be combined with --check" : NULL;
    if (line->version && line->is_abbreviated && argc > 2)
        return "-v prints the version, and cannot be combined with other arguments; --log.level=debug logs more";
    if (line->version && (line->check || line->given.command != NULL))
        return "--version cannot be combined with --check or the op-node command";
    return NULL;
}

/* ---- the environment ---- */

/* Reads the environment variables of the flags that the command line did not set. An empty variable sets a string to ""
 * and a boolean to false, and is ignored for all other types. */
static void env_read(struct given *given, char *const envp[])
{
    for (unsigned i = 0; i < flag_count; i++) {
        const struct flag *flag = &flag_table[i];
        char name[ENV_NAME_SIZE];

        env_name_from_flag(flag->name, name);
        const char *value = env_find(envp, name);
        if (given->by[i] != GIVEN_NO || value == NULL)
            continue;
        if (*value == '\0' && flag->type != FLAG_STRING && flag->type != FLAG_BOOL)
            continue;
        given->by[i] = GIVEN_BY_ENV;
        given->text[i] = *value == '\0' && flag->type == FLAG_BOOL ? "false" : value;
    }
}

static void env_warn_unknown(struct options *opts, char *const envp[])
{
    for (; envp != NULL && *envp != NULL; envp++) {
        char redacted[sizeof opts->warnings[0].env_var];

        if (!env_is_unknown(*envp))
            continue;
        /* The variable may be a misspelling of a secret flag, so its value is logged only if it is too short to be a
         * secret. */
        const bool is_short = strlen(*envp + strcspn(*envp, "=")) <= strlen("=false");
        snprintf(redacted, sizeof redacted, "%.*s=" REDACTION_MARK, (int)strcspn(*envp, "="), *envp);
        options_warn(opts, is_short ? *envp : redacted, "Unknown env var");
    }
}

/* ---- values ---- */

static void describe_bad_value(const struct flag *flag, enum given_by by, const char *value, const char *expected,
                               char *err, size_t err_size)
{
    const char *type = flag_type_name(flag->type), *text = REDACTED(flag_secrecy(flag), value);
    char env[ENV_NAME_SIZE];
    if (by == GIVEN_BY_LINE) {
        snprintf(err, err_size,
                 flag->type == FLAG_BOOL ? "invalid boolean value \"%.200s\" for -%s: %s"
                                         : "invalid value \"%.200s\" for flag -%s: %s",
                 text, flag->name, expected);
        return;
    }
    env_name_from_flag(flag->name, env);
    if (*type != '\0')
        snprintf(err, err_size,
                 "could not parse \"%.200s\" as %s value from environment variable \"%s\" for flag %s: %s", text, type,
                 env, flag->name, expected);
    else
        snprintf(err, err_size, "could not parse \"%.200s\" from environment variable \"%s\" as value for flag %s: %s",
                 text, env, flag->name, expected);
}

/* Stores the defaults and the given values in `opts`, and reports the first invalid value. The remaining values are
 * still stored, so that the error can be logged with the chosen log options. */
static int values_store(struct options *opts, const struct given *given, struct options_report *report, char *err,
                        size_t err_size)
{
    int rc = 0;
    for (unsigned i = 0; i < flag_count; i++) {
        const struct flag *flag = &flag_table[i];
        const char *expected = "";

        if (*flag->default_text != '\0')
            (void)flag_store(flag, flag->default_text, opts, &expected);
        if (given->by[i] == GIVEN_NO || flag_store(flag, given->text[i], opts, &expected) == 0)
            continue;
        if (rc == 0) {
            describe_bad_value(flag, given->by[i], given->text[i], expected, err, err_size);
            report->bad_flag = flag->name;
            report->expected = expected;
        }
        rc = OC_ESYNTAX;
    }
    return rc;
}

/* Adds the likely cause to an error about the flag `flag_name`, or if that is NULL, about the first flag that the error
 * names. An error does not show a secret value, and nobody sees a carriage return in any other. */
static void explain_error(const struct options *opts, const char *flag_name, char *err, size_t err_size)
{
    char setting[sizeof opts->mistakes.items[0].setting];
    const int index = flag_name != NULL ? flag_find(flag_name, strlen(flag_name)) : flag_find_in_message(err);
    const size_t len = strlen(err);
    if (index < 0)
        return;
    snprintf(setting, sizeof setting, "--%s", flag_table[index].name);
    const struct options_mistake *mistake = options_mistake_of(opts, setting);
    if (mistake != NULL)
        snprintf(err + len, err_size - len, "; the value %s", mistake->problem);
}

static enum options_outcome usage_error(struct options_report *report, const char *err)
{
    char first_line[sizeof report->error + 32];
    snprintf(report->error, sizeof report->error, "%s", err);
    snprintf(first_line, sizeof first_line, "Incorrect Usage: %s", report->error);
    report->out = help_render(first_line);
    return report->outcome = OPTIONS_USAGE_ERROR;
}

const char *options_find_config(int argc, char *const argv[], char *const envp[], bool *ret_is_flag)
{
    struct line line = {.given.envp = envp};
    int rc = line_read(&line, argc, argv);
    *ret_is_flag = given_text(&line.given, "config") != NULL;
    env_read(&line.given, envp);
    const char *path = given_text(&line.given, "config");
    return rc == 0 && !line.help && !line.version && path != NULL && *path != '\0' ? path : NULL;
}

enum options_outcome options_parse(int argc, char *const argv[], char *const envp[], bool stdout_is_tty,
                                   struct options *opts, struct options_report *ret_report)
{
    struct line line = {.given.envp = envp};
    char err[sizeof ret_report->error - 64] = "";
    memset(opts, 0, sizeof *opts);
    memset(ret_report, 0, sizeof *ret_report);
    opts->log_color = stdout_is_tty;
    int rc = line_read(&line, argc, argv);
    ret_report->is_check = line.check;
    env_read(&line.given, envp);
    memcpy(opts->given, line.given.text, sizeof opts->given);
    if (values_store(opts, &line.given, ret_report, err, sizeof err) != 0 && rc == 0 && !line.help && !line.version) {
        options_find_likely_mistakes(opts, &line.given);
        explain_error(opts, ret_report->bad_flag, err, sizeof err);
        return usage_error(ret_report, err);
    }
    const char *conflict = line_find_conflict(&line, argc);
    if (conflict != NULL)
        return usage_error(ret_report, conflict);
    if (line.help || (line.version && rc == 0)) {
        ret_report->out = line.help ? help_render(NULL) : help_render_version();
        return ret_report->outcome = OPTIONS_PRINT;
    }
    if (rc != 0)
        return usage_error(ret_report, line.err);
    env_warn_unknown(opts, envp);
    rc = options_check(opts, &line.given, err, sizeof err);
    options_find_likely_mistakes(opts, &line.given);
    if (rc != 0) {
        explain_error(opts, NULL, err, sizeof err);
        snprintf(ret_report->error, sizeof ret_report->error, CONFIG_ERROR_PREFIX "%s", err);
        return ret_report->outcome = OPTIONS_CONFIG_ERROR;
    }
    return ret_report->outcome = OPTIONS_RUN;
}

const char *options_error_cause(const struct options_report *report)
{
    const size_t len = strlen(CONFIG_ERROR_PREFIX);
    return report->error + (strncmp(report->error, CONFIG_ERROR_PREFIX, len) == 0 ? len : 0);
}

void options_free(struct options *opts)
{
    free(opts->command_words);
    free(opts->batcher_words);
    opts->command_words = opts->batcher_words = NULL;
}

void options_report_free(struct options_report *report)
{
    free(report->out);
    report->out = NULL;
}
