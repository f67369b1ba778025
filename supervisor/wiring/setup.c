/* Creates the supervisor's resources at startup (listening sockets, event loop, shared page and conductor), and frees
 * them at exit. */
#include "supervisor/wiring/runtime_internal.h"

#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/events/event_ring.h"
#include "supervisor/check/check_kernel.h"
#include "supervisor/listeners/open_port.h"
#include "supervisor/process/orphans.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>

/* How long startup keeps trying to listen on an address that is in use. If the previous supervisor was killed, its
 * workers hold its listening sockets until they have exited too. */
#define SOCKET_WAIT_MS 2000
#define SOCKET_RETRY_MS 10

/* Returns whether a failed attempt to listen should be repeated, and sleeps briefly if so. It is repeated if `rc` says
 * that the address is in use and SOCKET_WAIT_MS has not passed. Sleeping is allowed here, because the event loop has
 * not started. */
static bool await_socket(int rc, uint64_t begun_ms)
{
    return rc == -EADDRINUSE && clock_mono_ms() < begun_ms + SOCKET_WAIT_MS && poll(NULL, 0, SOCKET_RETRY_MS) == 0;
}

static int open_port(const char *host, uint32_t port, const char *flags_text, uint32_t *ret_port, char *error,
                     size_t error_size)
{
    const uint64_t begun_ms = clock_mono_ms();
    int fd;
    do
        fd = port_open(host, port, flags_text, ret_port, error, error_size);
    while (await_socket(fd, begun_ms));
    return fd;
}

static int open_listeners(struct runtime *rt, char *error, size_t error_size)
{
    const struct options *o = rt->opts;
    struct broker *b = &rt->broker;
    b->rpc_fd = open_port(o->rpc_host, o->rpc_port, "--rpc.addr, --rpc.port", &b->rpc_port, error, error_size);
    if (b->rpc_fd < 0)
        return b->rpc_fd;
    LOG_INFO("Listening for RPC", LOG_S("addr", o->rpc_host), LOG_U("port", b->rpc_port));
    if (!o->metrics_enabled)
        return 0;
    b->metrics_fd = open_port(o->metrics_host, o->metrics_port, "--metrics.addr, --metrics.port", &b->metrics_port,
                              error, error_size);
    if (b->metrics_fd < 0)
        return b->metrics_fd;
    LOG_INFO("Listening for metrics", LOG_S("addr", o->metrics_host), LOG_U("port", b->metrics_port));
    return 0;
}

static int open_relay_port(struct runtime *rt, char *error, size_t error_size)
{
    const struct options *o = rt->opts;
    struct broker *b = &rt->broker;
    if (o->relay_source[0] == '\0') {
        LOG_INFO("flashblocks handler disabled, no rollup boost URL configured");
        return 0;
    }
    rt->relay_host = o->relay_host[0] != '\0' ? o->relay_host : port_any_address();
    b->relay_fd = open_port(rt->relay_host, o->relay_port, "--websocket.server-addr, --websocket.server-port",
                            &b->relay_port, error, error_size);
    return b->relay_fd < 0 ? b->relay_fd : 0;
}

/* Opens the admin socket. A failure is fatal only if the operator set --rpc.admin-socket, because the default socket is
 * optional. */
static int open_admin_socket(struct runtime *rt, char *const envp[], char *error, size_t error_size)
{
    char path[OPTIONS_SOCKET_SIZE];
    admin_socket_choose_path(rt->opts, envp, path, sizeof path);
    if (*path == '\0')
        return 0;
    const uint64_t begun_ms = clock_mono_ms();
    int rc;
    do
        rc = admin_socket_open(&rt->admin, path, error, error_size);
    while (await_socket(rc, begun_ms));
    if (rc == 0)
        LOG_INFO("Listening on the admin socket", LOG_S("path", path));
    else if (!rt->opts->admin_socket_given)
        LOG_WARN("Cannot open the admin socket", LOG_S("reason", error));
    return rt->opts->admin_socket_given ? rc : 0;
}

static void open_recorder(struct runtime *rt, uint64_t now_ns)
{
    char path[sizeof rt->opts->storage_dir + SERVER_ID_SIZE];
    snprintf(path, sizeof path, "%s/%s", rt->opts->storage_dir, rt->opts->server_id);
    rt->recorder = recorder_new(path);
    if (rt->recorder == NULL) {
        LOG_WARN("Events are not recorded", LOG_E(-errno));
        return;
    }
    struct event_record r =
        event_record_make(RECORDED_STARTED, rt->opts->server_id, recorder_describe_previous_run(rt->recorder));
    snprintf(r.detail, sizeof r.detail, "version %s", options_version());
    recorder_put(rt->recorder, now_ns, &r);
}

static void inherit_history(struct runtime *rt)
{
    struct event_reader *history = rt->recorder != NULL ? event_reader_open(recorder_history_fd(rt->recorder)) : NULL;
    if (history == NULL)
        return;
    uint64_t own_first;
    (void)event_reader_run(history, &own_first);
    for (uint64_t i = event_reader_oldest(history); i < own_first; i++) {
        struct event_record r;
        if (event_reader_get(history, i, &r) == 0)
            conductor_inherit_record(rt->conductor, &r);
    }
    event_reader_close(history);
}

static int make_op_node(struct runtime *rt, char *const envp[], char *error, size_t error_size)
{
    char address[128], url[256];
    bool has_token = rt->opts->jwt_secret_path[0] != '\0';
    port_local_address(rt->opts->rpc_host, rt->broker.rpc_port, address, sizeof address);
    snprintf(url, sizeof url, "http://%s%s%s%s", has_token ? "op-node:" : "", has_token ? rt->workers.node_token : "",
             has_token ? "@" : "", address);
    return op_node_init(&rt->op_node, rt->opts, &rt->users.op_node, envp, url, error, error_size);
}

/* The token also tells this op-batcher from any other, so it is used even if rpcd requires none. */
static int make_op_batcher(struct runtime *rt, char *const envp[], char *error, size_t error_size)
{
    char address[128], url[256];
    port_local_address(rt->opts->rpc_host, rt->broker.rpc_port, address, sizeof address);
    snprintf(url, sizeof url, "http://op-batcher:%s@%s", rt->workers.batcher_token, address);
    const int rc = role_users_find_batcher(rt->opts, &rt->op_batcher.user, error, error_size);
    return rc < 0 ? rc : op_batcher_init(&rt->op_batcher, rt->opts, envp, url, error, error_size);
}

static void fill_broker(struct runtime *rt)
{
    rt->broker.consensus = &rt->channels[CHILD_CONSENSUS];
    rt->broker.healthd = &rt->channels[CHILD_HEALTHD];
    rt->broker.rpcd = &rt->channels[CHILD_RPCD];
    rt->broker.relay = &rt->channels[CHILD_RELAY];
    rt->broker.page_fd = page_fd(rt->page);
    rt->broker.events_fd = rt->recorder != NULL ? recorder_fd(rt->recorder) : -1;
    rt->broker.history_fd = rt->recorder != NULL ? recorder_history_fd(rt->recorder) : -1;
    rt->broker.copies_fd = rt->recorder != NULL ? recorder_copies_fd(rt->recorder) : -1;
    rt->broker.admin_fd = rt->admin.fd;
}

static void apply_options(void *ctx)
{
    children_apply_options(ctx);
}

static void wire_reload(struct runtime *rt, const struct config_file *config)
{
    rt->reload.env = (struct reload_env){.config = config,
                                         .opts = rt->opts,
                                         .workers = &rt->workers,
                                         .children = rt->children,
                                         .channels = rt->channels,
                                         .certificates = &rt->certificates,
                                         .recorder = rt->recorder,
                                         .apply_options = apply_options,
                                         .ctx = rt};
}

int setup_make(struct runtime *rt, const struct config_file *config, char *error, size_t error_size)
{
    struct conductor_io io;
    role_users_find(rt->opts, &rt->users);
    int rc = kernel_check(error, error_size);
    if (rc == 0)
        rc = workers_init(&rt->workers, rt->opts, &rt->users, config->at_start.envp, error, error_size);
    if (rc == 0)
        rc = certificate_files_init(&rt->certificates, rt->opts, error, error_size);
    if (rc == 0)
        rc = certificate_files_read_rpc(rt->opts, &rt->workers.rpc_tls, error, error_size);
    rt->workers.tls = &rt->certificates.in_use;
    if (rc == 0)
        rc = open_listeners(rt, error, error_size);
    if (rc == 0)
        rc = open_relay_port(rt, error, error_size);
    if (rc == 0)
        rc = open_admin_socket(rt, config->at_start.envp, error, error_size);
    if (rc == 0)
        rc = make_op_node(rt, config->at_start.envp, error, error_size);
    if (rc == 0)
        rc = make_op_batcher(rt, config->at_start.envp, error, error_size);
    if (rc < 0)
        return rc;
    snprintf(error, error_size, "cannot set up the supervisor");
    rt->loop = loop_new();
    rt->page = page_create(ROLE_SUPERVISOR, 1, sizeof(struct page_supervisor));
    if (rt->loop == NULL || rt->page == NULL)
        return -errno;
    rc = orphans_adopt();
    if (rc == 0)
        rc = leader_hook_init(&rt->leader_hook, rt->opts, config->at_start.envp, rt->loop, rt->out, error, error_size);
    if (rc < 0)
        return rc;
    open_recorder(rt, clock_mono_ns());
    if (recorder_follows_unclean_end(rt->recorder))
        leader_hook_note_unclean_end(&rt->leader_hook, clock_mono_ns());
    children_init(rt);
    wire_reload(rt, config);
    fill_broker(rt);
    conductor_io_fill(rt, &io);
    rt->conductor = conductor_new(rt->opts, &io, clock_mono_ns());
    if (rt->conductor == NULL)
        return -ENOMEM;
    if (recorder_has_left_recover_mode_on(rt->recorder))
        conductor_inherit_recover_mode(rt->conductor);
    inherit_history(rt);
    return 0;
}

void setup_free(struct runtime *rt)
{
    reload_free(&rt->reload);
    conductor_free(rt->conductor);
    for (unsigned i = 0; i < CHILD_NODE; i++)
        if (rt->channels[i].loop != NULL) /* `loop` is NULL if the setup failed before children_init. */
            worker_channel_close(&rt->channels[i]);
    page_free(rt->page);
    recorder_free(rt->recorder);
    op_node_free(&rt->op_node);
    op_batcher_free(&rt->op_batcher);
    workers_free(&rt->workers);
    loop_free(rt->loop);
    fd_close(&rt->signal_fd);
    fd_close(&rt->broker.rpc_fd);
    fd_close(&rt->broker.metrics_fd);
    fd_close(&rt->broker.relay_fd);
    admin_socket_close(&rt->admin);
    service_manager_close(&rt->service_manager);
}
