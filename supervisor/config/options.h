/* The configuration of all processes, read from the command line and the environment. Names, defaults and
 * precedence are those of the Go op-conductor. Host names are not resolved here. */
#ifndef OC_SUPERVISOR_CONFIG_OPTIONS_H
#define OC_SUPERVISOR_CONFIG_OPTIONS_H

#include "shared/base/log.h"
#include "shared/config/worker_config.h"

#include <stdbool.h>
#include <stdint.h>

#define OPTIONS_HOST_SIZE 256
#define OPTIONS_COMMAND_SIZE 4096
#define OPTIONS_USER_SIZE 64
#define OPTIONS_SOCKET_SIZE 108 /* of a Unix socket's path */
#define OPTIONS_WARNINGS_MAX 32
#define FLAG_COUNT_MAX 128

/* A problem that does not prevent the start. It is logged when the log is set up. */
struct options_warning {
    char message[512];
    char env_var[256]; /* "NAME=VALUE" for "Unknown env var", else "" */
};

struct options {
    /* ---- consensus ---- */
    char consensus_host[OPTIONS_HOST_SIZE]; /* to listen on; IPv6 without brackets */
    uint32_t consensus_port;                /* 0: the system picks */
    char consensus_advertised[SERVER_ADDR_SIZE];
    char tls_cert[CONFIG_PATH_SIZE], tls_key[CONFIG_PATH_SIZE], tls_ca[CONFIG_PATH_SIZE]; /* "": no TLS */
    bool tls_allow_plain;
    bool raft_bootstrap;
    struct member_list listed;
    bool start_active;
    bool auto_rejoin;
    uint64_t replace_voter_after_ms; /* 0: never */
    bool raft_witness;
    bool drop_refused;
    char server_id[SERVER_ID_SIZE];
    char storage_dir[CONFIG_PATH_SIZE]; /* this node uses storage_dir/server_id */
    uint64_t snapshot_interval_ms;
    uint64_t snapshot_threshold;
    uint64_t trailing_logs;
    uint64_t election_timeout_ms;
    uint64_t raft_priority;
    uint64_t window_payloads;
    uint64_t window_bytes;
    uint64_t retention_cap_bytes;
    uint64_t max_level; /* 0: not set */

    /* ---- the node and its health ---- */
    char node_rpc[CONFIG_URL_SIZE];
    char execution_rpc[CONFIG_URL_SIZE];
    enum client_kind node_kind;
    char engine_rpc[CONFIG_URL_SIZE]; /* "": none */
    char engine_secret_path[CONFIG_PATH_SIZE];
    uint8_t engine_secret[JWT_SECRET_BYTES]; /* read from that file */
    char supervisor_rpc[CONFIG_URL_SIZE];
    char l1_rpc[CONFIG_URL_SIZE]; /* "": none. May hold a key, so never log it */
    bool is_l1_from_node;         /* it is the managed op-node's URL */
    uint64_t min_deadline_ms, max_deadline_ms;
    uint64_t max_safe_lag; /* in blocks, as op-node has it; 0: no limit */
    uint64_t health_interval_ms;
    uint64_t unsafe_interval_ms;
    bool safe_enabled;
    uint64_t safe_interval_ms;
    uint64_t min_peer_count;
    bool el_p2p_enabled;
    uint64_t el_p2p_min_peer_count;
    char el_p2p_rpc[CONFIG_URL_SIZE]; /* execution_rpc if not set */
    enum el_p2p_api el_p2p_api;
    bool boost_enabled;
    bool boost_next_enabled;
    char boost_next_url[CONFIG_URL_SIZE];
    uint64_t boost_timeout_ms;
    uint64_t boost_tolerance_limit;
    uint64_t boost_tolerance_interval_ms;

    /* ---- the managed op-node ---- */
    char *const *node_argv; /* what follows `--`, or command_words; NULL: op-node runs on its own */
    char **command_words;   /* of --node.command; owned */
    bool node_uses_el_sync; /* see CLIENT_SYNC_NEEDS_BLOCK */
    bool node_engine_sync;  /* see CLIENT_ENGINE_SYNC_FLAG */
    uint64_t node_stop_timeout_ms;
    uint64_t node_hang_timeout_ms; /* 0: never restart it for that */
    uint64_t node_restart_delay_max_ms;
    char node_user[OPTIONS_USER_SIZE]; /* "": the supervisor's user */

    /* ---- RPC and metrics ---- */
    char rpc_host[OPTIONS_HOST_SIZE];
    uint32_t rpc_port; /* 0: the system picks */
    bool rpc_enable_proxy;
    bool rpc_status_page;
    struct origin_list allowed_origins;
    uint64_t rpc_max_body_bytes;
    uint64_t commit_timeout_ms;
    char jwt_secret_path[CONFIG_PATH_SIZE]; /* "": none */
    uint32_t jwt_secret_count;
    uint8_t jwt_secrets[JWT_SECRETS_MAX][JWT_SECRET_BYTES];             /* read from that file */
    bool admin_socket_given;                                            /* false: use the default path */
    char admin_socket[OPTIONS_SOCKET_SIZE];                             /* "": none */
    char rpc_tls_cert[CONFIG_PATH_SIZE], rpc_tls_key[CONFIG_PATH_SIZE]; /* "": no TLS */
    bool rpc_tls_allow_plain;
    bool metrics_enabled;
    char metrics_host[OPTIONS_HOST_SIZE];
    uint32_t metrics_port;

    /* ---- flashblocks ---- */
    char relay_source[CONFIG_URL_SIZE];            /* "": no relay */
    char relay_host[OPTIONS_HOST_SIZE];            /* "": all addresses */
    uint32_t relay_port;                           /* 0: the system picks */
    const char *relay_proxy, *l1_proxy, *no_proxy; /* borrowed from the environment */

    /* ---- operation ---- */
    char config_path[CONFIG_PATH_SIZE]; /* "": none */
    bool paused;
    char leader_hook[OPTIONS_COMMAND_SIZE]; /* "": none */
    enum log_level log_level;
    enum log_format log_format;
    bool log_color;
    bool log_pid;

    /* What each flag of flag_table was set to when these options were parsed; NULL: not set. Borrowed. */
    const char *given[FLAG_COUNT_MAX];

    const char *mistaken_flag, *mistake; /* a valid setting that nobody means, and why; NULL: none */
    unsigned warning_count;
    struct options_warning warnings[OPTIONS_WARNINGS_MAX];
};

enum options_outcome {
    OPTIONS_RUN,
    OPTIONS_PRINT,        /* --help or --version: print `out`, exit 0 */
    OPTIONS_USAGE_ERROR,  /* print `out` (error and full help), log crit, exit 1 */
    OPTIONS_CONFIG_ERROR, /* log crit, exit 1 */
};

struct options_report {
    enum options_outcome outcome;
    bool is_check;                   /* --check: judge the options, but start nothing. It has no variable */
    char *out;                       /* text for stdout; owned; NULL: none */
    char error[1024];                /* why the start failed */
    const char *bad_flag, *expected; /* if a value was refused: whose, and which values are valid; literals */
};

/* Parses argv and envp, both NULL-terminated. The log options are set even on error, so that the error is logged in the
 * format that the operator chose. `stdout_is_tty` is the default of --log.color. */
enum options_outcome options_parse(int argc, char *const argv[], char *const envp[], bool stdout_is_tty,
                                   struct options *opts, struct options_report *ret_report);

/* The error without the words that the Go op-conductor puts before it. */
const char *options_error_cause(const struct options_report *report);

void options_log_warnings(const struct options *opts);
/* Logs which L1 endpoint is used and why, without its key. */
void options_log_l1(const struct options *opts);

/* Both accept zeroed structs. */
void options_free(struct options *opts);
void options_report_free(struct options_report *report);

/* "vX.Y.Z+COMMIT", as /healthz and the info metric report it. */
const char *options_version(void);

/* A setting of the managed op-node, as op-node reads it: one dash or two, the last flag wins, and a flag beats the
 * variable. NULL: it is not set or empty, or op-node is not managed. */
const char *options_find_node_setting(const struct options *opts, char *const envp[], const char *flag_name,
                                      const char *env_name);
/* Whether a boolean setting of the managed op-node is set to that value. */
bool options_node_switch_is(const struct options *opts, char *const envp[], const char *flag_name, const char *env_name,
                            bool wanted);

#endif
