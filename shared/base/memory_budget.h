/* Limits the total memory of many users, such as connections. The bytes charged to one user are its share. Not
 * thread-safe. */
#ifndef OC_SHARED_BASE_MEMORY_BUDGET_H
#define OC_SHARED_BASE_MEMORY_BUDGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Each user of a memory budget may always hold up to this many bytes, even if the budget is exhausted, so that large
 * allocations cannot starve small ones. The caller must therefore limit the number of users by other means, such as a
 * connection limit. */
#define MEMORY_BUDGET_SMALL_BYTES ((size_t)32 << 10)

struct memory_budget {
    size_t limit_bytes, used_bytes;
    uint64_t refusals;
};

/* Changes the number of bytes charged to one user of the budget to `bytes`. The user keeps that number in *share, which
 * must initially be 0. Returns false and changes nothing if the increase would exceed the budget. A NULL budget has no
 * limit. */
bool memory_budget_resize(struct memory_budget *budget, size_t *share, size_t bytes);
void memory_budget_release(struct memory_budget *budget, size_t *share);

#endif
