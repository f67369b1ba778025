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
    JSONRPC_NOT_REACHED = -32010, /* conductor_onMember did not get that member's answer */
    JSONRPC_SERVER = -32000,
};

/* The most calls in a batch. */
#define JSONRPC_BATCH_MAX 1000
/* The Go op-conductor's limit for any body. Here it applies to a batch, an id, and the params of all methods but one.
 */
#define JSONRPC_TEXT_MAX_BYTES ((size_t)5 << 20)
#define JSONRPC_METHOD_NAME_MAX 128

struct jsonrpc_error {
    int code;                /* 0: none */
    enum reason_code reason; /* sent as data.reason, unless it is REASON_NONE */
    char message[512];
};

struct jsonrpc_message {
    bool has_id;         /* false: a notification, which is never answered */
    struct json_span id; /* unchanged from the request; len 0: null */
    char method_name[JSONRPC_METHOD_NAME_MAX];
    const struct method *method; /* NULL when there is no such method */
    struct json_span params;     /* len 0: none */
};

struct jsonrpc_args {
    unsigned count;
    struct json_span value[METHOD_PARAMS_MAX];
};

/* Starts to read a JSON text by the rules of Go's decoder, with a limit on nesting. */
struct json_cursor jsonrpc_read(struct json_span text);

/* Parses one message, which must be well-formed JSON. Sets ret_error if it is not a valid request or names an unknown
 * method. Does not check the params. */
void jsonrpc_parse(struct json_span text, struct jsonrpc_message *ret, struct jsonrpc_error *ret_error);

/* Recognises a large conductor_commitUnsafePayload request without parsing its payload. Returns true if jsonrpc, id and
 * method come first, and the last member is params in the form [X]. *ret_payload is then X, unchecked. */
bool jsonrpc_peek_commit(const char *text, size_t len, struct jsonrpc_message *ret, struct json_span *ret_payload);

/* Whether the beginning of a request, or of a batch's first request, is that of a commit. If the params come before the
 * method, they tell: no other method takes an object as its first argument. */
bool jsonrpc_begins_with_commit(const char *text, size_t len);

/* Splits the params into arguments and checks them against the method's signature. */
void jsonrpc_check_args(const struct jsonrpc_message *msg, struct jsonrpc_args *ret, struct jsonrpc_error *ret_error);

__attribute__((format(printf, 3, 4))) void jsonrpc_set_error(struct jsonrpc_error *e, int code, const char *fmt, ...);

/* Writes the error object into a buffer of JSONRPC_ERROR_TEXT_BYTES. Returns its length. */
#define JSONRPC_ERROR_TEXT_BYTES 1200
size_t jsonrpc_format_error(const struct jsonrpc_error *e, char *buf);

/* Finds the result or the error object in an answer. Returns 0 or OC_ESYNTAX. */
int jsonrpc_parse_answer(const char *text, size_t len, struct json_span *ret_result, struct json_span *ret_error);

#endif
