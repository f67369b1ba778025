/* Defines all flags and their defaults, looks flags up by name, and parses their values. */
#include "supervisor/config/flags_and_defaults.h"

#include "shared/base/err.h"
#include "shared/base/url.h"
#include "supervisor/config/parse_values.h"

#include <stdio.h>
#include <string.h>

#define FIELD_THAT(traits, f) offsetof(struct options, f), sizeof(((struct options *)NULL)->f), traits
#define FIELD(f) FIELD_THAT(0, f)
/* In flag_table, TEXT marks a flag that has no field in struct options. options_check parses the flag's text
 * instead. */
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
     "Listen address for Raft traffic from other conductors.", FIELD(consensus_host)},
    {"consensus.port", FLAG_INT, GROUP_CONSENSUS, NEED_YES, "PORT", "50050",
     "Listen port for Raft traffic from other conductors; 0 picks a free port.", FIELD(consensus_port)},
    {"consensus.advertised", FLAG_STRING, GROUP_CONSENSUS, NEED_NO, "HOST:PORT", "",
     "Address at which other conductors reach this node, if it differs from the listen address.",
     FIELD(consensus_advertised)},
    {"consensus.tls.cert", FLAG_STRING, GROUP_CONSENSUS, NEED_NO, "FILE", "",
     "Certificate for mTLS between conductors. It must be issued for this node's raft.server.id.",
     FIELD_THAT(KEY_FILE, tls_cert)},
    {"consensus.tls.key", FLAG_STRING, GROUP_CONSENSUS, NEED_NO, "FILE", "",
     "Private key for consensus.tls.cert.", FIELD_THAT(KEY_FILE, tls_key)},
    {"consensus.tls.ca", FLAG_STRING, GROUP_CONSENSUS, NEED_NO, "FILE", "",
     "CA certificates that are trusted to sign the certificates of conductors.", FIELD_THAT(KEY_FILE, tls_ca)},
    {"consensus.tls.allow-plain", FLAG_BOOL, GROUP_CONSENSUS, NEED_NO, NULL, "false",
     "Also allow plaintext connections between conductors, to migrate a running cluster to mTLS.",
     FIELD(tls_allow_plain)},
    /* ---- raft ---- */
    {"raft.server.id", FLAG_STRING, GROUP_RAFT, NEED_YES, "NAME", "",
     "Name of this node, unique in the cluster.", FIELD(server_id)},
    {"raft.storage.dir", FLAG_STRING, GROUP_RAFT, NEED_YES, "DIR", "",
     "Directory for the Raft log and snapshots. The node uses a subdirectory named after its raft.server.id.",
     FIELD(storage_dir)},
    {"raft.initial-members", FLAG_STRING, GROUP_RAFT, NEED_NO, "NAME=HOST:PORT,...", "",
     "Nodes that form a new cluster automatically. Use the same list on every node.", TEXT},
    {"raft.optional-members", FLAG_STRING, GROUP_RAFT, NEED_NO, "NAME=HOST:PORT,...", "",
     "Nodes that join as voters when they start, and are removed when they shut down or have been unreachable for 30 "
     "s.", TEXT_THAT(MATCHES)},
    {"raft.start-active", FLAG_BOOL, GROUP_RAFT, NEED_NO, NULL, "false",
     "Let the initial members start a new chain without waiting for conductorctl unpause. Remove this flag once the "
     "chain is running.", FIELD(start_active)},
    {"raft.auto-rejoin", FLAG_BOOL, GROUP_RAFT, NEED_NO, NULL, "true",
     "Automatically add a member again after it has lost its Raft storage.", FIELD_THAT(MATCHES, auto_rejoin)},
    {"raft.replace-voter-after", FLAG_DURATION, GROUP_RAFT, NEED_NO, "DURATION", "0s",
     "Replace a voter with a ready non-voter (standby) when it has been unreachable or behind the Raft log for this "
     "long, for example 5m. The voter becomes a standby. With 0, no voter is replaced.",
     FIELD_THAT(RELOADS | MATCHES, replace_voter_after_ms)},
    {"raft.bootstrap", FLAG_BOOL, GROUP_RAFT, NEED_NO, NULL, "false",
     "Create a single-node cluster unless this node already belongs to a cluster. The node stays paused until "
     "conductorctl unpause.", FIELD(raft_bootstrap)},
    {"raft.witness", FLAG_BOOL, GROUP_RAFT, NEED_NO, NULL, "false",
     "Run as a witness, which votes and replicates blocks but has no op-node and never sequences.",
     FIELD(raft_witness)},
    {"raft.replica", FLAG_BOOL, GROUP_RAFT, NEED_NO, NULL, "false",
     "Run as a replica, which gives its op-node every committed block that gossip does not deliver, but never votes or "
     "sequences. Add it with conductorctl add-nonvoter.", FIELD(raft_replica)},
    {"raft.priority", FLAG_UINT, GROUP_RAFT, NEED_NO, "N", "0",
     "Leadership priority. When a new leader is needed, the highest value breaks ties between equally ranked voters.",
     FIELD_THAT(RELOADS, raft_priority)},
    {"raft.heartbeat-timeout", FLAG_DURATION, GROUP_RAFT, NEED_NO, "DURATION", "300ms",
     "Election timeout: a follower starts an election after 1.5 times this long without a heartbeat. Higher values "
     "tolerate slower networks and disks, but delay failover.", FIELD_THAT(MATCHES, election_timeout_ms)},
    {"raft.lease-timeout", FLAG_DURATION, GROUP_RAFT, NEED_NO, "DURATION", "",
     "Validated for compatibility, but not used. The leader lease is derived from raft.heartbeat-timeout.", NOWHERE},
    {"raft.snapshot-interval", FLAG_DURATION, GROUP_RAFT, NEED_NO, "DURATION", "2m0s",
     "How often to check whether a snapshot is due.", FIELD(snapshot_interval_ms)},
    {"raft.snapshot-threshold", FLAG_UINT, GROUP_RAFT, NEED_NO, "N", "256",
     "Take a snapshot after this many log entries, or earlier if they are large; at most 65536.",
     FIELD(snapshot_threshold)},
    {"raft.trailing-logs", FLAG_UINT, GROUP_RAFT, NEED_NO, "N", "128",
     "Log entries to keep after a snapshot, or fewer if they are large; at most 65536.", FIELD(trailing_logs)},
    {"raft.keep-bytes", FLAG_BYTES, GROUP_RAFT, NEED_NO, "SIZE", "8589934592",
     "Retention cap, such as 8GiB: disk space for the payloads of blocks that are not yet safe, which are retained for "
     "replay to op-node. Less is used if disk space is low. With 0, only the window of raft.window-payloads is "
     "retained.",
     FIELD(retention_cap_bytes)},
    {"raft.window-payloads", FLAG_UINT, GROUP_RAFT, NEED_NO, "N", "64",
     "Size of the window: the number of newest payloads that are retained even if they are safe or exceed "
     "raft.keep-bytes; at most 1024.", FIELD(window_payloads)},
    {"raft.window-bytes", FLAG_BYTES, GROUP_RAFT, NEED_NO, "SIZE", "67108864",
     "Limit on the total size of the payloads in the window, such as 64MiB; at most 1GiB.", FIELD(window_bytes)},
    {"raft.drop-refused-blocks", FLAG_BOOL, GROUP_RAFT, NEED_NO, NULL, "false",
     "Automatically discard a committed block and its descendants when a quorum of op-nodes has rejected it for 5 s. "
     "This is an unsafe reorg.", FIELD_THAT(MATCHES, drop_refused)},
    {"raft.max-level", FLAG_UINT, GROUP_RAFT, NEED_NO, "N", "",
     "Highest feature level to use for log entries and messages. Set it before an upgrade to keep a downgrade "
     "possible.", FIELD(max_level)},
    /* ---- op-node and the execution client ---- */
    {"node.rpc", FLAG_STRING, GROUP_NODE, NEED_UNLESS_WITNESS, "URL", "",
     "URL (http, ws) or IPC path of op-node's RPC, which must include the admin API.", FIELD_THAT(URL_KEY, node_rpc)},
    {"execution.rpc", FLAG_STRING, GROUP_NODE, NEED_UNLESS_WITNESS, "URL", "",
     "URL (http, ws) or IPC path of the execution client's RPC.", FIELD_THAT(URL_KEY, execution_rpc)},
    {"node.kind", FLAG_CLIENT, GROUP_NODE, NEED_NO, "KIND", "auto",
     "Type of the consensus client at node.rpc: " CLIENT_KINDS_TEXT ". With auto, the conductor detects the type; "
     "unknown applies no client-specific workarounds.", FIELD(node_kind)},
    {"node.accept-unsafe-reorgs", FLAG_BOOL, GROUP_NODE, NEED_NO, NULL, "false",
     "Let an unmanaged kona-node sequence, although it forks the chain when its conductor crashes.",
     FIELD(node_accepts_reorgs)},
    {"engine.rpc", FLAG_STRING, GROUP_NODE, NEED_NO, "URL", "",
     "URL of the execution client's Engine API. It is used to replay blocks that cannot be sent through op-node, such "
     "as those above its RPC request limit.", FIELD_THAT(URL_KEY, engine_rpc)},
    {"engine.jwt-secret", FLAG_STRING, GROUP_NODE, NEED_NO, "FILE", "",
     "File with the JWT secret for engine.rpc.", FIELD_THAT(KEY_FILE, engine_secret_path)},
    {"supervisor.rpc", FLAG_STRING, GROUP_NODE, NEED_NO, "URL", "",
     "URL of op-supervisor's RPC. If set, the health check includes op-supervisor.",
     FIELD_THAT(URL_KEY, supervisor_rpc)},
    {"l1.rpc", FLAG_STRING, GROUP_NODE, NEED_NO, "URL", "",
     "HTTP(S) or WebSocket URL of an L1 node, used to confirm L1 reorgs. Defaults to the L1 endpoint of a managed "
     "op-node; the value none disables it.", TEXT_THAT(SECRET)},
    {"sequencer.max-safe-lag", FLAG_UINT, GROUP_NODE, NEED_NO, "N", "",
     "Value of op-node's flag of the same name. A leader that stops at this limit keeps leadership unless another "
     "voter can build blocks. Defaults to the value of a managed op-node.", FIELD_THAT(MATCHES, max_safe_lag)},
    /* ---- the managed op-node ---- */
    {"node.command", FLAG_STRING, GROUP_MANAGED, NEED_NO, "COMMAND", "",
     "Command line of a managed op-node, which the conductor runs as a child process. It is equivalent to `-- "
     "COMMAND`, and quotes work as in a shell.", TEXT_THAT(SECRET)},
    {"node.stop-timeout", FLAG_DURATION, GROUP_MANAGED, NEED_NO, "DURATION", "10s",
     "How long op-node may take to stop before it is killed.", FIELD_THAT(RELOADS, node_stop_timeout_ms)},
    {"node.hang-timeout", FLAG_DURATION, GROUP_MANAGED, NEED_NO, "DURATION", "60s",
     "How long op-node may answer no call at all before it is restarted with a goroutine dump. The value 0 disables "
     "this.", FIELD_THAT(RELOADS, node_hang_timeout_ms)},
    {"node.restart-delay-max", FLAG_DURATION, GROUP_MANAGED, NEED_NO, "DURATION", "10s",
     "Maximum backoff before a crashed op-node is restarted.", FIELD_THAT(RELOADS, node_restart_delay_max_ms)},
    {"node.user", FLAG_STRING, GROUP_MANAGED, NEED_NO, "USER", "",
     "User that runs the managed op-node. Requires root or the packaged systemd service.", FIELD(node_user)},
    /* ---- managed op-batcher ---- */
    {"batcher.command", FLAG_STRING, GROUP_BATCHER, NEED_NO, "COMMAND", "",
     "Command line of op-batcher, without its rollup and L2 URLs. The cluster runs it on one of the members that have "
     "this setting. Quotes work as in a shell.", TEXT_THAT(SECRET)},
    {"batcher.user", FLAG_STRING, GROUP_BATCHER, NEED_NO, "USER", "",
     "User that runs the managed op-batcher instead of op-conductor-batcher. Requires root or the packaged systemd "
     "service.", FIELD(batcher_user)},
    /* ---- health ---- */
    {"failover.min-deadline", FLAG_DURATION, GROUP_HEALTH, NEED_NO, "DURATION", "0s",
     "Minimum time without a block before a leader is replaced. The deadline is always at least two block times plus "
     "the election timeout.", FIELD_THAT(RELOADS | MATCHES, min_deadline_ms)},
    {"failover.max-deadline", FLAG_DURATION, GROUP_HEALTH, NEED_NO, "DURATION", "30s",
     "Limit up to which slow blocks, and further attempts at the same block, extend that deadline.", FIELD_THAT(RELOADS | MATCHES, max_deadline_ms)},
    {"healthcheck.interval", FLAG_SECONDS, GROUP_HEALTH, NEED_UNLESS_WITNESS, "SECONDS", "",
     "Time between health checks, such as 2 (seconds) or 500ms. A failed check is repeated within 5 s.", FIELD_THAT(RELOADS | MATCHES, health_interval_ms)},
    {"healthcheck.unsafe-interval", FLAG_SECONDS, GROUP_HEALTH, NEED_UNLESS_WITNESS, "SECONDS", "",
     "The node is unhealthy if its unsafe head is older than this, and than the block time plus a margin.",
     FIELD_THAT(RELOADS | MATCHES, unsafe_interval_ms)},
    {"healthcheck.safe-enabled", FLAG_BOOL, GROUP_HEALTH, NEED_NO, NULL, "false",
     "Check the age of the safe head as well.", FIELD_THAT(RELOADS | MATCHES, safe_enabled)},
    {"healthcheck.safe-interval", FLAG_SECONDS, GROUP_HEALTH, NEED_NO, "SECONDS", "1200",
     "With healthcheck.safe-enabled, the node is unhealthy if its safe head is older than this.",
     FIELD_THAT(RELOADS | MATCHES, safe_interval_ms)},
    {"healthcheck.min-peer-count", FLAG_UINT, GROUP_HEALTH, NEED_ON_SEQUENCER, "N", "",
     "The node is unhealthy if op-node has fewer peers than this. A replica does not need this flag.", FIELD_THAT(RELOADS | MATCHES, min_peer_count)},
    {"healthcheck.execution-p2p-enabled", FLAG_BOOL, GROUP_HEALTH, NEED_NO, NULL, "false",
     "Check how many peers the execution client has.", FIELD_THAT(MATCHES, el_p2p_enabled)},
    {"healthcheck.execution-p2p-min-peer-count", FLAG_UINT, GROUP_HEALTH, NEED_NO, "N", "0",
     "The node is unhealthy if the execution client has fewer peers than this.",
     FIELD_THAT(RELOADS | MATCHES, el_p2p_min_peer_count)},
    {"healthcheck.execution-p2p-rpc-url", FLAG_STRING, GROUP_HEALTH, NEED_NO, "URL", "",
     "RPC URL for the execution client's peer check, and for txpool_status if execution.rpc rejects that call. " "Defaults to execution.rpc.", FIELD_THAT(URL_KEY, el_p2p_rpc)},
    {"healthcheck.execution-p2p-check-api", FLAG_EL_API, GROUP_HEALTH, NEED_NO, "API", "net",
     "API for the execution client's peer check: net calls net_peerCount, and admin calls admin_peers.",
     FIELD(el_p2p_api)},
    {"healthcheck.rollup-boost-partial-healthiness-tolerance-limit", FLAG_UINT, GROUP_HEALTH, NEED_NO, "N", "0",
     "Number of partially healthy rollup-boost results that are tolerated per tolerance interval.",
     FIELD_THAT(RELOADS | MATCHES, boost_tolerance_limit)},
    {"healthcheck.rollup-boost-partial-healthiness-tolerance-interval-seconds", FLAG_SECONDS, GROUP_HEALTH, NEED_NO,
     "SECONDS", "0",
     "Length of the tolerance interval for partially healthy rollup-boost results.",
     FIELD_THAT(RELOADS | MATCHES, boost_tolerance_interval_ms)},
    {"rollup-boost.enabled", FLAG_BOOL, GROUP_HEALTH, NEED_NO, NULL, "false",
     "Check rollup-boost at execution.rpc/healthz.", FIELD(boost_enabled)},
    {"rollup-boost.next-enabled", FLAG_BOOL, GROUP_HEALTH, NEED_NO, NULL, "false",
     "Check rollup-boost at rollup-boost.next-healthcheck-url.", FIELD(boost_next_enabled)},
    {"rollup-boost.next-healthcheck-url", FLAG_STRING, GROUP_HEALTH, NEED_NO, "URL", "",
     "Full URL of the health endpoint for rollup-boost.next-enabled.", FIELD_THAT(URL_KEY, boost_next_url)},
    {"rollup-boost.healthcheck-timeout", FLAG_DURATION, GROUP_HEALTH, NEED_NO, "DURATION", "5s",
     "Timeout of a rollup-boost health check.", FIELD_THAT(RELOADS, boost_timeout_ms)},
    /* ---- RPC ---- */
    {"rpc.addr", FLAG_STRING, GROUP_RPC, NEED_NO, "HOST", "0.0.0.0",
     "Address on which the JSON-RPC server listens. It must be set unless rpc.jwt-secret is.", FIELD(rpc_host)},
    {"rpc.port", FLAG_INT, GROUP_RPC, NEED_NO, "PORT", "8545",
     "Port on which the JSON-RPC server listens; 0 picks a free port.", FIELD(rpc_port)},
    {"rpc.enable-proxy", FLAG_BOOL, GROUP_RPC, NEED_NO, NULL, "true",
     "Forward calls for op-node and the execution client while this node is the leader.", FIELD(rpc_enable_proxy)},
    {"rpc.status-page", FLAG_BOOL, GROUP_RPC, NEED_NO, NULL, "true",
     "Show a status page to browsers that open the JSON-RPC server's address.", FIELD(rpc_status_page)},
    {"rpc.runbook-base-url", FLAG_STRING, GROUP_RPC, NEED_NO, "URL", "",
     "URL of the folder in which you have published the manual's Markdown files. The status page then links each "
     "finding to its runbook there.", FIELD_THAT(URL_KEY, runbook_base_url)},
    {"rpc.allowed-origins", FLAG_STRING, GROUP_RPC, NEED_NO, "ORIGIN,...", "",
     "Browser origins that may call the RPC (CORS), such as https://dashboard.example; * allows all.", TEXT},
    {"rpc.max-body-size", FLAG_BYTES, GROUP_RPC, NEED_NO, "SIZE", "67108864",
     "Largest request that the JSON-RPC server accepts, such as 64MiB; at most 1GiB.", FIELD(rpc_max_body_bytes)},
    {"rpc.http-body-limit-mb", FLAG_UINT, GROUP_RPC, NEED_NO, "MIB", "",
     "Alternative to rpc.max-body-size in MiB, for compatibility with OKX's fork of the Go op-conductor.", TEXT},
    {"rpc.commit-timeout", FLAG_DURATION, GROUP_RPC, NEED_NO, "DURATION", "1s",
     "Timeout for committing a block, measured from the first byte of the request.", FIELD(commit_timeout_ms)},
    {"rpc.transfer-wait", FLAG_DURATION, GROUP_RPC, NEED_NO, "DURATION", "12s",
     "How long a leadership transfer that an RPC call requests waits for the current block. A shorter wait makes the "
     "call return sooner, but discards that block and its flashblocks.", FIELD_THAT(RELOADS, transfer_wait_ms)},
    {"shadow.go-rpc", FLAG_STRING, GROUP_RPC, NEED_NO, "URL", "",
     "RPC URL of the Go op-conductor on this node. A cluster without blocks then forwards calls there and leaves op-node "
     "alone, until conductorctl shadow take-over.", FIELD_THAT(URL_KEY, go_rpc)},
    {"rpc.admin-socket", FLAG_STRING, GROUP_RPC, NEED_NO, "PATH", "",
     "Unix socket that gives local operators full access without a token. By default it is in /run/op-conductor; an "
     "empty value disables it.", FIELD(admin_socket)},
    {"rpc.jwt-secret", FLAG_STRING, GROUP_RPC, NEED_NO, "FILE", "",
     "File with the JWT secret that enables authentication on the RPC port. Clients then need a token from "
     "conductorctl token.", FIELD_THAT(RELOADS | KEY_FILE, jwt_secret_path)},
    {"rpc.tls.cert", FLAG_STRING, GROUP_RPC, NEED_NO, "FILE", "",
     "Certificate that enables TLS on the RPC port. Local clients may still use plaintext.",
     FIELD_THAT(RELOADS | KEY_FILE, rpc_tls_cert)},
    {"rpc.tls.key", FLAG_STRING, GROUP_RPC, NEED_NO, "FILE", "",
     "Private key for rpc.tls.cert.", FIELD_THAT(RELOADS | KEY_FILE, rpc_tls_key)},
    {"rpc.tls.allow-plain", FLAG_BOOL, GROUP_RPC, NEED_NO, NULL, "false",
     "Also accept plaintext RPC from remote clients, while you migrate them to TLS.",
     FIELD_THAT(RELOADS, rpc_tls_allow_plain)},
    /* ---- flashblocks ---- */
    {"rollupboost.ws-url", FLAG_STRING, GROUP_FLASHBLOCKS, NEED_NO, "URL", "",
     "Relay the flashblocks from this ws:// or wss:// URL while this node is the leader.",
     FIELD_THAT(URL_KEY, relay_source)},
    {"websocket.server-addr", FLAG_STRING, GROUP_FLASHBLOCKS, NEED_NO, "HOST", "",
     "Address on which the relay listens; if not set, all IPv4 and IPv6 addresses.", FIELD(relay_host)},
    {"websocket.server-port", FLAG_INT, GROUP_FLASHBLOCKS, NEED_NO, "PORT", "8546",
     "Port on which the relay listens; 0 picks a free port.", FIELD(relay_port)},
    /* ---- metrics ---- */
    {"metrics.enabled", FLAG_BOOL, GROUP_METRICS, NEED_NO, NULL, "false",
     "Serve Prometheus metrics.", FIELD(metrics_enabled)},
    {"metrics.addr", FLAG_STRING, GROUP_METRICS, NEED_NO, "HOST", "0.0.0.0",
     "Address on which the metrics server listens.", FIELD(metrics_host)},
    {"metrics.port", FLAG_INT, GROUP_METRICS, NEED_NO, "PORT", "7300",
     "Port on which the metrics server listens; 0 picks a free port.", FIELD(metrics_port)},
    /* ---- log ---- */
    {"log.level", FLAG_LEVEL, GROUP_LOG, NEED_NO, "LEVEL", "info",
     "Log messages of this level and above: trace, debug, info, warn, error or crit. The audit trail and failovers are "
     "logged at every level.", FIELD_THAT(RELOADS, log_level)},
    {"log.format", FLAG_FORMAT, GROUP_LOG, NEED_NO, "FORMAT", "text",
     "Log format: terminal (human-readable), logfmt, json, or text (terminal if the log is coloured, otherwise "
     "logfmt). logfmtms and jsonms have millisecond timestamps.", FIELD(log_format)},
    {"log.color", FLAG_BOOL, GROUP_LOG, NEED_NO, NULL, "",
     "Colour the log; if not set, only on a terminal.", FIELD(log_color)},
    {"log.pid", FLAG_BOOL, GROUP_LOG, NEED_NO, NULL, "false",
     "Add the process ID to every line of the log.", FIELD(log_pid)},
    /* ---- operation ---- */
    {"config", FLAG_STRING, GROUP_OPERATION, NEED_NO, "FILE", "",
     "Configuration file with OP_CONDUCTOR_* variables as NAME=VALUE lines. It is read at startup and on each reload.",
     FIELD_THAT(KEY_FILE, config_path)},
    {"paused", FLAG_BOOL, GROUP_OPERATION, NEED_NO, NULL, "false",
     "Start paused: vote and replicate blocks, but leave the sequencer alone until conductorctl unpause.",
     FIELD(paused)},
    {"hook.leader-change", FLAG_STRING, GROUP_OPERATION, NEED_NO, "COMMAND", "",
     "Shell command to run when the leader changes. $CONDUCTOR_LEADER contains the new leader's name.",
     FIELD_THAT(SECRET, leader_hook)},
    {"network", FLAG_STRING, GROUP_OPERATION, NEED_NO, "NAME", "",
     "Accepted for compatibility, but not needed.", NOWHERE},
    {"rollup.config", FLAG_STRING, GROUP_OPERATION, NEED_NO, "FILE", "",
     "Accepted for compatibility, but not needed.", NOWHERE},
#define OVERRIDE(fork) {"override." fork, FLAG_UINT, GROUP_OPERATION, NEED_NO, "TIME", "", \
     "Accepted for compatibility, but not needed.", NOWHERE}
    OVERRIDE("canyon"), OVERRIDE("delta"), OVERRIDE("ecotone"), OVERRIDE("fjord"), OVERRIDE("granite"),
    OVERRIDE("holocene"), OVERRIDE("isthmus"), OVERRIDE("jovian"), OVERRIDE("karst"), OVERRIDE("interop"),
    OVERRIDE("pectrablobschedule"),
#undef OVERRIDE
    /* ---- accepted without effect; the help text says why ---- */
    {"raft.round-robin-leader-transfer", FLAG_BOOL, GROUP_INERT, NEED_NO, NULL, "false",
     "Leadership is always transferred to the best-ranked voter.", NOWHERE},
    {"rpc.enable-admin", FLAG_BOOL, GROUP_INERT, NEED_NO, NULL, "false",
     "The Go op-conductor does not use it either.", NOWHERE},
    {"pprof.enabled", FLAG_BOOL, GROUP_INERT, NEED_NO, NULL, "false",
     "pprof profiling is specific to Go.", NOWHERE},
    {"pprof.addr", FLAG_STRING, GROUP_INERT, NEED_NO, "HOST", "0.0.0.0",
     "pprof profiling is specific to Go.", NOWHERE},
    {"pprof.port", FLAG_INT, GROUP_INERT, NEED_NO, "PORT", "6060",
     "pprof profiling is specific to Go.", NOWHERE},
    {"pprof.path", FLAG_STRING, GROUP_INERT, NEED_NO, "PATH", "",
     "pprof profiling is specific to Go.", NOWHERE},
    {"pprof.type", FLAG_PPROF_TYPE, GROUP_INERT, NEED_NO, "TYPE", "",
     "pprof profiling is specific to Go.", NOWHERE},
    {"execution.ws-url", FLAG_STRING, GROUP_INERT, NEED_NO, "URL", "",
     "This version learns about reorgs from L1 and op-node.", TEXT_THAT(FLAG_UNUSED | URL_KEY)},
    {"execution.header-cache-size", FLAG_INT, GROUP_INERT, NEED_NO, "COUNT", "1000",
     "This version caches no block headers.", NOWHERE},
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

int flag_find_in_message(const char *message)
{
    int index = -1;
    for (const char *at = message; index < 0 && (at = strstr(at, "--")) != NULL;) {
        at += strspn(at, "-");
        index = flag_find(at, strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789.-"));
    }
    return index;
}

enum secrecy flag_secrecy(const struct flag *flag)
{
    if ((flag->traits & FLAG_SECRET_ALWAYS) != 0)
        return SECRET_ALWAYS;
    if ((flag->traits & FLAG_SECRET_OR_PATH) != 0)
        return SECRET_OR_PATH;
    if ((flag->traits & FLAG_SECRET_IN_URL) != 0)
        return SECRET_IN_URL;
    return SECRET_BY_MISTAKE;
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
        [GROUP_MANAGED] = "MANAGED OP-NODE",
        [GROUP_BATCHER] = "MANAGED OP-BATCHER",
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

/* Parses a Go duration into milliseconds. It rounds up, so that a tiny duration does not become 0. */
static int store_duration_ms(const char *text, uint64_t *ret_ms)
{
    uint64_t ns;
    int rc = go_parse_duration(text, &ns);
    if (rc != 0)
        return rc;
    *ret_ms = ns / 1000000;
    if (ns % 1000000 != 0)
        (*ret_ms)++;
    return 0;
}

static int store_seconds_ms(const char *text, uint64_t *ret_ms)
{
    uint64_t seconds;
    int rc = go_parse_u64(text, &seconds);
    if (rc == OC_ERANGE)
        return rc;
    if (rc != 0)
        return store_duration_ms(text, ret_ms);
    if (__builtin_mul_overflow(seconds, 1000, ret_ms) || *ret_ms > (uint64_t)INT64_MAX / 1000000)
        return OC_ERANGE;
    return 0;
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
    if ((flag->traits & FLAG_SECRET_IN_URL) != 0)
        url_lower_scheme(field);
    return 0;
}

/* Parses a port number. A leading sign is accepted, because the Go op-conductor parses ports as signed integers. */
static int store_port(const char *text, uint32_t *ret_port)
{
    bool is_negative = *text == '-';
    uint64_t value;
    int rc = go_parse_u64(is_negative || *text == '+' ? text + 1 : text, &value);
    if (rc == 0 && is_negative && value != 0) /* "-0" is the only valid port with a minus sign. */
        return OC_ERANGE;
    if (rc == 0 && value > UINT16_MAX)
        return OC_ERANGE;
    if (rc == 0)
        *ret_port = (uint32_t)value;
    return rc;
}

static int store_bytes(const char *text, uint64_t *ret_bytes)
{
    int rc = parse_size(text, ret_bytes);
    return rc == 0 && *ret_bytes != 0 && *ret_bytes < FLAG_BYTES_MIN ? OC_ERANGE : rc;
}

int flag_store(const struct flag *flag, const char *text, struct options *opts, const char **ret_expected)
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
        *ret_expected = "too long";
        return store_string(flag, text, field);
    case FLAG_BOOL:
        *ret_expected = "want true or false";
        return go_parse_bool(text, field);
    case FLAG_UINT:
        *ret_expected = "want a whole number that is not negative";
        return go_parse_u64(text, field);
    case FLAG_BYTES:
        *ret_expected = "want a size of at least 128KiB, for example 64MiB, 8GiB or 500MB; a bare number counts bytes";
        return store_bytes(text, field);
    case FLAG_INT:
        *ret_expected = "invalid port, want a number from 0 to 65535";
        return store_port(text, field);
    case FLAG_DURATION:
        *ret_expected = "want a duration with its unit, for example 300ms, 2s or 1m30s";
        return store_duration_ms(text, field);
    case FLAG_SECONDS:
        *ret_expected = "want whole seconds, for example 2, or a duration, for example 500ms";
        return store_seconds_ms(text, field);
    case FLAG_LEVEL:
        *ret_expected = "unknown level, want trace, debug, info, warn, error or crit";
        return log_parse_level(text, field);
    case FLAG_FORMAT:
        *ret_expected = "unrecognized log-format, want text, terminal, logfmt, logfmtms, json or jsonms";
        return log_parse_format(text, field);
    case FLAG_EL_API:
        *ret_expected = "invalid el p2p check api, want net or admin";
        return store_enum(*text != '\0' ? text : "net", apis, 2, field);
    case FLAG_CLIENT:
        *ret_expected = "unknown client, want " CLIENT_KINDS_TEXT;
        *(enum client_kind *)field = client_kind_parse(text);
        return client_kind_parse(text) < CLIENT_KIND_COUNT ? 0 : OC_ESYNTAX;
    case FLAG_PPROF_TYPE:
        *ret_expected = "unknown profile type, want cpu, heap, goroutine, threadcreate, block, mutex or allocs";
        return store_enum(text, profiles, sizeof profiles / sizeof profiles[0], field);
    }
    return OC_ESYNTAX;
}
