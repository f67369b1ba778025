/* The supervisor's standard output. Lines go to a buffer of fixed size. If the reader is slow or gone, lines are
 * dropped and counted; the supervisor never waits. */
#ifndef OC_SUPERVISOR_OUTPUT_STANDARD_OUTPUT_H
#define OC_SUPERVISOR_OUTPUT_STANDARD_OUTPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define OUTPUT_BUFFER_BYTES ((size_t)1 << 20)

struct output;

/* Returns a new buffer for `fd`, or NULL when out of memory. `fd` is borrowed and stays in blocking mode, because other
 * processes may share it. */
struct output *output_new(int fd, size_t buffer_bytes);
void output_free(struct output *o); /* Accepts NULL. */

/* Appends a line, including its newline, to the buffer. A line that does not fit is dropped and counted. */
void output_write(struct output *o, const char *line, size_t len);
/* Appends a line to the buffer. This is output_write with the signature that log_set_sink requires, and `ctx` is a
 * struct output *. */
void output_sink(void *ctx, const char *line, size_t len);
/* Appends `before`, `line` and `after` as one line, which is buffered or dropped as a whole. */
void output_write_pieces(struct output *o, const char *before, const char *line, size_t len, const char *after);

/* Writes as much of the buffer as possible without blocking. Returns true if bytes remain in the buffer. */
bool output_flush(struct output *o);
/* Writes the rest of the buffer, blocking for at most `timeout_ms`. */
void output_finish(struct output *o, int timeout_ms);

uint64_t output_dropped_count(const struct output *o); /* Returns the number of dropped lines. */
size_t output_queued_bytes(const struct output *o);
/* Returns whether the last write failed because the disk is full, in which case the caller should flush again later. */
bool output_is_out_of_space(const struct output *o);

#endif
