#include "shared/base/memory_budget.h"

bool memory_budget_resize(struct memory_budget *budget, size_t *share, size_t bytes)
{
    if (budget == NULL)
        return true;
    const size_t used_bytes = budget->used_bytes - *share + bytes;
    if (bytes > *share && bytes > MEMORY_BUDGET_SMALL_BYTES && used_bytes > budget->limit_bytes) {
        budget->refusals++;
        return false;
    }
    budget->used_bytes = used_bytes;
    *share = bytes;
    return true;
}

void memory_budget_release(struct memory_budget *budget, size_t *share)
{
    (void)memory_budget_resize(budget, share, 0);
}
