/* Prometheus histograms. To change buckets, see the top of histogram.c. */
#ifndef OC_RPCD_METRICS_HISTOGRAM_H
#define OC_RPCD_METRICS_HISTOGRAM_H

#include "rpcd/status/text_buffer.h"
#include "shared/shm/page_histogram.h"

#include <stdint.h>

#define HISTOGRAM_BUCKETS_MAX 12

struct histogram_buckets {
    unsigned count;
    double upper[HISTOGRAM_BUCKETS_MAX];
};
extern const struct histogram_buckets buckets_of_calls, buckets_of_commits, buckets_of_commit_stages,
    buckets_of_parse_and_apply, buckets_of_disk_writes, buckets_of_payload_sizes;

struct histogram {
    uint64_t count;
    double sum;
    uint64_t buckets[HISTOGRAM_BUCKETS_MAX]; /* not cumulative */
};

void histogram_add(struct histogram *h, const struct histogram_buckets *buckets, double value);
/* Converts durations that the supervisor counted. Their buckets are buckets_of_calls. */
struct histogram histogram_from_page(const struct page_histogram *page);
/* Writes the series. labels: "" or `a="b",c="d"`. */
void histogram_put(const struct histogram *h, const struct histogram_buckets *buckets, struct text *out,
                   const char *name, const char *labels);

#endif
