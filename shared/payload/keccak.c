#include "shared/payload/keccak.h"

#include <string.h>

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "bytes are copied into the lanes in host order");

enum { ROUNDS = 24, LANES = 25, RATE_LANES = 17 };

static uint64_t rotate(uint64_t lane, unsigned bits)
{
    return lane << bits % 64 | lane >> (64 - bits % 64) % 64;
}

/* Keccak-f[1600]. The lane at (x, y) is a[x + 5 * y]. */
static void permute(uint64_t a[LANES])
{
    uint8_t lfsr = 1;
    for (unsigned round = 0; round < ROUNDS; round++) {
        uint64_t parity[5] = {0}, b[LANES] = {0};
        for (unsigned i = 0; i < LANES; i++) /* theta */
            parity[i % 5] ^= a[i];
        for (unsigned i = 0; i < LANES; i++)
            a[i] ^= parity[(i + 4) % 5] ^ rotate(parity[(i + 1) % 5], 1);
        b[0] = a[0];
        for (unsigned t = 1, x = 1, y = 0; t < LANES; t++) { /* rho and pi */
            const unsigned next_y = (2 * x + 3 * y) % 5;
            b[y + 5 * next_y] = rotate(a[x + 5 * y], t * (t + 1) / 2);
            x = y;
            y = next_y;
        }
        for (unsigned i = 0; i < LANES; i++) { /* chi */
            const unsigned row = i - i % 5;
            a[i] = b[i] ^ (~b[row + (i + 1) % 5] & b[row + (i + 2) % 5]);
        }
        for (unsigned j = 0; j < 7; j++) { /* iota */
            a[0] ^= (uint64_t)(lfsr & 1) << ((1u << j) - 1);
            lfsr = (uint8_t)(lfsr << 1 ^ (lfsr >> 7) * 0x71);
        }
    }
}

void keccak_hash_pair(const uint8_t first[32], const uint8_t second[32], uint8_t ret_hash[32])
{
    uint64_t state[LANES] = {[8] = 1, [RATE_LANES - 1] = UINT64_C(1) << 63}; /* the padding after 64 bytes */
    memcpy(state, first, 32);
    memcpy(state + 4, second, 32);
    permute(state);
    memcpy(ret_hash, state, 32);
}
