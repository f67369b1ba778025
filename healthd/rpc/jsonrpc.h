/* Asynchronous JSON-RPC calls to op-node, the execution client and L1. */
#ifndef OC_HEALTHD_RPC_JSONRPC_H
#define OC_HEALTHD_RPC_JSONRPC_H

#include "shared/outbound/outbound.h"

#include "shared/clients/client_kinds.h"
#include "shared/proto/chain_facts.h"
#include "shared/proto/messages_supervisor_healthd.h"

#include <cJSON.h>
#include <stdbool.h>

struct rpc_call;

struct rpc_answer {
    enum node_rc rc;         /* NODE_OK, NODE_UNREACHABLE, NODE_TIMEOUT, or NODE_REFUSED for a JSON-RPC error. */
    int code;                /* The JSON-RPC error code, even from the body of an HTTP error, or 0. */
    long http_status;        /* The HTTP status, or 0 if no response arrived. */
    uint64_t retry_after_ms; /* The delay in the Retry-After header, or 0. */
    bool is_silent;          /* True if rc is NODE_UNREACHABLE because no HTTP response arrived. */
    bool is_gone;            /* True if rc is NODE_UNREACHABLE because the connection was refused or broke. */
    const char *text;        /* The error message with secrets redacted, or "" for NODE_OK. */
    const cJSON *result;     /* The JSON-RPC result if rc is NODE_OK. It may be a JSON null, but is never NULL. */
};

/* Called once per call, from the event loop. `answer` is valid only until the callback returns. */
typedef void (*rpc_done_fn)(void *ctx, const struct rpc_answer *answer);

/* Starts a call. `params` is the text of a JSON array. Returns NULL if out of memory. */
struct rpc_call *rpc_start(struct outbound *h, const char *url, const char *method, const char *params,
                           uint64_t timeout_ms, rpc_done_fn done, void *ctx);

/* Ends a call without calling its callback. Accepts NULL. */
void rpc_cancel(struct rpc_call *call);

/* Parses a response body. Returns NULL if it is not JSON, or has too many values. The caller deletes the result. */
cJSON *rpc_parse_body(const struct outbound_reply *reply);

/* Returns whether the server will keep giving this answer, as opposed to being down or overloaded. */
bool rpc_is_final(const struct rpc_answer *answer);
/* Classifies a JSON-RPC error. Returns CLIENT_ERROR_UNRECOGNIZED for an unknown error, and for any response that is not
 * a JSON-RPC error. */
enum client_error rpc_read_error(const struct rpc_answer *answer);
/* Reads the block number and hash from a response to eth_getBlockByNumber. If the response has no block, returns false
 * and leaves *ret unchanged. */
bool rpc_read_block(const struct rpc_answer *answer, struct block_id *ret);

/* These functions parse a JSON string of the form "0x…". They return 0 or OC_ESYNTAX. */
int rpc_get_quantity(const cJSON *item, uint64_t *ret);
int rpc_get_hash(const cJSON *item, uint8_t ret[HASH_SIZE]);

#endif
