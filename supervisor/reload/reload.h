/* Reloads settings without a restart. reload.c describes how that works. */
#ifndef OC_SUPERVISOR_RELOAD_RELOAD_H
#define OC_SUPERVISOR_RELOAD_RELOAD_H

#include "shared/shm/page_contents.h"
#include "supervisor/config/config_file.h"
#include "supervisor/events/event_recorder.h"
#include "supervisor/process/certificate_files.h"
#include "supervisor/process/child.h"
#include "supervisor/process/worker_channel.h"
#include "supervisor/process/worker_start.h"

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

/* What a reload reads and changes. All of it is borrowed. */
struct reload_env {
    const struct config_file *config; /* The --config file and command line to read again. */
    struct options *opts;
    struct workers *workers;
    const struct child *children;
    struct worker_channel *channels;
    struct certificate_files *certificates;
    struct recorder *recorder;
    void (*apply_options)(void *ctx); /* Called when *opts has changed. */
    void *ctx;
};

struct reload {
    struct reload_env env;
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

/* Begins the next settings reload if one is waiting, and sends changed settings to the workers. Call this in every turn
 * of the event loop. */
void reload_tick(struct reload *r, uint64_t now_ns);
/* Schedules a reload for SIGHUP. Returns false if this conductor has no configuration, secret or certificate file to
 * reload. */
bool reload_on_signal(struct reload *r);
void reload_on_request(struct reload *r, const struct chan_msg *msg);
void reload_on_result(struct reload *r, enum proc_role role, const struct chan_msg *msg, uint64_t now_ns);
void reload_on_rpcd_gone(struct reload *r, uint64_t now_ns);
void reload_free(struct reload *r);

#endif
