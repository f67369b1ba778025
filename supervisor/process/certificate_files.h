/* The files with the certificates for TLS between conductors. The supervisor reads them, also when they have changed,
 * and passes them on to consensus. So consensus needs no access to them, and no other process gets the key. */
#ifndef OC_SUPERVISOR_PROCESS_CERTIFICATE_FILES_H
#define OC_SUPERVISOR_PROCESS_CERTIFICATE_FILES_H

#include "shared/proto/message_bodies.h"
#include "supervisor/config/file_watch.h"
#include "supervisor/config/options.h"
#include "supervisor/process/worker_start.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct certificate_files {
    const struct options *opts;         /* borrowed */
    bool is_tls_enabled;                /* false: no TLS */
    struct worker_certificates in_use;  /* consensus starts with these */
    struct worker_certificates pending; /* consensus is checking these */
    bool is_awaiting_result;            /* `pending` waits for the answer */
    struct file_watch watch;
    bool is_read_requested; /* read them now */
    bool is_rejected;       /* the newest files cannot be used, so the next start would fail */
};

/* Reads the files for the first time. Returns 0, or a negative code with a message in `error`. */
int certificate_files_init(struct certificate_files *f, const struct options *opts, char *error, size_t error_size);

/* Reads them again, changed or not, with the next call of certificate_files_poll. */
void certificate_files_read_again(struct certificate_files *f);

/* Call it in every turn of the loop. When the files have changed and are complete, returns an fd with a struct
 * config_tls for consensus, which the caller closes. Otherwise returns -1. */
int certificate_files_poll(struct certificate_files *f, uint64_t now_ns);

/* Takes the answer of consensus. */
void certificate_files_on_result(struct certificate_files *f, const void *result);
/* Consensus has ended, and may not have answered. */
void certificate_files_on_restart(struct certificate_files *f);

/* Reads the certificate and the key of the RPC port; all zero without them. Returns like certificate_files_init. */
int certificate_files_read_rpc(const struct options *opts, struct config_tls *ret, char *error, size_t error_size);

#endif
