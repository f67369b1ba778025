#include "rpcd/wiring/apply_settings.h"

#include "rpcd/http/rpc_tls.h"
#include "shared/base/err.h"
#include "shared/proto/messages_common.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

int rpcd_apply_settings(void *ctx, const void *config, char *ret_error)
{
    struct rpcd *app = ctx;
    const struct config_rpcd *next = config;
    char error[TLS_ERROR_SIZE];
    if (next->jwt_secret_count > JWT_SECRETS_MAX)
        return OC_EPROTO;
    /* The TLS change is the only step that can fail. It comes first, so that a failed reload changes nothing. */
    if (rpc_tls_change(app, &next->tls, error) < 0) {
        snprintf(ret_error, TEXT_SIZE, "%.*s", TEXT_SIZE - 1, error);
        return -EINVAL;
    }
    /* The token of a managed op-node is not replaced, because it is part of the URL with which op-node was started. */
    app->config.jwt_secret_count = next->jwt_secret_count;
    memcpy(app->config.jwt_secrets, next->jwt_secrets, sizeof app->config.jwt_secrets);
    credentials_init(&app->credentials, &app->config);
    return 0;
}
