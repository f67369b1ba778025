/* Forwards the RPC port's calls to the Go op-conductor while that is in charge. Requests and answers pass unchanged,
 * and a commit is decoded only after its caller has Go's answer. */
#ifndef OC_RPCD_SHADOW_FORWARD_TO_GO_H
#define OC_RPCD_SHADOW_FORWARD_TO_GO_H

#include "shared/http/server.h"

struct forwarder;
struct rpcd;

/* `route_again` is called with the struct rpcd and a commit that was held during a switch. Returns NULL when out of
 * memory. */
struct forwarder *forwarder_new(struct rpcd *app, http_handler_fn route_again);
/* Returns whether the request, on a node with --shadow.go-rpc, is one that a client could send to the Go op-conductor.
 * Requests for our own methods, those on the admin socket and those of conductorctl are not. */
bool forwarder_is_for_go(struct http_request *req);
/* Forwards, holds or refuses a JSON-RPC request or a binary commit. Returns false if this conductor must serve it. */
bool forwarder_take(struct forwarder *f, struct http_request *req);

#endif
