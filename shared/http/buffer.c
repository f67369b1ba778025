#include "shared/http/buffer.h"

#include <stdlib.h>
#include <string.h>

struct http_buffer *http_buffer_new(struct memory_budget *budget, char *data, size_t len)
{
    size_t share = 0;
    struct http_buffer *b = malloc(sizeof *b);
    if (b == NULL || !memory_budget_resize(budget, &share, len)) {
        free(b);
        free(data);
        return NULL;
    }
    *b = (struct http_buffer){.data = data, .len = len, .budget = budget, .share = share, .references = 1};
    return b;
}

struct http_buffer *http_buffer_copy(struct memory_budget *budget, const char *data, size_t len)
{
    char *copy = malloc(len);
    struct http_buffer *b = copy != NULL ? http_buffer_new(budget, copy, len) : NULL;
    if (b != NULL)
        memcpy(b->data, data, len);
    return b;
}

struct http_buffer *http_buffer_ref(struct http_buffer *b)
{
    b->references++;
    return b;
}

void http_buffer_unref(struct http_buffer *b)
{
    if (b == NULL || --b->references > 0)
        return;
    memory_budget_release(b->budget, &b->share);
    free(b->data);
    free(b);
}
