/* Runs the RPC and metrics servers on the listening sockets that the supervisor passes to rpcd, and shuts rpcd down. */
#ifndef OC_RPCD_HTTP_HTTP_SERVERS_H
#define OC_RPCD_HTTP_HTTP_SERVERS_H

#include "rpcd/core/rpcd.h"

/* Creates the RPC server and the metrics server. Returns 0 or -ENOMEM. */
int http_servers_init(struct rpcd *app);
/* Starts serving the listening socket in a MSG_LISTENER, and takes ownership of it. Returns 0 or a negative code. */
int http_servers_add_listener(struct rpcd *app, struct chan_msg *msg);
/* Begins a graceful shutdown. rpcd stops accepting connections, and exits once its pending requests are answered or the
 * supervisor's deadline has passed. */
void http_servers_drain(struct rpcd *app);
/* Exits the process with `code`, an enum worker_exit. */
_Noreturn void http_servers_exit(struct rpcd *app, int code);

#endif
