/* Writes each start and exit of a child process both to the log and to the event history. */
#include "supervisor/events/record_process_events.h"

#include "shared/base/log.h"

#include <stdio.h>

static void record_ready(struct recorder *rec, const struct child *c, uint64_t now_ns)
{
    struct event_record r = event_record_make(RECORDED_PROCESS_UP, c->name, "");
    r.count = (uint64_t)c->last_pid;
    r.duration_us = (now_ns - c->spawned_ns) / 1000;
    snprintf(r.detail, sizeof r.detail, "incarnation %u", c->incarnation);
    recorder_put(rec, now_ns, &r);
    LOG_INFO("Process is ready", LOG_S("process", c->name), LOG_I("process_id", c->last_pid),
             LOG_U("incarnation", c->incarnation));
}

static void record_end(struct recorder *rec, const struct child *c, uint64_t now_ns)
{
    bool was_requested = child_exit_was_requested(c);
    char how[TEXT_SIZE];
    child_describe_exit(c, how, sizeof how);
    struct event_record r = event_record_make(RECORDED_PROCESS_DOWN, c->name, how);
    r.count = (uint64_t)c->last_pid;
    r.code = c->exit_signal != 0 ? -c->exit_signal : c->exit_code;
    r.duration_us = (now_ns - c->spawned_ns) / 1000;
    /* The process's last output lines are recorded only for an unexpected exit, which they may explain. A crash during
     * a requested stop is one too. */
    if (!was_requested || c->log.last_lines.crash_line[0] != '\0') {
        last_lines_copy(&c->log.last_lines, r.detail, sizeof r.detail);
        event_copy_text(r.detail, sizeof r.detail, r.detail);
    }
    recorder_put(rec, now_ns, &r);
    LOG_AT(was_requested ? LOG_INFO : LOG_WARN, "Process ended", LOG_S("process", c->name),
           LOG_I("process_id", c->last_pid), LOG_S("how", how), LOG_U("ran_ms", r.duration_us / 1000));
}

static void record_failed_start(struct recorder *rec, const struct child *c, uint64_t now_ns)
{
    bool is_final = c->state == LIFE_FAILED;
    struct event_record r = event_record_make(RECORDED_PROCESS_DOWN, c->name,
                                              is_final ? "it will not be restarted" : "it could not be started");
    event_copy_text(r.detail, sizeof r.detail, c->reason);
    recorder_put(rec, now_ns, &r);
    LOG_ERROR(is_final ? "Process will not be restarted" : "Process could not be started", LOG_S("process", c->name),
              LOG_S("reason", c->reason));
}

void process_events_record(struct recorder *rec, const struct child *c, enum lifecycle_state old, uint64_t now_ns)
{
    if (c->state == LIFE_RUNNING)
        record_ready(rec, c, now_ns);
    else if (c->state == LIFE_REAPED)
        record_end(rec, c, now_ns);
    else if (c->state == LIFE_FAILED || (c->state == LIFE_BACKOFF && old == LIFE_SPAWNING))
        record_failed_start(rec, c, now_ns);
}
