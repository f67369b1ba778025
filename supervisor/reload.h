/* The state of reloads. runtime_internal.h has the functions. */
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
    RELOAD_CERTIFICATES, /* the files of the RPC port have changed; nothing else is read */
};

struct reload_request {
    enum reload_cause cause;
    uint64_t request_id; /* of a call */
    char who[WHO_SIZE];
};

struct reload {
    const struct config_file *config; /* borrowed */
    struct reload_request waiting[RELOAD_WAITING_MAX];
    unsigned waiting_count;
    bool is_signalled;

    /* The reload that waits for rpcd. It answers, or its ping runs out and it is killed. */
    struct reload_request current;
    uint64_t sequence;
    struct options next;
    struct config_tls next_tls;
    char *result; /* JSON; owned */
    char summary[TEXT_SIZE];

    bool needs_settings[CHILD_NODE]; /* this worker has not been sent the settings in effect */
    struct file_watch certificates;
    bool are_certificates_rejected; /* the newest files of the RPC port cannot be used */
};

#endif
