/* Reads the JWT secret (--rpc.jwt-secret), and derives from it the tokens for conductorctl's calls and for
 * `conductorctl token`. Calls over the admin socket need no token. */
#include "rpcd/access/token.h"
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/rpc/method_table.h"
#include "shared/base/clock.h"
#include "shared/base/redact.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The path at which the installer stores the JWT secret. */
#define SECRET_PATH "/etc/op-conductor/jwt.hex"

/* Reads the local conductor's JWT secrets. Returns their number, or a negative code with a message in `error`. */
static int read_secrets(uint8_t ret[JWT_SECRETS_MAX][JWT_SECRET_BYTES], char *error, size_t error_size)
{
    char path[CTL_RPC_SIZE];
    ctl_service_setting("RPC_JWT_SECRET", path, sizeof path);
    return jwt_secrets_read(path[0] != '\0' ? path : SECRET_PATH, ret, error, error_size);
}

/* A read-only method is called with the token that permits only reads. Any other method is called with a JSON web token
 * that soon expires. Both limit the damage if another program listens at the RPC address and captures the token. */
bool ctl_authorize(const char *method, unsigned secret, char *ret, size_t size)
{
    const struct method *m = method_find(method);
    uint8_t secrets[JWT_SECRETS_MAX][JWT_SECRET_BYTES];
    char error[512], token[JWT_SIZE];
    if (m == NULL || read_secrets(secrets, error, sizeof error) <= (int)secret)
        return false;
    if (m->access == ACCESS_READ)
        token_make(secrets[secret], &token_kinds[0], token);
    else
        jwt_make(secrets[secret], clock_wall_ms() / 1000, token);
    snprintf(ret, size, "Authorization: Bearer %s", token);
    return true;
}

void ctl_hint_secret(FILE *err)
{
    uint8_t secrets[JWT_SECRETS_MAX][JWT_SECRET_BYTES];
    char error[512];
    if (read_secrets(secrets, error, sizeof error) < 0)
        fprintf(err, "conductorctl: %s. Use sudo, or set $OP_CONDUCTOR_RPC_JWT_SECRET to a copy of the file\n", error);
}

/* Returns whether stdout and stderr go to the same pipe or file. `conductorctl token` then omits its warning, because a
 * script that captures both would mistake the warning for part of the token. */
static bool are_outputs_joined(void)
{
    struct stat out, err;
    return isatty(STDOUT_FILENO) == 0 && fstat(STDOUT_FILENO, &out) == 0 && fstat(STDERR_FILENO, &err) == 0 &&
           out.st_dev == err.st_dev && out.st_ino == err.st_ino;
}

int ctl_token(const struct ctl_request *req)
{
    uint8_t secrets[JWT_SECRETS_MAX][JWT_SECRET_BYTES];
    char error[512], token[RPC_TOKEN_SIZE];
    const struct token_kind *kind = token_kinds;
    while (kind < token_kinds + TOKEN_KIND_COUNT && strcmp(kind->name, req->words[0]) != 0)
        kind++;
    if (kind == token_kinds + TOKEN_KIND_COUNT) {
        fprintf(stderr, "conductorctl: token: '%s' is not read, node, batcher or operate\n",
                REDACTED(SECRET_OR_PATH, req->words[0]));
        return CTL_USAGE;
    }
    if (read_secrets(secrets, error, sizeof error) < 0) {
        ctl_hint_secret(stderr);
        return CTL_REFUSED;
    }
    token_make(secrets[0], kind, token);
    printf("%s\n", token);
    if ((strcmp(kind->name, "node") == 0 || strcmp(kind->name, "batcher") == 0) && !are_outputs_joined())
        fprintf(
            stderr,
            "conductorctl: warning: op-%s writes this token into its log, as part of the URL. Keep that log private\n",
            kind->name);
    return CTL_OK;
}
