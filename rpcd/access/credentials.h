/* Decides what a caller may do, from the credentials in its request. */
#ifndef OC_RPCD_ACCESS_CREDENTIALS_H
#define OC_RPCD_ACCESS_CREDENTIALS_H

#include "rpcd/access/caller.h"

#include <stdbool.h>

/* Starts as all zero. */
struct credentials {
    bool is_required;      /* false: there is no secret, and everybody may do everything */
    struct call_keys keys; /* one for each secret */
    uint8_t secrets[JWT_SECRETS_MAX][JWT_SECRET_BYTES];
    char tokens[JWT_SECRETS_MAX][TOKEN_KIND_COUNT][RPC_TOKEN_SIZE];
    char node_token[RPC_TOKEN_SIZE]; /* of the managed op-node */
};

/* Makes the tokens that callers may show. Can be called again with other secrets. Without any, the old ones stay: only
 * a restart opens the port. */
void credentials_init(struct credentials *c, const struct config_rpcd *config);

/* authorization: the header of that name, NULL if there is none. It has a JSON web token or one of the tokens: as
 * Bearer, or as the password of Basic, which is how clients send the user and password of a URL. If the caller may do
 * nothing, *ret_problem says how to fix it. */
struct caller credentials_check(const struct credentials *c, const char *authorization, uint64_t now_s,
                                const char **ret_problem);

#endif
