/* Makes JSON web tokens as the Engine API wants them (HS256). Our own RPC takes the same. */
#ifndef OC_SHARED_JWT_JWT_H
#define OC_SHARED_JWT_JWT_H

#include "shared/config/jwt_secret.h"

#include <stddef.h>
#include <stdint.h>

#define JWT_SIZE 160
#define JWT_MAC_BYTES 32
#define JWT_MAC_TEXT_SIZE 45 /* in base64, with padding and a NUL */

void jwt_make(const uint8_t secret[JWT_SECRET_BYTES], uint64_t now_s, char ret[JWT_SIZE]);

/* Its parts: HMAC-SHA256, and base64 in the alphabet for URLs, without padding. */
void jwt_sign(const uint8_t secret[JWT_SECRET_BYTES], const char *text, size_t len, uint8_t ret[JWT_MAC_BYTES]);
void jwt_encode(const uint8_t *data, size_t len, char *ret);

#endif
