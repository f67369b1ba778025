/* Parses and writes JSON-RPC 2.0 messages as the Go op-conductor does. All functions are pure. */
#ifndef OC_RPCD_RPC_JSONRPC_H
#define OC_RPCD_RPC_JSONRPC_H

#include "rpcd/rpc/method_table.h"
#include "shared/json/json_text.h"
#include "shared/proto/reason_codes.h"

#include <stdbool.h>
#include <stddef.h>

enum jsonrpc_code {
    JSONRPC_PARSE_ERROR = -32700,
    JSONRPC_INVALID_REQUEST = -32600,
    JSONRPC_METHOD_NOT_FOUND = -32601,
    JSONRPC_INVALID_PARAMS = -32602,
    JSONRPC_TIMED_OUT = -32002,
    JSONRPC_RESPONSE_TOO_LARGE = -32003,
    JSONRPC_NOT_REACHED = -32010, /* conductor_onMember got no answer from the target member. */
    JSONRPC_SERVER = -32000,
};

/* The maximum number of calls in a batch. */
#define JSONRPC_BATCH_MAX 1000
/* The Go op-conductor's size limit for any request body. Here it applies to a batch, to an id, and to the params of
 * every method except the commit. */
#define JSONRPC_TEXT_MAX_BYTES ((size_t)5 << 20)
#define JSONRPC_METHOD_NAME_MAX 128

struct jsonrpc_error {
    int code;                /* An enum jsonrpc_code, or 0 if there is no error. */
    enum reason_code reason; /* Sent as data.reason, unless it is REASON_NONE. */
    char message[512];
};

struct jsonrpc_message {
    bool has_id;         /* False for a notification, which is never answered. */
    struct json_span id; /* The id's JSON text from the request. An empty span is sent as null. */
    char method_name[JSONRPC_METHOD_NAME_MAX];
    const struct method *method; /* NULL if the method is unknown. */
    struct json_span params;     /* The params' JSON text, or an empty span if there are none. */
};

struct jsonrpc_args {
    unsigned count;
    struct json_span value[METHOD_PARAMS_MAX];
};

/* Returns a cursor that parses `text` by the rules of Go's JSON decoder, with a limit on nesting. */
struct json_cursor jsonrpc_read(struct json_span text);

/* Parses one message, which must be well-formed JSON. Sets ret_error if it is not a valid request or names an unknown
 * method. Does not check the params. */
void jsonrpc_parse(struct json_span text, struct jsonrpc_message *ret, struct jsonrpc_error *ret_error);

/* Recognizes a large conductor_commitUnsafePayload request without parsing its payload. Returns true if the request
 * begins with jsonrpc, id and method, continues with `"params":[`, and ends with `]}`. *ret_payload is the text between
 * those brackets, which has not been validated. */
bool jsonrpc_peek_commit(const char *text, size_t len, struct jsonrpc_message *ret, struct json_span *ret_payload);

/* Returns whether a possibly incomplete request, or the first request of a batch, is a commit. If the params precede
 * the method name, the request counts as a commit if its first argument is an object, which no other method takes. */
bool jsonrpc_begins_with_commit(const char *text, size_t len);

/* Splits the params into arguments and checks them against the method's signature. */
void jsonrpc_check_args(const struct jsonrpc_message *msg, struct jsonrpc_args *ret, struct jsonrpc_error *ret_error);

__attribute__((format(printf, 3, 4))) void jsonrpc_set_error(struct jsonrpc_error *e, int code, const char *fmt, ...);

/* jsonrpc_format_error writes a JSON-RPC error object into `buf`, which must have this size, and returns the object's
 * length. */
#define JSONRPC_ERROR_TEXT_BYTES 1200
size_t jsonrpc_format_error(const struct jsonrpc_error *e, char *buf);

/* Finds the result or the error object in a JSON-RPC response, and leaves the span of an absent one empty. Returns 0 or
 * OC_ESYNTAX. */
int jsonrpc_parse_answer(const char *text, size_t len, struct json_span *ret_result, struct json_span *ret_error);
/* Returns the code of such an error object, or 0 if the span is empty or has no negative code. */
int jsonrpc_read_error_code(struct json_span error);

#endif
