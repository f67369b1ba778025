#include "supervisor/process/certificate_files.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/config/jwt_secret.h"
#include "supervisor/process/sealed_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define PATHS(o) ((const char *const[]){(o)->tls_cert, (o)->tls_key, (o)->tls_ca, NULL})

/* A buffer that receives the contents of several PEM files, concatenated. */
struct pem_buffer {
    char *at;
    size_t bytes;
    const char *what; /* What the buffer holds, for error messages. */
    int limit;
};

/* Appends the file at `path` to the buffer and stores the file's size in *ret_bytes. Returns 0, or a negative code with
 * a message in `error`. */
static int append(struct pem_buffer *buffer, const char *flag, const char *path, uint32_t *ret_bytes, char *error,
                  size_t error_size)
{
    struct stat st = {.st_size = 0};
    int rc = 0;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0 || fstat(fd, &st) < 0)
        rc = -errno;
    else if (!S_ISREG(st.st_mode) || st.st_size == 0)
        rc = OC_ESYNTAX;
    else if ((uint64_t)st.st_size > (size_t)buffer->limit - buffer->bytes)
        rc = -EFBIG;
    else
        rc = fd_pread_all(fd, buffer->at + buffer->bytes, (size_t)st.st_size, 0);
    fd_close(&fd);
    if (rc == OC_ESYNTAX)
        snprintf(error, error_size, "%s of --%s is empty, or not a file", path, flag);
    else if (rc == -EFBIG)
        snprintf(error, error_size, "%s of --%s is too large: %s may have %d bytes together", path, flag, buffer->what,
                 buffer->limit);
    else if (rc < 0)
        snprintf(error, error_size, "cannot read %s of --%s: %s%s", path, flag, err_text(rc),
                 rc == -EACCES ? "; it must belong to " CONDUCTOR_USER_TEXT : "");
    if (rc < 0)
        return rc;
    *ret_bytes = (uint32_t)st.st_size;
    buffer->bytes += (size_t)st.st_size;
    return 0;
}

static struct pem_buffer pem_buffer_of(struct config_tls *tls)
{
    return (struct pem_buffer){.at = tls->pem, .what = "certificates and key", .limit = CONFIG_PEM_SIZE};
}

static int read_files(const struct options *o, struct worker_certificates *ret, char *error, size_t error_size)
{
    struct config_tls *tls = calloc(1, sizeof *tls + CONFIG_AUTHORITIES_MAX_BYTES);
    if (tls == NULL) {
        snprintf(error, error_size, "out of memory");
        return -ENOMEM;
    }
    struct pem_buffer own = pem_buffer_of(tls);
    struct pem_buffer authorities = {
        .at = (char *)(tls + 1), .what = "the authorities", .limit = CONFIG_AUTHORITIES_MAX_BYTES};
    tls->allow_plain = o->tls_allow_plain;
    int rc = append(&own, "consensus.tls.cert", o->tls_cert, &tls->cert_bytes, error, error_size);
    if (rc == 0)
        rc = append(&own, "consensus.tls.key", o->tls_key, &tls->key_bytes, error, error_size);
    if (rc == 0)
        rc = append(&authorities, "consensus.tls.ca", o->tls_ca, &tls->ca_bytes, error, error_size);
    if (rc < 0)
        goto out;
    rc = sealed_file_make("op-conductor-certificates", tls, sizeof *tls + tls->ca_bytes);
    if (rc < 0)
        snprintf(error, error_size, "cannot pass the certificates on: %s", err_text(rc));
    else
        *ret = (struct worker_certificates){.fd = rc, .allows_plain = o->tls_allow_plain};
out:
    explicit_bzero(tls->pem, own.bytes);
    free(tls);
    return rc < 0 ? rc : 0;
}

int certificate_files_read_rpc(const struct options *o, struct config_tls *ret, char *error, size_t error_size)
{
    struct pem_buffer buffer = pem_buffer_of(ret);
    memset(ret, 0, sizeof *ret);
    if (o->rpc_tls_cert[0] == '\0')
        return 0;
    ret->allow_plain = o->rpc_tls_allow_plain;
    int rc = append(&buffer, "rpc.tls.cert", o->rpc_tls_cert, &ret->cert_bytes, error, error_size);
    return rc < 0 ? rc : append(&buffer, "rpc.tls.key", o->rpc_tls_key, &ret->key_bytes, error, error_size);
}

int certificate_files_init(struct certificate_files *f, const struct options *opts, char *error, size_t error_size)
{
    f->opts = opts;
    f->in_use = f->pending = (struct worker_certificates){.fd = -1};
    f->is_tls_enabled = opts->tls_cert[0] != '\0';
    if (!f->is_tls_enabled)
        return 0;
    file_watch_note_read(&f->watch, PATHS(opts));
    return read_files(opts, &f->in_use, error, error_size);
}

void certificate_files_read_again(struct certificate_files *f)
{
    f->is_read_requested = f->is_tls_enabled;
}

static bool is_due(struct certificate_files *f, uint64_t now_ns)
{
    return f->is_read_requested || (f->is_tls_enabled && file_watch_has_changed(&f->watch, PATHS(f->opts), now_ns));
}

int certificate_files_poll(struct certificate_files *f, uint64_t now_ns)
{
    char error[CONFIG_PATH_SIZE + 256];
    if (f->is_awaiting_result || !is_due(f, now_ns))
        return -1;
    f->is_read_requested = false;
    file_watch_note_read(&f->watch, PATHS(f->opts));
    f->is_rejected = read_files(f->opts, &f->pending, error, sizeof error) < 0;
    if (f->is_rejected) {
        LOG_ERROR("Cannot load the changed certificates: the old ones stay in use", LOG_S("reason", error));
        return -1;
    }
    const int fd = fcntl(f->pending.fd, F_DUPFD_CLOEXEC, 0);
    if (fd < 0) {
        LOG_ERROR("Cannot send the certificates to the worker", LOG_E(-errno));
        fd_close(&f->pending.fd);
    }
    f->is_awaiting_result = fd >= 0;
    return fd;
}

void certificate_files_on_result(struct certificate_files *f, const void *result)
{
    struct msg_certificates_result r;
    memcpy(&r, result, sizeof r);
    if (r.is_accepted != 0 && f->is_awaiting_result) {
        fd_close(&f->in_use.fd);
        f->in_use = f->pending;
        f->pending.fd = -1;
    }
    fd_close(&f->pending.fd);
    f->is_rejected = r.is_accepted == 0;
    f->is_awaiting_result = false;
}

void certificate_files_on_restart(struct certificate_files *f)
{
    if (f->is_awaiting_result)
        f->is_read_requested = true;
    fd_close(&f->pending.fd);
    f->is_awaiting_result = false;
}
