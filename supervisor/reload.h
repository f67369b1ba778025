/* The state of settings reloads. reload.c describes how they work, and runtime_internal.h declares the functions. */
#ifndef OC_SUPERVISOR_RELOAD_H
#define OC_SUPERVISOR_RELOAD_H

#include "shared/shm/page_contents.h"
#include "supervisor/config/config_file.h"
#include "supervisor/process/certificate_files.h"

#define RELOAD_WAITING_MAX 8

enum reload_cause {
    RELOAD_NONE,
    RELOAD_CALL,
    RELOAD_SIGNAL,
    RELOAD_CERTIFICATES, /* The RPC port's certificate files changed. No other file is read. */
};

struct reload_request {
    enum reload_cause cause;
    uint64_t request_id; /* For RELOAD_CALL, the ID of rpcd's request. */
    char who[WHO_SIZE];
};

struct reload {
    const struct config_file *config; /* The --config file and command line to read again; borrowed. */
    struct reload_request waiting[RELOAD_WAITING_MAX];
    unsigned waiting_count;
    bool is_signalled;

    /* The reload in progress, which waits for rpcd to accept the new settings. It needs no deadline, because an rpcd
     * that hangs misses a ping and is killed, which ends the reload. */
    struct reload_request current;
    uint64_t sequence;
    struct options next;
    struct config_tls next_tls;
    char *result; /* The JSON result for the caller of the reload; owned. */
    char summary[TEXT_SIZE];

    bool needs_settings[CHILD_NODE]; /* For each worker, whether the current settings still have to be sent to it. */
    struct file_watch certificates;
    bool are_certificates_rejected; /* The RPC port's certificate files on disk are unusable. */
};

#endif
