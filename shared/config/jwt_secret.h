/* The file of --rpc.jwt-secret: 32 bytes as hex digits, with or without 0x, as for the Engine API. */
#ifndef OC_SHARED_CONFIG_JWT_SECRET_H
#define OC_SHARED_CONFIG_JWT_SECRET_H

#include <stddef.h>
#include <stdint.h>

#define JWT_SECRET_BYTES 32
#define JWT_SECRETS_MAX 2 /* the old one and the new one, while the secret changes */

/* Returns 0, or a negative code with a message in `error`, which names the file but never shows its contents. */
int jwt_secret_read(const char *path, uint8_t ret[JWT_SECRET_BYTES], char *error, size_t error_size);
/* The same for a file with one secret or two, each on its line. Returns their number. */
int jwt_secrets_read(const char *path, uint8_t ret[JWT_SECRETS_MAX][JWT_SECRET_BYTES], char *error, size_t error_size);

#endif
