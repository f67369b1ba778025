/* Serves JSON-RPC over HTTP. The calls of a request are executed one after the other. Each must be answered by exactly
 * one of the rpc_reply functions, at once or later. */
#ifndef OC_RPCD_RPC_CALLS_H
#define OC_RPCD_RPC_CALLS_H

#include "rpcd/access/caller.h"
#include "rpcd/access/refusals.h"
#include "rpcd/rpc/client_queue.h"
#include "rpcd/rpc/jsonrpc.h"
#include "rpcd/status/text_buffer.h"
#include "shared/proto/message_bodies.h"

struct metrics;
struct rpcd;
struct rpc_exchange;

struct rpc_call {
    struct rpc_exchange *exchange;
    struct rpcd *app;
    struct jsonrpc_message msg;
    struct jsonrpc_args args;
    uint64_t start_ns;  /* CLOCK_MONOTONIC */
    char who[WHO_SIZE]; /* the caller of a method that operates, for the event record */
};
typedef void (*rpc_handler_fn)(struct rpc_call *call);

struct rpc_service {
    struct rpcd *app; /* for the handlers */
    struct client_queue *client_queue;
    const rpc_handler_fn *handlers; /* by enum method_id */
    bool has_proxy;                 /* whether methods of op-node and the execution client are served */
    struct memory_budget *answer_budget;
    /* Serves a large body that looks like a commit. If it is none, this calls rpc_serve_with_full_parse. */
    void (*try_commit)(struct rpc_call *call, struct json_span payload);
    /* Reports a commit that is refused before it reaches its handler. */
    void (*note_unreadable_commit)(struct rpcd *app, const struct http_request *req, const char *reason);
    /* Counts an answered call: see metrics_count_call. */
    void (*count)(struct metrics *metrics, const struct method *method, int code, uint64_t took_ns,
                  uint64_t params_bytes, uint64_t result_bytes);
    struct metrics *metrics;
    struct refusals *refusals;
};

/* Answers a JSON-RPC request of this caller. To be called from the client queue. */
void rpc_serve(const struct rpc_service *service, struct http_request *req, const struct caller *caller);
void rpc_serve_with_full_parse(struct rpc_call *call);
/* Takes over the answer, a JSON-RPC response, which it must free. NULL: out of memory, or the call had no id. */
typedef void (*rpc_done_fn)(void *ctx, char *answer, size_t len);
/* Answers one call of conductor_onMember. It must be well-formed JSON, and stay valid until `done` is called. */
void rpc_serve_forwarded(const struct rpc_service *service, struct json_span text, unsigned access, const char *who,
                         rpc_done_fn done, void *ctx);
/* Checks whether conductor_onMember may run the method. If not, sets ret_error. */
bool rpc_is_forwardable(const struct method *m, struct jsonrpc_error *ret_error);
/* Checks whether a caller with this access may call the method. If not, counts the refusal and sets ret_error. */
bool rpc_is_allowed(const struct rpc_service *service, const struct http_request *req, unsigned access,
                    enum method_id method, struct jsonrpc_error *ret_error);
/* Whether the body is a single, short call of conductor_leader. */
bool rpc_is_leader_check(struct http_request *req);
/* Whether the body, which may be malformed or incomplete, names the commit method near its start. */
bool rpc_names_commit(struct http_request *req);
bool rpc_may_commit(unsigned access);

/* NULL for a call that was passed on. */
struct http_request *rpc_call_request(const struct rpc_call *call);
const struct caller *rpc_call_caller(const struct rpc_call *call);
/* Like rpc_is_allowed, for the caller of this call. */
bool rpc_call_may_use(const struct rpc_call *call, enum method_id method, struct jsonrpc_error *ret_error);

/* ---- parameters ---- */

/* Returns false if the argument is missing or null. */
bool rpc_arg_u64(const struct rpc_call *call, unsigned index, uint64_t *ret);
/* Reads null as the empty string. If the string is too long, answers the call with an error and returns false. */
bool rpc_arg_string(struct rpc_call *call, unsigned index, char *buf, size_t size);
/* If the argument is not a block hash, answers the call with an error and returns false. */
bool rpc_arg_hash(struct rpc_call *call, unsigned index, uint8_t ret_hash[HASH_SIZE]);
bool rpc_arg_flag(const struct rpc_call *call, unsigned index);

/* ---- answers: the call must not be used after any of these ---- */

void rpc_reply_json(struct rpc_call *call, const char *json, size_t len);
/* For a result that may be large. It lies in the buffer, which is borrowed, and is sent from there if possible. */
void rpc_reply_buffer(struct rpc_call *call, struct http_buffer *buffer, struct json_span json);
/* Frees the text. */
void rpc_reply_text(struct rpc_call *call, struct text *json);
void rpc_reply_null(struct rpc_call *call);
void rpc_reply_bool(struct rpc_call *call, bool value);
__attribute__((format(printf, 3, 4))) void rpc_reply_error(struct rpc_call *call, int code, const char *fmt, ...);
void rpc_reply_reason(struct rpc_call *call, int code, enum reason_code reason, const char *text);
void rpc_reply_failure(struct rpc_call *call, const struct jsonrpc_error *e);
/* json: a JSON-RPC error object. */
void rpc_reply_error_json(struct rpc_call *call, const char *json, size_t len);
/* Answers null if rc is 0, else an error with `text` ("": the text of rc). */
void rpc_reply_outcome(struct rpc_call *call, int rc, const char *text);

#endif
