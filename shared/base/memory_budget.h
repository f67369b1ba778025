/* A limit on the memory that many users hold together. Not thread-safe. */
#ifndef OC_SHARED_BASE_MEMORY_BUDGET_H
#define OC_SHARED_BASE_MEMORY_BUDGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A share of up to this size is always granted, so that large users cannot lock out small ones. Something else, such as
 * the number of connections, must therefore limit the number of users. */
#define MEMORY_BUDGET_SMALL_BYTES ((size_t)32 << 10)

struct memory_budget {
    size_t limit_bytes, used_bytes;
    uint64_t refusals;
};

/* Changes a user's share, which starts as 0, to `bytes`. Returns false, and leaves the share unchanged, if that does
 * not fit. A NULL budget has no limit. */
bool memory_budget_resize(struct memory_budget *budget, size_t *share, size_t bytes);
void memory_budget_release(struct memory_budget *budget, size_t *share);

#endif
