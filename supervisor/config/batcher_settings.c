/* Reads --batcher.command, and the settings of the managed op-batcher that concern the conductor. */
#include "supervisor/config/options_internal.h"

#include "shared/base/err.h"
#include "shared/base/time_limits.h"
#include "shared/base/url.h"
#include "supervisor/config/parse_values.h"

#include <stdio.h>
#include <string.h>

/* op-batcher's own default is also that of the conductor and of the execution client. */
#define DEFAULT_RPC_PORT 8548

#define FAIL(...) (snprintf(err, err_size, "invalid config: " __VA_ARGS__), OC_ESYNTAX)

static const char *find(const struct options *o, const struct given *given, const char *flag, const char *variable)
{
    return command_find_setting(o->batcher_argv, given->envp, flag, variable, false);
}

static bool switch_is(const struct options *o, const struct given *given, const char *flag, const char *variable,
                      bool wanted)
{
    const char *text = command_find_setting(o->batcher_argv, given->envp, flag, variable, true);
    bool value;
    return text != NULL && go_parse_bool(text, &value) == 0 && value == wanted;
}

static int read_command(struct options *o, const char *text, char *err, size_t err_size)
{
    if (o->raft_witness)
        return FAIL("--raft.witness has no clients from which op-batcher could load blocks: drop --batcher.command");
    if (command_words_split(text, &o->batcher_words) < 0)
        return FAIL("--batcher.command has an open quote or ends with a backslash");
    o->batcher_argv = o->batcher_words;
    const char *program = o->batcher_argv[0];
    if (program == NULL || *program == '\0' || *program == '-' || strstr(program, "://") != NULL ||
        program[strcspn(program, "=/")] == '=')
        return FAIL("--batcher.command must begin with the program: set variables in the environment");
    return 0;
}

static int check_settings(const struct options *o, const struct given *given, char *err, size_t err_size)
{
    if (find(o, given, "rollup-rpc", "OP_BATCHER_ROLLUP_RPC") != NULL ||
        find(o, given, "l2-eth-rpc", "OP_BATCHER_L2_ETH_RPC") != NULL)
        return FAIL(
            "the conductor gives op-batcher its URLs: drop --rollup-rpc and --l2-eth-rpc from --batcher.command, "
            "and unset OP_BATCHER_ROLLUP_RPC and OP_BATCHER_L2_ETH_RPC");
    if (switch_is(o, given, "stopped", "OP_BATCHER_STOPPED", true))
        return FAIL("op-batcher would post nothing: drop --stopped from --batcher.command, and unset "
                    "OP_BATCHER_STOPPED. To stop it, use conductorctl batcher stop");
    if (switch_is(o, given, "rpc.enable-admin", "OP_BATCHER_RPC_ENABLE_ADMIN", false))
        return FAIL("the conductor flushes op-batcher through its admin API: drop --rpc.enable-admin=false from "
                    "--batcher.command, and unset OP_BATCHER_RPC_ENABLE_ADMIN");
    const char *interval = find(o, given, "poll-interval", "OP_BATCHER_POLL_INTERVAL");
    uint64_t interval_ns;
    if (interval != NULL && go_parse_duration(interval, &interval_ns) == 0 &&
        interval_ns > LIMIT_BATCHER_SILENT_MS / 2 * MS_NS)
        return FAIL("op-batcher would seem to hang: give it a --poll-interval of at most 30s in --batcher.command");
    /* A start script may set the rest by itself. */
    if (!command_runs_program(o->batcher_argv, "op-batcher"))
        return 0;
    if (find(o, given, "private-key", "OP_BATCHER_PRIVATE_KEY") == NULL &&
        find(o, given, "mnemonic", "OP_BATCHER_MNEMONIC") == NULL &&
        find(o, given, "signer.endpoint", "OP_BATCHER_SIGNER_ENDPOINT") == NULL)
        return FAIL("--batcher.command has no key: set OP_BATCHER_PRIVATE_KEY in the environment or in the file of "
                    "--config, or give op-batcher a --signer.endpoint");
    if (o->l1_rpc[0] == '\0' && find(o, given, "l1-eth-rpc", "OP_BATCHER_L1_ETH_RPC") == NULL)
        return FAIL("--batcher.command has no L1 endpoint: set --l1.rpc or OP_BATCHER_L1_ETH_RPC");
    return 0;
}

static bool is_local_port_of(const char *url, uint64_t port)
{
    const struct url_server server = url_find_server(url);
    return server.port == port && url_host_is_loopback(server.host);
}

static int read_rpc(struct options *o, const struct given *given, char *err, size_t err_size)
{
    const char *text = find(o, given, "rpc.port", "OP_BATCHER_RPC_PORT");
    const char *host = find(o, given, "rpc.addr", "OP_BATCHER_RPC_ADDR");
    uint64_t port = DEFAULT_RPC_PORT;
    if (text != NULL && (go_parse_u64(text, &port) != 0 || port == 0 || port > UINT16_MAX))
        return FAIL("op-batcher's --rpc.port in --batcher.command must be a fixed port, at which the conductor can "
                    "flush it");
    if (port == o->rpc_port || port == o->consensus_port || (o->metrics_enabled && port == o->metrics_port) ||
        is_local_port_of(o->node_rpc, port) || is_local_port_of(o->execution_rpc, port))
        return FAIL(
            "the conductor or one of its clients has op-batcher's port %u: add another --rpc.port to --batcher.command",
            (unsigned)port);
    /* The conductor turns the admin API on, so an address that was harmless without it no longer is. */
    if (host != NULL && strcmp(host, "127.0.0.1") != 0)
        return FAIL(
            "op-batcher's admin API has no authentication, so it must listen on 127.0.0.1: drop --rpc.addr from "
            "--batcher.command, and unset OP_BATCHER_RPC_ADDR");
    o->batcher_port = (uint32_t)port;
    return 0;
}

int options_read_batcher(struct options *opts, const struct given *given, char *err, size_t err_size)
{
    const char *text = given_text(given, "batcher.command");
    if (text == NULL || *text == '\0')
        return *opts->batcher_user == '\0' ? 0 : FAIL("--batcher.user is set, but there is no --batcher.command");
    if (read_command(opts, text, err, err_size) != 0 || check_settings(opts, given, err, err_size) != 0 ||
        read_rpc(opts, given, err, err_size) != 0)
        return OC_ESYNTAX;
    const char *duration = find(opts, given, "max-channel-duration", "OP_BATCHER_MAX_CHANNEL_DURATION");
    if (duration != NULL && go_parse_u64(duration, &opts->batcher_duration) != 0)
        return FAIL("op-batcher's --max-channel-duration in --batcher.command must be a whole number of L1 blocks");
    opts->has_batcher_duration = duration != NULL;
    return options_check_batcher_exposure(opts, given, err, err_size);
}
