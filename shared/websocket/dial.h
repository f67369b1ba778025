/* Opens a WebSocket to a server. libcurl makes the connection: it knows names, TLS and proxies. */
#ifndef OC_SHARED_WEBSOCKET_DIAL_H
#define OC_SHARED_WEBSOCKET_DIAL_H

#include <curl/curl.h>
#include <stdbool.h>

struct websocket_target {
    const char *url;      /* ws:// or wss://. A user and a password in it are sent as basic authentication. */
    const char *proxy;    /* "": none */
    const char *no_proxy; /* hosts that are reached without it, separated by commas. Loopback always is. */
};

struct websocket_dialed {
    CURL *curl; /* owns the connection; NULL: the attempt failed */
    int fd;
    bool is_untrusted; /* it failed because of the server's certificate */
    char error[CURL_ERROR_SIZE];
};

/* Blocks for up to 5 s, or until the look-up of the name gives up. Do not call it in an event loop. For wss://, call
 * authorities_load first. */
void websocket_dial(const struct websocket_target *target, struct websocket_dialed *ret);

#endif
