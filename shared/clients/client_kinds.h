/* Everything that differs between the supported consensus clients: how they are recognized, their environment
 * variables, limits and quirks, and the meaning of their errors. No other file matches a client's error texts. The rest
 * of the program says "op-node" for any client, and tests for a quirk instead of a kind. tests/contract checks these
 * facts against the real clients. */
#ifndef OC_SHARED_CLIENTS_CLIENT_KINDS_H
#define OC_SHARED_CLIENTS_CLIENT_KINDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum client_kind { CLIENT_AUTO, CLIENT_UNKNOWN, CLIENT_OP_NODE, CLIENT_KONA, CLIENT_BASE, CLIENT_KIND_COUNT };

/* The behaviours in which consensus clients differ. A quirk is set only if the client is known to have it. An unknown
 * client therefore gets neither the shortcuts that some quirks allow nor the workarounds that others require. */
enum client_quirk {
    QUIRK_COMMITS_FIRST = 1 << 0, /* The client publishes a block only after its commit has succeeded. */
    QUIRK_DROPS_REFUSED = 1 << 1, /* Stopping the sequencer makes the client drop a block whose commit was rejected. */
    /* admin_startSequencer succeeds only if the client is on the requested head, and only if its conductor leads. */
    QUIRK_CHECKS_START = 1 << 2,
    QUIRK_GOSSIPS_REFUSED = 1 << 3,   /* The client keeps and gossips a block even if its commit was rejected. */
    QUIRK_REPEATS_REFUSED = 1 << 4,   /* The client retries a rejected commit until it is restarted. */
    QUIRK_ACCEPTS_ANY_BLOCK = 1 << 5, /* Any block that the client receives becomes its head, even an old block. */
    /* After its start, the client reports no head, although it is on its execution client's head. */
    QUIRK_OMITS_HEAD = 1 << 6,
    /* A reset of the derivation pipeline can break the client. */
    QUIRK_RESET_HARMS = 1 << 7,
    QUIRK_SLOW_STATUS = 1 << 8, /* Each optimism_syncStatus call makes requests to L1. */
    /* The client retries a failing block, and accepts no other, until it is restarted. */
    QUIRK_RETRIES_FOREVER = 1 << 9,
    /* While the client has an unsafe head but no safe head, it is syncing and cannot sequence. */
    QUIRK_SYNCS_FIRST = 1 << 10,
    QUIRK_QUICK_STATUS = 1 << 11, /* optimism_syncStatus is served from memory, so a late response means a hang. */
    /* The client builds on an L1 origin that has been reorged out, and neither a reset nor a restart rewinds it. */
    QUIRK_KEEPS_ORPHANED = 1 << 12,
    /* An admin call makes the client repeat the reset with which it starts (healthd/checks/first_reset.h). */
    QUIRK_RESTARTS_RESET = 1 << 13,
};

struct client {
    const char *name;
    const char *aliases;    /* Other names for --node.kind, each with a space before and after it. */
    const char *user_agent; /* The prefix of userAgent in the result of opp2p_self. */
    uint32_t quirks;        /* A bit mask of enum client_quirk. */
    size_t request_max_bytes;
    const char *caveat; /* Tells operators which guarantee does not hold with this client, or is "". */
    /* The names of the client's environment variables. Each is NULL if the client has no such variable. */
    const char *stopped_variable, *enabled_variable, *conductor_variable, *log_format_variable, *l1_variable;
    const char *admin_variable, *rpc_addr_variable;
};

/* Returns the description of an enum client_kind. CLIENT_AUTO and invalid values yield that of CLIENT_UNKNOWN. */
const struct client *client_of(uint32_t kind);

/* Returns true if a client of this kind has at least one of the quirks in the mask. */
static inline bool client_has(uint32_t kind, uint32_t quirks)
{
    return (client_of(kind)->quirks & quirks) != 0;
}

/* Returns true if only an operator can make the client leave orphaned blocks, by rewinding its execution client. */
static inline bool client_needs_manual_rewind(uint32_t kind)
{
    return client_has(kind, QUIRK_KEEPS_ORPHANED) && !client_has(kind, QUIRK_ACCEPTS_ANY_BLOCK);
}

/* Parses the value of --node.kind. Returns CLIENT_KIND_COUNT if the text is not a known name or alias. */
enum client_kind client_kind_parse(const char *text);
#define CLIENT_KINDS_TEXT "auto, op-node, kona-node, base-consensus or unknown"

/* Detects the client from userAgent in opp2p_self and from the result of optimism_version. Either may be NULL. */
enum client_kind client_kind_detect(const char *user_agent, const char *version);

/* The execution clients differ only in how they tell their fork times (healthd/checks/execution_forks.h). */
enum execution_kind { EXECUTION_UNKNOWN, EXECUTION_GETH, EXECUTION_RETH };

/* Detects the execution client from the result of web3_clientVersion, which may be NULL. */
enum execution_kind execution_kind_detect(const char *version);

/* op-supernode serves each chain at URL/CHAIN_ID, and this method at URL. */
#define CLIENT_SUPERNODE_METHOD "heartbeat_check"
/* Returns the length of URL and its slash if `node_url` has that form, and otherwise 0. */
size_t client_supernode_url_length(const char *node_url);

/* The command-line flags that give a client its L1 endpoint. */
#define CLIENT_L1_FLAG "l1"
#define CLIENT_L1_FLAG_LONG "l1-eth-rpc"

#define CLIENT_SAFE_LAG_VARIABLE "OP_NODE_SEQUENCER_MAX_SAFE_LAG"

/* If this variable is set, op-node saves whether it is sequencing, and resumes by itself after a restart. */
#define CLIENT_SAVED_STATE_VARIABLE "OP_NODE_RPC_ADMIN_STATE"

/* With --syncmode=execution-layer, op-node has no head until it receives a block above genesis.
 * CLIENT_SYNC_OWN_HEAD_ARGUMENT turns that mode off. */
#define CLIENT_SYNC_FLAG "syncmode"
#define CLIENT_SYNC_VARIABLE "OP_NODE_SYNCMODE"
#define CLIENT_SYNC_NEEDS_BLOCK "execution-layer"
#define CLIENT_SYNC_OWN_HEAD_ARGUMENT "--syncmode=consensus-layer"
/* The deprecated flag for execution-layer sync. op-node refuses to start if it gets both this flag and --syncmode. */
#define CLIENT_ENGINE_SYNC_FLAG "l2.engine-sync"
#define CLIENT_ENGINE_SYNC_VARIABLE "OP_NODE_L2_ENGINE_SYNC_ENABLED"

/* The meaning of a client's error response to an admin call. */
enum client_error {
    CLIENT_ERROR_UNRECOGNIZED, /* The error is not a known one, so only the client's state shows what happened. */
    CLIENT_ERROR_RUNNING,
    CLIENT_ERROR_STOPPED,
    /* The sequencer is not on the requested head. This can be temporary, because the sequencer may learn of a new head
     * later than optimism_syncStatus reports it. */
    CLIENT_ERROR_OTHER_HEAD,
    CLIENT_ERROR_NOT_LEADER,
    CLIENT_ERROR_KNOWN_BLOCK,
    CLIENT_ERROR_BAD_HASH,
    CLIENT_ERROR_NO_METHOD,
    CLIENT_ERROR_GENERIC, /* An internal error without details, which may stand for any of the other errors. */
};

enum client_error client_read_error(int code, const char *text);

#endif
