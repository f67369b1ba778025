#include "shared/worker/worker.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/config/worker_config.h"
#include "shared/worker/crash.h"
#include "shared/worker/memory_policy.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/* The most bytes of messages that a worker queues while the supervisor is not reading them. */
#define WORKER_QUEUE_CAP_BYTES ((size_t)256 << 10)

__attribute__((format(printf, 3, 4))) static int fail(enum proc_role role, enum worker_exit code, const char *fmt, ...)
{
    char text[512];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    (void)dprintf(STDERR_FILENO, "op-conductor-%s: error: %s\n", proc_role_name(role), text);
    return (int)code;
}

/* Workers ignore stop signals, because Ctrl-C and service managers send them to all of a conductor's processes
 * simultaneously. Only the supervisor may stop a worker, with MSG_DRAIN or SIGKILL, so that the processes stop in the
 * right order. */
static void ignore_signals(void)
{
    static const int ignored[] = {SIGPIPE, SIGINT, SIGTERM, SIGHUP};
    for (size_t i = 0; i < sizeof ignored / sizeof ignored[0]; i++)
        (void)signal(ignored[i], SIG_IGN);
}

/* Raises the soft limit of open files to the hard limit, and returns the limit in effect. The usual soft limit of 1,024
 * only protects programs that use select(), which no worker does. */
static uint64_t raise_descriptor_limit(void)
{
    struct rlimit files = {0};
    (void)getrlimit(RLIMIT_NOFILE, &files);
    const bool is_raised = setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max}) == 0;
    return is_raised ? files.rlim_max : files.rlim_cur;
}

static bool is_seqpacket_socket(int fd)
{
    int type = 0;
    socklen_t len = sizeof type;
    return getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &len) == 0 && type == SOCK_SEQPACKET;
}

/* Reads and validates the configuration on fd 4. The build ID is checked before the role and size, because another
 * build may lay the struct out differently. Returns 0 or an exit code. */
static int read_config(enum proc_role role, void *ret_config, size_t config_bytes)
{
    struct config_common common;
    uint64_t file_bytes;
    int rc = fd_check_sealed(WORKER_FD_CONFIG, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE, &file_bytes);
    if (rc < 0)
        return fail(role, WORKER_EXIT_CONFIG, "fd %d is not a sealed configuration (%s)", WORKER_FD_CONFIG,
                    err_text(rc));
    if (file_bytes < sizeof common || fd_pread_all(WORKER_FD_CONFIG, &common, sizeof common, 0) < 0 ||
        common.magic != WORKER_CONFIG_MAGIC)
        return fail(role, WORKER_EXIT_BUILD_MISMATCH,
                    "the configuration on fd %d has an unknown format; install all op-conductor executables together",
                    WORKER_FD_CONFIG);
    if (strncmp(common.build_id, build_id(), sizeof common.build_id) != 0)
        return fail(role, WORKER_EXIT_BUILD_MISMATCH,
                    "this executable is of build %s, but op-conductor is of build %.*s; install all op-conductor "
                    "executables together and restart op-conductor",
                    build_id(), (int)sizeof common.build_id, common.build_id);
    if (common.role != (uint32_t)role)
        return fail(role, WORKER_EXIT_CONFIG, "the configuration is for another worker (role %u)", common.role);
    if (common.bytes != config_bytes || file_bytes != config_bytes)
        return fail(role, WORKER_EXIT_CONFIG, "the configuration has %llu bytes instead of %zu",
                    (unsigned long long)file_bytes, config_bytes);
    rc = fd_pread_all(WORKER_FD_CONFIG, ret_config, config_bytes, 0);
    if (rc < 0)
        return fail(role, WORKER_EXIT_TRY_LATER, "cannot read the configuration: %s", err_text(rc));
    return 0;
}

static void start_logging(const struct config_common *common)
{
    const struct log_options options = {
        .level = (enum log_level)common->log_level,
        .format = (enum log_format)common->log_format,
        .color = common->log_color != 0,
        .with_pid = common->log_pid != 0,
        .role = proc_role_name((enum proc_role)common->role),
    };
    struct stat st;
    log_init(&options);
    /* Make the log pipe non-blocking, so that lines are dropped and counted if the supervisor stops reading. */
    if (fstat(STDOUT_FILENO, &st) == 0 && S_ISFIFO(st.st_mode))
        (void)fd_set_nonblocking(STDOUT_FILENO);
}

static int send_hello(struct worker *w)
{
    struct msg_hello hello = {
        .role = (uint32_t)w->role,
        .incarnation = w->incarnation,
    };
    snprintf(hello.build_id, sizeof hello.build_id, "%s", build_id());
    return chan_send(w->sup, MSG_HELLO, 0, &hello, page_fd(w->page));
}

int worker_open(struct worker *w, enum proc_role role, void *ret_config, size_t config_bytes, size_t page_body_bytes)
{
    struct config_common common;
    char thread_name[16];
    int rc, config_fd = WORKER_FD_CONFIG;
    *w = (struct worker){.role = role, .config_bytes = config_bytes};
    if (!is_seqpacket_socket(WORKER_FD_CONTROL) || fcntl(WORKER_FD_CONFIG, F_GETFD) < 0)
        return fail(role, WORKER_EXIT_CONFIG,
                    "this is a worker of op-conductor, which starts it with a control socket as fd %d and its "
                    "configuration as fd %d; it cannot be run by hand: run op-conductor instead (see op-conductor "
                    "--help)",
                    WORKER_FD_CONTROL, WORKER_FD_CONFIG);
    ignore_signals();
    (void)fd_set_cloexec(WORKER_FD_CONTROL);
    rc = read_config(role, ret_config, config_bytes);
    if (rc != 0)
        return rc;
    fd_close(&config_fd);
    memcpy(&common, ret_config, sizeof common);
    start_logging(&common);
    w->descriptor_limit = raise_descriptor_limit();
    crash_install(build_id());
    memory_lock_code();
    memory_forbid_dumps();
    /* Use the short process name "oc-ROLE". The kernel truncates names to 15 characters, which would cut most of the
     * role off "op-conductor-ROLE". */
    snprintf(thread_name, sizeof thread_name, "oc-%s", proc_role_name(role));
    (void)prctl(PR_SET_NAME, thread_name);

    w->incarnation = common.incarnation;
    w->page = page_create(role, w->incarnation, page_body_bytes);
    if (w->page == NULL)
        return fail(role, WORKER_EXIT_INTERNAL, "cannot create the shared page: %s", err_text(-errno));
    w->sup = chan_open(WORKER_FD_CONTROL, role, w->incarnation, ROLE_SUPERVISOR, WORKER_QUEUE_CAP_BYTES);
    if (w->sup == NULL) {
        worker_close(w);
        return fail(role, WORKER_EXIT_INTERNAL, "out of memory");
    }
    rc = send_hello(w);
    if (rc < 0) {
        worker_close(w);
        return fail(role, WORKER_EXIT_INTERNAL, "cannot send the handshake to op-conductor: %s", err_text(rc));
    }
    return 0;
}

int worker_open_for_check(enum proc_role role, void *ret_config, size_t config_bytes)
{
    memory_forbid_dumps();
    log_init_plain();
    return read_config(role, ret_config, config_bytes);
}

void worker_close(struct worker *w)
{
    chan_close(w->sup);
    page_free(w->page);
    w->sup = NULL;
    w->page = NULL;
}

static int use_settings(struct worker *w, int fd, char ret_error[TEXT_SIZE])
{
    uint64_t bytes;
    int rc = fd_check_sealed(fd, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE, &bytes);
    if (rc < 0 || bytes != w->config_bytes)
        return OC_EPROTO;
    struct config_common *config = mmap(NULL, bytes, PROT_READ, MAP_PRIVATE, fd, 0);
    if (config == MAP_FAILED)
        return -errno;
    if (config->magic != WORKER_CONFIG_MAGIC || config->bytes != bytes || config->role != (uint32_t)w->role ||
        config->log_level >= LOG_LEVEL_COUNT)
        rc = OC_EPROTO;
    else if (w->apply_settings != NULL)
        rc = w->apply_settings(w->ctx, config, ret_error);
    if (rc == 0)
        log_set_level((enum log_level)config->log_level);
    (void)munmap(config, bytes);
    return rc;
}

static int answer_settings(struct worker *w, const struct chan_msg *msg)
{
    struct msg_admin_result result = {.rc = 0};
    result.rc = use_settings(w, msg->fd, result.text);
    if (result.rc < 0 && result.text[0] == '\0')
        snprintf(result.text, sizeof result.text, "%s cannot take the settings: %s", proc_role_name(w->role),
                 err_text(result.rc));
    return chan_send(w->sup, MSG_SETTINGS_RESULT, msg->request_id, &result, -1);
}

int worker_handle(struct worker *w, const struct chan_msg *msg)
{
    struct msg_start start;
    struct msg_drain drain;
    int rc;
    switch (msg->type) {
    case MSG_PING:
        rc = chan_send(w->sup, MSG_PONG, msg->request_id, msg->body, -1);
        return rc < 0 ? rc : 1;
    case MSG_SETTINGS:
        rc = answer_settings(w, msg);
        return rc < 0 ? rc : 1;
    case MSG_DRAIN:
        memcpy(&drain, msg->body, sizeof drain);
        w->draining = true;
        w->drain_deadline_ns = drain.deadline_mono_ns;
        return 1;
    case MSG_START:
        memcpy(&start, msg->body, sizeof start);
        if (start.log_level < LOG_LEVEL_COUNT)
            log_set_level((enum log_level)start.log_level);
        chan_set_phase(w->sup, PHASE_STARTING);
        return 0;
    default:
        return 0;
    }
}

int worker_ready(struct worker *w)
{
    const struct msg_empty empty = {0};
    int rc = chan_send(w->sup, MSG_READY, 0, &empty, -1);
    if (rc < 0)
        return rc;
    chan_set_phase(w->sup, PHASE_RUNNING);
    return 0;
}
