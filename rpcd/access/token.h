/* The tokens that authenticate callers on the RPC port. There are two kinds, and both derive from the JWT secret
 * (--rpc.jwt-secret), so no token has to be stored:
 *
 * - A static token is the HMAC of a role's name: read, node, batcher or operate. It is for clients that can only put a
 *   password into a URL, and is valid until the secret changes. Its holder cannot derive the secret or another token.
 * - A JSON web token is signed by a caller that has the secret itself. It allows everything, but expires after 60 s.
 *
 * In addition, a managed op-node and a managed op-batcher each get a token from the supervisor, which credentials.c
 * accepts on this node only. */
#ifndef OC_RPCD_ACCESS_TOKEN_H
#define OC_RPCD_ACCESS_TOKEN_H

#include "shared/config/jwt_secret.h"
#include "shared/config/worker_config.h"
#include "shared/jwt/jwt.h"

#include <stdbool.h>

/* The permissions. Each RPC method requires one of them (rpc/method_table.h), and a token grants a set. */
enum access {
    ACCESS_READ = 1,
    ACCESS_NODE = 2,    /* Allows committing blocks, as op-node does. */
    ACCESS_BATCHER = 4, /* Allows limiting the size of blocks, as op-batcher does. */
    ACCESS_OPERATE = 8,
    ACCESS_ALL = 15
};

/* A role, such as read or operate. Each role has a static token, which is an HMAC of the role's name. */
struct token_kind {
    const char *name;
    unsigned access; /* The permissions of the token's holder, as bits of enum access. */
};
#define TOKEN_KIND_COUNT 4
extern const struct token_kind token_kinds[TOKEN_KIND_COUNT];

/* Returns the name of the least privileged static token that grants `access`. */
const char *token_name(enum access access);

void token_make(const uint8_t secret[JWT_SECRET_BYTES], const struct token_kind *kind, char ret[RPC_TOKEN_SIZE]);

/* A JSON web token is accepted if its issue time is within this many seconds of the local clock. */
#define JWT_MAX_AGE_S 60
bool jwt_is_signed_with(const uint8_t secret[JWT_SECRET_BYTES], const char *jwt);
/* Returns NULL if the JSON web token is valid, and otherwise a message that says what is wrong and how to fix it. */
const char *jwt_check(const uint8_t secret[JWT_SECRET_BYTES], const char *jwt, uint64_t now_s);

/* Decodes standard or URL-safe base64, with or without padding, and appends a NUL. Returns the decoded length, or
 * OC_ESYNTAX if the text is malformed or has more than 2,048 characters, or if the result does not fit. */
int base64_decode(const char *text, size_t len, char *ret, size_t size);

#endif
