/* Minimum, maximum and saturating subtraction of unsigned integers. */
#ifndef OC_SHARED_BASE_MIN_MAX_H
#define OC_SHARED_BASE_MIN_MAX_H

#include <stdint.h>

static inline uint64_t max_u64(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static inline uint64_t min_u64(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Returns a - b, or 0 if b is larger than a. */
static inline uint64_t saturating_sub(uint64_t a, uint64_t b)
{
    return a - min_u64(a, b);
}

#endif
