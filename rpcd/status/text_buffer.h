/* A growable text buffer for building answers. */
#ifndef OC_RPCD_STATUS_TEXT_BUFFER_H
#define OC_RPCD_STATUS_TEXT_BUFFER_H

#include "shared/http/server.h"

#include <stdbool.h>
#include <stddef.h>

/* A growable text, which must start zeroed. An addition fails when memory runs out, and text_put can also fail if its
 * output exceeds TEXT_PIECE_MAX_BYTES. After a failure, further additions are ignored and text_finish returns NULL. */
struct text {
    char *at;
    size_t len, size;
    bool failed;
};
#define TEXT_PIECE_MAX_BYTES 2048

__attribute__((format(printf, 2, 3))) void text_put(struct text *t, const char *fmt, ...);
/* Appends `len` bytes. Unlike text_put, this has no limit on the length. */
void text_add(struct text *t, const char *at, size_t len);
/* Adds a JSON string, with quotes and escapes. */
void text_add_json(struct text *t, const char *text);
/* Answers the request with the text and status 200, or with status 503 if an addition has failed. The buffer is
 * consumed. */
void text_respond(struct text *t, struct http_request *req, const char *content_type);
/* Returns the text, which the caller must free, or NULL after a failure. */
char *text_finish(struct text *t, size_t *ret_len);

#endif
