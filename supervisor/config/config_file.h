/* The file of --config. Its lines are variables, and stand behind those of the environment.
 *
 * A service manager may have put the same file into the environment, where it would hide every later change. So if the
 * environment has all variables of the file at the start, those with the same value count as the file's. Any other one
 * was set on purpose, and keeps winning. Reading again thus gives what a restart would give. */
#ifndef OC_SUPERVISOR_CONFIG_CONFIG_FILE_H
#define OC_SUPERVISOR_CONFIG_CONFIG_FILE_H

#include "shared/config/env_file.h"
#include "supervisor/config/options.h"

/* The file at one moment. */
struct config_snapshot {
    struct env_file file;
    char **envp; /* the environment with the file's variables; the array is owned */
};

struct config_file {
    int argc;
    char *const *argv; /* borrowed */
    bool stdout_is_tty;
    const char *path; /* NULL: there is no file */
    int start_rc;     /* of reading it at the start */
    char **own_envp;  /* the variables that did not come from the file; the array is owned */
    struct config_snapshot at_start;
};

/* Like options_parse, but with the file. The options borrow from `c`. */
enum options_outcome config_file_start(struct config_file *c, int argc, char *const argv[], char *const envp[],
                                       bool stdout_is_tty, struct options *ret_opts, struct options_report *ret_report);
void config_file_free(struct config_file *c);

/* Adds to a message of the start where the file sets a flag. `flag_name` NULL: the first that the message names. */
void config_file_append_line_number(const struct config_file *c, const struct options *opts, const char *flag_name,
                                    char *message, size_t size);

/* Reads the file, if there is one, and the secrets again. The options borrow from *ret. Returns 0, or a negative code
 * with a message in `error`, which shows no value. The caller frees *ret and *ret_opts in both cases. */
int config_file_read_again(const struct config_file *c, struct config_snapshot *ret, struct options *ret_opts,
                           char *error, size_t error_size);
void config_snapshot_free(struct config_snapshot *reading);

#endif
