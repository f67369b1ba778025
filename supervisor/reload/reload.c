/* Reloads settings without a restart, on SIGHUP, on a conductor_reload call, or when the RPC port's certificate files
 * change. One reload runs at a time:
 *
 * 1. The supervisor rereads the --config file, the secret files and the RPC certificate files, and computes the
 *    settings that can change without a restart.
 * 2. It sends those settings to rpcd first, because only rpcd can check that the RPC port's key matches its
 *    certificate.
 * 3. If rpcd accepts them, they take effect in the supervisor and are sent to the other workers. Otherwise nothing
 *    changes.
 */
#include "supervisor/reload/reload.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "supervisor/config/show_settings.h"
#include "supervisor/process/sealed_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- results ---- */

/* Answers rpcd's request to show or reload the settings. If `rc` is an error, `text` is the error message. Otherwise
 * `text` is the JSON result, or NULL if memory ran out. */
static void answer(struct reload *r, uint64_t request_id, int rc, const char *text)
{
    struct msg_admin_result result = {.rc = rc};
    int fd = -1;
    if (rc == 0) {
        fd = text != NULL ? sealed_file_make("op-conductor-settings", text, strlen(text)) : -ENOMEM;
        text = "";
        if (fd < 0) {
            result.rc = fd;
            text = "cannot write the result: out of memory or file descriptors";
        }
    }
    event_copy_text(result.text, sizeof result.text, text);
    (void)worker_channel_send(&r->env.channels[CHILD_RPCD], MSG_ASK_SETTINGS_RESULT, request_id, &result,
                              fd < 0 ? -1 : fd);
    if (fd >= 0)
        fd_close(&fd);
}

static void finish(struct reload *r, uint64_t now_ns, int rc, const char *error)
{
    struct event_record event = event_record_make(RECORDED_OPERATOR, "reload", rc == 0 ? r->summary : error);
    event.code = rc;
    event_set_by(&event, r->current.who);
    recorder_put(r->env.recorder, now_ns, &event);
    if (rc == 0)
        LOG_INFO("Reloaded the settings", LOG_S("result", r->summary), LOG_S("by", r->current.who));
    else
        LOG_ERROR("The reload has failed, and the old settings stay in use", LOG_S("reason", error),
                  LOG_S("by", r->current.who));
    if (r->current.cause == RELOAD_CALL)
        answer(r, r->current.request_id, rc, rc == 0 ? r->result : error);
    if (rc == 0 || r->current.cause == RELOAD_CERTIFICATES)
        r->are_certificates_rejected = rc != 0;
    r->current.cause = RELOAD_NONE;
    reload_free(r);
}

/* ---- reading the files ---- */

static void note_new_certificates(const struct config_tls *old, const struct config_tls *new, struct changes *changes)
{
    if (old->cert_bytes != new->cert_bytes || memcmp(old->pem, new->pem, new->cert_bytes) != 0)
        *changes_of(changes, "rpc.tls.cert") = CHANGE_NOW;
    if (old->key_bytes != new->key_bytes ||
        memcmp(old->pem + old->cert_bytes, new->pem + new->cert_bytes, new->key_bytes) != 0)
        *changes_of(changes, "rpc.tls.key") = CHANGE_NOW;
}

static int read_everything(struct reload *r, char *error, size_t error_size)
{
    struct config_snapshot reading;
    struct options wanted;
    struct changes changes;
    int rc = config_file_read_again(r->env.config, &reading, &wanted, error, error_size);
    if (rc < 0)
        goto out;
    options_log_mistakes(&wanted, "");
    changes_decide(r->env.opts, &wanted, &r->next, &changes);
    r->next_tls = r->env.workers->rpc_tls;
    /* CHANGE_AT_RESTART means that the new settings turn TLS off. The certificate files are not read then, because the
     * operator may already have deleted them. */
    if (*changes_of(&changes, "rpc.tls.cert") != CHANGE_AT_RESTART)
        rc = certificate_files_read_rpc(&r->next, &r->next_tls, error, error_size);
    if (rc < 0)
        goto out;
    note_new_certificates(&r->env.workers->rpc_tls, &r->next_tls, &changes);
    r->result = settings_show_reload(r->env.config, &reading, &wanted, &changes, r->summary, sizeof r->summary);
out:
    options_free(&wanted);
    config_snapshot_free(&reading);
    return rc;
}

static int read_certificates(struct reload *r, char *error, size_t error_size)
{
    r->next = *r->env.opts;
    snprintf(r->summary, sizeof r->summary, "changed: the certificate files of the RPC port");
    return certificate_files_read_rpc(r->env.opts, &r->next_tls, error, error_size);
}

/* ---- applying the settings ---- */

static int send_settings(struct reload *r, unsigned child, const struct options *opts, const struct config_tls *tls)
{
    struct worker_channel *channel = &r->env.channels[child];
    const struct msg_empty empty = {0};
    int fd = workers_make_config(r->env.workers, opts, tls, channel->role, r->env.children[child].incarnation);
    if (fd < 0)
        return fd;
    int rc = worker_channel_send(channel, MSG_SETTINGS, r->sequence, &empty, fd);
    fd_close(&fd);
    return rc;
}

static void begin(struct reload *r, uint64_t now_ns)
{
    char error[CONFIG_PATH_SIZE + TEXT_SIZE];
    r->sequence++;
    int rc = r->current.cause == RELOAD_CERTIFICATES ? read_certificates(r, error, sizeof error)
                                                     : read_everything(r, error, sizeof error);
    if (rc == 0) {
        rc = send_settings(r, CHILD_RPCD, &r->next, &r->next_tls);
        snprintf(error, sizeof error, "cannot pass the settings on to rpcd: %s", err_text(rc));
    }
    if (rc < 0)
        finish(r, now_ns, OC_ESYNTAX, error);
}

static void put_into_effect(struct reload *r)
{
    *r->env.opts = r->next;
    r->env.workers->rpc_tls = r->next_tls;
    if (r->current.cause == RELOAD_CERTIFICATES)
        return;
    log_set_level(r->env.opts->log_level);
    r->env.apply_options(r->env.ctx);
    certificate_files_read_again(r->env.certificates);
    for (unsigned i = 0; i < CHILD_NODE; i++)
        r->needs_settings[i] = i != CHILD_RPCD;
}

/* Returns whether the RPC port's certificate files need a reload: they have changed on disk, and are now unreadable or
 * differ from the certificate and key in use. Changed files may match those in use if SIGHUP or a conductor_reload call
 * has already loaded them. */
static bool has_new_certificates(struct reload *r, uint64_t now_ns)
{
    char error[TEXT_SIZE];
    const char *const paths[] = {r->env.opts->rpc_tls_cert, r->env.opts->rpc_tls_key, NULL};
    if (*paths[0] == '\0' || !file_watch_has_changed(&r->certificates, paths, now_ns))
        return false;
    file_watch_note_read(&r->certificates, paths);
    r->are_certificates_rejected = false;
    return certificate_files_read_rpc(r->env.opts, &r->next_tls, error, sizeof error) < 0 ||
           memcmp(&r->next_tls, &r->env.workers->rpc_tls, sizeof r->next_tls) != 0;
}

static bool dequeue_request(struct reload *r, uint64_t now_ns)
{
    if (r->is_signalled) {
        r->current = (struct reload_request){.cause = RELOAD_SIGNAL, .who = "SIGHUP"};
        r->is_signalled = false;
    } else if (r->waiting_count > 0) {
        r->current = r->waiting[0];
        memmove(r->waiting, r->waiting + 1, --r->waiting_count * sizeof r->waiting[0]);
    } else if (has_new_certificates(r, now_ns)) {
        r->current = (struct reload_request){.cause = RELOAD_CERTIFICATES, .who = "changed files"};
    }
    return r->current.cause != RELOAD_NONE;
}

void reload_tick(struct reload *r, uint64_t now_ns)
{
    for (unsigned i = 0; i < CHILD_NODE; i++)
        if (r->needs_settings[i] && r->env.children[i].state == LIFE_RUNNING)
            r->needs_settings[i] = send_settings(r, i, r->env.opts, &r->env.workers->rpc_tls) < 0;
    if (r->current.cause == RELOAD_NONE && r->env.children[CHILD_RPCD].state == LIFE_RUNNING &&
        dequeue_request(r, now_ns))
        begin(r, now_ns);
}

/* ---- signals and messages ---- */

bool reload_on_signal(struct reload *r)
{
    if (r->env.config->path == NULL && r->env.opts->jwt_secret_count == 0 && r->env.opts->rpc_tls_cert[0] == '\0' &&
        !r->env.certificates->is_tls_enabled)
        return false;
    /* Reload the consensus port's mTLS certificates separately, so that they take effect even if the other settings are
     * invalid. */
    certificate_files_read_again(r->env.certificates);
    r->is_signalled = true;
    return true;
}

void reload_on_request(struct reload *r, const struct chan_msg *msg)
{
    struct msg_ask_settings ask;
    memcpy(&ask, msg->body, sizeof ask);
    ask.who[sizeof ask.who - 1] = '\0';
    if (ask.is_reload == 0) {
        options_note_skipped_pem(r->env.opts, &r->env.certificates->skipped);
        char *result = settings_show(r->env.opts);
        answer(r, msg->request_id, 0, result);
        free(result);
    } else if (r->env.children[CHILD_RPCD].state != LIFE_RUNNING) {
        answer(r, msg->request_id, OC_ENOTYET, "rpcd is stopping: reload again later");
    } else if (r->waiting_count == RELOAD_WAITING_MAX) {
        answer(r, msg->request_id, OC_ENOTYET, "too many reloads are waiting: reload again later");
    } else {
        struct reload_request *request = &r->waiting[r->waiting_count++];
        *request = (struct reload_request){.cause = RELOAD_CALL, .request_id = msg->request_id};
        event_copy_text(request->who, sizeof request->who, ask.who);
    }
}

void reload_on_result(struct reload *r, enum proc_role role, const struct chan_msg *msg, uint64_t now_ns)
{
    struct msg_admin_result result;
    memcpy(&result, msg->body, sizeof result);
    result.text[sizeof result.text - 1] = '\0';
    if (role != ROLE_RPCD && result.rc != 0)
        LOG_ERROR("A worker keeps its old settings: reload again", LOG_S("process", proc_role_name(role)),
                  LOG_S("reason", result.text));
    if (role != ROLE_RPCD || r->current.cause == RELOAD_NONE || msg->request_id != r->sequence)
        return;
    if (result.rc == 0)
        put_into_effect(r);
    finish(r, now_ns, result.rc == 0 ? 0 : OC_ESYNTAX, result.text);
}

void reload_on_rpcd_gone(struct reload *r, uint64_t now_ns)
{
    r->waiting_count = 0; /* The waiting reload calls ended with the rpcd process that received them. */
    if (r->current.cause == RELOAD_CERTIFICATES)
        r->certificates.read_stamp = 0;
    if (r->current.cause != RELOAD_NONE)
        finish(r, now_ns, OC_ECLOSED, "rpcd stopped before it had taken the settings: reload again");
}

void reload_free(struct reload *r)
{
    free(r->result);
    r->result = NULL;
}
