/* The table of all flags, their lookup and the conversion of one value. */
#include "supervisor/config/flags_and_defaults.h"

#include "shared/base/err.h"
#include "supervisor/config/parse_values.h"

#include <stdio.h>
#include <string.h>

#define FIELD_THAT(traits, f) offsetof(struct options, f), sizeof(((struct options *)NULL)->f), traits
#define FIELD(f) FIELD_THAT(0, f)
/* options_check reads the text. */
#define TEXT_THAT(traits) FLAG_NO_FIELD, 0, traits
#define TEXT TEXT_THAT(0)
#define NOWHERE TEXT_THAT(FLAG_UNUSED)
#define RELOADS FLAG_RELOADS
#define MATCHES FLAG_MATCHES
#define URL_KEY FLAG_SECRET_IN_URL
#define KEY_FILE FLAG_SECRET_OR_PATH
#define SECRET FLAG_SECRET_ALWAYS

/* clang-format off */
const struct flag flag_table[] = {
    /* ---- consensus ---- */
    {"consensus.addr", FLAG_STRING, GROUP_CONSENSUS, NEED_YES, "HOST", "127.0.0.1",
     "Address on which this node listens for other conductors.", FIELD(consensus_host)},
    {"consensus.port", FLAG_INT, GROUP_CONSENSUS, NEED_YES, "PORT", "50050",
     "Port on which this node listens for other conductors; 0 picks a free one.", FIELD(consensus_port)},
    {"consensus.advertised", FLAG_STRING, GROUP_CONSENSUS, NEED_NO, "HOST:PORT", "",
     "Address at which other conductors reach this node, if it is not the one it listens on.",
     FIELD(consensus_advertised)},
    {"consensus.tls.cert", FLAG_STRING, GROUP_CONSENSUS, NEED_NO, "FILE", "",
     "Use TLS between conductors, with this certificate for raft.server.id.", FIELD_THAT(KEY_FILE, tls_cert)},
    {"consensus.tls.key", FLAG_STRING, GROUP_CONSENSUS, NEED_NO, "FILE", "",
     "Private key of this certificate.", FIELD_THAT(KEY_FILE, tls_key)},
    {"consensus.tls.ca", FLAG_STRING, GROUP_CONSENSUS, NEED_NO, "FILE", "",
     "Certificates of the authorities that sign those of the conductors.", FIELD_THAT(KEY_FILE, tls_ca)},
    {"consensus.tls.allow-plain", FLAG_BOOL, GROUP_CONSENSUS, NEED_NO, NULL, "false",
     "Also connect without TLS, while a running cluster changes over to it.", FIELD(tls_allow_plain)},
    /* ---- raft ---- */
    {"raft.server.id", FLAG_STRING, GROUP_RAFT, NEED_YES, "NAME", "",
     "Name of this node, unique in the cluster.", FIELD(server_id)},
    {"raft.storage.dir", FLAG_STRING, GROUP_RAFT, NEED_YES, "DIR", "",
     "Directory for the Raft log and snapshots; this node's are in DIR/NAME.", FIELD(storage_dir)},
    {"raft.initial-members", FLAG_STRING, GROUP_RAFT, NEED_NO, "NAME=HOST:PORT,...", "",
     "These nodes form a cluster by themselves; use the same list on every node.", TEXT},
    {"raft.optional-members", FLAG_STRING, GROUP_RAFT, NEED_NO, "NAME=HOST:PORT,...", "",
     "These nodes become voters when they run, and leave when they stop or are silent for 30 s.", TEXT_THAT(MATCHES)},
    {"raft.start-active", FLAG_BOOL, GROUP_RAFT, NEED_NO, NULL, "false",
     "No chain runs yet: the initial members start it without waiting for a resume.", FIELD(start_active)},
    {"raft.auto-rejoin", FLAG_BOOL, GROUP_RAFT, NEED_NO, NULL, "true",
     "Take a member back that has lost its storage.", FIELD_THAT(MATCHES, auto_rejoin)},
    {"raft.bootstrap", FLAG_BOOL, GROUP_RAFT, NEED_NO, NULL, "false",
     "If this node has no cluster, form a new one; the node stays paused until resumed.", FIELD(raft_bootstrap)},
    {"raft.witness", FLAG_BOOL, GROUP_RAFT, NEED_NO, NULL, "false",
     "Only vote and store blocks: this node has no op-node and never sequences.", FIELD(raft_witness)},
    {"raft.priority", FLAG_UINT, GROUP_RAFT, NEED_NO, "N", "0",
     "When a new leader is needed, prefer the ready voter with the highest number.",
     FIELD_THAT(RELOADS, raft_priority)},
    {"raft.heartbeat-timeout", FLAG_DURATION, GROUP_RAFT, NEED_NO, "DURATION", "300ms",
     "Elect a new leader after this time without a heartbeat; use the same value on every node.",
     FIELD_THAT(MATCHES, election_timeout_ms)},
    {"raft.lease-timeout", FLAG_DURATION, GROUP_RAFT, NEED_NO, "DURATION", "",
     "Checked but not used: a leader without a majority steps down after raft.heartbeat-timeout.", NOWHERE},
    {"raft.snapshot-interval", FLAG_DURATION, GROUP_RAFT, NEED_NO, "DURATION", "2m0s",
     "How often to check whether a snapshot is due.", FIELD(snapshot_interval_ms)},
    {"raft.snapshot-threshold", FLAG_UINT, GROUP_RAFT, NEED_NO, "N", "256",
     "Take a snapshot after this many log entries, or earlier if they are large; at most 65536.",
     FIELD(snapshot_threshold)},
    {"raft.trailing-logs", FLAG_UINT, GROUP_RAFT, NEED_NO, "N", "128",
     "Log entries to keep after a snapshot, or fewer if they are large; at most 65536.", FIELD(trailing_logs)},
    {"raft.keep-bytes", FLAG_UINT, GROUP_RAFT, NEED_NO, "BYTES", "8589934592",
     "Disk space for blocks that are not safe yet, or less on a full disk; 0 keeps only the window.",
     FIELD(keep_bytes)},
    {"raft.window-payloads", FLAG_UINT, GROUP_RAFT, NEED_NO, "N", "64",
     "The window: newest blocks to keep even if safe or beyond raft.keep-bytes; at most 1024.", FIELD(window_payloads)},
    {"raft.window-bytes", FLAG_UINT, GROUP_RAFT, NEED_NO, "BYTES", "67108864",
     "The window has fewer blocks if they are larger than this in total; at most 1073741824.", FIELD(window_bytes)},
    {"raft.drop-refused-blocks", FLAG_BOOL, GROUP_RAFT, NEED_NO, NULL, "false",
     "Go back to the block before one that most op-nodes have refused for 5 s.",
     FIELD_THAT(MATCHES, drop_refused)},
    {"raft.max-level", FLAG_UINT, GROUP_RAFT, NEED_NO, "N", "",
     "Use no entries or messages above this level, so that an earlier release can come back.",
     FIELD(max_level)},
    /* ---- the node ---- */
    {"node.rpc", FLAG_STRING, GROUP_NODE, NEED_UNLESS_WITNESS, "URL", "",
     "URL (http, ws) or IPC path of op-node's RPC, which must include the admin API.", FIELD_THAT(URL_KEY, node_rpc)},
    {"execution.rpc", FLAG_STRING, GROUP_NODE, NEED_UNLESS_WITNESS, "URL", "",
     "URL (http, ws) or IPC path of the execution client's RPC.", FIELD_THAT(URL_KEY, execution_rpc)},
    {"node.kind", FLAG_CLIENT, GROUP_NODE, NEED_NO, "KIND", "auto",
     "Which client answers at node.rpc: " CLIENT_KINDS_TEXT ".", FIELD(node_kind)},
    {"engine.rpc", FLAG_STRING, GROUP_NODE, NEED_NO, "URL", "",
     "URL of the execution client's Engine API, for blocks that op-node cannot be given.",
     FIELD_THAT(URL_KEY, engine_rpc)},
    {"engine.jwt-secret", FLAG_STRING, GROUP_NODE, NEED_NO, "FILE", "",
     "File with the secret of that Engine API.", FIELD_THAT(KEY_FILE, engine_secret_path)},
    {"supervisor.rpc", FLAG_STRING, GROUP_NODE, NEED_NO, "URL", "",
     "URL of op-supervisor's RPC, if there is one to check.", FIELD_THAT(URL_KEY, supervisor_rpc)},
    {"l1.rpc", FLAG_STRING, GROUP_NODE, NEED_NO, "URL", "",
     "HTTP(S) URL of L1, to prove reorgs; by default that of a managed op-node, unless set to none.",
     TEXT_THAT(SECRET)},
    {"sequencer.max-safe-lag", FLAG_UINT, GROUP_NODE, NEED_NO, "N", "",
     "op-node's limit, at which a leader is left alone; by default that of a managed op-node.",
     FIELD_THAT(MATCHES, max_safe_lag)},
    /* ---- the managed op-node ---- */
    {"node.command", FLAG_STRING, GROUP_MANAGED, NEED_NO, "COMMAND", "",
     "Run this op-node as a child, like `-- COMMAND`; quotes work as in a shell.", TEXT_THAT(SECRET)},
    {"node.stop-timeout", FLAG_DURATION, GROUP_MANAGED, NEED_NO, "DURATION", "10s",
     "How long op-node may take to stop before it is killed.", FIELD_THAT(RELOADS, node_stop_timeout_ms)},
    {"node.restart-delay-max", FLAG_DURATION, GROUP_MANAGED, NEED_NO, "DURATION", "10s",
     "Longest wait before a crashed op-node is started again.", FIELD_THAT(RELOADS, node_restart_delay_max_ms)},
    {"node.user", FLAG_STRING, GROUP_MANAGED, NEED_NO, "USER", "",
     "Run op-node as this user; needs root, or the package's service.", FIELD(node_user)},
    /* ---- health ---- */
    {"healthcheck.interval", FLAG_SECONDS, GROUP_HEALTH, NEED_UNLESS_WITNESS, "SECONDS", "",
     "Time between health checks, such as 2 (seconds) or 500ms.", FIELD_THAT(RELOADS | MATCHES, health_interval_ms)},
    {"healthcheck.unsafe-interval", FLAG_SECONDS, GROUP_HEALTH, NEED_UNLESS_WITNESS, "SECONDS", "",
     "The node is unhealthy if its unsafe head is older than this.", FIELD_THAT(RELOADS | MATCHES, unsafe_interval_ms)},
    {"healthcheck.safe-enabled", FLAG_BOOL, GROUP_HEALTH, NEED_NO, NULL, "false",
     "Check the age of the safe head as well.", FIELD_THAT(RELOADS | MATCHES, safe_enabled)},
    {"healthcheck.safe-interval", FLAG_SECONDS, GROUP_HEALTH, NEED_NO, "SECONDS", "1200",
     "The node is unhealthy if its safe head is older than this.", FIELD_THAT(RELOADS | MATCHES, safe_interval_ms)},
    {"healthcheck.min-peer-count", FLAG_UINT, GROUP_HEALTH, NEED_UNLESS_WITNESS, "N", "",
     "The node is unhealthy if op-node has fewer peers than this.", FIELD_THAT(RELOADS | MATCHES, min_peer_count)},
    {"healthcheck.execution-p2p-enabled", FLAG_BOOL, GROUP_HEALTH, NEED_NO, NULL, "false",
     "Check how many peers the execution client has.", FIELD_THAT(MATCHES, el_p2p_enabled)},
    {"healthcheck.execution-p2p-min-peer-count", FLAG_UINT, GROUP_HEALTH, NEED_NO, "N", "0",
     "The node is unhealthy if the execution client has fewer peers than this.",
     FIELD_THAT(RELOADS | MATCHES, el_p2p_min_peer_count)},
    {"healthcheck.execution-p2p-rpc-url", FLAG_STRING, GROUP_HEALTH, NEED_NO, "URL", "",
     "RPC URL for this check; execution.rpc if not set.", FIELD_THAT(URL_KEY, el_p2p_rpc)},
    {"healthcheck.execution-p2p-check-api", FLAG_EL_API, GROUP_HEALTH, NEED_NO, "API", "net",
     "RPC API for this check: net or admin.", FIELD(el_p2p_api)},
    {"healthcheck.rollup-boost-partial-healthiness-tolerance-limit", FLAG_UINT, GROUP_HEALTH, NEED_NO, "N", "0",
     "How often rollup-boost may be partially healthy within the interval below.",
     FIELD_THAT(RELOADS | MATCHES, boost_tolerance_limit)},
    {"healthcheck.rollup-boost-partial-healthiness-tolerance-interval-seconds", FLAG_SECONDS, GROUP_HEALTH, NEED_NO,
     "SECONDS", "0",
     "Interval for the limit above.", FIELD_THAT(RELOADS | MATCHES, boost_tolerance_interval_ms)},
    {"rollup-boost.enabled", FLAG_BOOL, GROUP_HEALTH, NEED_NO, NULL, "false",
     "Check rollup-boost at execution.rpc/healthz.", FIELD(boost_enabled)},
    {"rollup-boost.next-enabled", FLAG_BOOL, GROUP_HEALTH, NEED_NO, NULL, "false",
     "Check rollup-boost at rollup-boost.next-healthcheck-url.", FIELD(boost_next_enabled)},
    {"rollup-boost.next-healthcheck-url", FLAG_STRING, GROUP_HEALTH, NEED_NO, "URL", "",
     "Full URL of that check.", FIELD_THAT(URL_KEY, boost_next_url)},
    {"rollup-boost.healthcheck-timeout", FLAG_DURATION, GROUP_HEALTH, NEED_NO, "DURATION", "5s",
     "Time limit of a rollup-boost check.", FIELD_THAT(RELOADS, boost_timeout_ms)},
    /* ---- RPC ---- */
    {"rpc.addr", FLAG_STRING, GROUP_RPC, NEED_NO, "HOST", "0.0.0.0",
     "Address on which the JSON-RPC server listens.", FIELD(rpc_host)},
    {"rpc.port", FLAG_INT, GROUP_RPC, NEED_NO, "PORT", "8545",
     "Port on which the JSON-RPC server listens; 0 picks a free one.", FIELD(rpc_port)},
    {"rpc.enable-proxy", FLAG_BOOL, GROUP_RPC, NEED_NO, NULL, "true",
     "Forward calls for op-node and the execution client while this node is the leader.", FIELD(rpc_enable_proxy)},
    {"rpc.status-page", FLAG_BOOL, GROUP_RPC, NEED_NO, NULL, "true",
     "Show a status page to browsers that open the JSON-RPC server's address.", FIELD(rpc_status_page)},
    {"rpc.allowed-origins", FLAG_STRING, GROUP_RPC, NEED_NO, "ORIGIN,...", "",
     "Web pages that may call the RPC, such as https://dashboard.example; * allows all.", TEXT},
    {"rpc.max-body-size", FLAG_UINT, GROUP_RPC, NEED_NO, "BYTES", "67108864",
     "Largest request that the JSON-RPC server accepts; at most 1073741824.", FIELD(rpc_max_body_bytes)},
    {"rpc.http-body-limit-mb", FLAG_UINT, GROUP_RPC, NEED_NO, "MIB", "",
     "The same limit in MiB, as OKX's op-conductor names it.", TEXT},
    {"rpc.commit-timeout", FLAG_DURATION, GROUP_RPC, NEED_NO, "DURATION", "1s",
     "Time limit for committing a block, from the first byte of the request.", FIELD(commit_timeout_ms)},
    {"rpc.admin-socket", FLAG_STRING, GROUP_RPC, NEED_NO, "PATH", "",
     "Unix socket for local operators; by default in /run/op-conductor, none if empty.", FIELD(admin_socket)},
    {"rpc.jwt-secret", FLAG_STRING, GROUP_RPC, NEED_NO, "FILE", "",
     "Serve only callers with a token made from a secret in this file; see conductorctl token.",
     FIELD_THAT(RELOADS | KEY_FILE, jwt_secret_path)},
    {"rpc.tls.cert", FLAG_STRING, GROUP_RPC, NEED_NO, "FILE", "",
     "Use TLS on the RPC port, with this certificate; clients on this machine may stay plain.",
     FIELD_THAT(RELOADS | KEY_FILE, rpc_tls_cert)},
    {"rpc.tls.key", FLAG_STRING, GROUP_RPC, NEED_NO, "FILE", "",
     "Private key of this certificate.", FIELD_THAT(RELOADS | KEY_FILE, rpc_tls_key)},
    {"rpc.tls.allow-plain", FLAG_BOOL, GROUP_RPC, NEED_NO, NULL, "false",
     "Also serve other machines without TLS, while their clients change over to it.",
     FIELD_THAT(RELOADS, rpc_tls_allow_plain)},
    /* ---- flashblocks ---- */
    {"rollupboost.ws-url", FLAG_STRING, GROUP_FLASHBLOCKS, NEED_NO, "URL", "",
     "Relay the flashblocks from this ws:// or wss:// URL while this node is the leader.",
     FIELD_THAT(URL_KEY, relay_source)},
    {"websocket.server-addr", FLAG_STRING, GROUP_FLASHBLOCKS, NEED_NO, "HOST", "",
     "Address on which the relay listens; if not set, all IPv4 and IPv6 addresses.", FIELD(relay_host)},
    {"websocket.server-port", FLAG_INT, GROUP_FLASHBLOCKS, NEED_NO, "PORT", "8546",
     "Port on which the relay listens; 0 picks a free one.", FIELD(relay_port)},
    /* ---- metrics ---- */
    {"metrics.enabled", FLAG_BOOL, GROUP_METRICS, NEED_NO, NULL, "false",
     "Serve Prometheus metrics.", FIELD(metrics_enabled)},
    {"metrics.addr", FLAG_STRING, GROUP_METRICS, NEED_NO, "HOST", "0.0.0.0",
     "Address on which the metrics server listens.", FIELD(metrics_host)},
    {"metrics.port", FLAG_INT, GROUP_METRICS, NEED_NO, "PORT", "7300",
     "Port on which the metrics server listens; 0 picks a free one.", FIELD(metrics_port)},
    /* ---- log ---- */
    {"log.level", FLAG_LEVEL, GROUP_LOG, NEED_NO, "LEVEL", "info",
     "Log messages of this level and above: trace, debug, info, warn, error or crit.", FIELD_THAT(RELOADS, log_level)},
    {"log.format", FLAG_FORMAT, GROUP_LOG, NEED_NO, "FORMAT", "text",
     "Format of the log: text, terminal, logfmt, logfmtms, json or jsonms.", FIELD(log_format)},
    {"log.color", FLAG_BOOL, GROUP_LOG, NEED_NO, NULL, "",
     "Colour the log; if not set, only on a terminal.", FIELD(log_color)},
    {"log.pid", FLAG_BOOL, GROUP_LOG, NEED_NO, NULL, "false",
     "Add the process ID to every line of the log.", FIELD(log_pid)},
    /* ---- operation ---- */
    {"config", FLAG_STRING, GROUP_OPERATION, NEED_NO, "FILE", "",
     "Read variables from this file of NAME=VALUE lines, and again at each reload.", FIELD_THAT(KEY_FILE, config_path)},
    {"paused", FLAG_BOOL, GROUP_OPERATION, NEED_NO, NULL, "false",
     "Start paused: vote and store blocks, but leave the sequencer alone until resumed.", FIELD(paused)},
    {"hook.leader-change", FLAG_STRING, GROUP_OPERATION, NEED_NO, "COMMAND", "",
     "Run this shell command when the leader changes; $CONDUCTOR_LEADER names the new one.",
     FIELD_THAT(SECRET, leader_hook)},
    {"network", FLAG_STRING, GROUP_OPERATION, NEED_NO, "NAME", "",
     "Accepted for compatibility, but not needed.", NOWHERE},
    {"rollup.config", FLAG_STRING, GROUP_OPERATION, NEED_NO, "FILE", "",
     "Accepted for compatibility, but not needed; must be readable.", NOWHERE},
#define OVERRIDE(fork) {"override." fork, FLAG_UINT, GROUP_OPERATION, NEED_NO, "TIME", "", \
     "Accepted for compatibility, but not needed.", NOWHERE}
    OVERRIDE("canyon"), OVERRIDE("delta"), OVERRIDE("ecotone"), OVERRIDE("fjord"), OVERRIDE("granite"),
    OVERRIDE("holocene"), OVERRIDE("isthmus"), OVERRIDE("jovian"), OVERRIDE("karst"), OVERRIDE("interop"),
    OVERRIDE("pectrablobschedule"),
#undef OVERRIDE
    /* ---- accepted without effect; the help text says why ---- */
    {"raft.round-robin-leader-transfer", FLAG_BOOL, GROUP_INERT, NEED_NO, NULL, "false",
     "Leadership is always handed to the best voter that is ready.", NOWHERE},
    {"rpc.enable-admin", FLAG_BOOL, GROUP_INERT, NEED_NO, NULL, "false",
     "The Go op-conductor does not use it either.", NOWHERE},
    {"pprof.enabled", FLAG_BOOL, GROUP_INERT, NEED_NO, NULL, "false",
     "Only Go programs have these profiles.", NOWHERE},
    {"pprof.addr", FLAG_STRING, GROUP_INERT, NEED_NO, "HOST", "0.0.0.0",
     "Only Go programs have these profiles.", NOWHERE},
    {"pprof.port", FLAG_INT, GROUP_INERT, NEED_NO, "PORT", "6060",
     "Only Go programs have these profiles.", NOWHERE},
    {"pprof.path", FLAG_STRING, GROUP_INERT, NEED_NO, "PATH", "",
     "Only Go programs have these profiles.", NOWHERE},
    {"pprof.type", FLAG_PPROF_TYPE, GROUP_INERT, NEED_NO, "TYPE", "",
     "Only Go programs have these profiles.", NOWHERE},
    {"execution.ws-url", FLAG_STRING, GROUP_INERT, NEED_NO, "URL", "",
     "This version learns about reorgs from L1 and op-node.", TEXT_THAT(FLAG_UNUSED | URL_KEY)},
    {"reorg-recovery.enabled", FLAG_BOOL, GROUP_INERT, NEED_NO, NULL, "false",
     "This version always recovers from reorgs.", NOWHERE},
};
/* clang-format on */

const unsigned flag_count = sizeof flag_table / sizeof flag_table[0];
_Static_assert(sizeof flag_table / sizeof flag_table[0] <= FLAG_COUNT_MAX, "raise FLAG_COUNT_MAX");

int flag_find(const char *name, size_t len)
{
    for (unsigned i = 0; i < flag_count; i++) {
        if (strlen(flag_table[i].name) == len && memcmp(flag_table[i].name, name, len) == 0)
            return (int)i;
    }
    return -1;
}

enum secrecy flag_secrecy(const struct flag *flag)
{
    return (flag->traits & FLAG_SECRET_ALWAYS) != 0    ? SECRET_ALWAYS
           : (flag->traits & FLAG_SECRET_OR_PATH) != 0 ? SECRET_OR_PATH
           : (flag->traits & FLAG_SECRET_IN_URL) != 0  ? SECRET_IN_URL
                                                       : SECRET_BY_MISTAKE;
}

enum secrecy flag_secrecy_by_name(const char *name)
{
    const int index = flag_find(name, strlen(name));
    return index >= 0 ? flag_secrecy(&flag_table[index]) : SECRET_ALWAYS;
}

const char *flag_group_title(enum flag_group group)
{
    static const char *const titles[GROUP_COUNT] = {
        [GROUP_CONSENSUS] = "CONSENSUS NETWORK",
        [GROUP_RAFT] = "RAFT",
        [GROUP_NODE] = "OP-NODE AND EXECUTION CLIENT",
        [GROUP_MANAGED] = "RUNNING OP-NODE AS A CHILD",
        [GROUP_HEALTH] = "HEALTH CHECKS",
        [GROUP_RPC] = "RPC",
        [GROUP_FLASHBLOCKS] = "FLASHBLOCKS",
        [GROUP_METRICS] = "METRICS",
        [GROUP_LOG] = "LOG",
        [GROUP_OPERATION] = "OPERATION",
        [GROUP_INERT] = "ACCEPTED WITHOUT EFFECT",
    };
    return titles[group];
}

const char *flag_type_name(enum flag_type type)
{
    switch (type) {
    case FLAG_STRING:
        return "string";
    case FLAG_BOOL:
        return "bool";
    case FLAG_UINT:
    case FLAG_SECONDS:
        return "uint64";
    case FLAG_INT:
        return "int";
    case FLAG_DURATION:
        return "duration";
    default:
        return "";
    }
}

/* Rounds up to whole milliseconds, so that a tiny duration does not become 0. */
static int store_duration_ms(const char *text, uint64_t *ret_ms)
{
    uint64_t ns;
    int rc = go_parse_duration(text, &ns);
    if (rc == 0)
        *ret_ms = ns / 1000000 + (ns % 1000000 != 0);
    return rc;
}

static int store_seconds_ms(const char *text, uint64_t *ret_ms)
{
    uint64_t seconds;
    int rc = go_parse_u64(text, &seconds);
    if (rc == 0)
        return __builtin_mul_overflow(seconds, 1000, ret_ms) || *ret_ms > (uint64_t)INT64_MAX / 1000000 ? OC_ERANGE : 0;
    return rc == OC_ERANGE ? rc : store_duration_ms(text, ret_ms);
}

static int store_enum(const char *text, const char *const *names, unsigned count, unsigned *ret_index)
{
    for (unsigned i = 0; i < count; i++) {
        if (strcmp(text, names[i]) == 0) {
            *ret_index = i;
            return 0;
        }
    }
    return OC_ESYNTAX;
}

static int store_string(const struct flag *flag, const char *text, void *field)
{
    size_t len = strlen(text);
    if (field == NULL)
        return 0;
    if (len >= flag->size)
        return OC_ERANGE;
    memcpy(field, text, len + 1);
    return 0;
}

/* Accepts a sign, as Go does. */
static int store_port(const char *text, uint32_t *ret_port)
{
    bool is_negative = *text == '-';
    uint64_t value;
    int rc = go_parse_u64(is_negative || *text == '+' ? text + 1 : text, &value);
    if (rc == 0 && value > (is_negative ? 0 : 65535))
        return OC_ERANGE;
    if (rc == 0)
        *ret_port = (uint32_t)value;
    return rc;
}

int flag_store(const struct flag *flag, const char *text, struct options *opts, const char **ret_want)
{
    static const char *const apis[] = {[EL_P2P_NET] = "net", [EL_P2P_ADMIN] = "admin"};
    static const char *const profiles[] = {"", "cpu", "heap", "goroutine", "threadcreate", "block", "mutex", "allocs"};
    void *field = flag->offset == FLAG_NO_FIELD ? NULL : (char *)opts + flag->offset;
    union {
        uint64_t u64;
        uint32_t port;
        bool b;
        unsigned index;
    } unused;
    if (field == NULL && flag->type != FLAG_STRING)
        field = &unused;
    switch (flag->type) {
    case FLAG_STRING:
        *ret_want = "too long";
        return store_string(flag, text, field);
    case FLAG_BOOL:
        *ret_want = "want true or false";
        return go_parse_bool(text, field);
    case FLAG_UINT:
        *ret_want = "want a whole number that is not negative";
        return go_parse_u64(text, field);
    case FLAG_INT:
        *ret_want = "invalid port, want a number from 0 to 65535";
        return store_port(text, field);
    case FLAG_DURATION:
        *ret_want = "want a duration with its unit, for example 300ms, 2s or 1m30s";
        return store_duration_ms(text, field);
    case FLAG_SECONDS:
        *ret_want = "want whole seconds, for example 2, or a duration, for example 500ms";
        return store_seconds_ms(text, field);
    case FLAG_LEVEL:
        *ret_want = "unknown level, want trace, debug, info, warn, error or crit";
        return log_parse_level(text, field);
    case FLAG_FORMAT:
        *ret_want = "unrecognized log-format, want text, terminal, logfmt, logfmtms, json or jsonms";
        return log_parse_format(text, field);
    case FLAG_EL_API:
        *ret_want = "invalid el p2p check api, want net or admin";
        return store_enum(*text != '\0' ? text : "net", apis, 2, field);
    case FLAG_CLIENT:
        *ret_want = "unknown client, want " CLIENT_KINDS_TEXT;
        *(enum client_kind *)field = client_kind_parse(text);
        return client_kind_parse(text) < CLIENT_KIND_COUNT ? 0 : OC_ESYNTAX;
    case FLAG_PPROF_TYPE:
        *ret_want = "unknown profile type, want cpu, heap, goroutine, threadcreate, block, mutex or allocs";
        return store_enum(text, profiles, sizeof profiles / sizeof profiles[0], field);
    }
    return OC_ESYNTAX;
}
