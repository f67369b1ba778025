/* Implements call.h. */
#include "rpcd/ctl/call.h"

#include "rpcd/ctl/conductorctl.h"
#include "rpcd/fields/json_field.h"
#include "rpcd/rpc/jsonrpc.h"
#include "rpcd/rpc/method_table.h"
#include "shared/base/hide.h"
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

#define CONNECT_TIMEOUT_MS 3000L
#define POLL_TIMEOUT_MS 1000
#define ANSWER_MAX_BYTES ((size_t)128 << 20)
#define REFUSED "refused: "
#define PASS_ON "conductor_onMember"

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

/* A call on its way. */
struct transfer {
    struct call *call;
    unsigned secret; /* which line of the secret's file makes the token */
    CURL *easy;
    struct curl_slist *headers;
    char *body;
    struct answer answer;
    const char *trust_problem;
    char error[CURL_ERROR_SIZE];
};

__attribute__((format(printf, 3, 4))) static void fail(struct call *c, enum call_failure failure, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    vsnprintf(c->problem, sizeof c->problem, fmt, args);
    va_end(args);
    c->failure = failure;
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

/* ---- the request ---- */

static char *quote(const char *text)
{
    cJSON *string = cJSON_CreateString(text);
    char *quoted = cJSON_PrintUnformatted(string);
    cJSON_Delete(string);
    return quoted;
}

static char *make_body(const struct call *c)
{
    static const char start[] = "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":";
    char *method = quote(c->method), *member = quote(c->member != NULL ? c->member : ""), *body = NULL;
    int len = -1;
    if (method != NULL && c->member == NULL)
        len = asprintf(&body, "%s%s,\"params\":%s}", start, method, c->params);
    else if (method != NULL && member != NULL)
        len = asprintf(&body, "%s\"" PASS_ON "\",\"params\":[%s,%s,%s]}", start, member, method, c->params);
    free(method);
    free(member);
    return len < 0 ? NULL : body;
}

/* A call that is passed on needs the rights of its own method. A URL with a password brings its own token. */
static bool authorize(const struct call *c, unsigned secret, char *ret, size_t size)
{
    if (c->rpc[0] == '/' || strchr(c->rpc, '@') != NULL)
        return false;
    cJSON *params = strcmp(c->method, PASS_ON) == 0 ? cJSON_Parse(c->params) : NULL;
    const char *inner = cJSON_GetStringValue(cJSON_GetArrayItem(params, 1));
    const bool has_token = ctl_authorize(inner != NULL ? inner : c->method, secret, ret, size);
    cJSON_Delete(params);
    return has_token;
}

static bool add_header(struct transfer *t, const char *line)
{
    struct curl_slist *longer = curl_slist_append(t->headers, line);
    if (longer != NULL)
        t->headers = longer;
    return longer != NULL;
}

static void begin(CURLM *multi, struct transfer *t)
{
    const struct call *c = t->call;
    const bool is_socket = c->rpc[0] == '/';
    char authorization[256], user[128];
    CURL *e = t->easy = curl_easy_init();
    t->body = make_body(c);
    ctl_name_user(user, sizeof user);
    if (e == NULL || t->body == NULL || !add_header(t, "Content-Type: application/json") || !add_header(t, user) ||
        (authorize(c, t->secret, authorization, sizeof authorization) && !add_header(t, authorization)))
        return;
    (void)curl_easy_setopt(e, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(e, CURLOPT_URL, is_socket ? "http://localhost/" : c->rpc);
    if (is_socket) {
        (void)curl_easy_setopt(e, CURLOPT_UNIX_SOCKET_PATH, c->rpc);
        (void)curl_easy_setopt(e, CURLOPT_PROXY, ""); /* ignore $http_proxy */
    }
    (void)curl_easy_setopt(e, CURLOPT_PROTOCOLS_STR, "http,https");
    (void)curl_easy_setopt(e, CURLOPT_HTTPHEADER, t->headers);
    (void)curl_easy_setopt(e, CURLOPT_POSTFIELDS, t->body);
    (void)curl_easy_setopt(e, CURLOPT_ERRORBUFFER, t->error);
    (void)curl_easy_setopt(e, CURLOPT_WRITEFUNCTION, on_data);
    (void)curl_easy_setopt(e, CURLOPT_WRITEDATA, &t->answer);
    (void)curl_easy_setopt(e, CURLOPT_PRIVATE, t);
    (void)curl_easy_setopt(e, CURLOPT_TIMEOUT_MS, c->timeout_ms);
    (void)curl_easy_setopt(e, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_TIMEOUT_MS);
    t->trust_problem = url_find_server(c->rpc).is_tls ? ctl_load_authorities() : NULL;
    authorities_apply(e);
    if (!is_socket)
        name_lookups_limit(e, c->rpc);
    (void)curl_multi_add_handle(multi, e);
}

static void release(CURLM *multi, struct transfer *t)
{
    if (t->easy != NULL)
        (void)curl_multi_remove_handle(multi, t->easy);
    curl_easy_cleanup(t->easy);
    curl_slist_free_all(t->headers);
    free(t->body);
    free(t->answer.at);
    *t = (struct transfer){.call = t->call, .secret = t->secret};
}

/* ---- the answer ---- */

static const char *hint_at_tls(const struct transfer *t, CURLcode rc)
{
    const char *rpc = t->call->rpc;
    const bool is_cut = rc == CURLE_GOT_NOTHING || rc == CURLE_RECV_ERROR || rc == CURLE_WEIRD_SERVER_REPLY;
    if (t->trust_problem != NULL)
        return t->trust_problem;
    if (rc == CURLE_PEER_FAILED_VERIFICATION)
        return "Use a name that its certificate has, and give the certificate of its CA with --ca FILE";
    /* OpenSSL's words for a plain answer. After any other failure, this hint would only get a token sent in the clear.
     */
    if (rc == CURLE_SSL_CONNECT_ERROR &&
        (strstr(t->error, "wrong version number") != NULL || strstr(t->error, "packet length too long") != NULL))
        return "If that port has no TLS, use http://";
    return is_cut && rpc[0] != '/' && !url_find_server(rpc).is_tls ? "If that port has TLS, use https://" : NULL;
}

static void read_failure(const struct transfer *t, CURLcode rc)
{
    struct call *c = t->call;
    curl_off_t sent = 0;
    const char *hint = hint_at_tls(t, rc), *text = t->error[0] != '\0' ? t->error : curl_easy_strerror(rc);
    const int why = rc == CURLE_COULDNT_CONNECT && c->rpc[0] == '/' ? find_socket_problem(c->rpc) : 0;
    (void)curl_easy_getinfo(t->easy, CURLINFO_SIZE_UPLOAD_T, &sent);
    if (rc == CURLE_OPERATION_TIMEDOUT && c->member != NULL && sent > 0)
        fail(c, CALL_NOT_REACHED, "%s gave no answer within %.1f s", c->member, (double)c->timeout_ms / 1e3);
    else
        fail(c, CALL_NO_CONDUCTOR, "cannot reach %s: %s%s%s", SHOWN(SECRET_IN_URL, c->rpc),
             why != 0 ? strerror(why) : text, hint != NULL ? ". " : "", hint != NULL ? hint : "");
}

static void read_http_error(const struct transfer *t, long status)
{
    struct call *c = t->call;
    const char *rpc = SHOWN(SECRET_IN_URL, c->rpc), *text = t->answer.at != NULL ? t->answer.at : "forbidden";
    if (t->answer.at != NULL) {
        t->answer.at[strcspn(t->answer.at, "\r\n")] = '\0';
        field_make_plain(t->answer.at, false);
    }
    c->needs_token = status == 401;
    c->reason = status == 401 || status == 403 ? REASON_FORBIDDEN : REASON_NONE;
    if (!url_find_server(c->rpc).is_tls && (strcasestr(text, "https") != NULL || strstr(text, "TLS") != NULL))
        fail(c, CALL_REFUSED, "%s: refused: that port has TLS: use --rpc https://..., and --ca FILE if needed", rpc);
    else if (status == 401 || status == 403)
        fail(c, CALL_REFUSED, "%s: refused: %.200s", rpc, text);
    else
        fail(c, CALL_NO_CONDUCTOR, "%s answered with HTTP status %ld: is it an op-conductor's RPC?", rpc, status);
}

/* A server that lacks one of our methods is of an earlier release, or another program: usually the execution client,
 * which has the same default port. */
static void read_error(struct call *c, const cJSON *error)
{
    const cJSON *number = field_get(error, "code");
    const int code = cJSON_IsNumber(number) ? number->valueint : 0;
    const char *text = field_text(error, "message"), *rpc = SHOWN(SECRET_IN_URL, c->rpc);
    const bool is_ours = strncmp(c->method, "conductor_", 10) == 0 && method_find(c->method) != NULL;
    const char *reason = field_text(field_get(error, "data"), "reason");
    c->reason = reason[0] != '\0' ? reason_from_name(reason) : reason_from_text(REASON_OF_ERROR, text);
    if (code == JSONRPC_METHOD_NOT_FOUND && c->member != NULL && c->reason == REASON_CANNOT_FORWARD)
        fail(c, CALL_UNKNOWN_METHOD, "%s runs an earlier release, which cannot forward commands", rpc);
    else if (code == JSONRPC_METHOD_NOT_FOUND && c->member == NULL && is_ours)
        fail(c, CALL_UNKNOWN_METHOD, "%s does not know %s: is it an op-conductor's RPC? Is it of an earlier release?",
             rpc, c->method);
    else if (code == JSONRPC_NOT_REACHED && c->member != NULL)
        fail(c, CALL_NOT_REACHED, "%s", text);
    else
        fail(c, CALL_REFUSED, REFUSED "%s", text[0] != '\0' ? text : "no reason given");
}

static void read_answer(const struct transfer *t)
{
    struct call *c = t->call;
    cJSON *root = cJSON_ParseWithLength(t->answer.at != NULL ? t->answer.at : "", t->answer.len);
    const cJSON *error = field_get(root, "error");
    c->result = error == NULL ? cJSON_DetachItemFromObjectCaseSensitive(root, "result") : NULL;
    if (error != NULL)
        read_error(c, error);
    else if (c->result == NULL)
        fail(c, CALL_NO_CONDUCTOR, "%s gave no JSON-RPC answer: is it an op-conductor's RPC?",
             SHOWN(SECRET_IN_URL, c->rpc));
    else
        fail(c, CALL_FINE, "%s", "");
    cJSON_Delete(root);
}

/* Returns whether the call has begun again. */
static bool finish(CURLM *multi, struct transfer *t, CURLcode rc)
{
    char authorization[256];
    long status = 0;
    (void)curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
    /* While the secret changes, that conductor may know only the other one. */
    if (status == 401 && authorize(t->call, t->secret + 1, authorization, sizeof authorization)) {
        release(multi, t);
        t->secret++;
        begin(multi, t);
        return true;
    }
    if (rc != CURLE_OK)
        read_failure(t, rc);
    else if (status != 200)
        read_http_error(t, status);
    else
        read_answer(t);
    return false;
}

static void perform(CURLM *multi)
{
    int running = 0, left = 0;
    while (curl_multi_perform(multi, &running) == CURLM_OK) {
        bool has_begun = false;
        for (const CURLMsg *msg; (msg = curl_multi_info_read(multi, &left)) != NULL;) {
            char *t = NULL;
            (void)curl_easy_getinfo(msg->easy_handle, CURLINFO_PRIVATE, &t);
            has_begun |= finish(multi, (struct transfer *)(void *)t, msg->data.result);
        }
        if (!has_begun && (running == 0 || curl_multi_poll(multi, NULL, 0, POLL_TIMEOUT_MS, NULL) != CURLM_OK))
            return;
    }
}

void call_all(struct call *calls, unsigned count)
{
    struct transfer *transfers = calloc(count + 1, sizeof *transfers);
    CURLM *multi = transfers != NULL ? curl_multi_init() : NULL;
    for (unsigned i = 0; i < count; i++) {
        if (calls[i].method == NULL)
            continue;
        calls[i].result = NULL;
        calls[i].reason = REASON_NONE;
        calls[i].needs_token = false;
        fail(&calls[i], CALL_NO_CONDUCTOR, "out of memory"); /* until it ends */
        if (multi == NULL)
            continue;
        transfers[i].call = &calls[i];
        begin(multi, &transfers[i]);
    }
    if (multi != NULL) {
        perform(multi);
        for (unsigned i = 0; i < count; i++)
            release(multi, &transfers[i]);
        (void)curl_multi_cleanup(multi);
    }
    free(transfers);
}

const char *call_cause(const struct call *call)
{
    return call->problem + (strncmp(call->problem, REFUSED, strlen(REFUSED)) == 0 ? strlen(REFUSED) : 0);
}

int call_exit_code(const struct call *call)
{
    return call->failure == CALL_FINE ? CTL_OK : call->failure == CALL_REFUSED ? CTL_REFUSED : CTL_UNREACHABLE;
}
