/* Limits what a caller on another machine may do if the conductor has no tokens (--rpc.jwt-secret).
 *
 * The Go op-conductor has no authentication, so its methods stay open to such a caller, and its tools keep working.
 * The methods and parameters that Go lacks must not give the network more power over the chain than Go does. The node
 * that a caller talks to applies this rule, also to the call inside conductor_onMember, because no other member knows
 * where the call came from. */
#ifndef OC_RPCD_RPC_REMOTE_CALLERS_H
#define OC_RPCD_RPC_REMOTE_CALLERS_H

#include "rpcd/rpc/jsonrpc.h"

/* Returns whether such a caller may make this call, whose arguments jsonrpc_check_args has accepted. If not, sets
 * ret_error. The function is pure. */
bool remote_caller_may_call(const struct method *m, const struct jsonrpc_args *args, struct jsonrpc_error *ret_error);

#endif
