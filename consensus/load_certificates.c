#include "consensus/load_certificates.h"

#include "consensus/dispatch_messages.h"
#include "consensus/tls/certificates.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define DAY_S 86400
#define SOON_DAYS 14 /* as in conductorctl doctor and the alert */

/* Returns false with the reason in `error`. */
static bool load(struct node *n, const struct config_tls *tls, char error[CERTIFICATES_ERROR_SIZE])
{
    const struct pem_text pem = {.cert = tls->pem,
                                 .cert_bytes = tls->cert_bytes,
                                 .key = tls->pem + tls->cert_bytes,
                                 .key_bytes = tls->key_bytes,
                                 .ca = tls->pem + tls->cert_bytes + tls->key_bytes,
                                 .ca_bytes = tls->ca_bytes};
    const int64_t now_s = (int64_t)(clock_wall_ns() / 1000000000);
    struct certificates *certificates = certificates_new(&pem, n->config.common.server_id, error);
    if (certificates == NULL)
        return false;
    const char *problem = certificates_check_time(certificates, now_s);
    if (problem != NULL && n->certificate_expires_s > now_s) {
        snprintf(error, CERTIFICATES_ERROR_SIZE, "%s", problem);
        certificates_free(certificates);
        return false;
    }
    int64_t days = (certificates_expire_s(certificates) - now_s) / DAY_S;
    if (problem != NULL) /* there is nothing better: run, and wait for a new one */
        LOG_ERROR("Other conductors refuse this one", LOG_S("reason", problem));
    else if (days < SOON_DAYS)
        LOG_WARN("The certificate expires soon: renew it", LOG_I("days", days));
    n->certificate_expires_s = certificates_expire_s(certificates);
    if (n->peers != NULL)
        peers_set_certificates(n->peers, certificates, tls->allow_plain != 0);
    else /* op-conductor --check */
        certificates_free(certificates);
    return true;
}

int certificates_load_first(struct node *n)
{
    char error[CERTIFICATES_ERROR_SIZE];
    if (n->config.tls.cert_bytes == 0 || load(n, &n->config.tls, error))
        return 0;
    LOG_CRIT("Cannot use TLS between conductors", LOG_S("reason", error));
    return -1;
}

int certificates_load_new(struct node *n, const struct chan_msg *msg)
{
    static struct config_tls tls; /* too large for the stack */
    char error[CERTIFICATES_ERROR_SIZE];
    uint64_t bytes;
    if (fd_check_sealed(msg->fd, F_SEAL_SHRINK | F_SEAL_WRITE, &bytes) < 0 || bytes != sizeof tls ||
        fd_pread_all(msg->fd, &tls, sizeof tls, 0) < 0)
        return OC_EPROTO;
    const struct msg_certificates_result result = {.is_used = load(n, &tls, error)};
    if (result.is_used != 0)
        LOG_INFO("Using the new certificates for TLS between conductors");
    else
        LOG_ERROR("The certificates have changed, but the old ones stay in use", LOG_S("reason", error));
    channels_send_supervisor(n->channels, MSG_CERTIFICATES_RESULT, msg->request_id, &result, -1);
    return 0;
}
