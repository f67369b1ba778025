/* Shared by the files that parse and check options. */
#ifndef OC_SUPERVISOR_CONFIG_OPTIONS_INTERNAL_H
#define OC_SUPERVISOR_CONFIG_OPTIONS_INTERNAL_H

#include "supervisor/config/flags_and_defaults.h"
#include "supervisor/config/options.h"

#define CONFIG_ERROR_PREFIX "failed to setup: failed to read config: "

enum given_by { GIVEN_NO, GIVEN_BY_ENV, GIVEN_BY_LINE };

struct given {
    enum given_by by[FLAG_COUNT_MAX];
    const char *text[FLAG_COUNT_MAX]; /* borrowed from argv or envp */
    char *const *command;             /* what follows `--`; NULL when there is no `--` */
    char *const *envp;
};

/* The text that a flag was set to. NULL: it was not set. */
const char *given_text(const struct given *given, const char *flag_name);

/* The value of --config, or NULL. Reads no file. NULL also if nothing will run, as with --help. */
const char *options_find_config(int argc, char *const argv[], char *const envp[], bool *ret_is_flag);

void options_warn(struct options *opts, const char *env_var, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Checks all options in the Go op-conductor's order, and fills in those that depend on others (such as node_argv).
 * Returns 0, or OC_ESYNTAX with the reason in `err`. */
int options_check(struct options *opts, const struct given *given, char *err, size_t err_size);

/* Reads --raft.initial-members and --raft.optional-members, and advertises this node at its entry. Returns like
 * options_check. */
int options_read_members(struct options *opts, const struct given *given, char *err, size_t err_size);

/* Sets opts->slip. */
void options_find_likely_mistake(struct options *opts, const struct given *given);

/* Reads --rpc.allowed-origins. Returns like options_check. */
int options_read_origins(struct options *opts, const struct given *given, char *err, size_t err_size);

/* Checks an endpoint that is not http:// or https://, and makes a relative path absolute. Returns what is wrong with
 * it, or NULL. */
const char *options_check_endpoint(char endpoint[CONFIG_URL_SIZE]);

/* Reads --l1.rpc, or takes the L1 URL from node_argv and the environment. Returns like options_check. */
int options_read_l1(struct options *opts, const struct given *given, char *err, size_t err_size);

/* Takes the limit on the safe lag from the managed op-node, unless --sequencer.max-safe-lag is given. */
void options_read_safe_lag(struct options *opts, const struct given *given);

/* Finds out whether the managed op-node has no head until it gets a block. */
void options_read_sync_mode(struct options *opts, const struct given *given);

/* Splits a command line into words like a POSIX shell: quotes and backslashes work, nothing is expanded. A line end is
 * a blank. *ret_argv is NULL-terminated; the caller frees it with one free(). Returns 0, OC_ESYNTAX (an open quote or a
 * trailing backslash) or -ENOMEM. */
int command_words_split(const char *text, char ***ret_argv);

#endif
