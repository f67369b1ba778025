/* Looks at URLs without libcurl, which the supervisor does not have. Pure. */
#ifndef OC_SHARED_BASE_URL_H
#define OC_SHARED_BASE_URL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct url_server {
    char host[256]; /* IPv6 without brackets; "": missing or malformed */
    uint16_t port;  /* the scheme's if the URL has none; 0: malformed */
    bool is_tls;
};

/* The server that a URL names. Without a scheme, it is http. */
struct url_server url_find_server(const char *url);

/* Whether the host is an IP address, and so needs no look-up. */
bool url_server_is_address(const struct url_server *server);

bool url_host_is_loopback(const char *host);

/* Whether it is the absolute path of a Unix socket, which geth calls IPC. */
bool url_is_ipc(const char *url);

bool url_has_websocket_scheme(const char *url);

/* Turns ws:// into http://, and wss:// into https://. The URL must have one of these schemes. */
#define URL_HTTP_SIZE 2048
void url_websocket_to_http(const char *url, char ret[URL_HTTP_SIZE]);

/* Whether it starts with ws:// or wss://, names a server, and has no blanks. */
bool url_is_websocket(const char *url);

#endif
