/* Performs outbound calls over HTTP. libcurl pools their connections. */
#include "shared/outbound/outbound_internal.h"

#include "shared/base/clock.h"
#include "shared/base/url.h"
#include "shared/jwt/jwt.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define REDIRECTS_MAX 3L

/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl fixes the signature */
static int on_connected(void *ctx, char *remote_ip, char *local_ip, int remote_port, int local_port)
{
    struct outbound_call *call = ctx;
    (void)remote_ip, (void)local_ip, (void)remote_port, (void)local_port;
    call->reply.was_sent = true;
    if (!call->transfer.has_address) /* No socket was opened for this call. */
        call->has_reused_connection = true;
    return CURL_PREREQFUNC_OK;
}

static size_t on_data(char *data, size_t size, size_t count, void *ctx)
{
    struct outbound_call *call = ctx;
    const size_t max_bytes = call->client->options.reply_max_bytes;
    int rc = -ENOBUFS;
    if (memory_budget_resize(call->client->options.reply_budget, &call->reply_share, call->received.len + size * count))
        rc = reply_buffer_add(&call->received, data, size * count, max_bytes);
    if (rc < 0)
        reply_fail_to_read(&call->reply, rc, max_bytes);
    return rc < 0 ? 0 : size * count;
}

static void on_done(void *ctx, CURLcode code)
{
    struct outbound_call *call = ctx;
    const bool is_provider = outbound_find_endpoint(call->client, call->url)->is_provider;
    struct curl_header *header = NULL;
    long status = 0;
    (void)curl_easy_getinfo(call->transfer.easy, CURLINFO_RESPONSE_CODE, &status);
    call->reply.has_status_line = status != 0;
    if (curl_easy_header(call->transfer.easy, "Retry-After", 0, CURLH_HEADER, -1, &header) == CURLHE_OK)
        call->reply.retry_after_ms = reply_parse_retry_after(header->value, clock_wall_ms());
    if (code == CURLE_OK) {
        call->reply.status = (int)status;
        call->reply.body_len = call->received.len;
        call->reply.body = reply_buffer_detach(&call->received);
        curl_loop_watch_pooled(&call->transfer, !is_provider);
    } else if (call->reply.rc == 0) {
        curl_transfer_explain(&call->transfer, code, &call->reply);
    }
    /* The call may have taken the last idle connection of a server that was exiting, which leaves none to watch. */
    if (call->reply.rc == -ECONNRESET && call->has_reused_connection && !is_provider)
        outbound_note_loss(call->client);
    outbound_set_state(call, OUTBOUND_DONE);
}

static bool add_header(struct outbound_call *call, const char *line)
{
    struct curl_slist *longer = curl_slist_append(call->headers, line);
    if (longer != NULL)
        call->headers = longer;
    return longer != NULL;
}

static bool add_headers(struct outbound_call *call, const struct outbound_request *request, const uint8_t *jwt_secret)
{
    char line[JWT_SIZE + 64], token[JWT_SIZE];
    snprintf(line, sizeof line, "Content-Type: %s",
             request->content_type != NULL ? request->content_type : "application/json");
    /* An empty Expect header keeps libcurl from waiting for "100 Continue" before it sends a large body. */
    if (call->body != NULL && !(add_header(call, line) && add_header(call, "Expect:")))
        return false;
    for (size_t i = 0; i < OUTBOUND_HEADERS_MAX; i++)
        if (request->headers[i] != NULL && !add_header(call, request->headers[i]))
            return false;
    if (jwt_secret == NULL)
        return true;
    jwt_make(jwt_secret, clock_wall_ms() / 1000, token);
    snprintf(line, sizeof line, "Authorization: Bearer %s", token);
    return add_header(call, line);
}

static void set_provider_options(CURL *easy, const char *url)
{
    (void)curl_easy_setopt(easy, CURLOPT_ACCEPT_ENCODING, "gzip");
    (void)curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 1L);
    (void)curl_easy_setopt(easy, CURLOPT_MAXREDIRS, REDIRECTS_MAX);
    (void)curl_easy_setopt(easy, CURLOPT_POSTREDIR, (long)CURL_REDIR_POST_ALL);
    (void)curl_easy_setopt(easy, CURLOPT_REDIR_PROTOCOLS_STR, url_find_server(url).is_tls ? "https" : "http,https");
}

int http_call_prepare(struct outbound_call *call, const struct outbound_request *request)
{
    const struct outbound_endpoint *endpoint = outbound_find_endpoint(call->client, call->url);
    call->transfer = (struct curl_transfer){.client = call->client, .done = on_done, .ctx = call};
    if (curl_transfer_open(&call->transfer, call->url, request->ca_file, call->timeout_ms) < 0 ||
        !add_headers(call, request, endpoint->jwt_secret))
        return -ENOMEM;
    CURL *easy = call->transfer.easy;
    (void)curl_easy_setopt(easy, CURLOPT_HTTPHEADER, call->headers);
    (void)curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, on_connected);
    (void)curl_easy_setopt(easy, CURLOPT_PREREQDATA, call);
    (void)curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_data);
    (void)curl_easy_setopt(easy, CURLOPT_WRITEDATA, call);
    if (call->body != NULL) {
        (void)curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)call->body_len);
        (void)curl_easy_setopt(easy, CURLOPT_POSTFIELDS, call->body);
    }
    if (endpoint->is_provider)
        set_provider_options(easy, call->url);
    if (request->unix_socket != NULL &&
        (curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, request->unix_socket) != CURLE_OK ||
         curl_easy_setopt(easy, CURLOPT_PROXY, "") != CURLE_OK))
        return -ENOMEM;
    return curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request->method) == CURLE_OK ? 0 : -ENOMEM;
}

void http_call_release(struct outbound_call *call)
{
    curl_transfer_close(&call->transfer);
    curl_slist_free_all(call->headers);
    call->headers = NULL;
    free(reply_buffer_detach(&call->received));
}
