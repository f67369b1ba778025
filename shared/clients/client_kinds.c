#include "shared/clients/client_kinds.h"

#include <stdio.h>
#include <string.h>

static const struct client clients[CLIENT_KIND_COUNT] = {
    [CLIENT_UNKNOWN] = {.name = "unknown", .aliases = "", .request_max_bytes = (size_t)5 << 20, .caveat = ""},
    /* The aliases "follow" and "elsync" name modes of op-node. They mean the same as "op-node", because the conductor
     * recognizes a mode from op-node's behaviour. */
    [CLIENT_OP_NODE] = {.name = "op-node",
                        .aliases = " opnode follow elsync ",
                        .user_agent = "optimism",
                        .quirks = QUIRK_COMMITS_FIRST | QUIRK_DROPS_REFUSED | QUIRK_CHECKS_START | QUIRK_SYNCS_FIRST |
                                  QUIRK_QUICK_STATUS,
                        .request_max_bytes = (size_t)5 << 20,
                        .caveat = "",
                        .stopped_variable = "OP_NODE_SEQUENCER_STOPPED",
                        .enabled_variable = "OP_NODE_CONDUCTOR_ENABLED",
                        .conductor_variable = "OP_NODE_CONDUCTOR_RPC",
                        .log_format_variable = "OP_NODE_LOG_FORMAT",
                        .admin_variable = "OP_NODE_RPC_ENABLE_ADMIN",
                        .rpc_addr_variable = "OP_NODE_RPC_ADDR",
                        .l1_variable = "OP_NODE_L1_ETH_RPC"},
    [CLIENT_KONA] = {.name = "kona-node",
                     .aliases = " kona ",
                     .user_agent = "kona",
                     .quirks = QUIRK_GOSSIPS_REFUSED | QUIRK_ACCEPTS_ANY_BLOCK | QUIRK_OMITS_HEAD | QUIRK_RESET_HARMS |
                               QUIRK_RETRIES_FOREVER | QUIRK_SLOW_STATUS | QUIRK_KEEPS_ORPHANED,
                     .request_max_bytes = (size_t)10 << 20,
                     .caveat = "it gossips a block even if its commit has failed",
                     .stopped_variable = "KONA_NODE_SEQUENCER_STOPPED",
                     .conductor_variable = "KONA_NODE_CONDUCTOR_RPC",
                     .admin_variable = "KONA_NODE_RPC_ENABLE_ADMIN",
                     .rpc_addr_variable = "KONA_NODE_RPC_ADDR",
                     .l1_variable = "KONA_NODE_L1_ETH_RPC"},
    [CLIENT_BASE] = {.name = "base-consensus",
                     .aliases = " base ",
                     .user_agent = "base",
                     .quirks = QUIRK_COMMITS_FIRST | QUIRK_CHECKS_START | QUIRK_REPEATS_REFUSED | QUIRK_SLOW_STATUS |
                               QUIRK_RETRIES_FOREVER | QUIRK_KEEPS_ORPHANED | QUIRK_RESTARTS_RESET,
                     .request_max_bytes = (size_t)10 << 20,
                     .caveat = "after a refused commit, it builds nothing until it is restarted",
                     .stopped_variable = "BASE_NODE_SEQUENCER_STOPPED",
                     .conductor_variable = "BASE_NODE_CONDUCTOR_RPC",
                     .admin_variable = "BASE_NODE_RPC_ENABLE_ADMIN",
                     .rpc_addr_variable = "BASE_NODE_RPC_ADDR",
                     .l1_variable = "BASE_NODE_L1_ETH_RPC"},
};

const struct client *client_of(uint32_t kind)
{
    return &clients[kind > CLIENT_AUTO && kind < CLIENT_KIND_COUNT ? kind : CLIENT_UNKNOWN];
}

static bool is_alias(const char *aliases, const char *text)
{
    const char *at = strchr(text, ' ') == NULL ? strstr(aliases, text) : NULL;
    return at != NULL && at > aliases && at[-1] == ' ' && at[strlen(text)] == ' ';
}

enum client_kind client_kind_parse(const char *text)
{
    unsigned kind = CLIENT_UNKNOWN;
    if (*text == '\0' || strcmp(text, "auto") == 0)
        return CLIENT_AUTO;
    while (kind < CLIENT_KIND_COUNT && strcmp(text, clients[kind].name) != 0 && !is_alias(clients[kind].aliases, text))
        kind++;
    return (enum client_kind)kind;
}

enum client_kind client_kind_detect(const char *user_agent, const char *version)
{
    for (unsigned kind = CLIENT_OP_NODE; user_agent != NULL && kind < CLIENT_KIND_COUNT; kind++) {
        size_t len = strlen(clients[kind].user_agent);
        if (strncmp(user_agent, clients[kind].user_agent, len) == 0 &&
            (user_agent[len] == '\0' || strchr("/- ", user_agent[len]) != NULL))
            return (enum client_kind)kind;
    }
    /* op-node leaves userAgent empty in its answer to opp2p_self, so it is recognized by its version. That begins with
     * "v", or with "untagged" if it was built from a commit without a release tag. The other clients' versions begin
     * with a digit. */
    bool has_agent = user_agent != NULL && *user_agent != '\0';
    if (has_agent || version == NULL)
        return CLIENT_UNKNOWN;
    return *version == 'v' || strncmp(version, "untagged", strlen("untagged")) == 0 ? CLIENT_OP_NODE : CLIENT_UNKNOWN;
}

size_t client_supernode_url_length(const char *node_url)
{
    const char *host = strstr(node_url, "://");
    for (const char *slash = host != NULL ? strchr(host + 3, '/') : NULL; slash != NULL;
         slash = strchr(slash + 1, '/')) {
        const size_t digits = strspn(slash + 1, "0123456789");
        const char *rest = slash + 1 + digits;
        if (digits > 0 && (*rest == '\0' || strcmp(rest, "/") == 0))
            return (size_t)(slash + 1 - node_url);
    }
    return 0;
}

enum execution_kind execution_kind_detect(const char *version)
{
    /* The part before the slash is the program, such as "Geth" or "op-reth". The rest may be the operator's own text.
     */
    char program[32];
    snprintf(program, sizeof program, "%s", version != NULL ? version : "");
    program[strcspn(program, "/")] = '\0';
    if (strcasestr(program, "geth") != NULL)
        return EXECUTION_GETH;
    return strcasestr(program, "reth") != NULL ? EXECUTION_RETH : EXECUTION_UNKNOWN;
}

enum client_error client_read_error(int code, const char *text)
{
    static const struct {
        const char *phrase;
        enum client_error meaning;
    } known[] = {
        {"already running", CLIENT_ERROR_RUNNING},
        {"already started", CLIENT_ERROR_RUNNING},
        {"not running", CLIENT_ERROR_STOPPED},
        {"already stopped", CLIENT_ERROR_STOPPED},
        {"block hash does not match", CLIENT_ERROR_OTHER_HEAD},
        {"no prestate", CLIENT_ERROR_OTHER_HEAD},
        {"not the leader", CLIENT_ERROR_NOT_LEADER},
        {"leader check failed", CLIENT_ERROR_NOT_LEADER},
        {"duplicate", CLIENT_ERROR_KNOWN_BLOCK},
        {"bad block hash", CLIENT_ERROR_BAD_HASH},
        {"method not found", CLIENT_ERROR_NO_METHOD},
    };
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
        if (strcasestr(text, known[i].phrase) != NULL)
            return known[i].meaning;
    switch (code) {
    case -32601:
        return CLIENT_ERROR_NO_METHOD;
    case -32002: /* base-consensus returns this code when its conductor is not the leader. */
        return CLIENT_ERROR_NOT_LEADER;
    case -32603: /* kona-node and base-consensus return this code (internal error) for almost every failure. */
        return CLIENT_ERROR_GENERIC;
    default:
        return CLIENT_ERROR_UNRECOGNIZED;
    }
}
