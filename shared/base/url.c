#include "shared/base/url.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static const char *skip_scheme(const char *url)
{
    const char *end = url + strcspn(url, ":");
    return starts_with(end, "://") ? end + 3 : url;
}

static const char *find_host(const char *url)
{
    const char *at = skip_scheme(url);
    const char *user_end = memrchr(at, '@', strcspn(at, "/?#"));
    return user_end != NULL ? user_end + 1 : at;
}

/* Parses the text that follows a URL's host. Returns the port, `default_port` if there is none, or 0 if the port is
 * malformed. */
static uint16_t parse_port(const char *at, uint16_t default_port)
{
    size_t digits = 0;
    if (*at == ':') {
        at++;
        digits = strspn(at, "0123456789");
    }
    const unsigned long port = digits > 0 ? strtoul(at, NULL, 10) : default_port;
    if (port > UINT16_MAX || digits != strcspn(at, "/?#"))
        return 0;
    return (uint16_t)port;
}

struct url_server url_find_server(const char *url)
{
    struct url_server server = {.is_tls = starts_with(url, "https:") || starts_with(url, "wss:")};
    const char *at = find_host(url);
    const bool is_bracketed = *at == '[';
    if (is_bracketed)
        at++;
    const size_t len = strcspn(at, is_bracketed ? "]" : ":/?#");
    if (len >= sizeof server.host || (is_bracketed && at[len] != ']'))
        return server;
    memcpy(server.host, at, len);
    at += len;
    if (is_bracketed)
        at++;
    server.port = parse_port(at, server.is_tls ? 443 : 80);
    return server;
}

bool url_server_is_address(const struct url_server *server)
{
    struct in6_addr unused;
    return inet_pton(strchr(server->host, ':') != NULL ? AF_INET6 : AF_INET, server->host, &unused) == 1;
}

void url_lower_scheme(char *url)
{
    size_t len = 0;
    while (isalpha((unsigned char)url[len]))
        len++;
    for (size_t i = 0; i < len && starts_with(url + len, "://"); i++)
        url[i] = (char)tolower((unsigned char)url[i]);
}

bool url_is_ipc(const char *url)
{
    return url[0] == '/';
}

bool url_has_websocket_scheme(const char *url)
{
    return starts_with(url, "ws://") || starts_with(url, "wss://");
}

void url_websocket_to_http(const char *url, char ret[URL_HTTP_SIZE])
{
    snprintf(ret, URL_HTTP_SIZE, "http%s", url + strlen("ws"));
}

bool url_is_websocket(const char *url)
{
    const struct url_server server = url_find_server(url);
    const char *at_sign = memchr(url, '@', strcspn(url, "?"));
    for (const char *c = url; *c != '\0'; c++)
        if ((unsigned char)*c <= ' ')
            return false;
    /* An '@' that does not directly precede the host means that the password contains characters that were not
     * percent-encoded. */
    return url_has_websocket_scheme(url) && server.host[0] != '\0' && server.port != 0 &&
           (at_sign == NULL || at_sign + 1 == find_host(url));
}

bool url_host_is_loopback(const char *host)
{
    return strncmp(host, "127.", 4) == 0 || strcmp(host, "::1") == 0 || strcmp(host, "localhost") == 0;
}
