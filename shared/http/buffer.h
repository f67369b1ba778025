/* Bytes that any number of answers can send without copying them. They count against a budget once, until the last
 * reference is gone. Not thread-safe. */
#ifndef OC_SHARED_HTTP_BUFFER_H
#define OC_SHARED_HTTP_BUFFER_H

#include "shared/base/memory_budget.h"

struct http_buffer {
    char *data;
    size_t len;
    struct memory_budget *budget;
    size_t share;
    unsigned references;
};

/* Takes over `data`, which must come from malloc, also on failure. Returns NULL if it does not fit into the budget. */
struct http_buffer *http_buffer_new(struct memory_budget *budget, char *data, size_t len);
struct http_buffer *http_buffer_copy(struct memory_budget *budget, const char *data, size_t len);
struct http_buffer *http_buffer_ref(struct http_buffer *b);
/* Accepts NULL. */
void http_buffer_unref(struct http_buffer *b);

#endif
