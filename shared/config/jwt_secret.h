/* Reads the files of --rpc.jwt-secret and --engine.jwt-secret. As for the Engine API, a secret is 32 bytes in hex
 * digits, with or without 0x. */
#ifndef OC_SHARED_CONFIG_JWT_SECRET_H
#define OC_SHARED_CONFIG_JWT_SECRET_H

#include <stddef.h>
#include <stdint.h>

#define JWT_SECRET_BYTES 32
#define JWT_SECRETS_MAX 2 /* During a rotation, the file holds both the old and the new secret. */

/* Names the user who reads the settings and secrets. The package's user "op-conductor" is a different one. */
#define CONDUCTOR_USER_TEXT "the conductor's user (op-conductor-supervisor for the packaged service)"

/* Reads a file with exactly one secret. Returns 0, or a negative code with a message in `error`, which names the file
 * but never shows its contents. */
int jwt_secret_read(const char *path, uint8_t ret[JWT_SECRET_BYTES], char *error, size_t error_size);
/* Reads a file with one or two secrets, each on its own line. Returns the number of secrets, or a negative code with a
 * message in `error`. */
int jwt_secrets_read(const char *path, uint8_t ret[JWT_SECRETS_MAX][JWT_SECRET_BYTES], char *error, size_t error_size);

#endif
