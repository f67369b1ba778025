/* Authenticates the sender of an RPC request by its Authorization header. token.h describes the tokens. */
#ifndef OC_RPCD_ACCESS_CREDENTIALS_H
#define OC_RPCD_ACCESS_CREDENTIALS_H

#include "rpcd/access/caller.h"

#include <stdbool.h>

/* The secrets and tokens that rpcd accepts. The struct must start zeroed. */
struct credentials {
    bool is_required;      /* False if no JWT secret is configured, in which case every caller has all permissions. */
    struct call_keys keys; /* The keys that sign forwarded calls, one for each JWT secret. */
    uint8_t secrets[JWT_SECRETS_MAX][JWT_SECRET_BYTES];
    char tokens[JWT_SECRETS_MAX][TOKEN_KIND_COUNT][RPC_TOKEN_SIZE];
    char node_token[RPC_TOKEN_SIZE]; /* The token of the managed op-node. */
    char
        batcher_token[RPC_TOKEN_SIZE]; /* The token of the managed op-batcher, which counts even if none is required. */
};

/* Derives the accepted tokens from the JWT secrets in `config`, at the start and after a reload. If `config` has no
 * secret, the previous tokens stay in force, so that only a restart can turn authentication off. */
void credentials_init(struct credentials *c, const struct config_rpcd *config);

/* Authenticates a request. `authorization` is its Authorization header, or NULL. The header carries a JSON web token or
 * a static token, either as a Bearer credential or as the password of Basic authentication, which is how clients send
 * the password of a URL. If the result has access 0, *ret_problem is a message for the client that says what is wrong
 * and how to fix it. */
struct caller credentials_check(const struct credentials *c, const char *authorization, uint64_t now_s,
                                const char **ret_problem);

#endif
