/* Checks the options as a whole: required flags, limits, and values that contradict each other.
 * Also fills in the options that depend on others. */
#include "supervisor/config/options_internal.h"

#include "shared/base/err.h"
#include "shared/base/time_limits.h"
#include "shared/base/url.h"
#include "shared/proto/shadow.h"
#include "supervisor/config/env.h"
#include "supervisor/config/parse_values.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define RAFT_TIMEOUT_MIN_MS 5
#define RAFT_TIMEOUT_MAX_MS 60000
#define UPSTREAM_HEARTBEAT_MS 1000
/* The maximum for --raft.snapshot-threshold and --raft.trailing-logs. Even the smallest Raft log entry takes 4 KiB of
 * memory and disk. */
#define LOG_ENTRIES_MAX 65536
/* The largest allowed --rpc.max-body-size. rpcd keeps the length of an HTTP body in an int when it prints or proxies
 * the body. */
#define BODY_MAX_BYTES (1 << 30)
#define COMMIT_TIMEOUT_MIN_MS 10
#define REPLACE_VOTER_MIN_MS 1000
#define BOOST_TOLERANCE "--healthcheck.rollup-boost-partial-healthiness-tolerance-"
#define DNS_LABEL_MAX_CHARS 63

struct check {
    struct options *opts;
    const struct given *given;
    char *err;
    size_t err_size;
};

#define FAIL(c, ...) (snprintf((c)->err, (c)->err_size, __VA_ARGS__), OC_ESYNTAX)
#define FAIL_CONFIG(c, ...) FAIL(c, "invalid config: " __VA_ARGS__)

static bool is_required(const struct flag *flag, const struct options *opts)
{
    if (flag->need == NEED_UNLESS_WITNESS)
        return !opts->raft_witness;
    if (flag->need == NEED_ON_SEQUENCER)
        return !opts->raft_witness && !opts->raft_replica;
    return flag->need != NEED_NO;
}

static int check_required(const struct check *c)
{
    const char *first = NULL;
    char env[ENV_NAME_SIZE], others[512] = "";
    size_t len = 0;
    for (unsigned i = 0; i < flag_count; i++) {
        const struct flag *flag = &flag_table[i];
        if (!is_required(flag, c->opts) || c->given->by[i] != GIVEN_NO)
            continue;
        if (first == NULL)
            first = flag->name;
        else if (len < sizeof others)
            len += (size_t)snprintf(others + len, sizeof others - len, "%s--%s",
                                    len > 0 ? ", " : "; also missing: ", flag->name);
    }
    if (first == NULL)
        return 0;
    env_name_from_flag(first, env);
    return FAIL(c, "missing required flags: flag %s is required: set --%s or %s%s", first, first, env, others);
}

/* Returns whether the value `text` enables the flag's feature. An empty value, false and the flag's default do not. */
static bool turns_feature_on(const struct flag *flag, const char *text)
{
    bool value;
    if (flag->type == FLAG_BOOL)
        return go_parse_bool(text, &value) == 0 && value;
    return *text != '\0' && strcmp(text, flag->default_text) != 0;
}

static void warn_about_inert_flags(const struct check *c)
{
    for (unsigned i = 0; i < flag_count; i++) {
        const struct flag *flag = &flag_table[i];
        if (flag->group == GROUP_INERT && c->given->by[i] != GIVEN_NO && turns_feature_on(flag, c->given->text[i]))
            options_warn(c->opts, "", "Flag %s has no effect: %s", flag->name, flag->help);
    }
}

/* Returns whether the value of a host flag looks like a secret that was put there by mistake. Such a value must be
 * rejected, because later log and error messages print hosts unredacted. A value that could be a DNS name is accepted,
 * however random it looks. */
static bool is_secret_in_place_of_host(const char *flag, const char *host)
{
    return strcmp(FLAG_SHOWN(flag, host), host) != 0 &&
           (strpbrk(host, "/@= \t\r\n") != NULL || strcspn(host, ".:") > DNS_LABEL_MAX_CHARS);
}

/* Validates a listen host, and removes the brackets around an IPv6 address. Rejects a host that includes a port. */
static int check_host(const struct check *c, const char *flag, const char *what, char *host)
{
    size_t len = strlen(host);
    const char *colon = strchr(host, ':');
    if (len == 0)
        return FAIL_CONFIG(c, "%s: --%s is empty; give a host name or an address such as 0.0.0.0", what, flag);
    const char *shown = FLAG_SHOWN(flag, host);
    if (is_secret_in_place_of_host(flag, host))
        return FAIL_CONFIG(c, "--%s is \"%s\"; give a host name or an address such as 0.0.0.0", flag, shown);
    if (len > 2 && host[0] == '[' && host[len - 1] == ']') {
        memmove(host, host + 1, len - 2);
        host[len - 2] = '\0';
        return 0;
    }
    if (host[0] == '[' || (colon != NULL && strchr(colon + 1, ':') == NULL))
        return FAIL_CONFIG(c, "--%s is \"%s\"; give the host only, the port has its own flag", flag, host);
    return 0;
}

/* Returns whether `addr` has the form host:port, with brackets around an IPv6 host. */
static bool is_host_and_port(const char *addr)
{
    const char *colon = strrchr(addr, ':');
    uint64_t port = 0;
    if (colon == NULL || colon == addr)
        return false;
    if (go_parse_u64(colon + 1, &port) != 0 || port == 0 || port > 65535)
        return false;
    const bool is_ipv6 = memchr(addr, ':', (size_t)(colon - addr)) != NULL;
    return !is_ipv6 || (*addr == '[' && colon[-1] == ']');
}

static int check_advertised(const struct check *c)
{
    const char *addr = c->opts->consensus_advertised;
    const bool is_wildcard =
        strcmp(c->opts->consensus_host, "0.0.0.0") == 0 || strcmp(c->opts->consensus_host, "::") == 0;
    /* If --raft.initial-members listed this node, the advertised address would have been copied from its entry. An
     * empty address therefore means that the list lacks this node. */
    if (*addr == '\0' && is_wildcard && c->opts->listed.count > 0)
        return FAIL_CONFIG(
            c,
            "--raft.server.id is \"%s\", which --raft.initial-members does not list: correct the name or the "
            "list. For a node that joins later, set --consensus.advertised",
            FLAG_SHOWN("raft.server.id", c->opts->server_id));
    if (*addr == '\0' && is_wildcard)
        return FAIL_CONFIG(c,
                           "local bind address is not advertisable: --consensus.addr is %s, which no other conductor "
                           "can dial; set --consensus.advertised to host:port, for example 10.0.0.1:%u",
                           c->opts->consensus_host, c->opts->consensus_port);
    if (*addr == '\0')
        return 0;
    const char *shown = FLAG_SHOWN("consensus.advertised", addr);
    if (is_secret_in_place_of_host("consensus.advertised", addr) || !is_host_and_port(addr))
        return FAIL_CONFIG(c,
                           "failed to resolve advertised TCP address \"%s\": --consensus.advertised must be host:port, "
                           "for example 10.0.0.1:50050 or [fd00::1]:50050",
                           shown);
    return 0;
}

static int check_tls(const struct check *c)
{
    struct options *o = c->opts;
    const bool has_any_file = *o->tls_cert != '\0' || *o->tls_key != '\0' || *o->tls_ca != '\0';
    const bool has_all_files = *o->tls_cert != '\0' && *o->tls_key != '\0' && *o->tls_ca != '\0';
    if (!has_any_file && o->tls_allow_plain)
        return FAIL_CONFIG(c, "--consensus.tls.allow-plain needs --consensus.tls.cert, --consensus.tls.key and "
                              "--consensus.tls.ca");
    if (!has_any_file && !url_host_is_loopback(o->consensus_host))
        options_warn(
            o, "",
            "Connections between conductors are not protected. Use mTLS (--consensus.tls.cert), or keep port %u "
            "on a private network",
            o->consensus_port);
    if (has_any_file && !has_all_files)
        return FAIL_CONFIG(c, "mTLS between conductors needs --consensus.tls.cert, --consensus.tls.key and "
                              "--consensus.tls.ca: set all three, or none");
    return 0;
}

static int check_url(const struct check *c, const char *flag, const char *what, const char *url, bool required)
{
    const char *host;
    if (*url == '\0')
        return required ? FAIL_CONFIG(c, "%s: --%s is empty; give a URL such as http://127.0.0.1:8547", what, flag) : 0;
    if (strncmp(url, "http://", 7) == 0)
        host = url + 7;
    else if (strncmp(url, "https://", 8) == 0)
        host = url + 8;
    else
        return FAIL_CONFIG(c, "\"%.200s\" of --%s must start with http:// or https://", FLAG_SHOWN(flag, url), flag);
    if (*host == '\0' || *host == '/' || strpbrk(url, " \t\r\n") != NULL)
        return FAIL_CONFIG(c, "\"%.200s\" of --%s has no host or contains whitespace", FLAG_SHOWN(flag, url), flag);
    return 0;
}

/* Validates a JSON-RPC endpoint, which may be an HTTP or WebSocket URL or the path of an IPC socket. */
static int check_endpoint(const struct check *c, const char *flag, const char *what, char *url, bool required)
{
    /* Report a leading quote or blank separately. The general error message below redacts such a value, so the operator
     * would not see the stray character. */
    if (*url != '\0' && strchr("\"' \t", *url) != NULL)
        return FAIL_CONFIG(c, "--%s begins with a quote or whitespace", flag);
    if (*url == '\0' || strncmp(url, "http://", 7) == 0 || strncmp(url, "https://", 8) == 0)
        return check_url(c, flag, what, url, required);
    const char *problem = options_check_endpoint(url);
    return problem != NULL ? FAIL_CONFIG(c, "\"%.200s\" of --%s %s", FLAG_SHOWN(flag, url), flag, problem) : 0;
}

static int check_identity(const struct check *c)
{
    const char *id = c->opts->server_id;
    if (*id == '\0')
        return FAIL_CONFIG(c, "missing raft server ID: --raft.server.id is empty; give this node a name such as seq-1");
    if (strcmp(id, ".") == 0 || strcmp(id, "..") == 0 || strpbrk(id, "/@ \t\r\n") != NULL)
        return FAIL_CONFIG(
            c,
            "invalid raft server ID: --raft.server.id is \"%s\"; it is part of paths and addresses, so it "
            "must not be \".\" or \"..\" or contain '/', '@' or whitespace",
            FLAG_SHOWN("raft.server.id", id));
    if (strpbrk(id, "!\"#$&'()*;<>?[\\]`{|}~") != NULL)
        options_warn(c->opts, "",
                     "--raft.server.id has characters that a shell interprets. Quote the name in the commands that "
                     "conductorctl suggests");
    if (*c->opts->storage_dir == '\0')
        return FAIL_CONFIG(c, "missing raft storage directory: --raft.storage.dir is empty; give a directory");
    if (strlen(c->opts->storage_dir) + 1 + strlen(id) >= CONFIG_PATH_SIZE)
        return FAIL_CONFIG(c, "invalid raft storage directory: --raft.storage.dir is too long");
    return 0;
}

/* Lowers *value, a limit on how much the consensus worker retains, to `max` with a warning. A larger value is not an
 * error, because retaining less than the operator allows does no harm. */
static void limit_with_warning(const struct check *c, const char *flag, uint64_t *value, uint64_t max)
{
    if (*value <= max)
        return;
    options_warn(c->opts, "", "--%s is %llu: using %llu, which is the maximum", flag, (unsigned long long)*value,
                 (unsigned long long)max);
    *value = max;
}

static int check_raft(const struct check *c)
{
    struct options *o = c->opts;
    const char *lease_text = given_text(c->given, "raft.lease-timeout");
    uint64_t lease_ns, limit_ms = o->election_timeout_ms;
    if (o->election_timeout_ms < RAFT_TIMEOUT_MIN_MS || o->election_timeout_ms > RAFT_TIMEOUT_MAX_MS)
        return FAIL_CONFIG(c, "failed to create raft: --raft.heartbeat-timeout is %llums; want %dms to %dms",
                           (unsigned long long)o->election_timeout_ms, RAFT_TIMEOUT_MIN_MS, RAFT_TIMEOUT_MAX_MS);
    if (lease_text != NULL && go_parse_duration(lease_text, &lease_ns) == 0) {
        /* --raft.lease-timeout must not exceed --raft.heartbeat-timeout. However, the Go op-conductor's default lease
         * timeout (500ms) must stay valid, although our default heartbeat timeout is shorter. Unless
         * --raft.heartbeat-timeout is set, the limit is therefore the Go op-conductor's default heartbeat timeout of
         * 1s. */
        if (given_text(c->given, "raft.heartbeat-timeout") == NULL)
            limit_ms = UPSTREAM_HEARTBEAT_MS;
        if (lease_ns < RAFT_TIMEOUT_MIN_MS * UINT64_C(1000000) || lease_ns / 1000000 > limit_ms)
            return FAIL_CONFIG(c,
                               "failed to create raft: LeaderLeaseTimeout (%s) cannot be larger than heartbeat timeout "
                               "(%llums) or smaller than %dms: change --raft.lease-timeout",
                               lease_text, (unsigned long long)limit_ms, RAFT_TIMEOUT_MIN_MS);
    }
    if (o->snapshot_interval_ms < RAFT_TIMEOUT_MIN_MS)
        return FAIL_CONFIG(c, "failed to create raft: --raft.snapshot-interval is %llums; want at least %dms",
                           (unsigned long long)o->snapshot_interval_ms, RAFT_TIMEOUT_MIN_MS);
    if (o->snapshot_threshold == 0)
        return FAIL_CONFIG(c, "failed to create raft: --raft.snapshot-threshold is 0; want at least 1");
    if (o->replace_voter_after_ms != 0 && o->replace_voter_after_ms < REPLACE_VOTER_MIN_MS)
        return FAIL_CONFIG(c, "--raft.replace-voter-after must be at least 1s, or 0 to turn it off");
    if (o->node_hang_timeout_ms != 0 && o->node_hang_timeout_ms < LIMIT_CLIENT_MS)
        return FAIL_CONFIG(c, "--node.hang-timeout must be at least 3s, or 0 to turn it off");
    if (o->max_level == 0 && given_text(c->given, "raft.max-level") != NULL)
        return FAIL_CONFIG(c, "--raft.max-level is 0; want at least 1, or leave it out");
    /* A node that is at most one window behind counts as ready, so the window must not exceed what consensus can retain
     * for replay. */
    if (o->window_payloads == 0 || o->window_payloads > WINDOW_PAYLOADS_MAX)
        return FAIL_CONFIG(c, "invalid window: --raft.window-payloads is %llu; want 1 to %d",
                           (unsigned long long)o->window_payloads, WINDOW_PAYLOADS_MAX);
    limit_with_warning(c, "raft.snapshot-threshold", &o->snapshot_threshold, LOG_ENTRIES_MAX);
    limit_with_warning(c, "raft.trailing-logs", &o->trailing_logs, LOG_ENTRIES_MAX);
    /* The window's size in bytes is capped, because all of its payloads must fit into one Raft snapshot. */
    limit_with_warning(c, "raft.window-bytes", &o->window_bytes, WINDOW_BYTES_MAX);
    return 0;
}

static int check_boost(const struct check *c)
{
    const struct options *o = c->opts;
    if (o->boost_enabled && o->boost_next_enabled)
        return FAIL_CONFIG(c, "only one of rollup-boost or rollup-boost next healthchecks can be enabled: drop "
                              "--rollup-boost.enabled or --rollup-boost.next-enabled");
    if (o->boost_enabled && url_is_ipc(o->execution_rpc))
        return FAIL_CONFIG(c,
                           "--rollup-boost.enabled requests /healthz at --execution.rpc, which an IPC socket does not "
                           "have: give rollup-boost's http:// URL there, or use --rollup-boost.next-enabled and "
                           "--rollup-boost.next-healthcheck-url");
    if (o->boost_next_enabled)
        return check_url(c, "rollup-boost.next-healthcheck-url", "missing rollup-boost next healthcheck URL",
                         o->boost_next_url, true);
    return 0;
}

static int check_health(const struct check *c)
{
    struct options *o = c->opts;
    if (o->raft_witness)
        return 0;
    if (o->health_interval_ms == 0)
        return FAIL_CONFIG(c, "invalid health check config: missing health check interval: --healthcheck.interval is "
                              "0; want at least 1");
    if (o->safe_interval_ms == 0)
        return FAIL_CONFIG(c, "invalid health check config: missing safe interval: --healthcheck.safe-interval is 0; "
                              "leave it out for 1200");
    if (o->min_peer_count == 0 && !o->raft_replica)
        return FAIL_CONFIG(c, "invalid health check config: missing minimum peer count: --healthcheck.min-peer-count "
                              "is 0; want at least 1");
    if (o->el_p2p_enabled && o->el_p2p_min_peer_count == 0)
        return FAIL_CONFIG(c, "invalid health check config: missing minimum el p2p peers: set "
                              "--healthcheck.execution-p2p-min-peer-count to at least 1");
    if (*o->el_p2p_rpc == '\0')
        memcpy(o->el_p2p_rpc, o->execution_rpc, sizeof o->el_p2p_rpc);
    if (check_endpoint(c, "healthcheck.execution-p2p-rpc-url", "invalid health check config: missing el p2p rpc",
                       o->el_p2p_rpc, o->el_p2p_enabled) != 0)
        return OC_ESYNTAX;
    if ((o->boost_tolerance_limit == 0) != (o->boost_tolerance_interval_ms == 0))
        return FAIL_CONFIG(c, "invalid health check config: only one of RollupBoostPartialHealthinessToleranceLimit or "
                              "RollupBoostPartialHealthinessToleranceIntervalSeconds found to be defined. Either "
                              "define both of them or none. The flags are " BOOST_TOLERANCE "limit and " BOOST_TOLERANCE
                              "interval-seconds");
    if (o->max_deadline_ms == 0 || o->max_deadline_ms > LIMIT_HISTORY_MS)
        return FAIL_CONFIG(c, "--failover.max-deadline must be above zero and at most 10m");
    if (o->min_deadline_ms > o->max_deadline_ms)
        return FAIL_CONFIG(c, "--failover.min-deadline must not exceed --failover.max-deadline, which is %gs",
                           (double)o->max_deadline_ms / 1e3);
    return 0;
}

static int check_command(const struct check *c)
{
    struct options *o = c->opts;
    const char *text = given_text(c->given, "node.command");
    bool by_flag = text != NULL && *text != '\0';
    if (c->given->command == NULL && !by_flag) {
        if (*o->node_user != '\0')
            return FAIL_CONFIG(c, "--node.user is \"%s\" but there is no op-node to run: add `-- op-node …`",
                               FLAG_SHOWN("node.user", o->node_user));
        return 0;
    }
    if (c->given->command != NULL && by_flag)
        return FAIL_CONFIG(c, "the op-node command is given twice: drop --node.command or what follows '--'");
    if (o->raft_witness)
        return FAIL_CONFIG(c, "--raft.witness runs no op-node: drop the op-node command");
    if (by_flag && command_words_split(text, &o->command_words) < 0)
        return FAIL_CONFIG(c, "--node.command has an open quote or ends with a backslash");
    o->node_argv = by_flag ? o->command_words : c->given->command;
    if (o->node_argv[0] == NULL || *o->node_argv[0] == '\0')
        return FAIL_CONFIG(c, "the op-node command is empty: name the program after '--' or in --node.command");
    const char *program = o->node_argv[0];
    if (strstr(program, "://") != NULL || program[strcspn(program, "=/")] == '=')
        return FAIL_CONFIG(c, "the op-node command must begin with the program: set variables in the environment");
    const char *bad = o->raft_replica ? NULL : options_find_bad_argument(o->node_argv);
    if (bad != NULL)
        return FAIL_CONFIG(c,
                           "drop the op-node argument \"%.200s\": op-node must start as a stopped sequencer with the "
                           "conductor enabled",
                           REDACTED(SECRET_BY_MISTAKE, bad));
    return 0;
}

/* Rejects a file flag whose value looks like a secret and names no existing file. Later messages print file names
 * unredacted, and would leak the secret. */
static int check_file_names(const struct check *c)
{
    for (unsigned i = 0; i < flag_count; i++) {
        const char *text = c->given->text[i];
        if (text != NULL && flag_secrecy(&flag_table[i]) == SECRET_OR_PATH &&
            strcmp(REDACTED(SECRET_OR_PATH, text), REDACTION_MARK) == 0 && access(text, F_OK) != 0)
            return FAIL_CONFIG(c, "--%s names no file that exists. Pass the file's path, not its contents",
                               flag_table[i].name);
    }
    return 0;
}

static int check_secret(const struct check *c)
{
    struct options *o = c->opts;
    struct stat st;
    char error[512];
    if (o->jwt_secret_path[0] == '\0')
        return 0;
    int count = jwt_secrets_read(o->jwt_secret_path, o->jwt_secrets, error, sizeof error);
    if (count < 0)
        return FAIL_CONFIG(c, "invalid rpc config: --rpc.jwt-secret: %s", error);
    o->jwt_secret_count = (uint32_t)count;
    if (stat(o->jwt_secret_path, &st) == 0 && (st.st_mode & S_IROTH) != 0)
        options_warn(o, "", "Every user of this machine can read the JWT secret %.300s: run chmod o-r on it",
                     o->jwt_secret_path);
    return 0;
}

/* Go has no such check, so it runs after all of those that Go has. */
static int check_rpc_exposure(const struct check *c)
{
    struct options *o = c->opts;
    if (o->jwt_secret_path[0] != '\0' || url_host_is_loopback(o->rpc_host))
        return 0;
    if (given_text(c->given, "rpc.addr") == NULL)
        return FAIL_CONFIG(c, "the RPC port would take commands from the whole network. Either require tokens with "
                              "--rpc.jwt-secret, or choose who may call without one with --rpc.addr: 127.0.0.1, a "
                              "private address, or 0.0.0.0 behind a firewall");
    options_warn(o, "",
                 "Anyone who can reach the RPC port can stop the chain. Use tokens (--rpc.jwt-secret), or keep port "
                 "%u on a private network",
                 o->rpc_port);
    return 0;
}

static int check_engine(const struct check *c)
{
    struct options *o = c->opts;
    char error[512];
    if ((*o->engine_rpc == '\0') != (*o->engine_secret_path == '\0'))
        return FAIL_CONFIG(c, "invalid engine config: give both --engine.rpc and --engine.jwt-secret, or neither");
    if (*o->engine_rpc == '\0')
        return 0;
    if (strncmp(o->engine_rpc, "http://", 7) != 0 && strncmp(o->engine_rpc, "https://", 8) != 0)
        return FAIL_CONFIG(c, "invalid engine config: --engine.rpc must start with http:// or https://");
    int rc = jwt_secret_read(o->engine_secret_path, o->engine_secret, error, sizeof error);
    if (rc < 0)
        return FAIL_CONFIG(c, "invalid engine config: --engine.jwt-secret: %s", error);
    return check_url(c, "engine.rpc", "invalid engine config", o->engine_rpc, true);
}

static int check_body_limit_mb(const struct check *c)
{
    const char *text = given_text(c->given, "rpc.http-body-limit-mb");
    uint64_t mib;
    if (text == NULL)
        return 0;
    if (given_text(c->given, "rpc.max-body-size") != NULL)
        return FAIL_CONFIG(c, "the body limit is given twice: drop --rpc.http-body-limit-mb or --rpc.max-body-size");
    if (go_parse_u64(text, &mib) != 0 || mib == 0 || mib > BODY_MAX_BYTES >> 20)
        return FAIL_CONFIG(c, "invalid rpc config: --rpc.http-body-limit-mb is %s; want 1 to %d", text,
                           BODY_MAX_BYTES >> 20);
    c->opts->rpc_max_body_bytes = mib << 20;
    return 0;
}

/* The status page shows this URL to every reader, and appends a file name to it. The messages do not repeat the value,
 * because it may contain a password. */
static int check_runbook_base_url(const struct check *c)
{
    char *url = c->opts->runbook_base_url;
    if (*url == '\0')
        return 0;
    const bool is_web = strncmp(url, "http://", 7) == 0 || strncmp(url, "https://", 8) == 0;
    if (!is_web || *url_find_server(url).host == '\0' || strpbrk(url, "@?# \t\r\n") != NULL)
        return FAIL_CONFIG(c, "invalid rpc config: --rpc.runbook-base-url must be the http:// or https:// URL of the "
                              "folder with the manual, without '@', '?', '#' or whitespace");
    if (url[strlen(url) - 1] == '/')
        url[strlen(url) - 1] = '\0';
    return 0;
}

static int check_rpc(const struct check *c)
{
    struct options *o = c->opts;
    if (o->metrics_enabled && check_host(c, "metrics.addr", "invalid metrics config", o->metrics_host) != 0)
        return OC_ESYNTAX;
    if (check_host(c, "rpc.addr", "invalid rpc config", o->rpc_host) != 0)
        return OC_ESYNTAX;
    if ((*o->rpc_tls_cert == '\0') != (*o->rpc_tls_key == '\0'))
        return FAIL_CONFIG(c, "TLS on the RPC port needs --rpc.tls.cert and --rpc.tls.key: set both, or neither");
    if (*o->rpc_tls_cert == '\0' && o->rpc_tls_allow_plain)
        options_warn(o, "", "Flag rpc.tls.allow-plain has no effect without --rpc.tls.cert and --rpc.tls.key");
    o->admin_socket_given = given_text(c->given, "rpc.admin-socket") != NULL;
    if (check_secret(c) != 0 || check_body_limit_mb(c) != 0 || check_runbook_base_url(c) != 0 ||
        options_read_origins(o, c->given, c->err, c->err_size) != 0)
        return OC_ESYNTAX;
    if (o->admin_socket[0] != '\0' && o->admin_socket[0] != '/')
        return FAIL_CONFIG(c, "invalid rpc config: --rpc.admin-socket is \"%s\"; give a path that begins with '/'",
                           FLAG_SHOWN("rpc.admin-socket", o->admin_socket));
    if (o->rpc_max_body_bytes == 0 || o->rpc_max_body_bytes > BODY_MAX_BYTES)
        return FAIL_CONFIG(c, "invalid rpc config: --rpc.max-body-size is %llu; want 128KiB to %d bytes",
                           (unsigned long long)o->rpc_max_body_bytes, BODY_MAX_BYTES);
    if (o->commit_timeout_ms < COMMIT_TIMEOUT_MIN_MS)
        return FAIL_CONFIG(c, "invalid rpc config: --rpc.commit-timeout is %llums; want at least %dms",
                           (unsigned long long)o->commit_timeout_ms, COMMIT_TIMEOUT_MIN_MS);
    if (o->rpc_port != 0 && o->metrics_enabled && o->rpc_port == o->metrics_port &&
        strcmp(o->rpc_host, o->metrics_host) == 0)
        return FAIL_CONFIG(c, "--rpc.port and --metrics.port are both %u on %s: give one of them another port",
                           o->rpc_port, o->rpc_host);
    return 0;
}

/* Returns the value of a proxy variable, preferring the upper-case name to the lower-case one, or "" if neither is
 * set. */
static const char *find_proxy_variable(const struct check *c, const char *upper, const char *lower)
{
    const char *value = env_find(c->given->envp, upper);
    if (value == NULL || *value == '\0')
        value = env_find(c->given->envp, lower);
    return value != NULL ? value : "";
}

static int check_relay(const struct check *c)
{
    struct options *o = c->opts;
    if (*o->relay_source == '\0')
        return 0;
    if (!url_is_websocket(o->relay_source))
        return FAIL_CONFIG(c, "--rollupboost.ws-url must start with ws:// or wss:// and have a valid host and port, "
                              "for example ws://127.0.0.1:1112. In a password, write %%40 for @ and %%2F for /");
    o->relay_proxy = url_find_server(o->relay_source).is_tls ? find_proxy_variable(c, "HTTPS_PROXY", "https_proxy")
                                                             : find_proxy_variable(c, "HTTP_PROXY", "http_proxy");
    o->no_proxy = find_proxy_variable(c, "NO_PROXY", "no_proxy");
    if (strlen(o->relay_proxy) >= CONFIG_URL_SIZE || strlen(o->no_proxy) >= CONFIG_HOST_LIST_SIZE)
        return FAIL_CONFIG(c, "HTTP_PROXY and HTTPS_PROXY must be shorter than %d bytes, and NO_PROXY than %d",
                           CONFIG_URL_SIZE, CONFIG_HOST_LIST_SIZE);
    return *o->relay_host != '\0' ? check_host(c, "websocket.server-addr", "invalid relay config", o->relay_host) : 0;
}

/* Chooses the HTTP proxy through which L1 is reached. An L1 endpoint without TLS is assumed to be on a private network,
 * and is reached directly. If HTTPS_PROXY or NO_PROXY is too long, no proxy is used. That is only a warning, so that an
 * installation with such a value still starts after an upgrade. */
static void find_l1_proxy(const struct check *c)
{
    struct options *o = c->opts;
    const char *proxy = find_proxy_variable(c, "HTTPS_PROXY", "https_proxy");
    o->no_proxy = find_proxy_variable(c, "NO_PROXY", "no_proxy");
    if (*proxy == '\0' || !url_find_server(o->l1_rpc).is_tls)
        return;
    if (strlen(proxy) < CONFIG_URL_SIZE && strlen(o->no_proxy) < CONFIG_HOST_LIST_SIZE)
        o->l1_proxy = proxy;
    else
        options_warn(o, "", "HTTPS_PROXY or NO_PROXY is too long, so L1 is reached without a proxy");
}

static int check_shadow(const struct check *c)
{
    struct options *o = c->opts;
    const struct url_server go = url_find_server(o->go_rpc);
    if (*o->go_rpc == '\0')
        return 0;
    if (check_url(c, "shadow.go-rpc", "invalid shadow config", o->go_rpc, true) != 0)
        return OC_ESYNTAX;
    if (o->node_argv != NULL || o->raft_witness)
        return FAIL_CONFIG(c, "--shadow.go-rpc needs an unmanaged op-node, which the Go op-conductor controls: drop %s",
                           o->raft_witness ? "it on a witness" : "the op-node command");
    if (go.port == o->rpc_port && url_host_is_loopback(go.host))
        return FAIL_CONFIG(
            c, "--shadow.go-rpc has the port of --rpc.port, %u: move the Go op-conductor to another port", o->rpc_port);
    if (o->max_level != 0 && o->max_level < SHADOW_LEVEL)
        return FAIL_CONFIG(c, "--shadow.go-rpc needs feature level %d: drop --raft.max-level", SHADOW_LEVEL);
    /* Go has no call that returns its own name, so nothing else would reveal another node's conductor. */
    if (!url_host_is_loopback(go.host))
        options_warn(o, "",
                     "--shadow.go-rpc is not a loopback address. Make sure that it names the Go op-conductor of "
                     "this node's op-node, and not another");
    if (o->go_rpc[strlen(o->go_rpc) - 1] == '/')
        o->go_rpc[strlen(o->go_rpc) - 1] = '\0';
    return 0;
}

int options_check(struct options *opts, const struct given *given, char *err, size_t err_size)
{
    struct check c = {opts, given, err, err_size};
    bool node = !opts->raft_witness;
    warn_about_inert_flags(&c);
    if (check_required(&c) != 0 || check_file_names(&c) != 0 || options_read_members(opts, given, err, err_size) != 0 ||
        check_host(&c, "consensus.addr", "missing consensus address", opts->consensus_host) != 0 ||
        check_advertised(&c) != 0 || check_tls(&c) != 0 || check_identity(&c) != 0 ||
        check_endpoint(&c, "node.rpc", "missing node RPC", opts->node_rpc, node) != 0 ||
        check_endpoint(&c, "execution.rpc", "missing geth RPC", opts->execution_rpc, node) != 0 ||
        check_endpoint(&c, "supervisor.rpc", "invalid supervisor RPC", opts->supervisor_rpc, false) != 0 ||
        check_engine(&c) != 0 || check_boost(&c) != 0 || check_health(&c) != 0 || check_raft(&c) != 0 ||
        check_rpc(&c) != 0 || check_relay(&c) != 0 || check_command(&c) != 0 ||
        options_check_replica(opts, given, err, err_size) != 0 || check_shadow(&c) != 0 ||
        options_read_l1(opts, given, err, err_size) != 0 || check_rpc_exposure(&c) != 0 ||
        options_check_node_exposure(opts, given, err, err_size) != 0 ||
        options_read_batcher(opts, given, err, err_size) != 0)
        return OC_ESYNTAX;
    find_l1_proxy(&c);
    options_read_safe_lag(opts, given);
    options_read_sync_mode(opts, given);
    options_read_recover_flag(opts, given);
    return 0;
}
