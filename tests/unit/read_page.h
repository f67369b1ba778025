/* Reads the page of a worker that runs as another process. */
#ifndef OC_TESTS_READ_PAGE_H
#define OC_TESTS_READ_PAGE_H

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/shm/page.h"

#include <unistd.h>

#define READ_PAGE_MS 10000

/* On a busy machine, the worker can be preempted in the middle of a write for longer than page_read() waits. */
static inline int read_page_patiently(const struct page_reader *page, void *ret_body, size_t len)
{
    const uint64_t end_ms = clock_mono_ms() + READ_PAGE_MS;
    int rc;
    while ((rc = page_read(page, ret_body, len)) == OC_ESTALE && clock_mono_ms() < end_ms)
        (void)usleep(1000);
    return rc;
}

#endif
