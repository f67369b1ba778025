/* Finds the executables of the workers and writes their configurations. */
#include "supervisor/process/worker_start.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/payload/hex.h"
#include "shared/worker/worker.h"
#include "supervisor/config/worker_settings.h"
#include "supervisor/process/child_environment.h"
#include "supervisor/process/sealed_file.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool has_needed_workers(const char *dir)
{
    static const enum proc_role roles[] = {ROLE_CONSENSUS, ROLE_HEALTHD, ROLE_RPCD};
    char path[PATH_MAX + 64];
    for (size_t i = 0; i < sizeof roles / sizeof roles[0]; i++) {
        snprintf(path, sizeof path, "%s/op-conductor-%s", dir, proc_role_name(roles[i]));
        if (access(path, X_OK) < 0)
            return false;
    }
    return true;
}

static int find_dir(struct workers *w, char *error, size_t error_size)
{
    static const char *const places[] = {"", "/../libexec/op-conductor"};
    char self[PATH_MAX];
    ssize_t n = readlink("/proc/self/exe", self, sizeof self - 1);

    if (n < 0) {
        snprintf(error, error_size, "cannot find out where op-conductor is installed (/proc/self/exe): %s",
                 err_text(-errno));
        return -errno;
    }
    self[n] = '\0';
    char *slash = strrchr(self, '/');
    if (slash != NULL)
        *slash = '\0';
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        int len = snprintf(w->dir, sizeof w->dir, "%s%s", self, places[i]);
        if (len > 0 && (size_t)len < sizeof w->dir && has_needed_workers(w->dir))
            return 0;
    }
    snprintf(error, error_size,
             "op-conductor-consensus, op-conductor-healthd and op-conductor-rpcd are neither in %.200s nor in "
             "%.200s/../libexec/op-conductor; install all executables together",
             self, self);
    return -ENOENT;
}

static int make_token(char ret[RPC_TOKEN_SIZE])
{
    uint8_t bytes[(RPC_TOKEN_SIZE - 1) / 2];
    if (getentropy(bytes, sizeof bytes) < 0)
        return -errno;
    hex_encode(bytes, sizeof bytes, ret);
    ret[RPC_TOKEN_SIZE - 1] = '\0';
    return 0;
}

/* Returns the fd of a deleted directory, in which no file can be created, or 0 on failure. */
static int make_empty_directory(void)
{
    char path[] = "/tmp/op-conductor.XXXXXX";
    if (mkdtemp(path) == NULL)
        return 0;
    int fd = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    (void)rmdir(path);
    return fd < 0 ? 0 : fd;
}

int workers_init(struct workers *w, const struct options *opts, const struct role_users *users, char *const envp[],
                 char *error, size_t error_size)
{
    memset(w, 0, sizeof *w);
    w->opts = opts;
    w->users = users;
    int rc = find_dir(w, error, error_size);
    if (rc < 0)
        return rc;
    rc = make_token(w->node_token);
    if (rc == 0)
        rc = make_token(w->batcher_token);
    if (rc < 0) {
        snprintf(error, error_size, "cannot make a token for op-node: %s", err_text(rc));
        return rc;
    }
    w->empty_dir_fd = make_empty_directory();
    w->envp = child_environment_build_worker(envp);
    if (w->envp == NULL) {
        snprintf(error, error_size, "out of memory");
        return -ENOMEM;
    }
    return 0;
}

void workers_free(struct workers *w)
{
    free(w->envp);
    if (w->empty_dir_fd > 0)
        fd_close(&w->empty_dir_fd);
}

void workers_remember_consensus(struct workers *w, const struct page_consensus *page)
{
    const char *colon = strrchr(page->self_addr, ':');
    unsigned long port = colon != NULL ? strtoul(colon + 1, NULL, 10) : 0;
    /* self_addr shows the port that consensus listened on only if --consensus.advertised is not set. Otherwise it holds
     * the advertised address, whose port may differ because of NAT. */
    if (w->opts->consensus_port == 0 && w->opts->consensus_advertised[0] == '\0' && port <= UINT16_MAX)
        w->consensus_port = (uint32_t)port;
    w->had_blocks = w->had_blocks || page->head_valid != 0;
    w->had_cluster = w->had_cluster || w->had_blocks || page->server_count > 1;
}

int workers_make_config(const struct workers *w, const struct options *opts, const struct config_tls *rpc_tls,
                        enum proc_role role, uint32_t incarnation)
{
    union {
        struct config_consensus consensus;
        struct config_healthd healthd;
        struct config_rpcd rpcd;
        struct config_relay relay;
    } config;
    size_t bytes;

    switch (role) {
    case ROLE_CONSENSUS:
        worker_settings_for_consensus(opts, incarnation, &config.consensus);
        config.consensus.has_tls = w->tls->fd >= 0;
        config.consensus.allows_plain = w->tls->allows_plain;
        if (config.consensus.bind_port == 0)
            config.consensus.bind_port = w->consensus_port;
        config.consensus.had_blocks = w->had_blocks;
        if (w->had_cluster)
            config.consensus.bootstrap = 0;
        bytes = sizeof config.consensus;
        break;
    case ROLE_HEALTHD:
        worker_settings_for_healthd(opts, incarnation, &config.healthd);
        bytes = sizeof config.healthd;
        break;
    case ROLE_RELAY:
        worker_settings_for_relay(opts, incarnation, &config.relay);
        bytes = sizeof config.relay;
        break;
    default:
        worker_settings_for_rpcd(opts, incarnation, &config.rpcd);
        memcpy(config.rpcd.node_token, w->node_token, sizeof w->node_token);
        memcpy(config.rpcd.batcher_token, w->batcher_token, sizeof w->batcher_token);
        config.rpcd.tls = *rpc_tls;
        bytes = sizeof config.rpcd;
        break;
    }
    return sealed_file_make("op-conductor-config", &config, bytes);
}

int workers_prepare(struct workers *w, enum proc_role role, uint32_t incarnation, int control_fd, int *ret_config_fd,
                    struct spawn_spec *spec, char *error, size_t error_size)
{
    snprintf(w->path, sizeof w->path, "%s/op-conductor-%s", w->dir, proc_role_name(role));
    if (access(w->path, X_OK) < 0) {
        int rc = -errno;
        snprintf(error, error_size, "cannot execute %s: %s", w->path, err_text(rc));
        return rc;
    }
    int config_fd = workers_make_config(w, w->opts, &w->rpc_tls, role, incarnation);
    if (config_fd < 0) {
        snprintf(error, error_size, "cannot write the configuration of %s: %s", proc_role_name(role),
                 err_text(config_fd));
        return config_fd;
    }
    w->argv[0] = w->path;
    w->argv[1] = NULL;
    spec->path = w->path;
    spec->argv = w->argv;
    spec->envp = w->envp;
    spec->fds[WORKER_FD_CONTROL] = control_fd;
    spec->fds[WORKER_FD_CONFIG] = config_fd;
    spec->fd_count = WORKER_FD_CONFIG + 1;
    if (role == ROLE_CONSENSUS && w->tls->fd >= 0) {
        spec->fds[WORKER_FD_CERTIFICATES] = w->tls->fd;
        spec->fd_count = WORKER_FD_CERTIFICATES + 1;
    }
    spec->no_new_privs = true;
    /* The event loop of consensus writes the term and vote, and its disk thread the log. */
    spec->has_io_priority = role == ROLE_CONSENSUS;
    /* Consensus inherits the working directory, because the storage path may be relative. */
    spec->directory_fd = role == ROLE_CONSENSUS ? 0 : w->empty_dir_fd;
    spec->user = role_users_of_worker(w->users, role);
    /* If the supervisor dies, the workers exit when their control channel ends. The kernel also kills them, because a
     * hung worker would keep the storage or the ports locked for the next run. healthd is exempt, because it first has
     * to stop op-node's sequencer. */
    if (role != ROLE_HEALTHD)
        spec->death_signal = SIGKILL;
    *ret_config_fd = config_fd;
    return 0;
}
