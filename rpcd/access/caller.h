/* Who has made a request, and what they may do. */
#ifndef OC_RPCD_ACCESS_CALLER_H
#define OC_RPCD_ACCESS_CALLER_H

#include "rpcd/access/token.h"
#include "shared/proto/message_bodies.h"

#include <stdbool.h>

/* Made from the secrets. They sign the calls that are passed on to other members (forwarded_call.h). */
struct call_keys {
    unsigned count;
    uint8_t key[JWT_SECRETS_MAX][JWT_MAC_BYTES];
};

struct caller {
    unsigned access;         /* enum access; 0: refused */
    const char *token_label; /* "operate token", …; NULL: the admin socket */
    bool is_managed_node;    /* the managed op-node: its token is good on this node only */
    struct call_keys keys;   /* of the secrets that the caller has a right to */
};

#define CALLER_CLAIM_HEADER "x-conductor-user"
#define CALLER_CLAIM_MAX_BYTES 32

/* Writes "uid 0", or "alice (uid 0)". claim: the name that the client gives, or NULL. Nobody checks it, so it loses
 * all characters with which it could pass for a fact. Pure. */
void caller_describe(const char *claim, const char *origin, char ret[WHO_SIZE]);
/* Writes "WHO via MEMBER". `who` comes from that member, and is cut rather than the member's name. Pure. */
void caller_describe_via(const char *who, const char *member, char ret[WHO_SIZE]);

#endif
