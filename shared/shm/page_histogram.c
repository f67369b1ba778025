#include "shared/shm/page_histogram.h"

static void add(struct page_histogram *h, const double bounds[PAGE_BUCKET_COUNT], uint64_t us)
{
    unsigned i = 0;
    while (i < PAGE_BUCKET_COUNT && (double)us / 1e6 > bounds[i])
        i++;
    h->counts[i]++;
    h->sum_us += us;
}

void page_histogram_add(struct page_histogram *h, uint64_t us)
{
    static const double bounds[PAGE_BUCKET_COUNT] = {PAGE_BUCKET_BOUNDS};
    add(h, bounds, us);
}

void page_histogram_add_stall(struct page_histogram *h, uint64_t us)
{
    static const double bounds[PAGE_BUCKET_COUNT] = {PAGE_STALL_BOUNDS};
    add(h, bounds, us);
}
