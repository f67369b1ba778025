/* Reads settings of the managed op-node from its command and its environment. */
#include "supervisor/config/options_internal.h"

#include "supervisor/config/env.h"
#include "supervisor/config/parse_values.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

const char *command_find_setting(char *const *argv, char *const envp[], const char *flag_name, const char *env_name,
                                 bool is_switch)
{
    if (argv == NULL)
        return NULL;
    const size_t len = strlen(flag_name);
    const char *text = env_name != NULL ? env_find(envp, env_name) : NULL;
    for (char *const *arg = argv + 1; *arg != NULL; arg++) {
        if (**arg != '-')
            continue;
        const char *name = *arg + ((*arg)[1] == '-' ? 2 : 1);
        if (strncmp(name, flag_name, len) != 0)
            continue;
        if (name[len] == '=')
            text = name + len + 1;
        else if (name[len] == '\0' && is_switch)
            text = "true";
        else if (name[len] == '\0' && arg[1] != NULL)
            text = *++arg;
    }
    return text != NULL && *text != '\0' ? text : NULL;
}

const char *options_find_node_setting(const struct options *opts, char *const envp[], const char *flag_name,
                                      const char *env_name)
{
    return command_find_setting(opts->node_argv, envp, flag_name, env_name, false);
}

bool options_node_switch_is(const struct options *opts, char *const envp[], const char *flag_name, const char *env_name,
                            bool wanted)
{
    const char *text = command_find_setting(opts->node_argv, envp, flag_name, env_name, true);
    bool value;
    return text != NULL && go_parse_bool(text, &value) == 0 && value == wanted;
}

void options_read_safe_lag(struct options *opts, const struct given *given)
{
    static const char flag[] = "sequencer.max-safe-lag";
    const char *text = options_find_node_setting(opts, given->envp, flag, CLIENT_SAFE_LAG_VARIABLE);
    uint64_t of_node;
    if (text == NULL)
        return;
    if (go_parse_u64(text, &of_node) != 0)
        options_warn(opts, "", "op-node's --%s is not a whole number. Correct it, or op-node will not start", flag);
    else if (given_text(given, flag) == NULL)
        opts->max_safe_lag = of_node;
    else if (opts->max_safe_lag != of_node)
        options_warn(opts, "",
                     "--%s is %" PRIu64 " for the conductor but %" PRIu64 " for op-node. Drop the conductor's flag: it "
                     "then takes op-node's value",
                     flag, opts->max_safe_lag, of_node);
}

void options_read_sync_mode(struct options *opts, const struct given *given)
{
    const char *mode = options_find_node_setting(opts, given->envp, CLIENT_SYNC_FLAG, CLIENT_SYNC_VARIABLE);
    opts->node_engine_sync =
        options_node_switch_is(opts, given->envp, CLIENT_ENGINE_SYNC_FLAG, CLIENT_ENGINE_SYNC_VARIABLE, true);
    opts->node_uses_el_sync =
        opts->node_engine_sync || (mode != NULL && strcasecmp(mode, CLIENT_SYNC_NEEDS_BLOCK) == 0);
}

bool options_refuse_client(const struct options *opts, uint32_t client_kind)
{
    const bool may_sequence = !opts->raft_witness && !opts->raft_replica;
    return may_sequence && opts->node_argv == NULL && client_has(client_kind, QUIRK_GOSSIPS_REFUSED) &&
           !opts->node_accepts_reorgs;
}

void options_read_recover_flag(struct options *opts, const struct given *given)
{
    static const char flag[] = "sequencer.recover";
    opts->node_has_recover_flag = options_node_switch_is(opts, given->envp, flag, "OP_NODE_SEQUENCER_RECOVER", true) ||
                                  options_node_switch_is(opts, given->envp, flag, "KONA_NODE_SEQUENCER_RECOVER", true);
}

const char *options_find_bad_argument(char *const *argv)
{
    static const char *const must_be_true[] = {"sequencer.stopped", "conductor.enabled", "sequencer.enabled"};

    for (; *argv != NULL; argv++) {
        const char *name = *argv;
        size_t len = strcspn(name, "=");
        bool value;

        if (name[0] != '-')
            continue;
        name += name[1] == '-' ? 2 : 1;
        len -= (size_t)(name - *argv);
        if (strncmp(name, "rpc.admin-state", len) == 0 && len == strlen("rpc.admin-state"))
            return *argv;
        for (size_t i = 0; i < sizeof must_be_true / sizeof must_be_true[0]; i++) {
            if (len == strlen(must_be_true[i]) && memcmp(name, must_be_true[i], len) == 0 && name[len] == '=' &&
                go_parse_bool(name + len + 1, &value) == 0 && !value)
                return *argv;
        }
    }
    return NULL;
}
