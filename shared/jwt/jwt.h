/* Creates JSON Web Tokens in the form that the Engine API requires (HS256). The conductor's RPC port accepts the same
 * form. */
#ifndef OC_SHARED_JWT_JWT_H
#define OC_SHARED_JWT_JWT_H

#include "shared/config/jwt_secret.h"

#include <stddef.h>
#include <stdint.h>

#define JWT_SIZE 160
#define JWT_MAC_BYTES 32
#define JWT_MAC_TEXT_SIZE 45 /* The size of a MAC in base64, including padding and a NUL. */

void jwt_make(const uint8_t secret[JWT_SECRET_BYTES], uint64_t now_s, char ret[JWT_SIZE]);

/* These are the building blocks of jwt_make. jwt_sign computes HMAC-SHA256, and jwt_encode writes base64url without
 * padding. */
void jwt_sign(const uint8_t secret[JWT_SECRET_BYTES], const char *text, size_t len, uint8_t ret[JWT_MAC_BYTES]);
void jwt_encode(const uint8_t *data, size_t len, char *ret);

#endif
