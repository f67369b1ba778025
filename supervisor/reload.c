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
#include "supervisor/runtime_internal.h"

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
static void answer(struct runtime *rt, uint64_t request_id, int rc, const char *text)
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
    (void)worker_channel_send(&rt->channels[CHILD_RPCD], MSG_ASK_SETTINGS_RESULT, request_id, &result,
                              fd < 0 ? -1 : fd);
    if (fd >= 0)
        fd_close(&fd);
}

static void finish(struct runtime *rt, uint64_t now_ns, int rc, const char *error)
{
    struct reload *r = &rt->reload;
    struct event_record event = event_record_make(RECORDED_OPERATOR, "reload", rc == 0 ? r->summary : error);
    event.code = rc;
    event_set_by(&event, r->current.who);
    recorder_put(rt->recorder, now_ns, &event);
    if (rc == 0)
        LOG_INFO("Reloaded the settings", LOG_S("result", r->summary), LOG_S("by", r->current.who));
    else
        LOG_ERROR("The reload has failed, and the old settings stay in use", LOG_S("reason", error),
                  LOG_S("by", r->current.who));
    if (r->current.cause == RELOAD_CALL)
        answer(rt, r->current.request_id, rc, rc == 0 ? r->result : error);
    if (rc == 0 || r->current.cause == RELOAD_CERTIFICATES)
        r->are_certificates_rejected = rc != 0;
    r->current.cause = RELOAD_NONE;
    reload_free(rt);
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

static int read_everything(struct runtime *rt, char *error, size_t error_size)
{
    struct reload *r = &rt->reload;
    struct config_snapshot reading;
    struct options wanted;
    struct changes changes;
    int rc = config_file_read_again(r->config, &reading, &wanted, error, error_size);
    if (rc < 0)
        goto out;
    options_log_mistakes(&wanted, "");
    changes_decide(rt->opts, &wanted, &r->next, &changes);
    r->next_tls = rt->workers.rpc_tls;
    /* CHANGE_AT_RESTART means that the new settings turn TLS off. The certificate files are not read then, because the
     * operator may already have deleted them. */
    if (*changes_of(&changes, "rpc.tls.cert") != CHANGE_AT_RESTART)
        rc = certificate_files_read_rpc(&r->next, &r->next_tls, error, error_size);
    if (rc < 0)
        goto out;
    note_new_certificates(&rt->workers.rpc_tls, &r->next_tls, &changes);
    r->result = settings_show_reload(r->config, &reading, &wanted, &changes, r->summary, sizeof r->summary);
out:
    options_free(&wanted);
    config_snapshot_free(&reading);
    return rc;
}

static int read_certificates(struct runtime *rt, char *error, size_t error_size)
{
    struct reload *r = &rt->reload;
    options_check_pem_files_again(rt->opts);
    r->next = *rt->opts;
    snprintf(r->summary, sizeof r->summary, "changed: the certificate files of the RPC port");
    return certificate_files_read_rpc(rt->opts, &r->next_tls, error, error_size);
}

/* ---- applying the settings ---- */

static int send_settings(struct runtime *rt, unsigned child, const struct options *opts, const struct config_tls *tls)
{
    struct worker_channel *channel = &rt->channels[child];
    const struct msg_empty empty = {0};
    int fd = workers_make_config(&rt->workers, opts, tls, channel->role, rt->children[child].incarnation);
    if (fd < 0)
        return fd;
    int rc = worker_channel_send(channel, MSG_SETTINGS, rt->reload.sequence, &empty, fd);
    fd_close(&fd);
    return rc;
}

static void begin(struct runtime *rt, uint64_t now_ns)
{
    struct reload *r = &rt->reload;
    char error[CONFIG_PATH_SIZE + TEXT_SIZE];
    r->sequence++;
    int rc = r->current.cause == RELOAD_CERTIFICATES ? read_certificates(rt, error, sizeof error)
                                                     : read_everything(rt, error, sizeof error);
    if (rc == 0) {
        rc = send_settings(rt, CHILD_RPCD, &r->next, &r->next_tls);
        snprintf(error, sizeof error, "cannot pass the settings on to rpcd: %s", err_text(rc));
    }
    if (rc < 0)
        finish(rt, now_ns, OC_ESYNTAX, error);
}

static void put_into_effect(struct runtime *rt)
{
    struct reload *r = &rt->reload;
    *rt->opts = r->next;
    rt->workers.rpc_tls = r->next_tls;
    if (r->current.cause == RELOAD_CERTIFICATES)
        return;
    log_set_level(rt->opts->log_level);
    children_apply_options(rt);
    certificate_files_read_again(&rt->certificates);
    for (unsigned i = 0; i < CHILD_NODE; i++)
        r->needs_settings[i] = i != CHILD_RPCD;
}

/* Returns whether the RPC port's certificate files need a reload: they have changed on disk, and are now unreadable or
 * differ from the certificate and key in use. Changed files may match those in use if SIGHUP or a conductor_reload call
 * has already loaded them. */
static bool has_new_certificates(struct runtime *rt, uint64_t now_ns)
{
    struct reload *r = &rt->reload;
    char error[TEXT_SIZE];
    const char *const paths[] = {rt->opts->rpc_tls_cert, rt->opts->rpc_tls_key, NULL};
    if (*paths[0] == '\0' || !file_watch_has_changed(&r->certificates, paths, now_ns))
        return false;
    file_watch_note_read(&r->certificates, paths);
    r->are_certificates_rejected = false;
    return certificate_files_read_rpc(rt->opts, &r->next_tls, error, sizeof error) < 0 ||
           memcmp(&r->next_tls, &rt->workers.rpc_tls, sizeof r->next_tls) != 0;
}

static bool dequeue_request(struct runtime *rt, uint64_t now_ns)
{
    struct reload *r = &rt->reload;
    if (r->is_signalled) {
        r->current = (struct reload_request){.cause = RELOAD_SIGNAL, .who = "SIGHUP"};
        r->is_signalled = false;
    } else if (r->waiting_count > 0) {
        r->current = r->waiting[0];
        memmove(r->waiting, r->waiting + 1, --r->waiting_count * sizeof r->waiting[0]);
    } else if (has_new_certificates(rt, now_ns)) {
        r->current = (struct reload_request){.cause = RELOAD_CERTIFICATES, .who = "changed files"};
    }
    return r->current.cause != RELOAD_NONE;
}

void reload_tick(struct runtime *rt, uint64_t now_ns)
{
    struct reload *r = &rt->reload;
    for (unsigned i = 0; i < CHILD_NODE; i++)
        if (r->needs_settings[i] && rt->children[i].state == LIFE_RUNNING)
            r->needs_settings[i] = send_settings(rt, i, rt->opts, &rt->workers.rpc_tls) < 0;
    if (r->current.cause == RELOAD_NONE && rt->children[CHILD_RPCD].state == LIFE_RUNNING &&
        dequeue_request(rt, now_ns))
        begin(rt, now_ns);
}

/* ---- signals and messages ---- */

bool reload_on_signal(struct runtime *rt)
{
    if (rt->reload.config->path == NULL && rt->opts->jwt_secret_count == 0 && rt->opts->rpc_tls_cert[0] == '\0' &&
        !rt->certificates.is_tls_enabled)
        return false;
    /* Reload the consensus port's mTLS certificates separately, so that they take effect even if the other settings are
     * invalid. */
    certificate_files_read_again(&rt->certificates);
    rt->reload.is_signalled = true;
    return true;
}

void reload_on_request(struct runtime *rt, const struct chan_msg *msg)
{
    struct reload *r = &rt->reload;
    struct msg_ask_settings ask;
    memcpy(&ask, msg->body, sizeof ask);
    ask.who[sizeof ask.who - 1] = '\0';
    if (ask.is_reload == 0) {
        char *result = settings_show(rt->opts);
        answer(rt, msg->request_id, 0, result);
        free(result);
    } else if (rt->children[CHILD_RPCD].state != LIFE_RUNNING) {
        answer(rt, msg->request_id, OC_ENOTYET, "rpcd is stopping: reload again later");
    } else if (r->waiting_count == RELOAD_WAITING_MAX) {
        answer(rt, msg->request_id, OC_ENOTYET, "too many reloads are waiting: reload again later");
    } else {
        struct reload_request *request = &r->waiting[r->waiting_count++];
        *request = (struct reload_request){.cause = RELOAD_CALL, .request_id = msg->request_id};
        event_copy_text(request->who, sizeof request->who, ask.who);
    }
}

void reload_on_result(struct runtime *rt, enum proc_role role, const struct chan_msg *msg, uint64_t now_ns)
{
    struct msg_admin_result result;
    memcpy(&result, msg->body, sizeof result);
    result.text[sizeof result.text - 1] = '\0';
    if (role != ROLE_RPCD && result.rc != 0)
        LOG_ERROR("A worker keeps its old settings: reload again", LOG_S("process", proc_role_name(role)),
                  LOG_S("reason", result.text));
    if (role != ROLE_RPCD || rt->reload.current.cause == RELOAD_NONE || msg->request_id != rt->reload.sequence)
        return;
    if (result.rc == 0)
        put_into_effect(rt);
    finish(rt, now_ns, result.rc == 0 ? 0 : OC_ESYNTAX, result.text);
}

void reload_on_rpcd_gone(struct runtime *rt, uint64_t now_ns)
{
    struct reload *r = &rt->reload;
    r->waiting_count = 0; /* The waiting reload calls ended with the rpcd process that received them. */
    if (r->current.cause == RELOAD_CERTIFICATES)
        r->certificates.read_stamp = 0;
    if (r->current.cause != RELOAD_NONE)
        finish(rt, now_ns, OC_ECLOSED, "rpcd stopped before it had taken the settings: reload again");
}

void reload_free(struct runtime *rt)
{
    free(rt->reload.result);
    rt->reload.result = NULL;
}
