/* Prometheus histograms. The bounds of their buckets are defined at the top of histogram.c. */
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
    buckets_of_parse_and_apply, buckets_of_disk_writes, buckets_of_payload_sizes, buckets_of_stalls;

struct histogram {
    uint64_t count;
    double sum;
    /* The count of each bucket alone. histogram_put makes the counts cumulative. */
    uint64_t buckets[HISTOGRAM_BUCKETS_MAX];
};

void histogram_add(struct histogram *h, const struct histogram_buckets *buckets, double value);
/* Converts a histogram of durations from the supervisor's shared page. The bucket bounds of the result are
 * buckets_of_calls, or buckets_of_stalls for the stalls. */
struct histogram histogram_from_page(const struct page_histogram *page);
/* Writes the bucket, sum and count series of a histogram. `labels` is empty or has the form `a="b",c="d"`. */
void histogram_put(const struct histogram *h, const struct histogram_buckets *buckets, struct text *out,
                   const char *name, const char *labels);

#endif
