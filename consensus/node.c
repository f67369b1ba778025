/* Starts the worker, runs its loop, and ends it. */
#include "consensus/node.h"

#include "consensus/disk/retention/retention.h"
#include "consensus/disk/was_member_file.h"
#include "consensus/dispatch_messages.h"
#include "consensus/entries/identity.h"
#include "consensus/entries/level.h"
#include "consensus/forward_calls.h"
#include "consensus/load_certificates.h"
#include "consensus/state/state_snapshot.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "shared/loop/loop_init.h"
#include "shared/sandbox/sandbox.h"
#include "shared/shm/page_contents.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

/* Limits for the log on disk and in memory, in addition to the configured numbers of entries. Level 3 has lower ones.
 */
#define SNAPSHOT_THRESHOLD_BYTES ((uint64_t)64 << 20)
#define TRAILING_BYTES ((uint64_t)32 << 20)
/* How long a server that gave up its cluster waits for the other one, whose leader dials within a second or two. */
#define OTHER_CLUSTER_WAIT_MS 15000
#define SPARE_DELAY_MS 1 /* the answer to the commit goes first */

void node_exit(struct node *n, int code)
{
    if (n->is_exiting)
        return;
    n->is_exiting = true;
    n->exit_code = code;
    uv_stop(&n->loop);
}

/* ---- the loop ---- */

static void on_disk(uv_poll_t *poll, int status, int events)
{
    struct node *n = poll->data;
    struct storage_event event;
    (void)status;
    (void)events;
    while (!n->is_exiting && storage_poll(n->storage, &event) == 1)
        node_on_disk_event(n, &event);
}

/* Another cluster only claimed to add this server. If it does not, this server forms its own cluster again. */
static void bootstrap_again(struct node *n)
{
    uint64_t now = clock_mono_ms();
    if (n->bootstrap_again_ms == 0 || now < n->bootstrap_again_ms || n->is_exiting)
        return;
    n->bootstrap_again_ms = node_membership(n)->count > 0 ? 0 : now + OTHER_CLUSTER_WAIT_MS;
    if (n->bootstrap_again_ms == 0 || peers_is_dialed(n->peers))
        return;
    LOG_WARN("No other cluster has added this server: forming its own again, because --raft.bootstrap is set");
    int rc = storage_allow_bootstrap(n->storage);
    if (rc != 0)
        LOG_ERROR("Cannot form a cluster again", LOG_S("dir", n->config.storage_dir), LOG_E(rc));
    node_exit(n, WORKER_EXIT_TRY_LATER);
}

static void on_timer(uv_timer_t *timer)
{
    node_tick(timer->data);
    bootstrap_again(timer->data);
}

/* Once this cluster has a block, this server must not form a second cluster for the same chain. */
static void mark_as_joined(struct node *n)
{
    if (n->has_member_mark || state_head(n->state) == NULL)
        return;
    n->has_member_mark = true;
    int rc = member_mark_create(n->config.storage_dir);
    if (rc != 0)
        LOG_WARN("Cannot write the file that marks this server as a member of a cluster",
                 LOG_S("dir", n->config.storage_dir), LOG_E(rc));
}

/* Gets the memory for the next large block when this one is done. */
static void prepare_next_entry(struct node *n, uint64_t now_ms)
{
    const struct driver_view view = node_view(n);
    bool is_busy = view.durable_index < view.last_index ||
                   (view.state == RAFT_ROLE_LEADER && view.applied_index < view.last_index);
    if (is_busy || entry_missing_spare_bytes() == 0) {
        n->preallocate_at_ms = 0;
    } else if (n->preallocate_at_ms == 0) {
        n->preallocate_at_ms = now_ms + SPARE_DELAY_MS;
    } else if (now_ms >= n->preallocate_at_ms) {
        n->preallocate_at_ms = 0;
        entry_make_spare();
    }
}

/* Runs before the loop sleeps. */
static void on_prepare(uv_prepare_t *prepare)
{
    struct node *n = prepare->data;
    if (!n->is_started || n->is_exiting)
        return;
    uint64_t now = clock_mono_ms();
    formation_tick(n, now);
    if (n->is_exiting)
        return;
    peers_tick(n->peers, now);
    node_publish_changes(n);
    mark_as_joined(n);
    prepare_next_entry(n, now);
    uint64_t deadline = node_deadline_ms(n), peers_deadline = peers_deadline_ms(n->peers);
    if (peers_deadline < deadline)
        deadline = peers_deadline;
    deadline = min_u64(deadline, calls_tick(&n->calls, now));
    if (n->bootstrap_again_ms && n->bootstrap_again_ms < deadline)
        deadline = n->bootstrap_again_ms;
    if (n->preallocate_at_ms != 0 && n->preallocate_at_ms < deadline)
        deadline = n->preallocate_at_ms;
    uv_update_time(&n->loop);
    uv_timer_start(&n->timer, on_timer, deadline > now ? deadline - now : 0, 0);
}

/* ---- start ---- */

static int exit_code_of_storage(int rc)
{
    switch (rc) {
    case -EACCES:
    case -EPERM:
    case -EROFS:
        return WORKER_EXIT_PERMISSION;
    case OC_ECORRUPT:
    case OC_EVERSION:
    case OC_ECONFLICT:
        return WORKER_EXIT_CONFIG;
    default:
        return WORKER_EXIT_TRY_LATER;
    }
}

static int fail_storage(struct node *n, const char *what, int rc, const char *text)
{
    char reason[STORAGE_TEXT_SIZE + 256];
    bool is_damaged = rc == OC_ECORRUPT;
    const char *fix =
        is_damaged ? ". Without its old data this server must not vote: empty the directory and start it. The leader "
                     "then adds it again"
        : rc == -EACCES || rc == -EPERM
            ? ". All of it must belong to the user of this process. For the package's service, that is op-conductor. "
              "In a container, set fsGroup, or run it as the owner of the volume"
        : rc == -EROFS ? ". If a service runs this, add the directory to its ReadWritePaths="
                       : "";
    snprintf(reason, sizeof reason, "%s%s", *text ? text : err_text(rc), fix);
    LOG_CRIT(is_damaged          ? "The raft storage is damaged"
             : rc == OC_EVERSION ? "The raft storage is too new"
                                 : what,
             LOG_S("dir", n->config.storage_dir), LOG_S("reason", reason));
    return exit_code_of_storage(rc);
}

static int open_storage(struct node *n)
{
    char text[STORAGE_TEXT_SIZE] = "";
    const struct storage_options options = {.dir = n->config.storage_dir,
                                            .name = n->config.common.server_id,
                                            .is_too_new = state_is_too_new,
                                            .start_retention = retention_start,
                                            .peek = state_peek_block};
    int rc = storage_open(&options, &n->storage, text);
    if (rc != 0)
        return fail_storage(n, "Cannot open the raft storage", rc, text);
    n->raft_id = identity_raft_id(n->config.common.server_id, storage_identity(n->storage)->uuid);
    return 0;
}

static uint64_t make_random(void)
{
    uint64_t value;
    if (getrandom(&value, sizeof value, 0) != sizeof value)
        value = clock_mono_ns();
    return value | 1; /* 0 means "unknown" */
}

static int listen_for_peers(struct node *n)
{
    struct frame_hello self = {.raft_id = n->raft_id,
                               .election_timeout_ms = n->config.election_timeout_ms,
                               .process_nonce = make_random(),
                               .features = FEATURE_CALLS,
                               .proposal_level = level_announce(n->config.max_level)};
    struct peers_events events = node_peers_events(n);
    events.probed = formation_on_probed;
    events.call = forward_calls_on_frame;
    const char *host = n->config.bind_host;
    char text[SERVER_ADDR_SIZE + 16], unused[SERVER_ADDR_SIZE];
    uint16_t port;
    const struct storage_identity *id = storage_identity(n->storage);
    memcpy(self.storage_uuid, id->uuid, sizeof self.storage_uuid);
    memcpy(self.cluster_id, id->cluster_id, sizeof self.cluster_id);
    memcpy(self.name, n->config.common.server_id, sizeof self.name);
    snprintf(self.version, sizeof self.version, "%.*s", (int)sizeof self.version - 1, n->config.common.version);
    n->peers = peers_new(&n->loop, &self, n->config.window_bytes, &events);
    if (n->peers == NULL)
        return WORKER_EXIT_TRY_LATER;
    peers_set_listed(n->peers, &n->config.listed);
    if (certificates_load_first(n) < 0)
        return WORKER_EXIT_CONFIG;
    int rc = peers_listen(n->peers, host, (uint16_t)n->config.bind_port, &port, text, sizeof text);
    if (rc != 0) {
        LOG_CRIT(rc == UV_EADDRINUSE
                     ? "The consensus address is in use: stop the other process or change --consensus.port"
                     : "Cannot listen on the consensus address: check --consensus.addr and --consensus.port",
                 LOG_S("address", text), LOG_S("err", uv_strerror(rc)));
        return rc == UV_EADDRINUSE || rc == UV_EAI_AGAIN || rc == UV_ENOMEM ? WORKER_EXIT_TRY_LATER
               : rc == UV_EACCES                                            ? WORKER_EXIT_PERMISSION
                                                                            : WORKER_EXIT_CONFIG;
    }
    if (n->config.advertised[0])
        snprintf(n->advertised, sizeof n->advertised, "%s", n->config.advertised);
    else
        (void)host_port_join(host, port, n->advertised, sizeof n->advertised);
    const char *reason = host_port_split(n->advertised, unused, sizeof unused, &port);
    if (reason != NULL) {
        LOG_CRIT("--consensus.advertised is not host:port", LOG_S("value", n->advertised), LOG_S("reason", reason));
        return WORKER_EXIT_CONFIG;
    }
    peers_set_address(n->peers, n->advertised);
    LOG_INFO("Consensus is listening", LOG_S("address", text), LOG_S("advertised", n->advertised),
             LOG_S("tls", !n->config.has_tls       ? "off"
                          : n->config.allows_plain ? "optional"
                                                   : "required"));
    return 0;
}

static int bootstrap(struct node *n, const char *address)
{
    if (!n->config.bootstrap)
        return 0;
    if (!storage_is_pristine(n->storage)) {
        LOG_WARN("Raft cluster already exists, skipping bootstrap");
        return 0;
    }
    if (member_mark_exists(n->config.storage_dir)) {
        char path[MEMBER_MARK_PATH_SIZE];
        member_mark_path(n->config.storage_dir, path);
        LOG_WARN("Skipping bootstrap: this server was a member of a cluster, and its storage is empty. The leader will "
                 "add it again. If that cluster is permanently lost, delete the file and restart",
                 LOG_S("file", path));
        return 0;
    }
    if (storage_identity(n->storage)->discarded_cluster) {
        LOG_INFO("Delaying bootstrap, because an existing cluster may add this server",
                 LOG_U("seconds", OTHER_CLUSTER_WAIT_MS / 1000));
        n->bootstrap_again_ms = clock_mono_ms() + OTHER_CLUSTER_WAIT_MS;
        return 0;
    }
    int rc = storage_bootstrap(n->storage, n->raft_id, address);
    if (rc != 0)
        return fail_storage(n, "Cannot bootstrap the raft cluster", rc, "");
    LOG_INFO("Raft cluster bootstrapped, pausing conductor.");
    return 0;
}

static int start_driver(struct node *n, const char *address)
{
    char text[STORAGE_TEXT_SIZE] = "";
    struct driver_recovered recovered;
    struct driver_options options = {
        .self_id = n->raft_id,
        .election_timeout_ms = n->config.election_timeout_ms,
        .snapshot_threshold = n->config.snapshot_threshold,
        .snapshot_threshold_bytes = SNAPSHOT_THRESHOLD_BYTES,
        .snapshot_interval_ms = n->config.snapshot_interval_ms,
        .trailing_entries = n->config.trailing_logs,
        .trailing_bytes = TRAILING_BYTES,
        .campaign_delay = CAMPAIGN_DELAY_LONG, /* the supervisor may be about to report that it is paused */
    };
    const struct driver_io io = node_driver_io(n);
    snprintf(options.self_address, sizeof options.self_address, "%s", address);
    options.random_seed = make_random();
    int rc = storage_recover(n->storage, &recovered, text);
    if (rc != 0)
        return fail_storage(n, "Cannot read the raft storage", rc, text);
    n->startup_last_index = recovered.first_index + recovered.entry_count - 1;
    for (unsigned i = 0; i < recovered.entry_count; i++)
        n->has_logged_block |= proposal_entry_may_change_head(recovered.entries[i]);
    if (*text)
        LOG_WARN("The Raft log tail is lost", LOG_S("what", text));
    rc = storage_start(n->storage);
    if (rc == 0)
        rc = driver_open(&options, &io, &n->driver);
    if (rc == 0)
        rc = driver_start(n->driver, clock_mono_ms(), &recovered);
    if (rc != 0 && !n->is_exiting)
        LOG_CRIT("Cannot start raft", LOG_E(rc));
    return rc ? WORKER_EXIT_INTERNAL : 0;
}

static int watch_disk(struct node *n)
{
    uv_poll_t *poll = malloc(sizeof *poll);
    if (poll == NULL || uv_poll_init(&n->loop, poll, storage_fd(n->storage))) {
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

static void close_log(struct node *n)
{
    driver_close(n->driver);
    if (n->disk_poll != NULL)
        uv_close((uv_handle_t *)n->disk_poll, free_handle);
    storage_close(n->storage);
    n->driver = NULL;
    n->disk_poll = NULL;
    n->storage = NULL;
}

static int start(struct node *n)
{
    char address[MEMBER_ADDRESS_SIZE];
    n->head_changed_ms = clock_mono_ms();
    n->state = state_new((unsigned)n->config.window_payloads, n->config.window_bytes);
    if (n->state == NULL)
        return WORKER_EXIT_TRY_LATER;
    if (identity_check_name(n->config.common.server_id)) {
        LOG_CRIT("--raft.server.id must be printable and without '@'", LOG_S("value", n->config.common.server_id));
        return WORKER_EXIT_CONFIG;
    }
    int rc = open_storage(n);
    if (rc == 0)
        rc = listen_for_peers(n);
    if (rc != 0)
        return rc;
    if (identity_format_address(n->config.common.server_id, n->advertised, address, sizeof address))
        return WORKER_EXIT_CONFIG;
    rc = bootstrap(n, address);
    if (rc == 0)
        rc = start_driver(n, address);
    return rc != 0 ? rc : watch_disk(n);
}

void node_start(struct node *n)
{
    int code = n->is_started ? 0 : start(n);
    if (code) {
        node_exit(n, code);
        return;
    }
    if (n->is_exiting)
        return; /* the log could not be applied */
    n->is_started = n->is_dirty = true;
    formation_start(n, clock_mono_ms());
    node_publish_changes(n); /* before anybody connects: `peers` has to know the members */
    if (worker_ready(&n->worker) < 0)
        node_exit(n, WORKER_EXIT_INTERNAL);
}

/* Raft takes a first configuration only at its start. */
static int restart_raft_with(struct node *n, const struct membership *m)
{
    const char *address = identity_find_id(m, n->raft_id)->address;
    /* This server may have voted for a founder that was never heard of again. */
    int rc = node_view(n).term > 0 ? storage_discard_cluster(n->storage) : 0;
    close_log(n);
    int code = open_storage(n);
    if (code != 0)
        return code;
    if (rc == 0)
        rc = storage_form_cluster(n->storage, m);
    if (rc != 0)
        return fail_storage(n, "Cannot form the cluster", rc, "");
    code = start_driver(n, address);
    return code != 0 ? code : watch_disk(n);
}

void node_form_cluster(struct node *n, const struct membership *m)
{
    int code = restart_raft_with(n, m);
    if (code != 0)
        _exit(code); /* the rest of this turn of the loop needs a log */
    n->is_dirty = true;
}

void node_discard_cluster(struct node *n)
{
    if (n->is_exiting)
        return;
    LOG_WARN("Another cluster is adding this server: discarding the empty cluster that --raft.bootstrap formed");
    int rc = storage_discard_cluster(n->storage);
    if (rc != 0)
        LOG_ERROR("Cannot discard the newly bootstrapped cluster", LOG_S("dir", n->config.storage_dir), LOG_E(rc));
    node_exit(n, WORKER_EXIT_TRY_LATER);
}

/* ---- end ---- */

/* How long to wait for handles to close: a refusal may still be on its way out, or a name look-up be running. */
#define CLOSE_MS 1500

/* Returns false if something that cannot be cancelled still uses the loop. */
static bool close_all(struct node *n)
{
    channels_free(n->channels);
    peer_probe_cancel(n->members.probe);
    prober_close(&n->formation.prober);
    peers_free(n->peers);
    uv_close((uv_handle_t *)&n->timer, NULL);
    uv_close((uv_handle_t *)&n->prepare, NULL);
    close_log(n);
    for (uint64_t end = clock_mono_ms() + CLOSE_MS; uv_run(&n->loop, UV_RUN_NOWAIT) && clock_mono_ms() < end;)
        (void)usleep(1000);
    export_close(n);
    state_free(n->state);
    worker_close(&n->worker);
    return uv_loop_close(&n->loop) == 0;
}

/* Consensus keeps its storage, and a few files beside it. */
static void enter_sandbox(const struct config_consensus *config)
{
    char copy[CONFIG_PATH_SIZE];
    memcpy(copy, config->storage_dir, sizeof copy);
    const struct sandbox_needs needs = {.serves = true, .connects_anywhere = true, .directory = dirname(copy)};
    /* If the directory cannot be created, storage_open says why, and this process ends. */
    if (storage_make_directory(config->storage_dir) == 0)
        sandbox_enter(&needs);
}

int node_run(void)
{
    static struct node node;
    struct node *n = &node;
    int code = worker_open(&n->worker, ROLE_CONSENSUS, &n->config, sizeof n->config, sizeof(struct page_consensus));
    if (code)
        return code;
    /* Half of these threads look up names. Names that get no answer must not hold up the others. */
    (void)setenv("UV_THREADPOOL_SIZE", "16", 1);
    int reserve_fd = loop_open_reserve();
    enter_sandbox(&n->config);
    if (loop_init(&n->loop, reserve_fd)) {
        worker_close(&n->worker);
        return WORKER_EXIT_INTERNAL;
    }
    uv_timer_init(&n->loop, &n->timer);
    uv_prepare_init(&n->loop, &n->prepare);
    n->timer.data = n->prepare.data = n;
    uv_prepare_start(&n->prepare, on_prepare);
    forward_calls_init(n);
    n->channels = channels_new(n);
    if (n->channels != NULL)
        uv_run(&n->loop, UV_RUN_DEFAULT);
    else
        n->exit_code = WORKER_EXIT_INTERNAL;
    if (!close_all(n)) /* exit() would wait for the thread of a name look-up */
        _exit(n->exit_code);
    return n->exit_code;
}
