/* Reads the --config file, whose lines are environment variables. A variable in the real environment overrides the same
 * variable in the file.
 *
 * A service manager may have loaded the same file into the environment. Those copies would override every later edit of
 * the file, so they must be recognized. If the environment at startup has all of the file's variables, each one whose
 * value equals the file's counts as a copy, and is ignored. Any other variable was set on purpose, and still overrides
 * the file. A reload thus yields the same settings as a restart.
 */
#ifndef OC_SUPERVISOR_CONFIG_CONFIG_FILE_H
#define OC_SUPERVISOR_CONFIG_CONFIG_FILE_H

#include "shared/config/env_file.h"
#include "supervisor/config/options.h"

/* The contents of the --config file at one point in time. */
struct config_snapshot {
    struct env_file file;
    char **envp; /* The environment merged with the file's variables. The array is owned, but its strings are not. */
};

struct config_file {
    int argc;
    char *const *argv; /* The command line, which each reload parses again; borrowed. */
    bool stdout_is_tty;
    const char *path; /* The value of --config, or NULL if there is no file. */
    int start_rc;     /* The result of reading the file at startup: 0 or a negative code. */
    /* The environment variables that did not come from the file. The array is owned, but its strings are not. */
    char **own_envp;
    struct config_snapshot at_start;
};

/* Parses the options like options_parse, and also reads the --config file. *ret_opts holds pointers into *c. */
enum options_outcome config_file_start(struct config_file *c, int argc, char *const argv[], char *const envp[],
                                       bool stdout_is_tty, struct options *ret_opts, struct options_report *ret_report);
void config_file_free(struct config_file *c);

/* Appends " (line N of FILE)" to the startup error `message` if the value of the flag `flag_name` came from the
 * --config file. If `flag_name` is NULL, the first flag that `message` names is used. */
void config_file_append_line_number(const struct config_file *c, const struct options *opts, const char *flag_name,
                                    char *message, size_t size);

/* Parses the options again for a reload, rereading the --config file, if any, and the secret files. *ret_opts holds
 * pointers into *ret. Returns 0, or a negative code with a message in `error` that contains no setting's value. The
 * caller frees *ret and *ret_opts in either case. */
int config_file_read_again(const struct config_file *c, struct config_snapshot *ret, struct options *ret_opts,
                           char *error, size_t error_size);
void config_snapshot_free(struct config_snapshot *reading);

#endif
