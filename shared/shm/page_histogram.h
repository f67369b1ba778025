/* Durations that the supervisor counts in its shared page. rpcd turns them into Prometheus histograms. */
#ifndef OC_SHARED_SHM_PAGE_HISTOGRAM_H
#define OC_SHARED_SHM_PAGE_HISTOGRAM_H

#include <stdint.h>

/* Upper bounds in seconds: the default buckets of Prometheus clients. */
#define PAGE_BUCKET_BOUNDS .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10
#define PAGE_BUCKET_COUNT 11

struct page_histogram {
    uint64_t counts[PAGE_BUCKET_COUNT + 1]; /* not cumulative; the last: above all bounds */
    uint64_t sum_us;
};

void page_histogram_add(struct page_histogram *h, uint64_t us);

#endif
