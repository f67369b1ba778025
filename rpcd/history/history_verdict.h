/* Judges a period by the history records of all members. The functions are pure. */
#ifndef OC_RPCD_HISTORY_HISTORY_VERDICT_H
#define OC_RPCD_HISTORY_HISTORY_VERDICT_H

#include "rpcd/history/coverage.h"
#include "rpcd/history/lines.h"

#define REVIEW_TEXT_SIZE 1024

enum review_verdict {
    REVIEW_HARMLESS,
    REVIEW_UNKNOWN,     /* No harm is recorded, but the records do not show everything. */
    REVIEW_INTERRUPTED, /* There was a stall, a halt or a hole, or the safe head stood still. */
    REVIEW_BLOCKS_LOST, /* Acknowledged blocks were discarded. */
};

struct review {
    struct history_period period;
    struct history_lines lines; /* Those of the period. */
    struct coverage coverage;
    bool is_complete; /* The records show everything that has happened in the period. */
    enum review_verdict verdict;
    char text[REVIEW_TEXT_SIZE];
};

/* Takes the records as history_merge() does. The result points into them and into `present`. Returns false when out of
 * memory. The caller frees ret->lines.at. */
bool review_make(struct event_record *records, size_t count, const struct history_present *present,
                 struct history_period period, struct review *ret);
const char *review_verdict_name(enum review_verdict verdict);

#endif
