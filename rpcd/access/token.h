/* The tokens that callers of the RPC show. All are made from the secret of --rpc.jwt-secret, so nobody has to store
 * them. Whoever has one of them cannot make another. */
#ifndef OC_RPCD_ACCESS_TOKEN_H
#define OC_RPCD_ACCESS_TOKEN_H

#include "shared/config/jwt_secret.h"
#include "shared/config/worker_config.h"
#include "shared/jwt/jwt.h"

#include <stdbool.h>

/* What a method of the RPC needs (rpc/method_table.h). */
enum access {
    ACCESS_READ = 1,
    ACCESS_NODE = 2,    /* op-node commits blocks */
    ACCESS_BATCHER = 4, /* op-batcher limits the size of blocks */
    ACCESS_OPERATE = 8,
    ACCESS_ALL = 15
};

/* A token that stays the same until the secret changes. For clients that cannot sign. */
struct token_kind {
    const char *name;
    unsigned access; /* of its owner: enum access */
};
#define TOKEN_KIND_COUNT 4
extern const struct token_kind token_kinds[TOKEN_KIND_COUNT];

/* The name of the token that allows this besides reading. */
const char *token_name(enum access access);

void token_make(const uint8_t secret[JWT_SECRET_BYTES], const struct token_kind *kind, char ret[RPC_TOKEN_SIZE]);

/* A JSON web token allows everything, for JWT_MAX_AGE_S. */
#define JWT_MAX_AGE_S 60
bool jwt_is_signed_with(const uint8_t secret[JWT_SECRET_BYTES], const char *jwt);
/* Returns NULL if it is valid, else what is wrong and how to fix it. */
const char *jwt_check(const uint8_t secret[JWT_SECRET_BYTES], const char *jwt, uint64_t now_s);

/* Decodes base64, with or without padding, also in the alphabet for URLs. Adds a NUL. Returns the length, or OC_ESYNTAX
 * if it is malformed or does not fit. */
int base64_decode(const char *text, size_t len, char *ret, size_t size);

#endif
