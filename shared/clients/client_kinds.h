/* All that differs between the consensus clients: how they are recognised, their variables, limits and habits, and what
 * their errors mean. No other file names a client or matches its words. The rest of the program says "op-node" for any
 * of them, and asks for a habit. Pure. tests/contract checks these facts against the real programs. */
#ifndef OC_SHARED_CLIENTS_CLIENT_KINDS_H
#define OC_SHARED_CLIENTS_CLIENT_KINDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum client_kind { CLIENT_AUTO, CLIENT_UNKNOWN, CLIENT_OP_NODE, CLIENT_KONA, CLIENT_BASE, CLIENT_KIND_COUNT };

/* Each is known of a client, or it is not set. So a client of which nothing is known gets neither the trust that some
 * allow, nor any remedy. */
enum client_quirk {
    QUIRK_COMMITS_FIRST = 1 << 0,     /* nobody sees a block before its commit has succeeded */
    QUIRK_DROPS_REFUSED = 1 << 1,     /* a stop frees it from a block whose commit is refused */
    QUIRK_CHECKS_START = 1 << 2,      /* it starts only on the given head, and only if its conductor leads */
    QUIRK_GOSSIPS_REFUSED = 1 << 3,   /* it keeps such a block, and gossips it as soon as it has the answer */
    QUIRK_REPEATS_REFUSED = 1 << 4,   /* it commits such a block again and again, until it is restarted */
    QUIRK_ACCEPTS_ANY_BLOCK = 1 << 5, /* any block that it gets becomes its head, also an old one */
    QUIRK_OMITS_HEAD = 1 << 6,        /* after its start it is on its execution client's head, but reports none */
    QUIRK_RESET_HARMS = 1 << 7,
    QUIRK_SLOW_STATUS = 1 << 8, /* each status asks L1 */
    QUIRK_RETRIES_FOREVER =
        1 << 9,                  /* it tries a block that fails again and again, and takes no other until its restart */
    QUIRK_SYNCS_FIRST = 1 << 10, /* with an unsafe head but no safe one, it still syncs and cannot start */
    QUIRK_QUICK_STATUS = 1 << 11, /* its status comes from memory, so a late one means that it hangs */
};

struct client {
    const char *name;
    const char *aliases;    /* for --node.kind, each between blanks */
    const char *user_agent; /* in opp2p_self */
    uint32_t quirks;        /* enum client_quirk */
    size_t request_max_bytes;
    const char *caveat; /* the guarantee that cannot hold with it, for people; "": all hold */
    /* Its variables. NULL: it has none. */
    const char *stopped_variable, *enabled_variable, *conductor_variable, *log_format_variable, *l1_variable;
};

/* CLIENT_AUTO, and numbers that are out of range, are CLIENT_UNKNOWN. */
const struct client *client_of(uint32_t kind);

/* Whether it has any of these. */
static inline bool client_has(uint32_t kind, uint32_t quirks)
{
    return (client_of(kind)->quirks & quirks) != 0;
}

/* Reads the value of --node.kind. Returns CLIENT_KIND_COUNT if it is none of CLIENT_KINDS_TEXT. */
enum client_kind client_kind_parse(const char *text);
#define CLIENT_KINDS_TEXT "auto, op-node, kona-node, base-consensus or unknown"

/* From userAgent in opp2p_self, and from optimism_version. Both may be NULL. */
enum client_kind client_kind_detect(const char *user_agent, const char *version);

/* The flags in which clients get their L1 endpoint. */
#define CLIENT_L1_FLAG "l1"
#define CLIENT_L1_FLAG_LONG "l1-eth-rpc"

#define CLIENT_SAFE_LAG_VARIABLE "OP_NODE_SEQUENCER_MAX_SAFE_LAG"

/* With this, op-node would remember that it sequences, and go on after a restart. */
#define CLIENT_SAVED_STATE_VARIABLE "OP_NODE_RPC_ADMIN_STATE"

/* In this mode, op-node has no head until it gets a block above block 0. The argument turns the mode off. */
#define CLIENT_SYNC_FLAG "syncmode"
#define CLIENT_SYNC_VARIABLE "OP_NODE_SYNCMODE"
#define CLIENT_SYNC_NEEDS_BLOCK "execution-layer"
#define CLIENT_SYNC_OWN_HEAD_ARGUMENT "--syncmode=consensus-layer"
/* The deprecated switch for that mode. op-node refuses to start if it also gets --syncmode. */
#define CLIENT_ENGINE_SYNC_FLAG "l2.engine-sync"
#define CLIENT_ENGINE_SYNC_VARIABLE "OP_NODE_L2_ENGINE_SYNC_ENABLED"

/* What the error of an admin call says. */
enum client_error {
    CLIENT_ERROR_UNRECOGNIZED, /* that we understand: only its state can tell */
    CLIENT_ERROR_RUNNING,
    CLIENT_ERROR_STOPPED,
    CLIENT_ERROR_OTHER_HEAD, /* its sequencer learns of a new head later than its status does */
    CLIENT_ERROR_NOT_LEADER,
    CLIENT_ERROR_KNOWN_BLOCK,
    CLIENT_ERROR_BAD_HASH,
    CLIENT_ERROR_NO_METHOD,
    CLIENT_ERROR_GENERIC, /* it may be any of these */
};

enum client_error client_read_error(int code, const char *text);

#endif
