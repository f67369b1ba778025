/* Serves JSON-RPC over HTTP. An exchange is one request, with a single call or a batch, whose calls are executed in
 * order. A handler must answer its call with exactly one of the functions named rpc_reply_…, either before it returns
 * or later. */
#ifndef OC_RPCD_RPC_CALLS_H
#define OC_RPCD_RPC_CALLS_H

#include "rpcd/access/caller.h"
#include "rpcd/access/refusals.h"
#include "rpcd/rpc/client_queue.h"
#include "rpcd/rpc/jsonrpc.h"
#include "rpcd/status/text_buffer.h"
#include "shared/proto/chain_facts.h"
#include "shared/proto/orders.h"

struct metrics;
struct rpcd;
struct rpc_exchange;

struct rpc_call {
    struct rpc_exchange *exchange;
    struct rpcd *app;
    struct jsonrpc_message msg;
    struct jsonrpc_args args;
    uint64_t start_ns; /* When parsing of the call began, on the monotonic clock. */
    /* Who made the call, as text for the event history. It is empty if the call cannot cause an event, unless another
     * member forwarded the call. */
    char who[WHO_SIZE];
    char command[COMMAND_SIZE]; /* What that caller has typed, if it is conductorctl. */
};
typedef void (*rpc_handler_fn)(struct rpc_call *call);

struct rpc_service {
    struct rpcd *app; /* Passed to the handlers as call->app. */
    struct client_queue *client_queue;
    const rpc_handler_fn *handlers; /* Indexed by enum method_id. */
    bool has_proxy;                 /* Whether the methods of op-node and the execution client are proxied. */
    struct memory_budget *answer_budget;
    /* Serves a large request that looks like a commit, without parsing the whole request first. If the payload is
     * malformed, the callback falls back to rpc_serve_with_full_parse. */
    void (*try_commit)(struct rpc_call *call, struct json_span payload);
    /* Counts and logs a commit that is refused before it reaches its handler. */
    void (*note_unreadable_commit)(struct rpcd *app, const struct http_request *req, int rc, const char *reason);
    void (*note_forbidden_commit)(struct rpcd *app);
    /* Reports that op-batcher's miner_setMaxDASize was refused, for its token or for lack of the proxy. op-batcher
     * exits on the second. */
    void (*note_refused_miner_call)(struct rpcd *app, bool is_for_token);
    /* Counts an answered call in the metrics. `method` is NULL if it is unknown, and `code` is the JSON-RPC error code
     * or 0. */
    void (*count)(struct metrics *metrics, const struct method *method, int code, uint64_t took_ns,
                  uint64_t params_bytes, uint64_t result_bytes);
    struct metrics *metrics;
    struct refusals *refusals;
};

/* Serves a JSON-RPC request from an authenticated caller. It must be called from work that the client queue
 * (client_queue.h) runs. */
void rpc_serve(const struct rpc_service *service, struct http_request *req, const struct caller *caller);
/* Parses the whole request that `call` belongs to, and serves it without the fast path for commits. */
void rpc_serve_with_full_parse(struct rpc_call *call);
/* Receives the JSON-RPC response to a forwarded call, and must free it. `answer` is NULL if memory ran out or the call
 * had no id. */
typedef void (*rpc_done_fn)(void *ctx, char *answer, size_t len);
/* Serves a call that was forwarded to this member with conductor_onMember, with the permissions `access`. `text` must
 * be well-formed JSON, and must stay valid until `done` is called. */
void rpc_serve_forwarded(const struct rpc_service *service, struct json_span text, unsigned access, const char *who,
                         const char *command, rpc_done_fn done, void *ctx);
/* Returns whether conductor_onMember may run the method. If not, sets ret_error. */
bool rpc_is_forwardable(const struct method *m, struct jsonrpc_error *ret_error);
/* Returns whether the permissions `access` allow the method. If not, counts the refusal and sets ret_error. */
bool rpc_is_allowed(const struct rpc_service *service, const struct http_request *req, unsigned access,
                    enum method_id method, struct jsonrpc_error *ret_error);
/* Returns whether the request is a single, short call of conductor_leader. */
bool rpc_is_leader_check(struct http_request *req);
/* Returns whether the body, which may be malformed or incomplete, names the commit method near its start. */
bool rpc_names_commit(struct http_request *req);
bool rpc_may_commit(unsigned access);

/* Returns the HTTP request of a call, or NULL if the call came through conductor_onMember. */
struct http_request *rpc_call_request(const struct rpc_call *call);
const struct caller *rpc_call_caller(const struct rpc_call *call);
/* Returns whether the caller of `call` may use `method`. If not, counts the refusal and sets ret_error. */
bool rpc_call_may_use(const struct rpc_call *call, enum method_id method, struct jsonrpc_error *ret_error);

/* ---- arguments ---- */

/* Reads an unsigned integer argument. Returns false if the argument is missing or null. */
bool rpc_arg_u64(const struct rpc_call *call, unsigned index, uint64_t *ret);
/* Reads a string argument, with null as the empty string. If the string is too long, answers the call with an error and
 * returns false. */
bool rpc_arg_string(struct rpc_call *call, unsigned index, char *buf, size_t size);
/* The same for an optional remark, such as a reason, which is made one line. If it does not fit, it is cut, and
 * its end says so. */
bool rpc_arg_line(struct rpc_call *call, unsigned index, char *buf, size_t size);
/* Reads a block hash argument. If it is missing or invalid, answers the call with an error and returns false. */
bool rpc_arg_hash(struct rpc_call *call, unsigned index, uint8_t ret_hash[HASH_SIZE]);
bool rpc_arg_flag(const struct rpc_call *call, unsigned index);

/* ---- answers (each of these functions may free the call) ---- */

void rpc_reply_json(struct rpc_call *call, const char *json, size_t len);
/* Answers with a possibly large result `json`, which points into the borrowed `buffer`. The result is sent without a
 * copy, unless the call is forwarded or part of a batch. */
void rpc_reply_buffer(struct rpc_call *call, struct http_buffer *buffer, struct json_span json);
/* Answers with `json` as the result, and frees that text. */
void rpc_reply_text(struct rpc_call *call, struct text *json);
void rpc_reply_null(struct rpc_call *call);
void rpc_reply_bool(struct rpc_call *call, bool value);
__attribute__((format(printf, 3, 4))) void rpc_reply_error(struct rpc_call *call, int code, const char *fmt, ...);
void rpc_reply_reason(struct rpc_call *call, int code, enum reason_code reason, const char *text);
void rpc_reply_failure(struct rpc_call *call, const struct jsonrpc_error *e);
/* Answers with `json`, a complete JSON-RPC error object. */
void rpc_reply_error_json(struct rpc_call *call, const char *json, size_t len);
/* Answers with null if `rc` is 0, and otherwise with an error whose message is `text`, or the default message of `rc`
 * if `text` is empty. */
void rpc_reply_outcome(struct rpc_call *call, int rc, const char *text);

#endif
