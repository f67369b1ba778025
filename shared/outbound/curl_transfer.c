/* Sets libcurl's connection options, and translates libcurl's errors into an outbound_reply. */
#include "shared/outbound/outbound_internal.h"

#include "shared/base/url.h"
#include "shared/curl/authorities.h"
#include "shared/curl/name_lookups.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOOPBACK_HOSTS "localhost,127.0.0.0/8,::1"
#define ADDRESS_CACHE_S 1L

/* Translates a NO_PROXY list from Go's syntax to libcurl's, so that the conductor interprets the variable as op-node
 * does, and adds the loopback hosts. Go also accepts "*.domain", "host:port" and a "*" among other entries, all of
 * which libcurl would ignore. The caller frees the result, which is NULL if out of memory. */
static char *translate_no_proxy(const char *list, uint16_t port)
{
    char suffix[8], *result = malloc(sizeof LOOPBACK_HOSTS + strlen(list) + 1);
    if (result == NULL)
        return NULL;
    const size_t suffix_len = (size_t)snprintf(suffix, sizeof suffix, ":%u", port);
    char *end = stpcpy(result, LOOPBACK_HOSTS);
    for (size_t len = 0; *(list += strspn(list, ", ")) != '\0'; list += len) {
        if (strncmp(list, "*.", 2) == 0)
            list++;
        len = strcspn(list, ", ");
        if (len == 1 && *list == '*')
            return memcpy(result, "*", sizeof "*");
        const bool has_port = len > suffix_len && memcmp(list + len - suffix_len, suffix, suffix_len) == 0;
        *end++ = ',';
        end = mempcpy(end, list, has_port ? len - suffix_len : len);
    }
    *end = '\0';
    return result;
}

static CURLcode set_proxy(struct curl_transfer *t, const char *url)
{
    const struct outbound_endpoint *endpoint = outbound_find_endpoint(t->client, url);
    if (endpoint->proxy == NULL || endpoint->proxy[0] == '\0')
        return t->client->options.uses_proxy_variables ? CURLE_OK : curl_easy_setopt(t->easy, CURLOPT_PROXY, "");
    char *no_proxy = translate_no_proxy(endpoint->no_proxy, url_find_server(url).port);
    const CURLcode code = no_proxy != NULL ? curl_easy_setopt(t->easy, CURLOPT_NOPROXY, no_proxy) : CURLE_OUT_OF_MEMORY;
    free(no_proxy);
    (void)curl_easy_setopt(t->easy, CURLOPT_HTTPPROXYTUNNEL, 1L);
    /* The proxy's port is set explicitly. For a URL without one, libcurl would use port 1080, which the sandbox does
     * not allow. */
    (void)curl_easy_setopt(t->easy, CURLOPT_PROXYPORT, (long)url_find_server(endpoint->proxy).port);
    return code != CURLE_OK ? code : curl_easy_setopt(t->easy, CURLOPT_PROXY, endpoint->proxy);
}

int curl_transfer_open(struct curl_transfer *t, const char *url, const char *ca_file, uint64_t timeout_ms)
{
    const uint64_t connect_ms = t->client->options.connect_timeout_ms;
    char http_url[URL_HTTP_SIZE];
    CURL *easy = t->easy = curl_easy_init();
    if (easy == NULL || set_proxy(t, url) != CURLE_OK)
        return -ENOMEM;
    if (url_has_websocket_scheme(url)) {
        url_websocket_to_http(url, http_url);
        url = http_url;
    }
    (void)curl_easy_setopt(easy, CURLOPT_PRIVATE, t);
    (void)curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, t->error);
    (void)curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    (void)curl_easy_setopt(easy, CURLOPT_USERAGENT, "op-conductor");
    /* HTTP/2 is avoided because a timeout would close only the request's stream, and leave the connection in the pool.
     * If a NAT has silently dropped that connection, every later request on it would time out too. */
    (void)curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    /* libcurl divides the connect timeout among the addresses of the host. */
    (void)curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)(connect_ms > 0 ? connect_ms : timeout_ms));
    /* By default, libcurl caches DNS results for 60 s regardless of their TTL, which would keep a replaced pod
     * unreachable for that long. */
    (void)curl_easy_setopt(easy, CURLOPT_DNS_CACHE_TIMEOUT, ADDRESS_CACHE_S);
    curl_loop_track_sockets(t);
    name_lookups_limit(easy, url);
    if (ca_file == NULL)
        authorities_apply(easy);
    else if (curl_easy_setopt(easy, CURLOPT_CAINFO, ca_file) != CURLE_OK)
        return -ENOMEM;
    return curl_easy_setopt(easy, CURLOPT_URL, url) == CURLE_OK ? 0 : -ENOMEM;
}

int curl_transfer_start(struct curl_transfer *t)
{
    return curl_multi_add_handle(t->client->multi, t->easy) == CURLM_OK ? 0 : -ENOMEM;
}

void curl_transfer_close(struct curl_transfer *t)
{
    if (t->easy == NULL)
        return;
    (void)curl_multi_remove_handle(t->client->multi, t->easy);
    curl_easy_cleanup(t->easy);
    t->easy = NULL;
}

/* Returns the value of outbound_reply.rc for a libcurl error. */
static int classify_error(const struct curl_transfer *t, CURLcode code)
{
    /* libcurl also reports CURLE_COULDNT_CONNECT when this process is out of file descriptors, which must not be
     * mistaken for a server that has exited. */
    const bool is_refused = code == CURLE_COULDNT_CONNECT && t->socket_errno != EMFILE && t->socket_errno != ENFILE;
    const bool is_broken =
        code == CURLE_SEND_ERROR || code == CURLE_RECV_ERROR || code == CURLE_GOT_NOTHING || code == CURLE_PARTIAL_FILE;
    if (is_refused || is_broken)
        return -ECONNRESET;
    return code == CURLE_OPERATION_TIMEDOUT ? -ETIMEDOUT : -EIO;
}

void curl_transfer_explain(const struct curl_transfer *t, CURLcode code, struct outbound_reply *ret)
{
    const int rc = classify_error(t, code);
    const char *text = t->error[0] != '\0' ? t->error : curl_easy_strerror(code);
    long redirect_count = 0;
    (void)curl_easy_getinfo(t->easy, CURLINFO_REDIRECT_COUNT, &redirect_count);
    ret->is_untrusted = code == CURLE_PEER_FAILED_VERIFICATION;
    if (strstr(text, "Unsupported proxy") != NULL) /* libcurl's message would reveal the password in the proxy URL. */
        reply_fail(ret, rc, "the URL in HTTP_PROXY or HTTPS_PROXY is malformed");
    else if (redirect_count > 0)
        reply_fail(ret, rc, "a redirect failed, so configure its target instead: %s", text);
    else if (t->socket_errno != 0)
        reply_fail(ret, rc, "%s (%s)", text, strerror(t->socket_errno));
    else
        reply_fail(ret, rc, "%s", text);
}
