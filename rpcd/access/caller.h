/* The identity and the permissions of the sender of an RPC request. */
#ifndef OC_RPCD_ACCESS_CALLER_H
#define OC_RPCD_ACCESS_CALLER_H

#include "rpcd/access/token.h"
#include "shared/proto/orders.h"

#include <stdbool.h>

/* The keys that sign calls forwarded to other members (forwarded_call.h). Each is derived from one JWT secret. */
struct call_keys {
    unsigned count;
    uint8_t key[JWT_SECRETS_MAX][JWT_MAC_BYTES];
};

struct caller {
    unsigned access; /* The permissions as bits of enum access, or 0 if the caller is refused. */
    /* The credential's name for events, such as "operate token", or NULL for the admin socket. */
    const char *token_label;
    bool is_managed_node;     /* The caller has the managed op-node's token, which is valid on this node only. */
    bool is_managed_batcher;  /* The same for the managed op-batcher. */
    bool has_only_go_methods; /* `access` applies only to the methods that the Go op-conductor also has. */
    /* The conductor has no tokens, and the caller has used neither loopback nor the admin socket
     * (rpc/remote_callers.h). */
    bool is_remote_without_token;
    /* The keys with which rpcd signs this caller's forwarded calls. If the caller used a token that derives from a JWT
     * secret, this holds only the key of that secret. */
    struct call_keys keys;
};

#define CALLER_CLAIM_HEADER "x-conductor-user"
#define CALLER_CLAIM_MAX_BYTES 32
#define CALLER_COMMAND_HEADER "x-conductor-command"

/* Describes a caller for the event history, as "uid 0" or "alice (uid 0)". `origin` is what rpcd has verified about the
 * caller. `claim` is the user name that the client sent, or NULL. The claim is not verified, so spaces, parentheses and
 * other characters with which it could imitate `origin` are replaced. */
void caller_describe(const char *claim, const char *origin, char ret[WHO_SIZE]);
/* Describes the caller of a forwarded call as "WHO via MEMBER". `who` is text from the forwarding member, so its
 * unprintable characters are replaced. If the result is too long, `who` is truncated and the member's name is
 * preserved. */
void caller_describe_via(const char *who, const char *member, char ret[WHO_SIZE]);
/* Copies the command that the caller claims to have typed, which may be NULL. Only letters, digits, hyphens, dots and
 * spaces are kept, so that the claim cannot imitate another part of an event. */
void caller_copy_command(const char *claim, char ret[COMMAND_SIZE]);

#endif
