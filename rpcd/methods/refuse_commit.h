/* Tells the caller that its commit has failed. Some clients gossip the block as soon as they hear that. If op-node is
 * one of them, is managed and may be the caller, the supervisor kills it first. */
#ifndef OC_RPCD_METHODS_REFUSE_COMMIT_H
#define OC_RPCD_METHODS_REFUSE_COMMIT_H

#include "rpcd/rpc/calls.h"

/* Answers the call, now or later. `prefix` is a literal; "": the payload has not been read. */
void refuse_commit(struct rpc_call *call, int rc, const char *prefix, const char *text);

#endif
