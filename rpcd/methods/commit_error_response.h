/* Answers a JSON-RPC commit with an error.
 *
 * Some consensus clients gossip a block as soon as its commit fails, which would publish a block that the cluster has
 * not committed. If the managed client has this quirk and may be the caller, rpcd withholds the error until the
 * supervisor has killed the client. */
#ifndef OC_RPCD_METHODS_COMMIT_ERROR_RESPONSE_H
#define OC_RPCD_METHODS_COMMIT_ERROR_RESPONSE_H

#include "rpcd/rpc/calls.h"

/* Answers a failed commit with `prefix` and `text` as the error message. If the managed client would gossip the block
 * despite the error, the answer waits until the supervisor has killed that client. `prefix` is a string literal, and is
 * "" if the payload could not be decoded. */
void refuse_commit(struct rpc_call *call, int rc, const char *prefix, const char *text);

#endif
