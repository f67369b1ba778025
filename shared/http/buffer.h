/* A reference-counted buffer that any number of HTTP responses can send without copying it. The buffer is charged to a
 * memory budget once, until its last reference is dropped. Not thread-safe. */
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

/* Creates a buffer with one reference, and charges it to `budget`. Takes ownership of `data`, which must come from
 * malloc, even on failure. Returns NULL if the budget or memory is exhausted. */
struct http_buffer *http_buffer_new(struct memory_budget *budget, char *data, size_t len);
struct http_buffer *http_buffer_copy(struct memory_budget *budget, const char *data, size_t len);
struct http_buffer *http_buffer_ref(struct http_buffer *b);
/* Drops one reference, and frees the buffer with the last one. `b` may be NULL. */
void http_buffer_unref(struct http_buffer *b);

#endif
