/* Declares the handlers of the methods in rpc/method_table.h. Each handler answers its call, either before it returns
 * or later. */
#ifndef OC_RPCD_METHODS_METHODS_H
#define OC_RPCD_METHODS_METHODS_H

#include "rpcd/rpc/calls.h"
#include "shared/proto/batcher_report.h"
#include "shared/proto/messages_common.h"

#define X(id, name, params, kind, access, handler) void handler(struct rpc_call *call);
METHOD_LIST(X)
#undef X

/* Like rpc_arg_string, but replaces a masked name (member_name.h) with the real one. */
bool read_member_argument(struct rpc_call *call, unsigned index, char ret[SERVER_ID_SIZE]);

/* Tells the supervisor that a call of op-batcher was refused. */
void proxy_note_refusal(struct rpcd *app, enum batcher_refusal refusal);

/* Answers a call with an error after its request to consensus has failed with `rc`. */
void reply_consensus_failure(struct rpc_call *call, int rc);

extern const rpc_handler_fn method_handlers[METHOD_COUNT];

#endif
