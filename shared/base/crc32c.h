/* Computes CRC-32C (Castagnoli) checksums. */
#ifndef OC_SHARED_BASE_CRC32C_H
#define OC_SHARED_BASE_CRC32C_H

#include <stddef.h>
#include <stdint.h>

/* Returns the checksum of `data`. `seed` is 0 for a new checksum, or the checksum of the preceding bytes to continue
 * one. */
uint32_t crc32c(uint32_t seed, const void *data, size_t len);

/* Computes the same checksum as crc32c, but never uses SSE 4.2. It is public so that tests can compare both
 * variants. */
uint32_t crc32c_portable(uint32_t seed, const void *data, size_t len);

#endif
