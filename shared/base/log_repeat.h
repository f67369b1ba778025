/* Limits how often a persistent condition is logged. */
#ifndef OC_SHARED_BASE_LOG_REPEAT_H
#define OC_SHARED_BASE_LOG_REPEAT_H

#include <stdbool.h>
#include <stdint.h>

/* The number of times that a recurring problem is logged before rate limiting begins. It is greater than one so that a
 * reader of the log can tell a persistent failure from a single one. */
#define LOG_REPEAT_BURST 3
#define LOG_REPEAT_REMINDER_MS 60000

/* The rate-limiting state of one log message. Initialize it with zeros. */
struct log_repeat {
    uint64_t condition;
    uint64_t count; /* The number of consecutive occurrences of `condition`. */
    uint64_t logged_ns;
};

/* Counts an occurrence of `condition`, which is any number that identifies the problem, and returns whether to log it.
 * The first LOG_REPEAT_BURST occurrences after a change of condition are logged, and then one per
 * LOG_REPEAT_REMINDER_MS. */
bool log_repeat_should_log(struct log_repeat *r, uint64_t condition, uint64_t now_ns);

/* Returns `condition` combined with a hash of `text`, for log_repeat_should_log. Digits are ignored, because durations
 * and block numbers vary between retries of the same failure. */
uint64_t log_repeat_hash(uint64_t condition, const char *text);

#endif
