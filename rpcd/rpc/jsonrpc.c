#include "rpcd/rpc/jsonrpc.h"

#include "shared/base/err.h"

#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* The number of bytes of an overlong method name that the error message quotes. */
#define METHOD_SHOWN_BYTES 100
/* jsonrpc_peek_commit recognizes a commit only if its params begin within this many bytes. */
#define PEEK_MAX_BYTES 1024

void jsonrpc_set_error(struct jsonrpc_error *e, int code, const char *fmt, ...)
{
    va_list args;
    e->code = code;
    e->reason = REASON_NONE;
    va_start(args, fmt);
    vsnprintf(e->message, sizeof e->message, fmt, args);
    va_end(args);
}

size_t jsonrpc_format_error(const struct jsonrpc_error *e, char *buf)
{
    int n = snprintf(buf, JSONRPC_ERROR_TEXT_BYTES, "{\"code\":%d,\"message\":", e->code);
    size_t len = (size_t)n;
    char end[64] = "}";
    if (e->reason != REASON_NONE)
        snprintf(end, sizeof end, ",\"data\":{\"reason\":\"%s\"}}", reason_name(e->reason));
    len += json_string_encode(e->message, buf + len, JSONRPC_ERROR_TEXT_BYTES - len - strlen(end) - 1);
    return len + (size_t)snprintf(buf + len, JSONRPC_ERROR_TEXT_BYTES - len, "%s", end);
}

struct json_cursor jsonrpc_read(struct json_span text)
{
    return (struct json_cursor){
        .at = text.at, .end = text.at + text.len, .depth_max = JSON_DEPTH_MAX, .accepts_invalid_utf8 = true};
}

struct members {
    bool version_ok, has_method, has_id;
    struct json_span id, method, params;
};

static void store_member(struct members *m, struct json_span name, struct json_span value)
{
    if (json_name_is(name, "jsonrpc")) {
        m->version_ok = json_span_is(value, "\"2.0\"");
    } else if (json_name_is(name, "id")) {
        m->has_id = true;
        m->id = value;
    } else if (json_name_is(name, "method")) {
        m->has_method = value.at[0] == '"' && value.len > 2;
        m->method = value;
    } else if (json_name_is(name, "params")) {
        m->params = value;
    }
}

static bool decode_method(const struct members *m, struct jsonrpc_message *ret)
{
    if (!m->has_method)
        return false;
    if (json_string_decode(m->method, ret->method_name, sizeof ret->method_name) < 0)
        snprintf(ret->method_name, sizeof ret->method_name, "%.*s",
                 m->method.len - 2 < METHOD_SHOWN_BYTES ? (int)m->method.len - 2 : METHOD_SHOWN_BYTES,
                 m->method.at + 1);
    ret->method = method_find(ret->method_name);
    return true;
}

static bool is_object_or_array(struct json_span value)
{
    return value.at[0] == '{' || value.at[0] == '[';
}

void jsonrpc_parse(struct json_span text, struct jsonrpc_message *ret, struct jsonrpc_error *ret_error)
{
    struct json_walk walk;
    struct members m = {0};
    int rc;
    memset(ret, 0, sizeof *ret);
    ret_error->code = 0;
    ret->has_id = true; /* An invalid request is answered even if it has no id, with the id null. */
    if (!json_walk_start(&walk, jsonrpc_read(text)) || walk.closer != '}') {
        jsonrpc_set_error(ret_error, JSONRPC_INVALID_REQUEST, "invalid request");
        return;
    }
    while ((rc = json_next(&walk)) > 0)
        store_member(&m, walk.name, walk.value);
    const bool has_bad_id = m.has_id && (is_object_or_array(m.id) || m.id.len > JSONRPC_TEXT_MAX_BYTES);
    if (m.has_id && !has_bad_id)
        ret->id = m.id;
    if (rc < 0 || has_bad_id || !m.version_ok || !decode_method(&m, ret)) {
        jsonrpc_set_error(ret_error, JSONRPC_INVALID_REQUEST, "invalid request");
        return;
    }
    ret->has_id = m.has_id;
    ret->params = m.params;
    const char *const suffix = strrchr(ret->method_name, '_');
    if (ret->method == NULL && suffix != NULL && strcmp(suffix, "_subscribe") == 0)
        jsonrpc_set_error(ret_error, JSONRPC_METHOD_NOT_FOUND, "notifications not supported");
    else if (ret->method == NULL)
        jsonrpc_set_error(ret_error, JSONRPC_METHOD_NOT_FOUND, "the method %s does not exist/is not available",
                          ret->method_name);
    else if (ret->method->id != METHOD_COMMIT && m.params.len > JSONRPC_TEXT_MAX_BYTES)
        jsonrpc_set_error(ret_error, JSONRPC_INVALID_PARAMS, "the params are longer than %zu bytes",
                          JSONRPC_TEXT_MAX_BYTES);
}

bool jsonrpc_begins_with_commit(const char *text, size_t len)
{
    struct json_cursor c = jsonrpc_read((struct json_span){text, len});
    struct json_span name, value;
    char method[JSONRPC_METHOD_NAME_MAX];
    (void)json_consume(&c, '[');
    if (!json_consume(&c, '{'))
        return false;
    while (json_consume_name(&c, &name)) {
        if (json_name_is(name, "params"))
            return json_consume(&c, '[') && json_consume(&c, '{');
        if (!json_consume_value(&c, &value))
            return false;
        if (json_name_is(name, "method"))
            return json_string_decode(value, method, sizeof method) >= 0 &&
                   strcmp(method, method_get(METHOD_COMMIT)->name) == 0;
        (void)json_consume(&c, ',');
    }
    return false;
}

static const char *skip_space_back(const char *at, const char *end)
{
    while (end > at && (end[-1] == ' ' || end[-1] == '\n' || end[-1] == '\r' || end[-1] == '\t'))
        end--;
    return end;
}

/* Moves *end back over the closing bracket `closer` and the white space around it. Returns false if the text does not
 * end with that bracket. */
static bool cut_closer(const char *at, const char **end, char closer)
{
    *end = skip_space_back(at, *end);
    if (*end == at || *--*end != closer)
        return false;
    *end = skip_space_back(at, *end);
    return true;
}

bool jsonrpc_peek_commit(const char *text, size_t len, struct jsonrpc_message *ret, struct json_span *ret_payload)
{
    struct json_cursor c = jsonrpc_read((struct json_span){text, len < PEEK_MAX_BYTES ? len : PEEK_MAX_BYTES});
    struct json_span name, value;
    struct members m = {0};
    const char *end = text + len;
    memset(ret, 0, sizeof *ret);
    if (!json_consume(&c, '{') || !json_consume_name(&c, &name))
        return false;
    while (!json_name_is(name, "params")) {
        if (!json_consume_value(&c, &value) || !json_consume(&c, ','))
            return false;
        store_member(&m, name, value);
        if (!json_consume_name(&c, &name))
            return false;
    }
    if (!m.version_ok || !m.has_id || is_object_or_array(m.id))
        return false;
    if (!decode_method(&m, ret) || ret->method == NULL || ret->method->id != METHOD_COMMIT)
        return false;
    if (!json_consume(&c, '[') || !cut_closer(c.at, &end, '}') || !cut_closer(c.at, &end, ']'))
        return false;
    json_skip_space(&c);
    ret->has_id = true;
    ret->id = m.id;
    *ret_payload = (struct json_span){c.at, (size_t)(end - c.at)};
    return c.at < end && *c.at == '{';
}

static const char *json_type_name(struct json_span value)
{
    switch (value.at[0]) {
    case '"':
        return "string";
    case '{':
        return "object";
    case '[':
        return "array";
    case 't':
    case 'f':
        return "bool";
    default:
        return "number";
    }
}

static const char *go_type_name(char type)
{
    if (type == 'b')
        return "bool";
    return type == 'u' ? "uint64" : "string";
}

static void check_type(unsigned index, char type, struct json_span value, struct jsonrpc_error *e)
{
    uint64_t number;
    const char first = value.at[0];
    bool ok = first == 'n'; /* As in Go, null is accepted for every type and stands for the zero value. */
    if (type == 's')
        ok = ok || first == '"';
    else if (type == 'b')
        ok = ok || first == 't' || first == 'f';
    else if (type == 'u')
        ok = ok || json_u64_decode(value, &number) == 0;
    else
        ok = true;
    if (ok)
        return;
    const bool is_number = first == '-' || (first >= '0' && first <= '9');
    if (type == 'u' && is_number)
        jsonrpc_set_error(e, JSONRPC_INVALID_PARAMS,
                          "invalid argument %u: json: cannot unmarshal number %.*s into Go value of type uint64", index,
                          value.len > 64 ? 64 : (int)value.len, value.at);
    else
        jsonrpc_set_error(e, JSONRPC_INVALID_PARAMS,
                          "invalid argument %u: json: cannot unmarshal %s into Go value of type %s", index,
                          json_type_name(value), go_type_name(type));
}

void jsonrpc_check_args(const struct jsonrpc_message *msg, struct jsonrpc_args *ret, struct jsonrpc_error *ret_error)
{
    const char *types = msg->method->params;
    const unsigned want = (unsigned)strcspn(types, "?");
    const char *optional_types = types[want] == '?' ? types + want + 1 : "";
    const unsigned most = want + (unsigned)strlen(optional_types);
    struct json_walk walk;
    memset(ret, 0, sizeof *ret);
    ret_error->code = 0;
    if (msg->params.len > 0 && !json_span_is(msg->params, "null")) {
        if (!json_walk_start(&walk, jsonrpc_read(msg->params)) || walk.closer != ']') {
            jsonrpc_set_error(ret_error, JSONRPC_INVALID_PARAMS, "non-array args");
            return;
        }
        while (json_next(&walk) > 0) {
            if (ret->count == most) {
                jsonrpc_set_error(ret_error, JSONRPC_INVALID_PARAMS, "too many arguments, want at most %u", most);
                return;
            }
            const char type = ret->count < want ? types[ret->count] : optional_types[ret->count - want];
            check_type(ret->count, type, walk.value, ret_error);
            if (ret_error->code != 0)
                return;
            ret->value[ret->count++] = walk.value;
        }
    }
    if (ret->count < want)
        jsonrpc_set_error(ret_error, JSONRPC_INVALID_PARAMS, "missing value for required argument %u", ret->count);
}

int jsonrpc_parse_answer(const char *text, size_t len, struct json_span *ret_result, struct json_span *ret_error)
{
    struct json_walk walk;
    int rc;
    *ret_result = *ret_error = (struct json_span){NULL, 0};
    if (!json_walk_start(&walk, jsonrpc_read((struct json_span){text, len})) || walk.closer != '}')
        return OC_ESYNTAX;
    while ((rc = json_next(&walk)) > 0) {
        if (json_span_is(walk.name, "result"))
            *ret_result = walk.value;
        else if (json_span_is(walk.name, "error") && !json_span_is(walk.value, "null"))
            *ret_error = walk.value;
    }
    const bool has_error_object = ret_error->len > 0 && ret_error->at[0] == '{';
    if (rc < 0 || (ret_result->len == 0 && !has_error_object))
        return OC_ESYNTAX;
    return 0;
}

int jsonrpc_read_error_code(struct json_span error)
{
    struct json_walk walk;
    uint64_t magnitude;
    if (error.len == 0 || !json_walk_start(&walk, jsonrpc_read(error)))
        return 0;
    while (json_next(&walk) > 0)
        if (json_span_is(walk.name, "code") && walk.value.at[0] == '-' &&
            json_u64_decode((struct json_span){walk.value.at + 1, walk.value.len - 1}, &magnitude) == 0)
            return magnitude <= INT_MAX ? -(int)magnitude : 0;
    return 0;
}
