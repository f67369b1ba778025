#include "rpcd/access/credentials.h"

#include <openssl/crypto.h>
#include <string.h>
#include <strings.h>

/* Fits a JSON web token and a user name. */
#define PASSWORD_MAX_BYTES 1024

void credentials_init(struct credentials *c, const struct config_rpcd *config)
{
    memset(c, 0, sizeof *c);
    c->is_needed = config->jwt_secret_count != 0;
    if (!c->is_needed)
        return;
    memcpy(c->secret, config->jwt_secrets[0], sizeof c->secret);
    for (size_t i = 0; i < TOKEN_KIND_COUNT; i++) {
        token_make(c->secret, &token_kinds[i], c->tokens[i].text);
        c->tokens[i].access = token_kinds[i].access;
    }
    memcpy(c->tokens[TOKEN_KIND_COUNT].text, config->node_token, RPC_TOKEN_SIZE);
    c->tokens[TOKEN_KIND_COUNT].access = ACCESS_READ | ACCESS_NODE;
}

/* Compares with every token, in constant time. */
static unsigned find_token(const struct credentials *c, const char *token)
{
    unsigned access = 0;
    if (strlen(token) != RPC_TOKEN_SIZE - 1)
        return 0;
    for (size_t i = 0; i < sizeof c->tokens / sizeof c->tokens[0]; i++)
        if (CRYPTO_memcmp(token, c->tokens[i].text, RPC_TOKEN_SIZE) == 0)
            access = c->tokens[i].access;
    return access;
}

/* Skips the name of the scheme and the spaces after it. Returns NULL if it is another scheme. */
static const char *skip_scheme(const char *authorization, const char *scheme)
{
    size_t len = strlen(scheme);
    if (strncasecmp(authorization, scheme, len) != 0 || authorization[len] != ' ')
        return NULL;
    return authorization + len + strspn(authorization + len, " ");
}

unsigned credentials_check(const struct credentials *c, const char *authorization, uint64_t now_s,
                           const char **ret_problem)
{
    char text[PASSWORD_MAX_BYTES];
    *ret_problem = NULL;
    if (!c->is_needed)
        return ACCESS_ALL;
    if (authorization == NULL) {
        *ret_problem =
            "this conductor needs a token. To get one, run conductorctl token on its machine. Put it into the "
            "URL: http://any:TOKEN@HOST:PORT";
        return 0;
    }
    const char *token = skip_scheme(authorization, "Bearer"), *basic = skip_scheme(authorization, "Basic");
    if (basic != NULL && base64_decode(basic, strlen(basic), text, sizeof text) >= 0) {
        const char *colon = strchr(text, ':');
        token = colon != NULL ? colon + 1 : NULL;
    }
    if (token != NULL && strchr(token, '.') != NULL) {
        *ret_problem = jwt_check(c->secret, token, now_s);
        return *ret_problem == NULL ? ACCESS_ALL : 0;
    }
    unsigned access = token != NULL ? find_token(c, token) : 0;
    if (access == 0)
        *ret_problem = "this token is wrong, or it was made before the secret of --rpc.jwt-secret changed: run "
                       "conductorctl token again";
    return access;
}
