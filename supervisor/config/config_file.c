#include "supervisor/config/config_file.h"

#include "shared/base/err.h"
#include "shared/config/kubernetes_variables.h"
#include "supervisor/config/env.h"
#include "supervisor/config/options_internal.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static size_t count_entries(char *const envp[])
{
    size_t count = 0;
    while (envp[count] != NULL)
        count++;
    return count;
}

static bool is_in_environment(const struct env_file *file, char *const envp[])
{
    for (size_t i = 0; i < file->count; i++)
        if (env_find(envp, file->entries[i]) == NULL)
            return false;
    return true;
}

/* Returns the variables of `envp` that the operator set on purpose. This excludes variables that the service manager
 * copied from the --config file, and those that Kubernetes injects for each Service. Returns NULL when out of
 * memory. */
static char **pick_own_variables(const struct env_file *file, char *const envp[])
{
    const bool has_copies = is_in_environment(file, envp);
    char *const *const all = envp;
    char **own = calloc(count_entries(envp) + 1, sizeof *own);
    for (size_t count = 0; own != NULL && *envp != NULL; envp++) {
        const int index = has_copies ? env_file_find(file, *envp) : -1;
        if ((index < 0 || strcmp(file->entries[index], *envp) != 0) && !kubernetes_variable_is_injected(*envp, all))
            own[count++] = *envp;
    }
    return own;
}

static int join(char *const own_envp[], struct config_snapshot *reading)
{
    size_t count = count_entries(own_envp);
    reading->envp = calloc(count + reading->file.count + 1, sizeof *reading->envp);
    if (reading->envp == NULL)
        return -ENOMEM;
    memcpy(reading->envp, own_envp, count * sizeof *own_envp);
    for (size_t i = 0; i < reading->file.count; i++)
        if (env_find(own_envp, reading->file.entries[i]) == NULL)
            reading->envp[count++] = reading->file.entries[i];
    return 0;
}

static const char *why_unreadable(int rc)
{
    switch (rc) {
    case -EACCES:
        return "permission denied; it must be owned by " CONDUCTOR_USER_TEXT;
    case -EINVAL:
        return "it is not a regular file";
    case OC_ERANGE:
        return "it has more than 256 KiB or 1024 variables";
    default:
        return err_text(rc);
    }
}

/* Returns the number of the line in the --config file that sets the flag `flag_name`, or 0 if the flag's value did not
 * come from the file. If `flag_name` is NULL, the first flag that `message` names is used. */
static unsigned find_line(const struct env_file *file, const struct options *opts, const char *flag_name,
                          const char *message)
{
    char name[ENV_NAME_SIZE];
    const int flag = flag_name != NULL ? flag_find(flag_name, strlen(flag_name)) : flag_find_in_message(message);
    if (flag < 0)
        return 0;
    env_name_from_flag(flag_table[flag].name, name);
    const int index = env_file_find(file, name);
    return index >= 0 && opts->given[flag] == file->entries[index] + strlen(name) + 1 ? file->lines[index] : 0;
}

/* Adds what only the --config file can tell to opts->mistakes. */
static void complete_mistakes(const struct env_file *file, struct options *opts)
{
    options_find_missing_prefixes(opts, file);
    for (unsigned i = 0; i < opts->mistakes.count; i++) {
        struct options_mistake *m = &opts->mistakes.items[i];
        const int index = env_file_find(file, m->setting);
        m->line = index >= 0 ? file->lines[index] : find_line(file, opts, NULL, m->setting);
    }
}

void config_file_append_line_number(const struct config_file *c, const struct options *opts, const char *flag_name,
                                    char *message, size_t size)
{
    const unsigned line = find_line(&c->at_start.file, opts, flag_name, message);
    const size_t len = strlen(message);
    if (line != 0)
        snprintf(message + len, size - len, " (line %u of %.200s)", line, c->path);
}

static enum options_outcome add_cause(struct options_report *report, bool is_only_cause, const char *cause)
{
    const size_t len = is_only_cause ? 0 : strnlen(report->error, sizeof report->error / 2);
    snprintf(report->error + len, sizeof report->error - len, "%s%s", len > 0 ? "; " : "", cause);
    return report->outcome = OPTIONS_CONFIG_ERROR;
}

enum options_outcome config_file_start(struct config_file *c, int argc, char *const argv[], char *const envp[],
                                       bool stdout_is_tty, struct options *ret_opts, struct options_report *ret_report)
{
    const struct env_file *file = &c->at_start.file;
    char cause[sizeof ret_report->error / 2 - 8];
    bool is_flag;
    *c = (struct config_file){.argc = argc, .argv = argv, .stdout_is_tty = stdout_is_tty};
    c->path = options_find_config(argc, argv, envp, &is_flag);
    if (c->path != NULL)
        c->start_rc = env_file_read(c->path, &c->at_start.file);
    c->own_envp = pick_own_variables(file, envp);
    const bool is_joined = c->own_envp != NULL && join(c->own_envp, &c->at_start) == 0;
    options_parse(argc, argv, is_joined ? c->at_start.envp : envp, stdout_is_tty, ret_opts, ret_report);
    complete_mistakes(file, ret_opts);
    const bool has_failed = ret_report->outcome == OPTIONS_CONFIG_ERROR || ret_report->outcome == OPTIONS_USAGE_ERROR;
    if (!is_joined || c->start_rc < 0) {
        const struct options_mistake *mistake = options_mistake_of(ret_opts, "--config");
        snprintf(cause, sizeof cause, "cannot read %.200s of --config: %s%s%s",
                 c->path != NULL ? FLAG_SHOWN("config", c->path) : "the file",
                 why_unreadable(is_joined ? c->start_rc : -ENOMEM), mistake != NULL ? "; the value " : "",
                 mistake != NULL ? mistake->problem : "");
        /* An unreadable --config file is an error, with one exception that does not apply to --check: the variable
         * OP_CONDUCTOR_CONFIG names the file, and the options are valid without it. This happens under the packaged
         * systemd unit, where systemd has already loaded the file's values into the environment. */
        if (!is_joined || is_flag || has_failed || ret_report->is_check)
            return add_cause(ret_report, is_flag, cause);
        options_warn(ret_opts, "", "Configuration reloads will fail: %s", cause);
    }
    if (has_failed)
        config_file_append_line_number(c, ret_opts, ret_report->bad_flag, ret_report->error, sizeof ret_report->error);
    if (file->bad_line == 0)
        return ret_report->outcome;
    /* Mention the malformed line in any error, because that line may hold the setting that is reported as missing. */
    snprintf(cause, sizeof cause, "line %u of %.200s: %s", file->bad_line, c->path, file->problem);
    if (has_failed || ret_report->is_check)
        return add_cause(ret_report, ret_report->is_check, cause);
    options_warn(ret_opts, "", "Fix line %u of %.200s before a reload: %s", file->bad_line, c->path, file->problem);
    return ret_report->outcome;
}

void config_snapshot_free(struct config_snapshot *reading)
{
    env_file_free(&reading->file);
    free(reading->envp);
    reading->envp = NULL;
}

void config_file_free(struct config_file *c)
{
    config_snapshot_free(&c->at_start);
    free(c->own_envp);
    c->own_envp = NULL;
}

static int read_strictly(const struct config_file *c, struct env_file *ret, char *error, size_t error_size)
{
    int rc = env_file_read(c->path, ret);
    if (rc < 0) {
        snprintf(error, error_size, "cannot read %s: %s", FLAG_SHOWN("config", c->path), why_unreadable(rc));
        return rc;
    }
    /* A reload is refused if the --config file was unreadable at startup. The service manager may have copied the
     * file's variables into the environment, where they would override the edited file. Such copies can be recognized
     * only by comparing them with the file as it was at startup. */
    if (c->start_rc < 0) {
        snprintf(error, error_size, "%s could not be read at startup: restart once to enable reloads", c->path);
        return c->start_rc;
    }
    if (ret->bad_line == 0)
        return 0;
    snprintf(error, error_size, "line %u of %s: %s", ret->bad_line, c->path, ret->problem);
    return OC_ESYNTAX;
}

/* Copies `message` without the setting's value that it quotes, because a reload's error reaches callers who may not be
 * allowed to read the --config file. Everything from the first to the last double quote is redacted, because the value
 * may itself contain quotes. */
static void drop_quoted_value(const char *message, char *ret, size_t size)
{
    const char *last = strrchr(message, '"');
    snprintf(ret, size, "%.*s%s%s", (int)strcspn(message, "\""), message, last != NULL ? REDACTION_MARK : "",
             last != NULL ? last + 1 : "");
}

static void describe_error(const struct config_file *c, const struct env_file *file, const struct options *opts,
                           const struct options_report *report, char *error, size_t error_size)
{
    char name[ENV_NAME_SIZE] = "", setting[ENV_NAME_SIZE] = "";
    if (report->bad_flag != NULL) {
        env_name_from_flag(report->bad_flag, name);
        snprintf(setting, sizeof setting, "--%s", report->bad_flag);
    }
    const struct options_mistake *mistake = options_mistake_of(opts, setting);
    const int index = env_file_find(file, name);
    if (index >= 0)
        snprintf(error, error_size, "line %u of %s: %s: %s%s%s", file->lines[index], c->path, setting, report->expected,
                 mistake != NULL ? "; the value " : "", mistake != NULL ? mistake->problem : "");
    else
        drop_quoted_value(options_error_cause(report), error, error_size);
}

int config_file_read_again(const struct config_file *c, struct config_snapshot *ret, struct options *ret_opts,
                           char *error, size_t error_size)
{
    struct options_report report;
    memset(ret, 0, sizeof *ret);
    memset(ret_opts, 0, sizeof *ret_opts);
    int rc = c->path != NULL ? read_strictly(c, &ret->file, error, error_size) : 0;
    if (rc < 0)
        return rc;
    rc = join(c->own_envp, ret);
    if (rc < 0) {
        snprintf(error, error_size, "out of memory");
        return rc;
    }
    if (options_parse(c->argc, c->argv, ret->envp, c->stdout_is_tty, ret_opts, &report) != OPTIONS_RUN) {
        describe_error(c, &ret->file, ret_opts, &report, error, error_size);
        rc = OC_ESYNTAX;
    }
    complete_mistakes(&ret->file, ret_opts);
    options_report_free(&report);
    return rc;
}
