#include "rpcd/metrics/histogram.h"

#include <inttypes.h>

/* ---- upper bounds of the buckets, in seconds or bytes ---- */

/* The supervisor's histograms also use buckets_of_calls, so its bounds are defined in shared/shm/page_histogram.h. */
const struct histogram_buckets buckets_of_calls = {PAGE_BUCKET_COUNT, {PAGE_BUCKET_BOUNDS}};
const struct histogram_buckets buckets_of_stalls = {PAGE_BUCKET_COUNT, {PAGE_STALL_BOUNDS}};
const struct histogram_buckets buckets_of_commits = {9, {.001, .0025, .005, .01, .025, .05, .1, .25, .5}};
const struct histogram_buckets buckets_of_commit_stages = {
    12, {.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5}};
const struct histogram_buckets buckets_of_parse_and_apply = {8, {.0001, .00025, .0005, .001, .0025, .005, .01, .025}};
const struct histogram_buckets buckets_of_disk_writes = {9, {.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05}};
const struct histogram_buckets buckets_of_payload_sizes = {
    9, {1000, 10000, 50000, 100000, 500000, 1e6, 1.5e6, 2e6, 2.5e6}};

void histogram_add(struct histogram *h, const struct histogram_buckets *buckets, double value)
{
    h->count++;
    h->sum += value;
    for (unsigned i = 0; i < buckets->count; i++) {
        if (value <= buckets->upper[i]) {
            h->buckets[i]++;
            return;
        }
    }
}

struct histogram histogram_from_page(const struct page_histogram *page)
{
    struct histogram h = {.count = page->counts[PAGE_BUCKET_COUNT], .sum = (double)page->sum_us / 1e6};
    for (unsigned i = 0; i < PAGE_BUCKET_COUNT; i++) {
        h.buckets[i] = page->counts[i];
        h.count += page->counts[i];
    }
    return h;
}

void histogram_put(const struct histogram *h, const struct histogram_buckets *buckets, struct text *out,
                   const char *name, const char *labels)
{
    uint64_t total = 0;
    const char *comma = labels[0] != '\0' ? "," : "", *open = labels[0] != '\0' ? "{" : "",
               *close = labels[0] != '\0' ? "}" : "";
    for (unsigned i = 0; i < buckets->count; i++) {
        total += h->buckets[i];
        text_put(out, "%s_bucket{%s%sle=\"%g\"} %" PRIu64 "\n", name, labels, comma, buckets->upper[i], total);
    }
    text_put(out, "%s_bucket{%s%sle=\"+Inf\"} %" PRIu64 "\n", name, labels, comma, h->count);
    text_put(out, "%s_sum%s%s%s %.9g\n", name, open, labels, close, h->sum);
    text_put(out, "%s_count%s%s%s %" PRIu64 "\n", name, open, labels, close, h->count);
}
