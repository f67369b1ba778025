/* Puts the history records of all members into one order, in O(n log n).
 *
 * Each author's records keep their own order. Between authors, the term, the log index and the block decide. A time is
 * trusted only if it is that of a majority. Any other time is moved between the trusted ones around it. */
#ifndef OC_RPCD_HISTORY_MERGE_H
#define OC_RPCD_HISTORY_MERGE_H

#include "shared/events/history_record.h"

/* Records of one author that follow each other without a gap. A member that loses its files begins another series. */
struct history_series {
    const struct history_entry *first;
    uint64_t last_term;
};

struct history_entry {
    struct event_record *record;
    struct history_series *series;
    uint64_t time_ms;
    uint64_t term, block; /* The record's own, or else those of its neighbour in the series. */
    bool is_time_trusted;
    /* Several members record a log entry, and some milestones. The first of those entries in the order stands for all,
     * and its `best` is the record that says most. For the others, `best` is NULL. */
    const struct event_record *best;
    /* The remaining fields are only for merge.c. */
    struct history_entry *group;
    uint64_t occurrence;
    bool is_group_shown;
};

struct merged_history {
    struct history_entry **order;
    size_t count;
    struct history_series *series;
    size_t series_count;
    struct history_entry *entries; /* Sorted by key. */
};

/* Merges valid records, which may repeat and must outlive the result. It replaces the control characters in them.
 * Returns false when out of memory. The caller calls history_merge_free() in either case. */
bool history_merge(struct event_record *records, size_t count, uint64_t now_ms, struct merged_history *ret);
void history_merge_free(struct merged_history *h);
/* Returns the entry with this key, or NULL. */
const struct history_entry *history_find(const struct merged_history *h, uint64_t key);

#endif
