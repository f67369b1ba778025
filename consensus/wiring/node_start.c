/* Opens the storage, listens for peers, and starts the Raft driver on the recovered log. */
#include "consensus/certificates/load_certificates.h"
#include "consensus/disk/retention/retention.h"
#include "consensus/disk/storage_errors.h"
#include "consensus/entries/feature_level.h"
#include "consensus/entries/identity.h"
#include "consensus/formation/manual_bootstrap.h"
#include "consensus/state/state_snapshot.h"
#include "consensus/wiring/node.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

/* These limit the size of the Raft log in bytes, in addition to the configured entry counts. The first is the size of
 * the applied entries that triggers a snapshot, and the second that of the entries which stay in the log afterwards.
 * From feature level 3 on, node_callbacks.c lowers both. */
#define SNAPSHOT_THRESHOLD_BYTES ((uint64_t)64 << 20)
#define TRAILING_BYTES ((uint64_t)32 << 20)

static int open_storage(struct node *n)
{
    char text[STORAGE_TEXT_SIZE] = "";
    const struct storage_options options = {.dir = n->core.config.storage_dir,
                                            .name = n->core.config.common.server_id,
                                            .is_too_new = state_is_too_new,
                                            .start_retention = retention_start,
                                            .peek = state_peek_block};
    int rc = storage_open(&options, &n->core.storage, text);
    if (rc != 0)
        return storage_error_report(n->core.config.storage_dir, "Cannot open the raft storage", rc, text);
    n->core.raft_id = identity_raft_id(n->core.config.common.server_id, storage_identity(n->core.storage)->uuid);
    return 0;
}

static uint64_t make_random(void)
{
    uint64_t value;
    if (getrandom(&value, sizeof value, 0) != sizeof value)
        value = clock_mono_ns();
    return value | 1; /* Never 0, which in a process_nonce means "unknown". */
}

static void on_probed(void *ctx, const struct frame_hello *hello)
{
    struct node *n = ctx;
    formation_on_probed(&n->core, &n->formation, hello);
}

static const char *describe_tls(const struct config_consensus *config)
{
    if (!config->has_tls)
        return "off";
    return config->allows_plain ? "optional" : "required";
}

static int on_call(void *ctx, uint64_t from_id, const struct frame_call *call)
{
    struct node *n = ctx;
    return calls_on_frame(&n->calls, from_id, call, clock_mono_ms());
}

static int listen_for_peers(struct node *n)
{
    struct frame_hello self = {.raft_id = n->core.raft_id,
                               .election_timeout_ms = n->core.config.election_timeout_ms,
                               .process_nonce = make_random(),
                               .features = FEATURE_CALLS | FEATURE_KEEP_WINDOW | FEATURE_COMMITTING_MS | FEATURE_RUNS |
                                           (n->core.config.is_replica != 0 ? FEATURE_REPLICA : 0),
                               .proposal_level = level_announce(n->core.config.max_level)};
    struct peers_events events = node_peers_events(n);
    events.probed = on_probed;
    events.call = on_call;
    const char *host = n->core.config.bind_host;
    char text[SERVER_ADDR_SIZE + 16], unused[SERVER_ADDR_SIZE];
    uint16_t port;
    const struct storage_identity *id = storage_identity(n->core.storage);
    memcpy(self.storage_uuid, id->uuid, sizeof self.storage_uuid);
    memcpy(self.cluster_id, id->cluster_id, sizeof self.cluster_id);
    memcpy(self.name, n->core.config.common.server_id, sizeof self.name);
    snprintf(self.version, sizeof self.version, "%.*s", (int)sizeof self.version - 1, n->core.config.common.version);
    n->core.peers = peers_new(&n->loop, &self, n->core.config.window_bytes, &events);
    if (n->core.peers == NULL)
        return WORKER_EXIT_TRY_LATER;
    peers_set_listed(n->core.peers, &n->core.config.listed);
    /* A renewal replaces the certificate, the key and the CA one after the other, so they may match in a moment. */
    if (certificates_load_first(&n->core, &n->certificates) < 0)
        return WORKER_EXIT_TRY_LATER;
    int rc = peers_listen(n->core.peers, host, (uint16_t)n->core.config.bind_port, &port, text, sizeof text);
    if (rc != 0) {
        LOG_CRIT(rc == UV_EADDRINUSE
                     ? "The consensus address is in use: stop the other process or change --consensus.port"
                     : "Cannot listen on the consensus address: check --consensus.addr and --consensus.port",
                 LOG_S("address", text), LOG_S("err", uv_strerror(rc)));
        /* At boot, a VPN or DHCP may provide the address later, and its name may not resolve yet. */
        return rc == UV_EACCES ? WORKER_EXIT_PERMISSION : WORKER_EXIT_TRY_LATER;
    }
    if (n->core.config.advertised[0])
        snprintf(n->core.advertised, sizeof n->core.advertised, "%s", n->core.config.advertised);
    else
        (void)host_port_join(host, port, n->core.advertised, sizeof n->core.advertised);
    const char *reason = host_port_split(n->core.advertised, unused, sizeof unused, &port);
    if (reason != NULL) {
        LOG_CRIT("--consensus.advertised is not host:port", LOG_S("value", n->core.advertised),
                 LOG_S("reason", reason));
        return WORKER_EXIT_CONFIG;
    }
    peers_set_address(n->core.peers, n->core.advertised);
    LOG_INFO("Consensus is listening", LOG_S("address", text), LOG_S("advertised", n->core.advertised),
             LOG_S("tls", describe_tls(&n->core.config)));
    return 0;
}

static int start_driver(struct node *n, const char *address)
{
    char text[STORAGE_TEXT_SIZE] = "";
    struct driver_recovered recovered;
    struct driver_options options = {
        .self_id = n->core.raft_id,
        .election_timeout_ms = n->core.config.election_timeout_ms,
        .snapshot_threshold = n->core.config.snapshot_threshold,
        .snapshot_threshold_bytes = SNAPSHOT_THRESHOLD_BYTES,
        .snapshot_interval_ms = n->core.config.snapshot_interval_ms,
        .trailing_entries = n->core.config.trailing_logs,
        .trailing_bytes = TRAILING_BYTES,
        /* Use the longest campaign delay until the supervisor's first status report shows whether this node is
         * paused. */
        .campaign_delay = CAMPAIGN_DELAY_LONG,
    };
    const struct driver_io io = node_driver_io(n);
    snprintf(options.self_address, sizeof options.self_address, "%s", address);
    options.random_seed = make_random();
    int rc = storage_recover(n->core.storage, &recovered, text);
    if (rc != 0)
        return storage_error_report(n->core.config.storage_dir, "Cannot read the raft storage", rc, text);
    n->core.startup_last_index = recovered.first_index + recovered.entry_count - 1;
    for (unsigned i = 0; i < recovered.entry_count; i++)
        core_note_recovered_entry(&n->core, recovered.entries[i]);
    if (*text)
        LOG_WARN("The Raft log tail is lost", LOG_S("what", text));
    if (recovered.is_copy)
        LOG_WARN("The Raft storage is a file copy, so this node votes only after the other voters have shown what it "
                 "lacks",
                 LOG_S("dir", n->core.config.storage_dir));
    rc = storage_start(n->core.storage);
    if (rc == 0)
        rc = driver_open(&options, &io, &n->core.driver);
    if (rc == 0)
        rc = driver_start(n->core.driver, clock_mono_ms(), &recovered);
    if (rc != 0 && !n->core.is_exiting)
        LOG_CRIT("Cannot start raft", LOG_E(rc));
    return rc ? WORKER_EXIT_INTERNAL : 0;
}

static void on_disk(uv_poll_t *poll, int status, int events)
{
    struct node *n = poll->data;
    struct storage_event event;
    (void)status;
    (void)events;
    while (!n->core.is_exiting && storage_poll(n->core.storage, &event) == 1)
        node_on_disk_event(n, &event);
}

static int watch_disk(struct node *n)
{
    uv_poll_t *poll = malloc(sizeof *poll);
    if (poll == NULL || uv_poll_init(&n->loop, poll, storage_fd(n->core.storage))) {
        free(poll);
        return WORKER_EXIT_INTERNAL;
    }
    poll->data = n;
    n->disk_poll = poll;
    uv_poll_start(poll, UV_READABLE, on_disk);
    return 0;
}

static void free_handle(uv_handle_t *handle)
{
    free(handle);
}

void node_close_log(struct node *n)
{
    driver_close(n->core.driver);
    if (n->disk_poll != NULL)
        uv_close((uv_handle_t *)n->disk_poll, free_handle);
    storage_close(n->core.storage);
    n->core.driver = NULL;
    n->disk_poll = NULL;
    n->core.storage = NULL;
}

static int start(struct node *n)
{
    char address[MEMBER_ADDRESS_SIZE];
    core_reset_head_time(&n->core, clock_mono_ms());
    n->core.state = state_new((unsigned)n->core.config.window_payloads, n->core.config.window_bytes);
    if (n->core.state == NULL)
        return WORKER_EXIT_TRY_LATER;
    if (identity_check_name(n->core.config.common.server_id)) {
        LOG_CRIT("--raft.server.id must be printable and without '@'", LOG_S("value", n->core.config.common.server_id));
        return WORKER_EXIT_CONFIG;
    }
    int rc = open_storage(n);
    if (rc == 0)
        rc = listen_for_peers(n);
    if (rc != 0)
        return rc;
    if (identity_format_address(n->core.config.common.server_id, n->core.advertised, address, sizeof address))
        return WORKER_EXIT_CONFIG;
    rc = manual_bootstrap_start(&n->core, &n->bootstrap, address);
    if (rc == 0)
        rc = start_driver(n, address);
    return rc != 0 ? rc : watch_disk(n);
}

void node_start(struct node *n)
{
    int code = n->is_started ? 0 : start(n);
    if (code) {
        core_exit(&n->core, code);
        return;
    }
    if (n->core.is_exiting)
        return; /* Applying the recovered log has failed. */
    n->is_started = true;
    core_mark_dirty(&n->core);
    formation_start(&n->core, &n->formation, clock_mono_ms());
    node_publish_changes(n); /* Gives the membership to the peer layer before any peer connects. */
    core_send_supervisor(&n->core, MSG_SKIPPED_PEM, 0, &n->certificates.skipped_at_start, -1);
    if (worker_ready(&n->worker) < 0)
        core_exit(&n->core, WORKER_EXIT_INTERNAL);
}

/* Reopens the storage and restarts the Raft driver with `m` as the first configuration, because libraft accepts a first
 * configuration only at startup. Returns 0 or an exit code. */
static int restart_raft_with(struct node *n, const struct membership *m)
{
    const char *address = identity_find_id(m, n->core.raft_id)->address;
    /* A term above 0 means that this server took part in an election during an earlier attempt to form the cluster, but
     * never received a log entry. That term and vote must not carry over to the new cluster. */
    int rc = core_view(&n->core).term > 0 ? storage_discard_cluster(n->core.storage) : 0;
    node_close_log(n);
    int code = open_storage(n);
    if (code != 0)
        return code;
    if (rc == 0)
        rc = storage_form_cluster(n->core.storage, m);
    if (rc != 0)
        return storage_error_report(n->core.config.storage_dir, "Cannot form the cluster", rc, "");
    code = start_driver(n, address);
    return code != 0 ? code : watch_disk(n);
}

void node_form_cluster(struct node *n, const struct membership *m)
{
    int code = restart_raft_with(n, m);
    if (code != 0)
        /* Exit immediately. A normal exit would first finish this iteration of the event loop, which would use the
         * closed log. */
        _exit(code);
    core_mark_dirty(&n->core);
}
