/* Debian 12 builds libcurl without WebSocket, so libcurl only connects, and we send the handshake. */
#include "shared/websocket/dial.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/url.h"
#include "shared/curl/authorities.h"
#include "shared/websocket/handshake.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIAL_TIMEOUT_MS 5000

static int fail(struct websocket_dialed *d, const char *text)
{
    snprintf(d->error, sizeof d->error, "%s", text);
    return OC_ECLOSED;
}

static int set_proxy(CURL *curl, const struct websocket_target *target)
{
    char *no_proxy = NULL;
    if (asprintf(&no_proxy, "localhost,127.0.0.0/8,::1,%s", target->no_proxy) < 0)
        return -ENOMEM;
    (void)curl_easy_setopt(curl, CURLOPT_PROXY, target->proxy);
    (void)curl_easy_setopt(curl, CURLOPT_NOPROXY, strcmp(target->no_proxy, "*") == 0 ? "*" : no_proxy);
    (void)curl_easy_setopt(curl, CURLOPT_HTTPPROXYTUNNEL, 1L);
    /* For a proxy without a port. libcurl would take 1080, which the sandbox does not expect. */
    (void)curl_easy_setopt(curl, CURLOPT_PROXYPORT, strncmp(target->proxy, "https:", 6) == 0 ? 443L : 80L);
    free(no_proxy);
    return 0;
}

static int connect_to(struct websocket_dialed *d, const char *http_url, const struct websocket_target *target)
{
    d->curl = curl_easy_init();
    if (d->curl == NULL || set_proxy(d->curl, target) < 0)
        return fail(d, "out of memory");
    (void)curl_easy_setopt(d->curl, CURLOPT_URL, http_url);
    (void)curl_easy_setopt(d->curl, CURLOPT_CONNECT_ONLY, 1L);
    (void)curl_easy_setopt(d->curl, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(d->curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    (void)curl_easy_setopt(d->curl, CURLOPT_CONNECTTIMEOUT_MS, (long)DIAL_TIMEOUT_MS);
    /* A client sends next to nothing, so it would not notice a broken network. */
    (void)curl_easy_setopt(d->curl, CURLOPT_TCP_KEEPALIVE, 1L);
    (void)curl_easy_setopt(d->curl, CURLOPT_TCP_KEEPIDLE, 1L);
    (void)curl_easy_setopt(d->curl, CURLOPT_TCP_KEEPINTVL, 1L);
    authorities_apply(d->curl);
    (void)curl_easy_setopt(d->curl, CURLOPT_ERRORBUFFER, d->error);
    CURLcode code = curl_easy_perform(d->curl);
    (void)curl_easy_setopt(d->curl, CURLOPT_ERRORBUFFER, NULL);
    d->is_untrusted = code == CURLE_PEER_FAILED_VERIFICATION;
    if (code == CURLE_OK)
        code = curl_easy_getinfo(d->curl, CURLINFO_ACTIVESOCKET, &d->fd);
    if (code != CURLE_OK && target->proxy[0] != '\0' && strstr(d->error, "Unsupported proxy") != NULL)
        return fail(d, "the URL in HTTP_PROXY or HTTPS_PROXY is malformed"); /* libcurl quotes it with its password */
    if (code != CURLE_OK)
        return d->error[0] != '\0' ? OC_ECLOSED : fail(d, curl_easy_strerror(code));
    return 0;
}

/* Call it when no byte was sent or received. Returns 0 to try again. */
static int wait_for_socket(struct websocket_dialed *d, CURLcode code, short events, uint64_t deadline_ms)
{
    struct pollfd watched = {.fd = d->fd, .events = events};
    const uint64_t now_ms = clock_mono_ms();
    if (code != CURLE_AGAIN)
        return fail(d, "the server closed the connection during the handshake");
    if (now_ms >= deadline_ms)
        return fail(d, "the server did not answer the handshake in time");
    (void)poll(&watched, 1, (int)(deadline_ms - now_ms));
    return 0;
}

static int send_request(struct websocket_dialed *d, const char *request, uint64_t deadline_ms)
{
    while (*request != '\0') {
        size_t n = 0;
        CURLcode code = curl_easy_send(d->curl, request, strlen(request), &n);
        if (code == CURLE_OK)
            request += n;
        else if (wait_for_socket(d, code, POLLOUT, deadline_ms) < 0)
            return OC_ECLOSED;
    }
    return 0;
}

/* Reads single bytes, because the first message may follow at once. */
static int read_answer(struct websocket_dialed *d, char ret[HANDSHAKE_HEAD_SIZE], uint64_t deadline_ms)
{
    size_t len = 0;
    while (len < 4 || memcmp(ret + len - 4, "\r\n\r\n", 4) != 0) {
        size_t n = 0;
        if (len == HANDSHAKE_HEAD_SIZE - 1)
            return fail(d, "the server's answer to the handshake is too long");
        CURLcode code = curl_easy_recv(d->curl, ret + len, 1, &n);
        if (code == CURLE_OK && n == 1)
            len++;
        else if (wait_for_socket(d, code, POLLIN, deadline_ms) < 0)
            return OC_ECLOSED;
    }
    ret[len] = '\0';
    return 0;
}

void websocket_dial(const struct websocket_target *target, struct websocket_dialed *ret)
{
    const uint64_t deadline_ms = clock_mono_ms() + DIAL_TIMEOUT_MS;
    char http_url[URL_HTTP_SIZE], key[HANDSHAKE_KEY_SIZE], head[HANDSHAKE_HEAD_SIZE];
    *ret = (struct websocket_dialed){.fd = -1};
    url_websocket_to_http(target->url, http_url);
    int rc = handshake_make_key(key) < 0 ? fail(ret, "the kernel gives no random bytes") : 0;
    if (rc == 0 && handshake_write_request(http_url, key, head) < 0)
        rc = fail(ret, "the URL is malformed");
    if (rc == 0)
        rc = connect_to(ret, http_url, target);
    if (rc == 0)
        rc = send_request(ret, head, deadline_ms);
    if (rc == 0)
        rc = read_answer(ret, head, deadline_ms);
    if (rc == 0)
        rc = handshake_check_answer(head, key, ret->error, sizeof ret->error);
    if (rc < 0) {
        curl_easy_cleanup(ret->curl);
        ret->curl = NULL;
    }
}
