/* Implements Ethereum's Keccak-256, because OpenSSL 3.0 offers only SHA3-256, which pads differently. Private to
 * shared/payload. */
#ifndef OC_SHARED_PAYLOAD_KECCAK_H
#define OC_SHARED_PAYLOAD_KECCAK_H

#include <stdint.h>

/* Hashes the concatenation of two 32-byte words. `ret_hash` may alias either input. */
void keccak_hash_pair(const uint8_t first[32], const uint8_t second[32], uint8_t ret_hash[32]);

#endif
