#include "rpcd/access/credentials.h"

#include <openssl/crypto.h>
#include <string.h>
#include <strings.h>

/* The size of the buffer for a decoded Basic credential, which fits a user name and a JSON web token. */
#define PASSWORD_MAX_BYTES 1024

void credentials_init(struct credentials *c, const struct config_rpcd *config)
{
    /* Forwarded calls are signed with a derived key instead of the JWT secret, so that the signature of a call can
     * never be used as a token. */
    static const char KEY_TEXT[] = "op-conductor key for calls";
    if (config->jwt_secret_count != 0)
        memset(c, 0, sizeof *c);
    memcpy(c->batcher_token, config->batcher_token, RPC_TOKEN_SIZE);
    if (config->jwt_secret_count == 0)
        return;
    c->is_required = true;
    c->keys.count = config->jwt_secret_count < JWT_SECRETS_MAX ? config->jwt_secret_count : JWT_SECRETS_MAX;
    for (size_t s = 0; s < c->keys.count; s++) {
        memcpy(c->secrets[s], config->jwt_secrets[s], JWT_SECRET_BYTES);
        jwt_sign(c->secrets[s], KEY_TEXT, sizeof KEY_TEXT - 1, c->keys.key[s]);
        for (size_t i = 0; i < TOKEN_KIND_COUNT; i++)
            token_make(c->secrets[s], &token_kinds[i], c->tokens[s][i]);
    }
    memcpy(c->node_token, config->node_token, RPC_TOKEN_SIZE);
}

static struct caller caller_of_secret(const struct credentials *c, size_t secret, unsigned access, const char *label)
{
    struct caller caller = {.access = access, .token_label = label, .keys.count = 1};
    memcpy(caller.keys.key[0], c->keys.key[secret], JWT_MAC_BYTES);
    return caller;
}

/* Returns the caller that `token` identifies, with access 0 if there is none. All valid tokens are compared in constant
 * time, so that the timing reveals nothing about them. */
static struct caller find_token(const struct credentials *c, const char *token)
{
    static const char *const label[TOKEN_KIND_COUNT] = {"read token", "node token", "batcher token", "operate token"};
    struct caller caller = {.access = 0};
    if (strlen(token) != RPC_TOKEN_SIZE - 1)
        return caller;
    for (size_t s = 0; s < c->keys.count; s++)
        for (size_t i = 0; i < TOKEN_KIND_COUNT; i++)
            if (CRYPTO_memcmp(token, c->tokens[s][i], RPC_TOKEN_SIZE) == 0)
                caller = caller_of_secret(c, s, token_kinds[i].access, label[i]);
    if (CRYPTO_memcmp(token, c->node_token, RPC_TOKEN_SIZE) == 0)
        caller = (struct caller){
            .access = ACCESS_READ | ACCESS_NODE, .token_label = "op-node's token", .is_managed_node = true};
    if (CRYPTO_memcmp(token, c->batcher_token, RPC_TOKEN_SIZE) == 0)
        caller = (struct caller){
            .access = ACCESS_READ | ACCESS_BATCHER, .token_label = "op-batcher's token", .is_managed_batcher = true};
    return caller;
}

static struct caller check_jwt(const struct credentials *c, const char *jwt, uint64_t now_s, const char **ret_problem)
{
    size_t s = 0;
    while (s + 1 < c->keys.count && !jwt_is_signed_with(c->secrets[s], jwt))
        s++;
    *ret_problem = jwt_check(c->secrets[s], jwt, now_s);
    return *ret_problem == NULL ? caller_of_secret(c, s, ACCESS_ALL, "JSON web token") : (struct caller){.access = 0};
}

/* Returns the credential that follows `scheme` in an Authorization header, or NULL if the header uses another
 * scheme. */
static const char *skip_scheme(const char *authorization, const char *scheme)
{
    size_t len = strlen(scheme);
    if (strncasecmp(authorization, scheme, len) != 0 || authorization[len] != ' ')
        return NULL;
    return authorization + len + strspn(authorization + len, " ");
}

/* Returns the token in an Authorization header, which may be in `ret_text`, or NULL. */
static const char *read_token(const char *authorization, char ret_text[PASSWORD_MAX_BYTES])
{
    const char *basic = skip_scheme(authorization, "Basic");
    if (basic == NULL || base64_decode(basic, strlen(basic), ret_text, PASSWORD_MAX_BYTES) < 0)
        return skip_scheme(authorization, "Bearer");
    const char *colon = strchr(ret_text, ':');
    return colon != NULL ? colon + 1 : NULL;
}

struct caller credentials_check(const struct credentials *c, const char *authorization, uint64_t now_s,
                                const char **ret_problem)
{
    char text[PASSWORD_MAX_BYTES];
    const char *token = authorization != NULL ? read_token(authorization, text) : NULL;
    *ret_problem = NULL;
    if (!c->is_required)
        return (struct caller){.access = ACCESS_ALL,
                               .token_label = "no token",
                               .is_managed_batcher = token != NULL && find_token(c, token).is_managed_batcher};
    if (authorization == NULL) {
        *ret_problem =
            "this conductor needs a token. To get one, run conductorctl token on its machine. Put it into the "
            "URL: http://any:TOKEN@HOST:PORT";
        return (struct caller){.access = 0};
    }
    if (token != NULL && strchr(token, '.') != NULL)
        return check_jwt(c, token, now_s, ret_problem);
    const struct caller caller = find_token(c, token != NULL ? token : "");
    if (caller.access == 0)
        *ret_problem = "this token is wrong, or it was made before the secret of --rpc.jwt-secret changed: run "
                       "conductorctl token again";
    return caller;
}
