/* Limits how often a persistent condition is logged. */
#ifndef OC_SHARED_BASE_LOG_REPEAT_H
#define OC_SHARED_BASE_LOG_REPEAT_H

#include <stdbool.h>
#include <stdint.h>

/* More than one, so that the log distinguishes a persistent failure from a single one. */
#define LOG_REPEAT_BURST 3
#define LOG_REPEAT_REMINDER_MS 60000

/* Starts zeroed. */
struct log_repeat {
    uint64_t condition;
    uint64_t count; /* consecutive occurrences of the condition */
    uint64_t logged_ns;
};

/* Counts an occurrence, and returns whether to log it: the first LOG_REPEAT_BURST after `condition` has changed, then
 * one per LOG_REPEAT_REMINDER_MS. */
bool log_repeat_should_log(struct log_repeat *r, uint64_t condition, uint64_t now_ns);

/* Adds a text to a condition. Digits are ignored, because durations and block numbers vary between retries. */
uint64_t log_repeat_hash(uint64_t condition, const char *text);

#endif
