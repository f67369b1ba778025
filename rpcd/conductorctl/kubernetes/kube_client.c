#include "rpcd/conductorctl/kubernetes/kube_client.h"

#include "rpcd/status_reader/json_field.h"
#include "shared/base/err.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#define ACCOUNT_DIR "/var/run/secrets/kubernetes.io/serviceaccount/"
#define REPLY_MAX_BYTES ((size_t)8 << 20)
#define API_TIMEOUT_MS 5000L
#define PROBE_TIMEOUT_MS 1000L

static int read_line(struct kube_client *c, const char *path, char *ret, int size)
{
    FILE *file = fopen(path, "re");
    int rc = 0;
    if (file == NULL)
        rc = -errno;
    else if (fgets(ret, size, file) == NULL)
        rc = -ENODATA;
    if (file != NULL)
        (void)fclose(file);
    if (rc < 0) {
        snprintf(c->error, sizeof c->error, "cannot read the service account's file %s: %s", path, err_text(rc));
        return -EACCES;
    }
    ret[strcspn(ret, "\n")] = '\0';
    return 0;
}

static void format_origin(char *ret, size_t size, const char *scheme, const char *host, unsigned long port)
{
    const bool is_ipv6 = strchr(host, ':') != NULL;
    snprintf(ret, size, "%s://%s%s%s:%lu", scheme, is_ipv6 ? "[" : "", host, is_ipv6 ? "]" : "", port);
}

int kube_open(struct kube_client *c)
{
    const char *host = getenv("KUBERNETES_SERVICE_HOST"), *port = getenv("KUBERNETES_SERVICE_PORT");
    *c = (struct kube_client){.error = "out of memory or file descriptors"};
    if (uv_default_loop() != NULL)
        c->outbound = outbound_new(uv_default_loop(), &(struct outbound_options){.reply_max_bytes = REPLY_MAX_BYTES});
    if (c->outbound == NULL)
        return -ENOMEM;
    if (host == NULL || port == NULL) {
        snprintf(c->error, sizeof c->error, "KUBERNETES_SERVICE_HOST or _PORT is not set: run this command in a pod");
        return -EINVAL;
    }
    format_origin(c->server, sizeof c->server, "https", host, strtoul(port, NULL, 10));
    return read_line(c, ACCOUNT_DIR "namespace", c->namespace, sizeof c->namespace);
}

void kube_close(struct kube_client *c)
{
    outbound_free(c->outbound);
    free(c->reply.body);
}

static void on_reply(void *ctx, struct outbound_reply *reply)
{
    struct kube_client *c = ctx;
    c->reply = *reply;
    reply->body = NULL;
}

/* Sends the request and waits for the reply. Returns the HTTP status, or 0 if no reply arrived. */
static long perform(struct kube_client *c, struct outbound_request *request, const char *body)
{
    request->body = body != NULL ? strdup(body) : NULL;
    request->body_len = body != NULL ? strlen(body) : 0;
    free(c->reply.body);
    c->reply = (struct outbound_reply){.rc = -ENOMEM, .text = "out of memory"};
    if ((body == NULL || request->body != NULL) && outbound_start(c->outbound, request, on_reply, c, NULL) == 0)
        uv_run(uv_default_loop(), UV_RUN_DEFAULT);
    if (c->reply.rc < 0)
        snprintf(c->error, sizeof c->error, "%.600s: %s", request->url, c->reply.text);
    return c->reply.status;
}

static int parse_response(struct kube_client *c, long status, cJSON **ret)
{
    cJSON *json = cJSON_Parse(c->reply.body);
    int rc = 0;
    if (status / 100 != 2 || json == NULL) {
        snprintf(c->error, sizeof c->error, "the Kubernetes API answered %ld: %s", status, field_text(json, "message"));
        if (status == 403)
            rc = -EPERM;
        else if (status == 404)
            rc = -ENOENT;
        else if (status == 409)
            rc = -EAGAIN;
        else
            rc = -EIO;
    }
    if (rc == 0 && ret != NULL)
        *ret = json;
    else
        cJSON_Delete(json);
    return rc;
}

int kube_call(struct kube_client *c, const char *method, const char *group, const char *path, const char *body,
              cJSON **ret)
{
    char url[1024], token[8192] = "", authorization[sizeof token + 32];
    /* The token is read again for each call, because kubelet rotates it. */
    const int rc = read_line(c, ACCOUNT_DIR "token", token, sizeof token);
    if (rc < 0)
        return rc;
    if (group != NULL)
        snprintf(url, sizeof url, "%s/%s/namespaces/%s/%s", c->server, group, c->namespace, path);
    else
        snprintf(url, sizeof url, "%s/%s", c->server, path);
    snprintf(authorization, sizeof authorization, "Authorization: Bearer %s", token);
    struct outbound_request request = {
        .url = url,
        .timeout_ms = API_TIMEOUT_MS,
        .method = method,
        .content_type = strcmp(method, "PATCH") == 0 ? "application/merge-patch+json" : NULL,
        /* Kubernetes also records the User-Agent as the field manager of a patch. */
        .headers = {authorization, "User-Agent: conductorctl"},
        .ca_file = ACCOUNT_DIR "ca.crt",
    };
    const long status = perform(c, &request, body);
    return status == 0 ? -EIO : parse_response(c, status, ret);
}

static void on_probe_reply(void *ctx, struct outbound_reply *reply)
{
    char **body = ctx;
    *body = reply->body;
    reply->body = NULL;
}

void kube_start_probe(struct kube_client *c, const char *address, unsigned port, const char *path, char **body)
{
    char origin[128], url[256];
    format_origin(origin, sizeof origin, "http", address, port);
    snprintf(url, sizeof url, "%s%s", origin, path);
    free(*body);
    *body = NULL;
    (void)outbound_start(c->outbound, &(struct outbound_request){.url = url, .timeout_ms = PROBE_TIMEOUT_MS},
                         on_probe_reply, body, NULL);
}

void kube_await_probes(void)
{
    uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
