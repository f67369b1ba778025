/* The types and functions that the files of supervisor/config share to parse and validate options. */
#ifndef OC_SUPERVISOR_CONFIG_OPTIONS_INTERNAL_H
#define OC_SUPERVISOR_CONFIG_OPTIONS_INTERNAL_H

#include "shared/config/env_file.h"
#include "supervisor/config/flags_and_defaults.h"
#include "supervisor/config/options.h"

#define CONFIG_ERROR_PREFIX "failed to setup: failed to read config: "
/* White space also separates the entries of a list, because a long list in a YAML file often spans several lines. */
#define LIST_SEPARATORS ", \t\r\n"

enum given_by { GIVEN_NO, GIVEN_BY_ENV, GIVEN_BY_LINE };

struct given {
    enum given_by by[FLAG_COUNT_MAX];
    const char *text[FLAG_COUNT_MAX]; /* Each flag's unparsed value, which points into argv or envp. */
    char *const *command;             /* The arguments after `--`, or NULL if there is no `--`. */
    char *const *envp;
};

/* Returns the text that a flag was set to, or NULL if the flag was not set. */
const char *given_text(const struct given *given, const char *flag_name);

/* Returns the value of --config without reading the file. Returns NULL if the flag is not set or nothing will run, as
 * with --help. *ret_is_flag tells whether the value came from the command line. */
const char *options_find_config(int argc, char *const argv[], char *const envp[], bool *ret_is_flag);

void options_warn(struct options *opts, const char *env_var, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Checks all options in the Go op-conductor's order, and fills in those that depend on others (such as node_argv).
 * Returns 0, or OC_ESYNTAX with the reason in `err`. */
int options_check(struct options *opts, const struct given *given, char *err, size_t err_size);

/* Parses --raft.initial-members and --raft.optional-members. Unless --consensus.advertised is set, this node advertises
 * the address that these lists give for it. Returns 0, or OC_ESYNTAX with the reason in `err`. */
int options_read_members(struct options *opts, const struct given *given, char *err, size_t err_size);
/* Rejects the settings that contradict --raft.replica. Returns 0, or OC_ESYNTAX with the reason in `err`. */
int options_check_replica(const struct options *opts, const struct given *given, char *err, size_t err_size);

/* Fills opts->mistakes. The options need not be valid, because a mistake often explains why they are not. */
void options_find_likely_mistakes(struct options *opts, const struct given *given);
/* Adds the lines of the --config file that would set a flag if their names had the conductor's prefix. */
void options_find_missing_prefixes(struct options *opts, const struct env_file *file);
/* Returns the mistake of a setting such as "--node.rpc", or NULL. */
const struct options_mistake *options_mistake_of(const struct options *opts, const char *setting);

/* Parses --rpc.allowed-origins. Returns 0, or OC_ESYNTAX with the reason in `err`. */
int options_read_origins(struct options *opts, const struct given *given, char *err, size_t err_size);

/* Validates a WebSocket URL or the path of an IPC socket, and makes a relative path absolute in place. Returns NULL, or
 * a description of the error. */
const char *options_check_endpoint(char endpoint[CONFIG_URL_SIZE]);

/* Sets opts->l1_rpc from --l1.rpc, or else from the managed op-node's command and environment. Returns 0, or OC_ESYNTAX
 * with the reason in `err`. */
int options_read_l1(struct options *opts, const struct given *given, char *err, size_t err_size);

/* Copies opts->max_safe_lag from the managed op-node's settings, unless the conductor's own --sequencer.max-safe-lag is
 * set. */
void options_read_safe_lag(struct options *opts, const struct given *given);

/* Determines whether the managed op-node uses execution-layer sync, in which it has no head until it receives a
 * block. */
void options_read_sync_mode(struct options *opts, const struct given *given);
void options_read_recover_flag(struct options *opts, const struct given *given);

/* Returns an op-node argument that would make op-node sequence without the conductor, or not at all. Returns NULL if
 * there is none. */
const char *options_find_bad_argument(char *const *argv);

/* Rejects a key that would stay on a command line, and a --node.rpc that cannot reach the managed op-node on loopback
 * (node_exposure.h). Returns 0, or a negative code with the reason in `err`. */
int options_check_node_exposure(const struct options *opts, const struct given *given, char *err, size_t err_size);

/* Reads --batcher.command. Call this after options_read_l1(). Returns 0, or OC_ESYNTAX with the reason in `err`. */
int options_read_batcher(struct options *opts, const struct given *given, char *err, size_t err_size);
/* Rejects a key that would be on a command line. Returns 0, or a negative code with the reason in `err`. */
int options_check_batcher_exposure(const struct options *opts, const struct given *given, char *err, size_t err_size);

/* Returns the value that a managed program gets from the last occurrence of its flag `flag_name`, or else from its
 * variable `env_name`. Returns NULL if the value is absent or empty, or `argv` is NULL. `is_switch` marks a boolean
 * flag, which means true without a value and does not consume the next argument. */
const char *command_find_setting(char *const *argv, char *const envp[], const char *flag_name, const char *env_name,
                                 bool is_switch);
/* Returns whether the command's program has this name, perhaps followed by a version. Any other program counts as a
 * start script, which might drop variables or read its arguments. */
bool command_runs_program(char *const *argv, const char *name);

/* Splits a command line into words like a POSIX shell: quotes and backslashes work, but nothing is expanded, and a
 * newline counts as a blank. *ret_argv is NULL-terminated, and the caller frees it with one free(). Returns 0,
 * OC_ESYNTAX (an open quote or a trailing backslash) or -ENOMEM. */
int command_words_split(const char *text, char ***ret_argv);

#endif
