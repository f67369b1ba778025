#include "shared/outbound/json_stream.h"

#include "shared/base/err.h"

ssize_t json_stream_consume(struct json_stream *s, const char *data, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        const char c = data[i];
        if (s->is_in_string) {
            if (s->is_escaped)
                s->is_escaped = false;
            else if (c == '\\')
                s->is_escaped = true;
            else if (c == '"')
                s->is_in_string = false;
        } else if (c == '{' || c == '[') {
            s->depth++;
        } else if (s->depth == 0) {
            return OC_EPROTO;
        } else if (c == '"') {
            s->is_in_string = true;
        } else if ((c == '}' || c == ']') && --s->depth == 0) {
            return (ssize_t)i + 1;
        }
    }
    return (ssize_t)len;
}
