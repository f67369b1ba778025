#include "supervisor/process/op_batcher.h"

#include "shared/base/err.h"
#include "shared/base/redact.h"
#include "shared/events/event_record.h"
#include "supervisor/config/env.h"
#include "supervisor/output/child_line.h"
#include "supervisor/process/child_environment.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#define DURATION_VARIABLE "OP_BATCHER_MAX_CHANNEL_DURATION"
/* How long op-batcher may outlive a supervisor that was killed. Its successor must not find it still posting. */
#define STOP_TIMEOUT_MS 100

int op_batcher_find_program(struct op_batcher *b, char *error, size_t error_size)
{
    const char *name = b->command.argv[0];
    const int rc = spawn_find_program(name, b->search_path, b->path, sizeof b->path);
    if (rc < 0)
        snprintf(error, error_size, "cannot run \"%s\" of --batcher.command: %s", REDACTED(SECRET_BY_MISTAKE, name),
                 err_text(rc));
    return rc;
}

int op_batcher_init(struct op_batcher *b, const struct options *opts, char *const envp[], const char *rpc_url,
                    char *error, size_t error_size)
{
    char port[16];
    if (opts->batcher_argv == NULL)
        return 0;
    snprintf(port, sizeof port, "%u", opts->batcher_port);
    const struct default_variable defaults[] = {
        {"OP_BATCHER_ROLLUP_RPC", rpc_url},
        {"OP_BATCHER_L2_ETH_RPC", rpc_url},
        {"OP_BATCHER_L1_ETH_RPC", opts->l1_rpc[0] != '\0' ? opts->l1_rpc : NULL},
        {"OP_BATCHER_RPC_ADDR", "127.0.0.1"},
        {"OP_BATCHER_RPC_PORT", port},
        {"OP_BATCHER_RPC_ENABLE_ADMIN", "true"},
        {"OP_BATCHER_METRICS_ADDR", "127.0.0.1"},
        {"OP_BATCHER_METRICS_PORT", "7302"}, /* The conductor and op-node default to 7300, as op-batcher does. */
        {"OP_BATCHER_PPROF_ADDR", "127.0.0.1"},
        {"OP_BATCHER_LOG_FORMAT", child_line_is_json(opts->log_format) ? "json" : NULL},
    };
    char *duration = opts->has_batcher_duration ? NULL : b->duration_entry;
    snprintf(b->duration_entry, sizeof b->duration_entry, DURATION_VARIABLE "=");
    if (private_command_make_batcher(opts, envp, &b->command) == 0)
        b->envp =
            child_environment_build_batcher(b->command.envp, defaults, sizeof defaults / sizeof *defaults, duration);
    if (b->envp == NULL) {
        snprintf(error, error_size, "out of memory");
        return -ENOMEM;
    }
    known_secrets_find(&b->secrets, opts->batcher_argv);
    known_secrets_find(&b->secrets, b->envp);
    b->search_path = env_find(envp, "PATH");
    return 0;
}

void op_batcher_init_child(struct op_batcher *b, const struct options *opts, const struct child_hooks *hooks,
                           struct loop *loop, struct output *out)
{
    const struct child_line_style style = {.format = opts->log_format,
                                           .role = "op-batcher",
                                           .prefix = "[op-batcher] ",
                                           .level = LOG_INFO,
                                           .secrets = &b->secrets};
    child_init(&b->child, LIFE_KIND_NODE, "op-batcher", &style, hooks, loop, out);
    child_set_stop_timeout(&b->child, STOP_TIMEOUT_MS);
    b->child.limits_ms[LIFE_KILLING] = GUARDIAN_DUMP_MS;
    b->child.backoff_cap_ms = CHILD_SPAWN_MS;
    b->child.is_optional = true;
}

void op_batcher_free(struct op_batcher *b)
{
    free(b->envp);
    private_command_free(&b->command);
}

int op_batcher_prepare(struct op_batcher *b, struct spawn_spec *spec, char *error, size_t error_size)
{
    spec->path = b->path;
    spec->argv = b->command.argv;
    spec->envp = b->envp;
    spec->own_group = true;
    spec->death_signal = SIGKILL;
    spec->user = b->user.is_dedicated ? &b->user.user : NULL;
    spec->no_new_privs = true;
    /* An upgrade may have moved the program. */
    return op_batcher_find_program(b, error, error_size);
}

void op_batcher_on_change(struct op_batcher *b)
{
    struct child *c = &b->child;
    if ((c->state != LIFE_REAPED && c->state != LIFE_BACKOFF) || !c->should_run)
        return;
    char exit[TEXT_SIZE], line[LAST_LINE_BYTES], both[sizeof exit + sizeof line + 2];
    child_describe_exit(c, exit, sizeof exit);
    last_lines_extract_message(c->log.last_lines.last, line, sizeof line);
    /* The last line of a process that was killed explains nothing. */
    const bool has_line = line[0] != '\0' && c->exit_signal == 0;
    snprintf(both, sizeof both, "%s%s%s", exit, has_line ? ": " : "", has_line ? line : "");
    event_copy_text(b->how, sizeof b->how, c->state == LIFE_REAPED ? both : c->reason);
    child_request_stop(c);
}

void op_batcher_start(struct op_batcher *b, uint64_t channel_duration)
{
    snprintf(b->duration_entry, sizeof b->duration_entry, DURATION_VARIABLE "=%" PRIu64, channel_duration);
    b->is_started = true;
    b->how[0] = '\0';
    child_request_start(&b->child);
}

void op_batcher_stop(struct op_batcher *b, const char *why)
{
    child_request_kill(&b->child, why);
    child_request_stop(&b->child);
}

const char *op_batcher_tick(struct op_batcher *b, uint64_t now_ns)
{
    child_tick(&b->child, now_ns);
    if (!b->is_started || !child_is_down_for_good(&b->child))
        return NULL;
    b->is_started = false;
    return b->how;
}
