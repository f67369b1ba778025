/* Reads the arguments of a call, whose types jsonrpc_check_args has checked. */
#include "rpcd/rpc/calls.h"

#include "shared/events/event_record.h"
#include "shared/payload/hex.h"

#include <string.h>

/* A reason is accepted up to this length, and then truncated. An emergency halt must not fail because of a wordy one.
 */
#define LINE_MAX_BYTES 16384
/* The mark is stored with the text, so that every reader learns of the cut. */
#define CUT_MARK " [the rest is cut]"

bool rpc_arg_u64(const struct rpc_call *call, unsigned index, uint64_t *ret)
{
    /* The type check accepts null for every argument. Here null fails to decode, and so counts as a missing
     * argument. */
    return index < call->args.count && json_u64_decode(call->args.value[index], ret) == 0;
}

bool rpc_arg_string(struct rpc_call *call, unsigned index, char *buf, size_t size)
{
    buf[0] = '\0';
    if (json_span_is(call->args.value[index], "null") || json_string_decode(call->args.value[index], buf, size) >= 0)
        return true;
    rpc_reply_error(call, JSONRPC_INVALID_PARAMS, "invalid argument %u: longer than %zu bytes", index, size - 1);
    return false;
}

bool rpc_arg_line(struct rpc_call *call, unsigned index, char *buf, size_t size)
{
    char text[LINE_MAX_BYTES] = "";
    if (index < call->args.count && !rpc_arg_string(call, index, text, sizeof text))
        return false;
    for (char *at = text; (at = strchr(at, '\n')) != NULL;)
        *at = ' ';
    const char *mark = strlen(text) < size ? "" : CUT_MARK;
    event_copy_text(buf, size - strlen(mark), text);
    memcpy(buf + strlen(buf), mark, strlen(mark) + 1);
    return true;
}

bool rpc_arg_flag(const struct rpc_call *call, unsigned index)
{
    return index < call->args.count && json_span_is(call->args.value[index], "true");
}

static bool decode_hash(struct json_span value, uint8_t ret_hash[HASH_SIZE])
{
    char text[2 * HASH_SIZE + 8];
    if (json_string_decode(value, text, sizeof text) != 2 + 2 * HASH_SIZE)
        return false;
    return text[0] == '0' && text[1] == 'x' && hex_decode(text + 2, 2 * (size_t)HASH_SIZE, ret_hash) == 0;
}

bool rpc_arg_hash(struct rpc_call *call, unsigned index, uint8_t ret_hash[HASH_SIZE])
{
    if (index < call->args.count && decode_hash(call->args.value[index], ret_hash))
        return true;
    rpc_reply_error(call, JSONRPC_INVALID_PARAMS, "invalid argument %u: want a block hash, 0x and 64 hex digits",
                    index);
    return false;
}
