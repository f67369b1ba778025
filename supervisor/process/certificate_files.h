/* Reads the certificate files for mTLS between conductors, and reads them again when they change. The supervisor passes
 * the contents to consensus in a sealed memory file, so consensus needs no access to the files, and no other worker
 * receives the key.
 *
 * Changed certificates are `pending` until consensus has validated them. If consensus rejects them, the old ones stay
 * in use. */
#ifndef OC_SUPERVISOR_PROCESS_CERTIFICATE_FILES_H
#define OC_SUPERVISOR_PROCESS_CERTIFICATE_FILES_H

#include "shared/proto/messages_supervisor_consensus.h"
#include "supervisor/config/file_watch.h"
#include "supervisor/config/options.h"
#include "supervisor/process/worker_start.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct certificate_files {
    const struct options *opts;         /* The options that name the files; borrowed. */
    bool is_tls_enabled;                /* Whether --consensus.tls.cert is set. */
    struct worker_certificates in_use;  /* The certificates that the next consensus process starts with. */
    struct worker_certificates pending; /* The changed certificates that consensus is validating. */
    bool is_awaiting_result;            /* Consensus has not yet accepted or rejected `pending`. */
    struct file_watch watch;
    bool is_read_requested; /* The next certificate_files_poll must read the files, even if they are unchanged. */
    bool is_rejected;       /* The files on disk are unusable, so a restart of op-conductor would fail. */
    struct msg_skipped_pem skipped; /* What consensus has last reported about the files. */
};

/* Reads the certificate files at startup. Returns 0, or a negative code with a message in `error`. */
int certificate_files_init(struct certificate_files *f, const struct options *opts, char *error, size_t error_size);

/* Makes the next certificate_files_poll read the files, whether or not they have changed. */
void certificate_files_read_again(struct certificate_files *f);

/* Checks the mTLS certificate files for changes. Call this in every turn of the event loop. If the files have changed,
 * or a read was requested, returns the fd of a sealed memory file that holds them as a struct config_tls. The caller
 * sends the fd to the consensus worker and closes it. Otherwise returns -1. */
int certificate_files_poll(struct certificate_files *f, uint64_t now_ns);

/* Handles the struct msg_certificates_result with which consensus accepts or rejects the pending certificates. */
void certificate_files_on_result(struct certificate_files *f, const void *result);
/* Call this when the consensus worker has exited. If it had not yet accepted or rejected changed certificates, the
 * files are read again for its successor. */
void certificate_files_on_restart(struct certificate_files *f);

/* Reads the certificate and key of the RPC port into *ret, which is all zero if --rpc.tls.cert is not set. Returns 0,
 * or a negative code with a message in `error`. */
int certificate_files_read_rpc(const struct options *opts, struct config_tls *ret, char *error, size_t error_size);

#endif
