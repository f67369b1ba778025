/* A line buffer and the functions that append to it. Shared by log_format.c and log_quote.c. */
#ifndef OC_SHARED_BASE_LOG_INTERNAL_H
#define OC_SHARED_BASE_LOG_INTERNAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A fixed-size output buffer. The first append that does not fit sets `full`, and is ignored like all later appends. */
struct log_buf {
    char *data;
    size_t cap;
    size_t len;
    bool full;
};

void log_put(struct log_buf *b, const char *text, size_t len);
void log_puts(struct log_buf *b, const char *text);
void log_put_u64(struct log_buf *b, uint64_t value, bool has_commas);

/* Each of these functions appends a string, with the quotes and escapes that Go's log handler uses for that format. */
void log_put_logfmt(struct log_buf *b, const char *text, size_t len);
void log_put_terminal(struct log_buf *b, const char *text, size_t len);
/* Appends the message text of a line in the terminal format. Unlike log_put_terminal, it does not quote the text merely
 * because it contains spaces. */
void log_put_terminal_msg(struct log_buf *b, const char *text, size_t len);
void log_put_json(struct log_buf *b, const char *text, size_t len);

#endif
