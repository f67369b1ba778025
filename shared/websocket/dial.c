/* Debian 12 builds libcurl without WebSocket, so libcurl only connects, and we send the handshake. */
#include "shared/websocket/dial.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/websocket/handshake.h"

#include <errno.h>
#include <openssl/evp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIAL_TIMEOUT_MS 5000
#define URL_SIZE 2048
#define HEAD_SIZE 16384

static int fail(struct websocket_dialed *d, const char *text)
{
    snprintf(d->error, sizeof d->error, "%s", text);
    return OC_ECLOSED;
}

/* Appends `before` and a part of the URL, if the URL has that part. */
static void append_part(char text[URL_SIZE], const char *before, CURLU *url, CURLUPart which, unsigned flags)
{
    char *part = NULL;
    size_t len = strlen(text);
    if (curl_url_get(url, which, &part, flags) == CURLUE_OK)
        snprintf(text + len, URL_SIZE - len, "%s%s", before, part);
    curl_free(part);
}

static int write_request(const char *http_url, const char *key, char ret[HEAD_SIZE])
{
    char path[URL_SIZE] = "", host[URL_SIZE] = "", login[URL_SIZE] = "", encoded[2 * URL_SIZE];
    CURLU *url = curl_url();
    if (url == NULL || curl_url_set(url, CURLUPART_URL, http_url, 0) != CURLUE_OK) {
        curl_url_cleanup(url);
        return OC_ESYNTAX;
    }
    append_part(path, "", url, CURLUPART_PATH, 0);
    append_part(path, "?", url, CURLUPART_QUERY, 0);
    append_part(host, "", url, CURLUPART_HOST, 0);
    append_part(host, ":", url, CURLUPART_PORT, 0);
    append_part(login, "", url, CURLUPART_USER, CURLU_URLDECODE);
    snprintf(login + strlen(login), sizeof login - strlen(login), ":");
    append_part(login, "", url, CURLUPART_PASSWORD, CURLU_URLDECODE);
    curl_url_cleanup(url);
    const size_t login_len = strcmp(login, ":") != 0 ? strlen(login) : 0;
    (void)EVP_EncodeBlock((unsigned char *)encoded, (const unsigned char *)login, (int)login_len);
    snprintf(ret, HEAD_SIZE,
             "GET %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: op-conductor\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
             "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: %s%s%s\r\n\r\n",
             path, host, key, login_len > 0 ? "\r\nAuthorization: Basic " : "", encoded);
    return 0;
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
    const char *ca_file = getenv("SSL_CERT_FILE"), *ca_dir = getenv("SSL_CERT_DIR");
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
    if (ca_file != NULL && ca_file[0] != '\0')
        (void)curl_easy_setopt(d->curl, CURLOPT_CAINFO, ca_file);
    if (ca_dir != NULL && ca_dir[0] != '\0')
        (void)curl_easy_setopt(d->curl, CURLOPT_CAPATH, ca_dir);
    (void)curl_easy_setopt(d->curl, CURLOPT_ERRORBUFFER, d->error);
    CURLcode code = curl_easy_perform(d->curl);
    (void)curl_easy_setopt(d->curl, CURLOPT_ERRORBUFFER, NULL);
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
static int read_answer(struct websocket_dialed *d, char ret[HEAD_SIZE], uint64_t deadline_ms)
{
    size_t len = 0;
    while (len < 4 || memcmp(ret + len - 4, "\r\n\r\n", 4) != 0) {
        size_t n = 0;
        if (len == HEAD_SIZE - 1)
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
    char http_url[URL_SIZE], key[HANDSHAKE_KEY_SIZE], head[HEAD_SIZE];
    *ret = (struct websocket_dialed){.fd = -1};
    snprintf(http_url, sizeof http_url, "http%s", target->url + strlen("ws"));
    int rc = handshake_make_key(key) < 0 ? fail(ret, "the kernel gives no random bytes") : 0;
    if (rc == 0 && write_request(http_url, key, head) < 0)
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
