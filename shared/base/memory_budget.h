/* Limits the total memory of many users, such as connections. The bytes charged to one user are its share. Not
 * thread-safe. */
#ifndef OC_SHARED_BASE_MEMORY_BUDGET_H
#define OC_SHARED_BASE_MEMORY_BUDGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A share of up to this size is always granted, so that large allocations cannot starve small ones. The caller must
 * therefore limit the number of users by other means, such as a connection limit. */
#define MEMORY_BUDGET_SMALL_BYTES ((size_t)32 << 10)

struct memory_budget {
    size_t limit_bytes, used_bytes;
    uint64_t refusals;
};

/* Sets a user's share, which must initially be 0, to `bytes`. Returns false and leaves the share unchanged if the new
 * size would exceed the budget. A NULL budget has no limit. */
bool memory_budget_resize(struct memory_budget *budget, size_t *share, size_t bytes);
void memory_budget_release(struct memory_budget *budget, size_t *share);

#endif
