#include "shared/outbound/reply.h"

#include "shared/base/err.h"
#include "shared/base/min_max.h"

#include <curl/curl.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int reply_buffer_add(struct reply_buffer *b, const char *data, size_t len, size_t max_bytes)
{
    if (len > max_bytes - b->len)
        return -EMSGSIZE;
    if (b->len + len >= b->size) {
        const size_t size = 2 * b->len + len + 1;
        char *grown = realloc(b->data, size);
        if (grown == NULL)
            return -ENOMEM;
        b->data = grown;
        b->size = size;
    }
    *(char *)mempcpy(b->data + b->len, data, len) = '\0';
    b->len += len;
    return 0;
}

char *reply_buffer_detach(struct reply_buffer *b)
{
    char *data = b->data;
    *b = (struct reply_buffer){0};
    return data;
}

void reply_fail(struct outbound_reply *reply, int rc, const char *format, ...)
{
    va_list args;
    reply->rc = rc;
    va_start(args, format);
    (void)vsnprintf(reply->text, sizeof reply->text, format, args);
    va_end(args);
}

void reply_fail_to_read(struct outbound_reply *reply, int rc, size_t max_bytes)
{
    if (rc == -EMSGSIZE)
        reply_fail(reply, OC_ERANGE, "the answer is larger than %zu bytes", max_bytes);
    else if (rc == -ENOBUFS)
        reply_fail(reply, -EIO, "too many large answers at once: try again");
    else
        reply_fail(reply, -EIO, "%s", err_text(rc));
}

uint64_t reply_parse_retry_after(const char *value, uint64_t now_wall_ms)
{
    char line[64];
    value += strspn(value, " \t");
    snprintf(line, sizeof line, "%.*s", (int)strcspn(value, "\r\n"), value);
    /* The whole value must be numeric, because a date may begin with digits too: "2030-01-01" does not mean 2,030 s. */
    const bool is_number = line[strspn(line, "0123456789. \t")] == '\0';
    const long long seconds =
        is_number ? strtoll(line, NULL, 10) : curl_getdate(line, NULL) - (long long)(now_wall_ms / 1000);
    if (seconds <= 0)
        return 0;
    return min_u64((uint64_t)seconds, UINT32_MAX) * 1000;
}
