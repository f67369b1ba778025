#include "consensus/certificates/load_certificates.h"

#include "consensus/tls/certificates.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/tls/expiry.h"
#include "shared/tls/skipped_pem.h"
#include "shared/worker/worker.h"

#include <fcntl.h>
#include <openssl/crypto.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A certificate, its key and the CA bundle, while they are being parsed and checked. */
struct load {
    uv_work_t work;
    struct core *core;
    struct loaded_certificates *loaded;
    uint64_t request_id;
    char own_name[SERVER_ID_SIZE];
    struct config_tls *tls;            /* The CA bundle follows this struct in the same allocation. */
    struct certificates *certificates; /* NULL if parsing failed, with the reason in `error`. */
    struct msg_skipped_pem skipped;
    uint8_t digest[SHA256_DIGEST_LENGTH];
    char error[CERTIFICATES_ERROR_SIZE];
};

static void load_free(struct load *l)
{
    if (l->tls != NULL)
        explicit_bzero(l->tls->pem, sizeof l->tls->pem);
    free(l->tls);
    certificates_free(l->certificates);
    free(l);
}

/* Reads the sealed memfd that the supervisor sent. Returns NULL if the file is malformed or memory runs out. */
static struct load *load_read(struct core *core, struct loaded_certificates *loaded, int fd)
{
    uint64_t bytes;
    if (fd_check_sealed(fd, F_SEAL_SHRINK | F_SEAL_WRITE, &bytes) < 0 || bytes < sizeof(struct config_tls) ||
        bytes > sizeof(struct config_tls) + CONFIG_AUTHORITIES_MAX_BYTES)
        return NULL;
    struct load *l = malloc(sizeof *l);
    if (l == NULL)
        return NULL;
    *l = (struct load){.work.data = l, .core = core, .loaded = loaded, .tls = malloc(bytes)};
    memcpy(l->own_name, core->config.common.server_id, sizeof l->own_name);
    if (l->tls != NULL && fd_pread_all(fd, l->tls, bytes, 0) == 0 && l->tls->ca_bytes == bytes - sizeof *l->tls &&
        (uint64_t)l->tls->cert_bytes + l->tls->key_bytes <= sizeof l->tls->pem)
        return l;
    load_free(l);
    return NULL;
}

static void load_parse(struct load *l)
{
    const struct config_tls *tls = l->tls;
    const struct pem_text pem = {.cert = tls->pem,
                                 .cert_bytes = tls->cert_bytes,
                                 .key = tls->pem + tls->cert_bytes,
                                 .key_bytes = tls->key_bytes,
                                 .ca = (const char *)(tls + 1),
                                 .ca_bytes = tls->ca_bytes};
    l->skipped.in_cert = pem_warn_of_skipped_block("--consensus.tls.cert", pem.cert, pem.cert_bytes);
    l->skipped.in_key = pem_warn_of_skipped_block("--consensus.tls.key", pem.key, pem.key_bytes);
    l->skipped.in_ca = pem_warn_of_skipped_block("--consensus.tls.ca", pem.ca, pem.ca_bytes);
    l->certificates = certificates_new(&pem, l->own_name, l->error);
    if (SHA256((const uint8_t *)tls, sizeof *tls + tls->ca_bytes, l->digest) != NULL)
        return;
    certificates_free(l->certificates);
    l->certificates = NULL;
    snprintf(l->error, sizeof l->error, TLS_UNUSABLE);
}

/* Whether the certificate identifies this node and no other member. During op-conductor --check there are no peers, so
 * only the member names in the settings are compared. */
static bool identifies_only_self(struct load *l)
{
    const struct core *core = l->core;
    struct member_names names = {.count = 0};
    char reason[NAMES_REASON_SIZE];
    if (core->peers != NULL)
        peers_find_names(core->peers, &names);
    for (unsigned i = 0; i < core->config.listed.count; i++)
        (void)member_names_add(&names, core->config.listed.members[i].name);
    if (certificates_check_own_name(l->certificates, &names, reason))
        return true;
    snprintf(l->error, sizeof l->error, "the certificate of --consensus.tls.cert is %s", reason);
    return false;
}

/* Checks the parsed certificates and puts them into use. Returns false, with the reason in l->error, if they are
 * rejected. */
static bool load_install(struct load *l)
{
    struct core *core = l->core;
    const int64_t now_s = (int64_t)(clock_wall_ns() / 1000000000);
    if (l->certificates == NULL || !identifies_only_self(l))
        return false;
    if (core->peers != NULL && !peers_check_renewal(core->peers, l->certificates, l->error, sizeof l->error))
        return false;
    const struct tls_validity *valid = certificates_validity(l->certificates);
    const char *problem = tls_validity_check(valid, now_s);
    if (problem != NULL && l->loaded->validity.expire_s > now_s) {
        snprintf(l->error, sizeof l->error, "%s", problem);
        return false;
    }
    /* An expired or not yet valid certificate is accepted only if the worker has no unexpired one. The worker then uses
     * it until it is renewed. */
    if (problem != NULL)
        LOG_ERROR("Other conductors will reject this node's mTLS certificate", LOG_S("reason", problem));
    else if (tls_needs_renewal(valid->expire_s, valid->renewal_s, now_s))
        LOG_WARN(valid->is_ca_due_first ? "The CA of the certificate expires soon: rotate the CA"
                                        : "The certificate expires soon: renew it",
                 LOG_I("days", (valid->expire_s - now_s) / TLS_DAY_S));
    l->loaded->validity = *valid;
    /* Every reload sends the files again, even if they are unchanged. The digest avoids reinstalling them, because
     * installing certificates replaces all peer connections, which can lose the forwarded calls on them. */
    if (core->peers != NULL && memcmp(l->loaded->digest, l->digest, sizeof l->digest) != 0) {
        memcpy(l->loaded->digest, l->digest, sizeof l->digest);
        peers_set_certificates(core->peers, l->certificates, l->tls->allow_plain != 0);
        l->certificates = NULL;
    }
    return true;
}

int certificates_load_first(struct core *core, struct loaded_certificates *loaded)
{
    int fd = WORKER_FD_CERTIFICATES;
    if (!core->config.has_tls)
        return 0;
    struct load *l = load_read(core, loaded, fd);
    fd_close(&fd);
    if (l == NULL) {
        LOG_CRIT("Cannot read the certificates received from the supervisor");
        return -1;
    }
    load_parse(l);
    loaded->skipped_at_start = l->skipped;
    const bool is_accepted = load_install(l);
    if (!is_accepted)
        LOG_CRIT("Cannot use TLS between conductors", LOG_S("reason", l->error));
    load_free(l);
    return is_accepted ? 0 : -1;
}

static void parse_in_thread(void *load)
{
    load_parse(load);
    OPENSSL_thread_stop();
}

/* Parsing runs outside the loop, because a large CA bundle could block it for longer than the election timeout. The
 * pool's thread only waits for a short-lived one. Parsing fills the allocator's cache of its thread, which is released
 * only when the thread ends, so reloads would otherwise leave over 4 MB in the 16 threads of the pool. */
static void on_work(uv_work_t *work)
{
    uv_thread_t thread;
    if (uv_thread_create(&thread, parse_in_thread, work->data) == 0)
        (void)uv_thread_join(&thread);
    else
        parse_in_thread(work->data);
}

static void on_parsed(uv_work_t *work, int status)
{
    struct load *l = work->data;
    if (status == 0 && !l->core->is_exiting) {
        const struct msg_certificates_result result = {.is_accepted = load_install(l)};
        if (result.is_accepted != 0)
            LOG_INFO("Using the new certificates for TLS between conductors");
        else
            LOG_ERROR("Cannot load the changed certificates: the old ones stay in use", LOG_S("reason", l->error));
        core_send_supervisor(l->core, MSG_SKIPPED_PEM, 0, &l->skipped, -1);
        core_send_supervisor(l->core, MSG_CERTIFICATES_RESULT, l->request_id, &result, -1);
    }
    load_free(l);
}

int certificates_load_new(struct core *core, struct loaded_certificates *loaded, uv_loop_t *loop,
                          const struct chan_msg *msg)
{
    struct load *l = load_read(core, loaded, msg->fd);
    if (l == NULL)
        return OC_EPROTO;
    l->request_id = msg->request_id;
    /* uv_queue_work fails only if the work callback is NULL. */
    (void)uv_queue_work(loop, &l->work, on_work, on_parsed);
    return 0;
}
