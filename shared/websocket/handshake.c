#include "shared/websocket/handshake.h"

#include "shared/base/err.h"
#include "shared/base/url.h"

/* The deprecated SHA1_* functions are used because they allocate no memory. Their EVP replacements do, and may keep
 * failing forever once one allocation has failed. */
#define OPENSSL_SUPPRESS_DEPRECATED

#include <curl/curl.h>
#include <errno.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PROOF_SIZE 29

/* Computes the value of Sec-WebSocket-Accept, with which a server proves that it has processed the WebSocket
 * request. */
static void make_proof(const char *key, char ret[PROOF_SIZE])
{
    char text[64];
    unsigned char digest[SHA_DIGEST_LENGTH];
    SHA_CTX sha;
    snprintf(text, sizeof text, "%.24s258EAFA5-E914-47DA-95CA-C5AB0DC85B11", key);
    (void)SHA1_Init(&sha);
    (void)SHA1_Update(&sha, text, strlen(text));
    (void)SHA1_Final(digest, &sha);
    (void)EVP_EncodeBlock((unsigned char *)ret, digest, sizeof digest);
}

/* Returns whether a comma-separated header value, such as "keep-alive, Upgrade", contains the token, ignoring case. */
static bool has_token(const char *list, const char *token)
{
    while (list != NULL && *list != '\0') {
        list += strspn(list, ", \t");
        size_t len = strcspn(list, ", \t");
        if (len == strlen(token) && strncasecmp(list, token, len) == 0)
            return true;
        list += len;
    }
    return false;
}

static bool is_key(const char *key)
{
    static const char base64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    return key != NULL && strspn(key, base64) == 22 && strcmp(key + 22, "==") == 0;
}

/* Returns whether a web page on another host opened the connection. Browsers identify the page in the Origin header,
 * which other clients do not send. */
static bool is_from_foreign_page(const struct handshake_request *r)
{
    if (r->origin == NULL || r->origin[0] == '\0')
        return false;
    const char *scheme_end = strstr(r->origin, "://");
    return scheme_end == NULL || r->host == NULL || strcasecmp(scheme_end + 3, r->host) != 0;
}

const struct handshake_refusal *handshake_check_request(const struct handshake_request *r)
{
    static const struct handshake_refusal no_upgrade = {426, "Upgrade: websocket\r\n", "use a WebSocket client\n"};
    static const struct handshake_refusal method = {405, "Allow: GET\r\n", "the method must be GET\n"};
    static const struct handshake_refusal version = {400, "Sec-WebSocket-Version: 13\r\n",
                                                     "Sec-WebSocket-Version must be 13\n"};
    static const struct handshake_refusal key = {400, "", "Sec-WebSocket-Key must be 16 bytes in base64\n"};
    static const struct handshake_refusal origin = {403, "", "web pages of other hosts may not connect\n"};

    if (!has_token(r->connection, "upgrade") || !has_token(r->upgrade, "websocket"))
        return &no_upgrade;
    if (strcmp(r->method, "GET") != 0)
        return &method;
    if (!has_token(r->version, "13"))
        return &version;
    if (!is_key(r->key))
        return &key;
    return is_from_foreign_page(r) ? &origin : NULL;
}

size_t handshake_write_answer(const char *key, char ret[HANDSHAKE_ANSWER_SIZE])
{
    char proof[PROOF_SIZE];
    make_proof(key, proof);
    return (size_t)snprintf(ret, HANDSHAKE_ANSWER_SIZE,
                            "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                            "Sec-WebSocket-Accept: %s\r\n\r\n",
                            proof);
}

int handshake_make_key(char ret[HANDSHAKE_KEY_SIZE])
{
    unsigned char bytes[16];
    if (getentropy(bytes, sizeof bytes) < 0)
        return -errno;
    (void)EVP_EncodeBlock((unsigned char *)ret, bytes, sizeof bytes);
    return 0;
}

/* Appends `before` and one component of the URL to `text`, unless the URL lacks that component. */
static void append_part(char text[URL_HTTP_SIZE], const char *before, CURLU *url, CURLUPart which, unsigned flags)
{
    char *part = NULL;
    size_t len = strlen(text);
    if (curl_url_get(url, which, &part, flags) == CURLUE_OK)
        snprintf(text + len, URL_HTTP_SIZE - len, "%s%s", before, part);
    curl_free(part);
}

int handshake_write_request(const char *http_url, const char *key, char ret[HANDSHAKE_HEAD_SIZE])
{
    char path[URL_HTTP_SIZE] = "", host[URL_HTTP_SIZE] = "", login[URL_HTTP_SIZE] = "", encoded[2 * URL_HTTP_SIZE];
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
    snprintf(ret, HANDSHAKE_HEAD_SIZE,
             "GET %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: op-conductor\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
             "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: %s%s%s\r\n\r\n",
             path, host, key, login_len > 0 ? "\r\nAuthorization: Basic " : "", encoded);
    return 0;
}

const char *handshake_find_header(const char *head, const char *name)
{
    char start[64];
    const int len = snprintf(start, sizeof start, "\r\n%s:", name);
    const char *line = strcasestr(head, start);
    return line != NULL ? line + len + strspn(line + len, " \t") : "";
}

static bool has_proof(const char *head, const char *key)
{
    char proof[PROOF_SIZE];
    const char *value = handshake_find_header(head, "Sec-WebSocket-Accept");
    make_proof(key, proof);
    return strcspn(value, " \t\r") == strlen(proof) && strncmp(value, proof, strlen(proof)) == 0;
}

int handshake_find_status(const char *head)
{
    char status[4];
    return sscanf(head, "HTTP/1.%*1[01] %3[0-9]", status) == 1 ? (int)strtol(status, NULL, 10) : -1;
}

int handshake_check_answer(const char *head, const char *key, char *error, size_t error_size)
{
    const int status = handshake_find_status(head);
    if (status < 0)
        snprintf(error, error_size, "the server does not speak HTTP: check the port, and ws:// or wss://");
    else if (status != 101)
        snprintf(error, error_size, "the server answered with HTTP status %d instead of opening a WebSocket", status);
    else if (!has_proof(head, key))
        snprintf(error, error_size, "the server's Sec-WebSocket-Accept is missing or wrong");
    else
        return 0;
    return OC_EPROTO;
}
