#include "rpcd/ctl/rollout/client.h"

#include "rpcd/fields/json_field.h"
#include "shared/base/err.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ACCOUNT_DIR "/var/run/secrets/kubernetes.io/serviceaccount/"
#define BODY_SIZE ((size_t)8 << 20)
#define API_TIMEOUT_MS 5000L
#define PROBE_TIMEOUT_MS 1000L

static int read_line(struct kube_client *c, const char *path, char *ret, int size)
{
    FILE *file = fopen(path, "re");
    const int rc = file == NULL ? -errno : fgets(ret, size, file) == NULL ? -ENODATA : 0;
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
    *c = (struct kube_client){.curl = curl_easy_init(), .body = malloc(BODY_SIZE), .error = "out of memory"};
    if (c->curl == NULL || c->body == NULL)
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
    curl_easy_cleanup(c->curl);
    free(c->body);
}

static size_t on_data(char *data, size_t size, size_t count, void *context)
{
    struct kube_client *c = context;
    const size_t bytes = size * count;
    if (bytes >= BODY_SIZE - c->body_bytes)
        return 0;
    memcpy(c->body + c->body_bytes, data, bytes);
    c->body_bytes += bytes;
    return bytes;
}

/* Returns the HTTP status, or 0. Resets the options, so that the token never goes to a pod. Connections stay open. */
static long perform(struct kube_client *c, const char *url, long timeout_ms)
{
    long status = 0;
    c->body_bytes = 0;
    (void)curl_easy_setopt(c->curl, CURLOPT_URL, url);
    (void)curl_easy_setopt(c->curl, CURLOPT_PROXY, "");
    (void)curl_easy_setopt(c->curl, CURLOPT_TIMEOUT_MS, timeout_ms);
    /* With HTTP/2, a timeout would leave a dead connection in use. */
    (void)curl_easy_setopt(c->curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    (void)curl_easy_setopt(c->curl, CURLOPT_MAXCONNECTS, 16L);
    (void)curl_easy_setopt(c->curl, CURLOPT_WRITEFUNCTION, on_data);
    (void)curl_easy_setopt(c->curl, CURLOPT_WRITEDATA, c);
    const CURLcode code = curl_easy_perform(c->curl);
    if (code == CURLE_OK)
        (void)curl_easy_getinfo(c->curl, CURLINFO_RESPONSE_CODE, &status);
    else
        snprintf(c->error, sizeof c->error, "%.700s: %s", url, curl_easy_strerror(code));
    c->body[code == CURLE_OK ? c->body_bytes : 0] = '\0';
    curl_easy_reset(c->curl);
    return status;
}

static int take_response(struct kube_client *c, long status, cJSON **ret)
{
    cJSON *json = cJSON_Parse(c->body);
    int rc = 0;
    if (status / 100 != 2 || json == NULL) {
        snprintf(c->error, sizeof c->error, "the Kubernetes API answered %ld: %s", status, field_text(json, "message"));
        rc = status == 404 ? -ENOENT : status == 409 ? -EAGAIN : -EIO;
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
    char url[1024], token[8192] = "";
    const int rc = read_line(c, ACCOUNT_DIR "token", token, sizeof token); /* each time, because kubelet rotates it */
    if (rc < 0)
        return rc;
    struct curl_slist *headers =
        curl_slist_append(NULL, strcmp(method, "PATCH") == 0 ? "Content-Type: application/merge-patch+json"
                                                             : "Content-Type: application/json");
    snprintf(url, sizeof url, "%s/%s/namespaces/%s/%s", c->server, group, c->namespace, path);
    (void)curl_easy_setopt(c->curl, CURLOPT_CUSTOMREQUEST, method);
    (void)curl_easy_setopt(c->curl, CURLOPT_HTTPHEADER, headers);
    (void)curl_easy_setopt(c->curl, CURLOPT_USERAGENT, "conductorctl"); /* also the name of the field manager */
    (void)curl_easy_setopt(c->curl, CURLOPT_CAINFO, ACCOUNT_DIR "ca.crt");
    (void)curl_easy_setopt(c->curl, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
    (void)curl_easy_setopt(c->curl, CURLOPT_XOAUTH2_BEARER, token);
    if (body != NULL)
        (void)curl_easy_setopt(c->curl, CURLOPT_POSTFIELDS, body);
    const long status = perform(c, url, API_TIMEOUT_MS);
    curl_slist_free_all(headers);
    return status == 0 ? -EIO : take_response(c, status, ret);
}

const char *kube_probe(struct kube_client *c, const char *address, unsigned port, const char *path)
{
    char origin[128], url[256];
    format_origin(origin, sizeof origin, "http", address, port);
    snprintf(url, sizeof url, "%s%s", origin, path);
    (void)perform(c, url, PROBE_TIMEOUT_MS);
    return c->body;
}
