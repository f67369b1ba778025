/* JSON-RPC calls to op-node and the execution client. */
#ifndef OC_HEALTHD_RPC_JSONRPC_H
#define OC_HEALTHD_RPC_JSONRPC_H

#include "shared/outbound/outbound.h"

#include "shared/clients/client_kinds.h"
#include "shared/proto/message_bodies.h"

#include <cJSON.h>
#include <stdbool.h>

struct rpc_call;

struct rpc_answer {
    enum node_rc rc;         /* NODE_OK, NODE_UNREACHABLE, NODE_TIMEOUT, or NODE_REFUSED (JSON-RPC error) */
    int code;                /* of a JSON-RPC error, even in the body of an HTTP error; else 0 */
    long http_status;        /* 0: no HTTP answer came */
    uint64_t retry_after_ms; /* from the Retry-After header, or 0 */
    bool is_silent;          /* for NODE_UNREACHABLE: no HTTP answer came */
    bool is_gone;            /* for NODE_UNREACHABLE: the connection was refused or broke */
    const char *text;        /* the error message; "" for NODE_OK */
    const cJSON *result;     /* for NODE_OK: never NULL, but may be a JSON null */
};

/* Called once, from the loop. The answer is only valid during the call. */
typedef void (*rpc_done_fn)(void *ctx, const struct rpc_answer *answer);

/* params: a JSON array. Returns NULL if out of memory. */
struct rpc_call *rpc_start(struct outbound *h, const char *url, const char *method, const char *params,
                           uint64_t timeout_ms, rpc_done_fn done, void *ctx);

/* Ends a call without calling its callback. Accepts NULL. */
void rpc_cancel(struct rpc_call *call);

/* Returns NULL if the body is not JSON, or has too many values. The caller deletes the result. */
cJSON *rpc_parse_body(const struct outbound_reply *reply);

/* CLIENT_ERROR_UNRECOGNIZED also if the answer is no JSON-RPC error. */
enum client_error rpc_read_error(const struct rpc_answer *answer);
/* Reads the number and the hash in the answer to eth_getBlockByNumber. Leaves *ret alone if it has none. */
bool rpc_read_block(const struct rpc_answer *answer, struct block_id *ret);

/* Parse a "0x…" string. Return 0 or OC_ESYNTAX. */
int rpc_get_quantity(const cJSON *item, uint64_t *ret);
int rpc_get_hash(const cJSON *item, uint8_t ret[HASH_SIZE]);

#endif
