#include "shared/shm/page_histogram.h"

void page_histogram_add(struct page_histogram *h, uint64_t us)
{
    static const double bounds[PAGE_BUCKET_COUNT] = {PAGE_BUCKET_BOUNDS};
    unsigned i = 0;
    while (i < PAGE_BUCKET_COUNT && (double)us / 1e6 > bounds[i])
        i++;
    h->counts[i]++;
    h->sum_us += us;
}
