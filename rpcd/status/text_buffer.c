#include "rpcd/status/text_buffer.h"

#include "shared/json/json_text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Ensures that `len` more bytes fit. Returns false if this or an earlier addition has failed. */
static bool reserve(struct text *t, size_t len)
{
    if (t->failed || t->size - t->len >= len)
        return !t->failed;
    size_t size = t->size == 0 ? (size_t)4 * TEXT_PIECE_MAX_BYTES : t->size * 2;
    while (size - t->len < len)
        size *= 2;
    char *at = realloc(t->at, size);
    if (at == NULL) {
        t->failed = true;
        return false;
    }
    t->at = at;
    t->size = size;
    return true;
}

void text_add(struct text *t, const char *at, size_t len)
{
    if (len == 0 || !reserve(t, len))
        return;
    memcpy(t->at + t->len, at, len);
    t->len += len;
}

void text_add_json(struct text *t, const char *text)
{
    size_t size = 6 * strlen(text) + 16; /* In the worst case, every byte becomes a six-character escape. */
    if (reserve(t, size))
        t->len += json_string_encode(text, t->at + t->len, size);
}

void text_put(struct text *t, const char *fmt, ...)
{
    va_list args;
    if (!reserve(t, TEXT_PIECE_MAX_BYTES))
        return;
    va_start(args, fmt);
    int n = vsnprintf(t->at + t->len, t->size - t->len, fmt, args);
    va_end(args);
    if (n < 0 || (size_t)n >= t->size - t->len)
        t->failed = true;
    else
        t->len += (size_t)n;
}

char *text_finish(struct text *t, size_t *ret_len)
{
    if (t->failed) {
        free(t->at);
        return NULL;
    }
    *ret_len = t->len;
    return t->at;
}

void text_respond(struct text *t, struct http_request *req, const char *content_type)
{
    size_t len = 0;
    char *body = text_finish(t, &len);
    if (t->failed)
        http_respond_text(req, 503, "out of memory\n");
    else
        http_respond_owned(req, 200, content_type, body, len);
}
