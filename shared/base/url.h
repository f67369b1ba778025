/* Parses URLs without libcurl, which the supervisor does not link. The functions are pure. */
#ifndef OC_SHARED_BASE_URL_H
#define OC_SHARED_BASE_URL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct url_server {
    char host[256]; /* The host, without IPv6 brackets, or "" if it is missing or malformed. */
    uint16_t port;  /* The scheme's default port if the URL has no port, or 0 if the URL is malformed. */
    bool is_tls;
};

/* Extracts the host and port from a URL. A URL without a scheme is treated as http. */
struct url_server url_find_server(const char *url);

/* Returns whether the host is an IP address, which needs no DNS lookup. */
bool url_server_is_address(const struct url_server *server);

/* Converts the scheme to lower case, which the other functions expect. Leaves a text without a scheme unchanged. */
void url_lower_scheme(char *url);

bool url_host_is_loopback(const char *host);

/* Returns whether `url` is the absolute path of a Unix socket, which geth calls an IPC endpoint. */
bool url_is_ipc(const char *url);

bool url_has_websocket_scheme(const char *url);

#define URL_HTTP_SIZE 2048
/* Turns ws:// into http://, and wss:// into https://. The URL must have one of these two WebSocket schemes. */
void url_websocket_to_http(const char *url, char ret[URL_HTTP_SIZE]);

/* Returns whether the URL starts with ws:// or wss://, has a valid host and port, and contains no white space. */
bool url_is_websocket(const char *url);

#endif
