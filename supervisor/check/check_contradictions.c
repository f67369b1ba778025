/* Finds settings that are valid alone but contradict each other. If a proxy, NAT or a wrapper script around op-node
 * could explain a contradiction, it causes a warning instead of an error. */
#include "supervisor/check/check.h"

#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/url.h"
#include "shared/config/time_rules.h"
#include "shared/proto/chain_facts.h"
#include "supervisor/config/parse_values.h"
#include "supervisor/config/time_settings.h"

#include <stdio.h>
#include <string.h>

#define OP_NODE_METRICS_PORT 7300 /* The default of both op-node and op-conductor. */
#define USUAL_WINDOW_BLOCKS 3600

static bool is_same_server(const char *a_url, const char *b_url)
{
    const struct url_server a = url_find_server(a_url), b = url_find_server(b_url);
    if (a.host[0] == '\0' || a.port != b.port)
        return false;
    return strcmp(a.host, b.host) == 0 || (url_host_is_loopback(a.host) && url_host_is_loopback(b.host));
}

static void warn_about_membership(const struct options *o)
{
    const struct listed_member *own = member_list_find(&o->listed, o->server_id);
    const struct url_server advertised = url_find_server(o->consensus_advertised);
    if (own == NULL && o->listed.count > 0)
        LOG_WARN("--raft.initial-members does not list --raft.server.id, so this node joins only when you add it",
                 LOG_S("id", o->server_id));
    if (own != NULL && strcmp(own->address, o->consensus_advertised) != 0)
        LOG_WARN("--consensus.advertised differs from this node's entry in --raft.initial-members, so this node joins "
                 "only when you add it",
                 LOG_S("advertised", o->consensus_advertised), LOG_S("listed", own->address));
    if (*o->consensus_advertised == '\0')
        return;
    if (advertised.port != o->consensus_port)
        LOG_WARN("Other members dial a port that is not --consensus.port: check --consensus.advertised and "
                 "--raft.initial-members",
                 LOG_U("dialed", advertised.port), LOG_U("consensus.port", o->consensus_port));
    if (url_host_is_loopback(o->consensus_host) && !url_host_is_loopback(advertised.host))
        LOG_WARN("--consensus.addr is a loopback address, so other members cannot reach the advertised address",
                 LOG_S("advertised", o->consensus_advertised));
}

static void warn_about_switches(const struct options *o, char *const envp[])
{
    static const struct {
        const char *flag, *variable;
        bool wrong, concerns_replica;
    } switches[] = {{"conductor.enabled", "OP_NODE_CONDUCTOR_ENABLED", false, false},
                    {"sequencer.enabled", "OP_NODE_SEQUENCER_ENABLED", false, false},
                    {"rpc.enable-admin", "OP_NODE_RPC_ENABLE_ADMIN", false, true},
                    {"p2p.disable", "OP_NODE_P2P_DISABLE", true, false}};
    const char *text = o->raft_replica ? "With this setting, op-node accepts no missing blocks from its conductor"
                                       : "With this setting, op-node never becomes ready to sequence";
    for (size_t i = 0; i < sizeof switches / sizeof *switches; i++)
        if ((!o->raft_replica || switches[i].concerns_replica) &&
            options_node_switch_is(o, envp, switches[i].flag, switches[i].variable, switches[i].wrong))
            LOG_WARN(text, LOG_S("flag", switches[i].flag), LOG_S("variable", switches[i].variable),
                     LOG_S("value", switches[i].wrong ? "true" : "false"));
}

/* Returns the port that a setting of the managed op-node names, or 0 if the setting is absent or not a number. */
static uint64_t find_node_port(const struct options *o, char *const envp[], const char *flag, const char *variable)
{
    const char *text = options_find_node_setting(o, envp, flag, variable);
    uint64_t port;
    return text != NULL && go_parse_u64(text, &port) == 0 ? port : 0;
}

static void warn_about_clients(const struct options *o, char *const envp[])
{
    const uint64_t rpc_port = find_node_port(o, envp, "rpc.port", "OP_NODE_RPC_PORT");
    const uint64_t metrics_port = find_node_port(o, envp, "metrics.port", "OP_NODE_METRICS_PORT");
    const char *conductor =
        options_find_node_setting(o, envp, "conductor.rpc", client_of(CLIENT_OP_NODE)->conductor_variable);
    if (strcmp(o->node_rpc, o->execution_rpc) == 0)
        LOG_WARN("--node.rpc and --execution.rpc name the same server, but op-node and the execution client are two");
    if (strcmp(o->l1_rpc, o->execution_rpc) == 0)
        LOG_WARN("--l1.rpc is the same as --execution.rpc, which serves L2");
    if (rpc_port != 0 && !url_is_ipc(o->node_rpc) && rpc_port != url_find_server(o->node_rpc).port)
        LOG_WARN("The port of --node.rpc is not op-node's --rpc.port",
                 LOG_U("node.rpc", url_find_server(o->node_rpc).port), LOG_U("op-node", rpc_port));
    if (conductor != NULL && url_find_server(conductor).port != o->rpc_port)
        LOG_WARN("op-node's --conductor.rpc does not lead to --rpc.port. Remove it: the conductor sets it",
                 LOG_U("rpc.port", o->rpc_port));
    if (o->metrics_enabled && options_node_switch_is(o, envp, "metrics.enabled", "OP_NODE_METRICS_ENABLED", true) &&
        (metrics_port != 0 ? metrics_port : OP_NODE_METRICS_PORT) == o->metrics_port)
        LOG_WARN("The conductor and op-node have the same --metrics.port", LOG_U("port", o->metrics_port));
}

/* Returns whether op-node and the conductor use the same Engine API server but have different JWT secrets. If op-node
 * uses another server, such as rollup-boost, the secrets may rightly differ and the result is false. */
static bool has_wrong_engine_secret(const struct options *o, char *const envp[])
{
    const char *url = options_find_node_setting(o, envp, "l2", "OP_NODE_L2_ENGINE_RPC");
    const char *path = options_find_node_setting(o, envp, "l2.jwt-secret", "OP_NODE_L2_ENGINE_AUTH");
    uint8_t secret[JWT_SECRET_BYTES];
    char ignored[TEXT_SIZE];
    return url != NULL && path != NULL && is_same_server(url, o->engine_rpc) &&
           jwt_secret_read(path, secret, ignored, sizeof ignored) >= 0 &&
           memcmp(secret, o->engine_secret, sizeof secret) != 0;
}

/* No client is asked, so the block time is unknown. A rule about L1 assumes Ethereum, and its warning says so. */
static void warn_about_times(const struct options *o)
{
    const struct time_settings certain = options_find_times(o, 0, 0, 0);
    const struct time_settings usual = options_find_times(o, 0, L1_SLOT_S * 1000, USUAL_WINDOW_BLOCKS);
    struct time_misfit m;
    for (unsigned rule = 0; rule < TIME_RULE_COUNT; rule++) {
        const bool is_certain = time_rules_find_misfit(&certain, rule, &m);
        if (!time_rules_find_misfit(&usual, rule, &m))
            continue;
        if (is_certain)
            LOG_WARN(m.text, LOG_S("fix", m.fix));
        else
            LOG_WARN(m.text, LOG_S("fix", m.fix),
                     LOG_S("assuming", "L1 blocks of 12 s and a sequencing window of 3600"));
    }
}

int check_contradictions(const struct options *opts, char *const envp[], char *error, size_t error_size)
{
    warn_about_membership(opts);
    warn_about_times(opts);
    if (opts->raft_witness)
        return 0;
    warn_about_clients(opts, envp);
    warn_about_switches(opts, envp);
    /* A startup does not fail for this, so that the node still votes. */
    if (options_refuse_client(opts, opts->node_kind)) {
        snprintf(error, error_size,
                 "an unmanaged %s forks the chain when its conductor crashes, so it would not sequence: let the "
                 "conductor manage it with --node.command, or set --node.accept-unsafe-reorgs",
                 client_of(opts->node_kind)->name);
        return OC_ESYNTAX;
    }
    if (!has_wrong_engine_secret(opts, envp))
        return 0;
    snprintf(error, error_size,
             "--engine.jwt-secret and op-node's --l2.jwt-secret hold different secrets for the same Engine API: "
             "give both the execution client's secret");
    return OC_ESYNTAX;
}
