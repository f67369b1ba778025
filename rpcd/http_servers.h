/* The HTTP servers on the listening sockets that the supervisor passes to rpcd, and rpcd's shutdown. */
#ifndef OC_RPCD_HTTP_SERVERS_H
#define OC_RPCD_HTTP_SERVERS_H

#include "rpcd/core/rpcd.h"

/* Creates the two HTTP servers. Returns 0 or -ENOMEM. */
int http_servers_init(struct rpcd *app);
/* Handles MSG_LISTENER and takes over its fd. Returns 0 or a negative code. */
int http_servers_add_listener(struct rpcd *app, struct chan_msg *msg);
/* Stops accepting connections, answers pending requests, and exits by the worker's drain deadline. */
void http_servers_drain(struct rpcd *app);
/* Ends the process. code: enum worker_exit. */
_Noreturn void http_servers_exit(struct rpcd *app, int code);

#endif
