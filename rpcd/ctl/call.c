/* Makes one JSON-RPC call. */
#include "rpcd/ctl/conductorctl.h"
#include "rpcd/ctl/json_field.h"
#include "rpcd/rpc/jsonrpc.h"
#include "rpcd/rpc/method_table.h"
#include "shared/base/url.h"
#include "shared/curl/authorities.h"
#include "shared/curl/name_lookups.h"

#include <curl/curl.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Longer than rpcd takes for any method. */
#define CALL_TIMEOUT_MS 40000L
#define CONNECT_TIMEOUT_MS 3000L
#define ANSWER_MAX_BYTES ((size_t)128 << 20)

struct answer {
    char *at;
    size_t len;
};

static size_t on_data(char *data, size_t size, size_t count, void *ctx)
{
    struct answer *a = ctx;
    size_t len = size * count;
    char *at = a->len + len > ANSWER_MAX_BYTES ? NULL : realloc(a->at, a->len + len + 1);
    if (at == NULL)
        return 0;
    memcpy(at + a->len, data, len);
    a->at = at;
    a->len += len;
    a->at[a->len] = '\0';
    return len;
}

__attribute__((format(printf, 2, 3))) static void complain(FILE *err, const char *fmt, ...)
{
    va_list args;
    if (err == NULL)
        return;
    va_start(args, fmt);
    fputs("conductorctl: ", err);
    vfprintf(err, fmt, args);
    va_end(args);
}

/* Why a connection to a Unix socket fails: an errno, or 0 if it works now. curl's own message names a host and a port,
 * and some versions of curl lose the errno. */
static int find_socket_problem(const char *path)
{
    struct sockaddr_un addr = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof addr.sun_path)
        return ENAMETOOLONG;
    memcpy(addr.sun_path, path, strlen(path));
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return errno;
    int rc = connect(fd, (const struct sockaddr *)&addr, sizeof addr) < 0 ? errno : 0;
    (void)close(fd);
    return rc;
}

static int post(FILE *err, const char *url, const char *method, const char *body, long timeout_ms, struct answer *ret)
{
    char error[CURL_ERROR_SIZE] = "", authorization[256];
    long status = 0;
    int code = CTL_UNREACHABLE;
    CURL *e = curl_easy_init();
    struct curl_slist *headers = curl_slist_append(NULL, "Content-Type: application/json");
    if (e == NULL || headers == NULL)
        goto out;
    bool is_socket = url[0] == '/';
    if (!is_socket && strchr(url, '@') == NULL && ctl_authorize(method, authorization, sizeof authorization))
        headers = curl_slist_append(headers, authorization); /* otherwise the URL may have a token */
    (void)curl_easy_setopt(e, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(e, CURLOPT_URL, is_socket ? "http://localhost/" : url);
    if (is_socket) {
        (void)curl_easy_setopt(e, CURLOPT_UNIX_SOCKET_PATH, url);
        (void)curl_easy_setopt(e, CURLOPT_PROXY, ""); /* ignore $http_proxy */
    }
    (void)curl_easy_setopt(e, CURLOPT_PROTOCOLS_STR, "http,https");
    (void)curl_easy_setopt(e, CURLOPT_HTTPHEADER, headers);
    (void)curl_easy_setopt(e, CURLOPT_POSTFIELDS, body);
    (void)curl_easy_setopt(e, CURLOPT_ERRORBUFFER, error);
    (void)curl_easy_setopt(e, CURLOPT_WRITEFUNCTION, on_data);
    (void)curl_easy_setopt(e, CURLOPT_WRITEDATA, ret);
    (void)curl_easy_setopt(e, CURLOPT_TIMEOUT_MS, timeout_ms);
    (void)curl_easy_setopt(e, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_TIMEOUT_MS);
    const char *trust_problem = url_find_server(url).is_tls ? authorities_load() : NULL;
    authorities_apply(e);
    if (!is_socket)
        name_lookups_limit(e, url);
    const CURLcode rc = curl_easy_perform(e);
    if (rc != CURLE_OK && trust_problem != NULL)
        complain(err, "%s\n", trust_problem);
    (void)curl_easy_getinfo(e, CURLINFO_RESPONSE_CODE, &status);
    int why = rc == CURLE_COULDNT_CONNECT && is_socket ? find_socket_problem(url) : 0;
    if (why != 0)
        complain(err, "cannot reach %s: %s\n", ctl_hide_password(url), strerror(why));
    else if (rc != CURLE_OK)
        complain(err, "cannot reach %s: %s\n", ctl_hide_password(url),
                 error[0] != '\0' ? error : curl_easy_strerror(rc));
    else if (status == 401 || status == 403) {
        if (ret->at != NULL) {
            ret->at[strcspn(ret->at, "\r\n")] = '\0';
            field_make_plain(ret->at, false);
        }
        complain(err, "%s: refused: %.200s\n", ctl_hide_password(url), ret->at != NULL ? ret->at : "forbidden");
        if (status == 401 && err != NULL)
            ctl_hint_secret(err);
        code = CTL_REFUSED;
    } else if (status != 200)
        complain(err, "%s answered with HTTP status %ld: is it an op-conductor's RPC?\n", ctl_hide_password(url),
                 status);
    else
        code = CTL_OK;
out:
    curl_slist_free_all(headers);
    curl_easy_cleanup(e);
    return code;
}

/* Whether the server does not know a conductor's method. Then it is another program, usually the execution client,
 * which has the same default port. */
static bool is_other_program(const cJSON *error, const char *method)
{
    const cJSON *number = field_get(error, "code");
    return cJSON_IsNumber(number) && (int)number->valuedouble == JSONRPC_METHOD_NOT_FOUND &&
           strncmp(method, "conductor_", 10) == 0 && method_find(method) != NULL;
}

int ctl_call(FILE *err, const char *rpc, const char *method, const char *params, cJSON **ret_result)
{
    return ctl_call_within(err, rpc, method, params, CALL_TIMEOUT_MS, ret_result);
}

int ctl_call_within(FILE *err, const char *rpc, const char *method, const char *params, long timeout_ms,
                    cJSON **ret_result)
{
    struct answer answer = {0};
    size_t size = strlen(method) * 6 + strlen(params) + 128;
    char *body = malloc(size);
    cJSON *root = NULL, *name = cJSON_CreateString(method);
    char *name_text = cJSON_PrintUnformatted(name);
    int code = CTL_UNREACHABLE;
    if (body == NULL || name_text == NULL)
        goto out;
    snprintf(body, size, "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":%s,\"params\":%s}", name_text, params);
    code = post(err, rpc, method, body, timeout_ms, &answer);
    if (code != CTL_OK)
        goto out;
    root = cJSON_ParseWithLength(answer.at != NULL ? answer.at : "", answer.len);
    const cJSON *error = field_get(root, "error");
    if (error != NULL && is_other_program(error, method)) {
        complain(err, "%s does not know %s: is it an op-conductor's RPC?\n", ctl_hide_password(rpc), method);
        code = CTL_UNREACHABLE;
        goto out;
    }
    if (error != NULL) {
        const char *text = field_text(error, "message");
        complain(err, "refused: %s\n", text[0] != '\0' ? text : "no reason given");
        code = CTL_REFUSED;
        goto out;
    }
    *ret_result = cJSON_DetachItemFromObjectCaseSensitive(root, "result");
    if (*ret_result == NULL) {
        complain(err, "%s gave no JSON-RPC answer: is it an op-conductor's RPC?\n", ctl_hide_password(rpc));
        code = CTL_UNREACHABLE;
    }
out:
    cJSON_Delete(root);
    cJSON_Delete(name);
    free(name_text);
    free(body);
    free(answer.at);
    return code;
}

int ctl_call_again(const struct ctl_request *req, const char *params, bool can_wait, bool *is_lost, cJSON **ret_result)
{
    bool was_lost = *is_lost;
    int code = ctl_call(was_lost ? NULL : stderr, req->rpc, req->method, params, ret_result);
    *is_lost = code == CTL_UNREACHABLE && can_wait;
    if (*is_lost && !was_lost)
        fprintf(stderr, "conductorctl: waiting for the conductor to come back\n");
    return *is_lost ? CTL_OK : code;
}

void ctl_pause_ms(unsigned ms)
{
    (void)fflush(stdout);
    (void)usleep(ms * 1000);
}
