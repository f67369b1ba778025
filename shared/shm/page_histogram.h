/* Histograms of durations in the supervisor's shared page. rpcd exports them as Prometheus histograms. */
#ifndef OC_SHARED_SHM_PAGE_HISTOGRAM_H
#define OC_SHARED_SHM_PAGE_HISTOGRAM_H

#include <stdint.h>

/* The buckets' upper bounds in seconds, which are the defaults of the Prometheus client libraries. */
#define PAGE_BUCKET_BOUNDS .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10
/* The upper bounds for stalls. */
#define PAGE_STALL_BOUNDS 1, 2.5, 5, 10, 15, 30, 60, 120, 300, 900, 3600
#define PAGE_BUCKET_COUNT 11

struct page_histogram {
    /* The count of each bucket, not cumulative. The last bucket is above all bounds. */
    uint64_t counts[PAGE_BUCKET_COUNT + 1];
    uint64_t sum_us;
};

void page_histogram_add(struct page_histogram *h, uint64_t us);
void page_histogram_add_stall(struct page_histogram *h, uint64_t us);

#endif
