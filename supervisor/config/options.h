/* The configuration of all processes, read from the command line and the environment. The flags' names and precedence,
 * and most of their defaults, are those of the Go op-conductor. Host names are not resolved here. */
#ifndef OC_SUPERVISOR_CONFIG_OPTIONS_H
#define OC_SUPERVISOR_CONFIG_OPTIONS_H

#include "shared/base/log.h"
#include "shared/config/worker_config.h"

#include <stdbool.h>
#include <stdint.h>

#define OPTIONS_HOST_SIZE 256
#define OPTIONS_COMMAND_SIZE 4096
#define OPTIONS_USER_SIZE 64
#define OPTIONS_SOCKET_SIZE 108 /* The size of a Unix socket's path. */
#define OPTIONS_WARNINGS_MAX 32
#define OPTIONS_MISTAKES_MAX 16
#define OPTIONS_MISTAKE_TEXT_SIZE 384
#define FLAG_COUNT_MAX 128

/* A configuration problem that does not prevent startup. Warnings are collected during parsing, and logged once the log
 * is set up. */
struct options_warning {
    char message[512];
    char env_var[256]; /* "NAME=VALUE" for an "Unknown env var" warning, otherwise "". */
};

enum mistake_kind {
    MISTAKE_IN_VALUE,
    MISTAKE_IN_FILE,     /* The mistake is in the PEM file that a flag names, which can change at any time. */
    MISTAKE_FAILS_CHECK, /* Like MISTAKE_IN_VALUE, but --check rejects it. */
};

/* A setting that is probably not what the operator meant. It holds no value, so anyone may see it. */
struct options_mistake {
    char setting[96];    /* A flag with its dashes, or the name of a variable. */
    const char *problem; /* A string literal that continues a sentence about the setting. */
    unsigned line;       /* The setting's line in the --config file, or 0. */
    enum mistake_kind kind;
};

struct options_mistakes {
    unsigned count;
    struct options_mistake items[OPTIONS_MISTAKES_MAX]; /* Those of MISTAKE_FAILS_CHECK come first. */
};

struct options {
    /* ---- consensus ---- */
    char consensus_host[OPTIONS_HOST_SIZE]; /* The listen address; IPv6 without brackets. */
    uint32_t consensus_port;                /* If 0, the system picks a port. */
    char consensus_advertised[SERVER_ADDR_SIZE];
    /* The files for mTLS between conductors, or "" if mTLS is off. */
    char tls_cert[CONFIG_PATH_SIZE], tls_key[CONFIG_PATH_SIZE], tls_ca[CONFIG_PATH_SIZE];
    bool tls_allow_plain;
    bool raft_bootstrap;
    struct member_list listed;
    bool start_active;
    bool auto_rejoin;
    uint64_t replace_voter_after_ms; /* If 0, voters are never replaced. */
    bool raft_witness, raft_replica;
    bool drop_refused;
    char server_id[SERVER_ID_SIZE];
    char storage_dir[CONFIG_PATH_SIZE]; /* This node's storage is the subdirectory named after server_id. */
    uint64_t snapshot_interval_ms;
    uint64_t snapshot_threshold;
    uint64_t trailing_logs;
    uint64_t election_timeout_ms;
    uint64_t raft_priority;
    uint64_t window_payloads;
    uint64_t window_bytes;
    uint64_t retention_cap_bytes;
    uint64_t max_level; /* The highest feature level to use, or 0 for no limit. */

    /* ---- clients and health checks ---- */
    char node_rpc[CONFIG_URL_SIZE];
    char execution_rpc[CONFIG_URL_SIZE];
    enum client_kind node_kind;
    bool node_accepts_reorgs;
    char engine_rpc[CONFIG_URL_SIZE]; /* The Engine API's URL, or "" if not set. */
    char engine_secret_path[CONFIG_PATH_SIZE];
    uint8_t engine_secret[JWT_SECRET_BYTES]; /* The secret read from engine_secret_path. */
    char supervisor_rpc[CONFIG_URL_SIZE];
    char l1_rpc[CONFIG_URL_SIZE]; /* The L1 URL, or "" if there is none. It may contain an API key, so never log it. */
    bool is_l1_from_node;         /* Whether l1_rpc was copied from the managed op-node's settings. */
    uint64_t min_deadline_ms, max_deadline_ms;
    uint64_t max_safe_lag; /* op-node's --sequencer.max-safe-lag in blocks, or 0 for no limit. */
    uint64_t health_interval_ms;
    uint64_t unsafe_interval_ms;
    bool safe_enabled;
    uint64_t safe_interval_ms;
    uint64_t min_peer_count;
    bool el_p2p_enabled;
    uint64_t el_p2p_min_peer_count;
    char el_p2p_rpc[CONFIG_URL_SIZE]; /* The URL for the execution client's peer check; defaults to execution_rpc. */
    enum el_p2p_api el_p2p_api;
    bool boost_enabled;
    bool boost_next_enabled;
    char boost_next_url[CONFIG_URL_SIZE];
    uint64_t boost_timeout_ms;
    uint64_t boost_tolerance_limit;
    uint64_t boost_tolerance_interval_ms;

    /* ---- the managed op-node ---- */
    /* The managed op-node's command: the arguments after `--`, or command_words. NULL if op-node is unmanaged. */
    char *const *node_argv;
    char **command_words; /* The value of --node.command, split into words; owned. */
    /* Whether op-node uses execution-layer sync, in which it has no head until it receives a block. */
    bool node_uses_el_sync;
    bool node_engine_sync; /* Whether op-node's deprecated --l2.engine-sync, which selects that sync mode, is set. */
    bool node_has_recover_flag; /* Whether an operator has turned on op-node's recover mode, by --sequencer.recover. */
    uint64_t node_stop_timeout_ms;
    uint64_t node_hang_timeout_ms; /* If 0, a hung op-node is never restarted. */
    uint64_t node_restart_delay_max_ms;
    char node_user[OPTIONS_USER_SIZE]; /* The user that runs op-node (--node.user), or "" if not set. */

    /* ---- the managed op-batcher ---- */
    char *const *batcher_argv; /* Its command, or NULL if this node is no candidate. */
    char **batcher_words;      /* The value of --batcher.command, split into words; owned. */
    char batcher_user[OPTIONS_USER_SIZE];
    uint32_t batcher_port;     /* The port of its admin API, on 127.0.0.1. */
    bool has_batcher_duration; /* Whether the operator has set its --max-channel-duration. */
    uint64_t batcher_duration;

    /* ---- RPC and metrics ---- */
    char rpc_host[OPTIONS_HOST_SIZE];
    uint32_t rpc_port; /* If 0, the system picks a port. */
    bool rpc_enable_proxy;
    bool rpc_status_page;
    char runbook_base_url[CONFIG_URL_SIZE]; /* It has no trailing slash, and is "" if not set. */
    struct origin_list allowed_origins;
    uint64_t rpc_max_body_bytes;
    uint64_t commit_timeout_ms;
    uint64_t transfer_wait_ms;
    char go_rpc[CONFIG_URL_SIZE];           /* The value of --shadow.go-rpc without a trailing slash, or "". */
    char jwt_secret_path[CONFIG_PATH_SIZE]; /* The file of --rpc.jwt-secret, or "" without authentication. */
    uint32_t jwt_secret_count;
    uint8_t jwt_secrets[JWT_SECRETS_MAX][JWT_SECRET_BYTES]; /* The secrets read from jwt_secret_path. */
    bool admin_socket_given; /* Whether --rpc.admin-socket is set. If not, the default path is used. */
    /* The path in --rpc.admin-socket. If the flag is given, "" disables the socket. */
    char admin_socket[OPTIONS_SOCKET_SIZE];
    /* The files for TLS on the RPC port, or "" if TLS is off. */
    char rpc_tls_cert[CONFIG_PATH_SIZE], rpc_tls_key[CONFIG_PATH_SIZE];
    bool rpc_tls_allow_plain;
    bool metrics_enabled;
    char metrics_host[OPTIONS_HOST_SIZE];
    uint32_t metrics_port;

    /* ---- flashblocks ---- */
    char relay_source[CONFIG_URL_SIZE]; /* The URL that flashblocks come from, or "" if there is no relay. */
    char relay_host[OPTIONS_HOST_SIZE]; /* The relay's listen address, or "" for all addresses. */
    uint32_t relay_port;                /* If 0, the system picks a port. */
    /* The HTTP proxies for the flashblocks source and for L1, and the value of NO_PROXY. They point into the
     * environment. */
    const char *relay_proxy, *l1_proxy, *no_proxy;

    /* ---- operation ---- */
    char config_path[CONFIG_PATH_SIZE]; /* The file of --config, or "" if not set. */
    bool paused;
    char leader_hook[OPTIONS_COMMAND_SIZE]; /* The command of --hook.leader-change, or "" if not set. */
    enum log_level log_level;
    enum log_format log_format;
    bool log_color;
    bool log_pid;

    /* The text that each flag was set to, or NULL if the flag was not set. The array is indexed like flag_table, and
     * points into argv and envp. */
    const char *given[FLAG_COUNT_MAX];

    /* The mistakes in the settings as they were last read, including those that take effect only at a restart. */
    struct options_mistakes mistakes;
    unsigned warning_count;
    struct options_warning warnings[OPTIONS_WARNINGS_MAX];
};

enum options_outcome {
    OPTIONS_RUN,
    OPTIONS_PRINT,        /* For --help or --version: print report.out and exit with 0. */
    OPTIONS_USAGE_ERROR,  /* Print report.out (the error and the help), log report.error and exit with 1. */
    OPTIONS_CONFIG_ERROR, /* Log report.error and exit with 1. */
};

struct options_report {
    enum options_outcome outcome;
    /* --check was given: validate the options, but start nothing. This flag has no environment variable. */
    bool is_check;
    char *out;        /* The text for standard output, or NULL; owned. */
    char error[1024]; /* The error message, if the options are invalid. */
    /* If a value was rejected, the flag's name and a description of its valid values. Both are string literals. */
    const char *bad_flag, *expected;
};

/* Parses argv and envp, both NULL-terminated. The log options are set even on error, so that the error is logged in the
 * format that the operator chose. `stdout_is_tty` is the default of --log.color. */
enum options_outcome options_parse(int argc, char *const argv[], char *const envp[], bool stdout_is_tty,
                                   struct options *opts, struct options_report *ret_report);

/* Returns report->error without the prefix that imitates the Go op-conductor (CONFIG_ERROR_PREFIX). */
const char *options_error_cause(const struct options_report *report);

void options_log_warnings(const struct options *opts);
/* Logs opts->mistakes, except for those that the message `error` already describes. */
void options_log_mistakes(const struct options *opts, const char *error);
void options_describe_mistake(const struct options_mistake *mistake, char ret[OPTIONS_MISTAKE_TEXT_SIZE]);
/* Replaces the entries for the certificate and key files in opts->mistakes with what consensus has found. */
struct msg_skipped_pem;
void options_note_skipped_pem(struct options *opts, const struct msg_skipped_pem *skipped);
/* Logs which L1 endpoint is used and why, with any API key redacted. */
void options_log_l1(const struct options *opts);

/* options_free and options_report_free accept zeroed structs. */
void options_free(struct options *opts);
void options_report_free(struct options_report *report);

/* Returns the version as "vX.Y.Z+COMMIT", the form that /healthz and the info metric report. */
const char *options_version(void);

/* Returns the value that the managed op-node gets for its flag `flag_name` or its variable `env_name`. Returns NULL if
 * the setting is absent or empty, or op-node is unmanaged. The rules are op-node's own: a flag has one dash or two, its
 * last occurrence wins, and a flag overrides the variable. */
const char *options_find_node_setting(const struct options *opts, char *const envp[], const char *flag_name,
                                      const char *env_name);
/* Returns whether a boolean setting of the managed op-node is explicitly set to `wanted`. */
bool options_node_switch_is(const struct options *opts, char *const envp[], const char *flag_name, const char *env_name,
                            bool wanted);

/* Returns whether a client of this enum client_kind must not sequence here, because it would fork the chain if the
 * conductor crashed. */
bool options_refuse_client(const struct options *opts, uint32_t client_kind);

#endif
