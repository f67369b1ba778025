/* Rejects the settings that contradict --raft.replica. */
#include "supervisor/config/options_internal.h"

#include "shared/base/err.h"
#include "shared/proto/orders.h"

#include <stdio.h>
#include <strings.h>

/* The settings with which a client can sign blocks. */
static const struct {
    const char *flag, *variable;
} signers[] = {
    {"p2p.sequencer.key", "OP_NODE_P2P_SEQUENCER_KEY"},
    {"p2p.sequencer.key", "KONA_NODE_P2P_SEQUENCER_KEY"},
    {"p2p.sequencer.key", "BASE_NODE_P2P_SEQUENCER_KEY"},
    {"p2p.sequencer.key.path", "KONA_NODE_P2P_SEQUENCER_KEY_PATH"},
    {"p2p.sequencer.key.path", "BASE_NODE_P2P_SEQUENCER_KEY_PATH"},
    {"signer.endpoint", "OP_NODE_SIGNER_ENDPOINT"},
    {"p2p.signer.endpoint", "KONA_NODE_P2P_SIGNER_ENDPOINT"},
    {"p2p.signer.endpoint", "BASE_NODE_P2P_SIGNER_ENDPOINT"},
};

static const char *find_contradicting_flag(const struct options *o)
{
    if (o->raft_witness)
        return "--raft.witness, because it needs an op-node";
    if (o->listed.count > 0)
        return "--raft.initial-members, because it joins a cluster only through conductorctl add-nonvoter";
    if (o->raft_bootstrap)
        return "--raft.bootstrap, because it joins a cluster only through conductorctl add-nonvoter";
    if (*o->go_rpc != '\0')
        return "--shadow.go-rpc, because it has no Go op-conductor";
    if (o->max_level != 0 && o->max_level < REPLICA_LEVEL)
        return "a --raft.max-level below 7, because the role needs that feature level";
    return NULL;
}

/* Returns the setting that makes the client a sequencer, or NULL. */
static const char *find_sequencer_setting(const struct options *opts, char *const envp[])
{
    static const char *const mode_variables[] = {"KONA_NODE_MODE", "BASE_NODE_MODE"};
    if (options_node_switch_is(opts, envp, "sequencer.enabled", "OP_NODE_SEQUENCER_ENABLED", true))
        return "--sequencer.enabled and OP_NODE_SEQUENCER_ENABLED";
    for (size_t i = 0; i < sizeof mode_variables / sizeof mode_variables[0]; i++) {
        const char *mode = options_find_node_setting(opts, envp, "mode", mode_variables[i]);
        if (mode != NULL && strcasecmp(mode, "sequencer") == 0)
            return "--mode=Sequencer and its variable";
    }
    return NULL;
}

int options_check_replica(const struct options *opts, const struct given *given, char *err, size_t err_size)
{
    if (!opts->raft_replica)
        return 0;
    const char *flag = find_contradicting_flag(opts);
    if (flag != NULL) {
        snprintf(err, err_size, "invalid config: a replica (--raft.replica) cannot have %s", flag);
        return OC_ESYNTAX;
    }
    const char *setting = find_sequencer_setting(opts, given->envp);
    if (setting != NULL) {
        snprintf(err, err_size, "invalid config: a replica never sequences: remove %s from its op-node", setting);
        return OC_ESYNTAX;
    }
    for (size_t i = 0; i < sizeof signers / sizeof signers[0]; i++) {
        if (options_find_node_setting(opts, given->envp, signers[i].flag, signers[i].variable) == NULL)
            continue;
        snprintf(err, err_size,
                 "invalid config: a replica must not be able to sign blocks: remove --%s and %s from its op-node",
                 signers[i].flag, signers[i].variable);
        return OC_ESYNTAX;
    }
    return 0;
}
