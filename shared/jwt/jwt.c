#include "shared/jwt/jwt.h"

#include "shared/base/log.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The base64url encoding of {"alg":"HS256","typ":"JWT"}. */
#define JWT_HEADER "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9"

void jwt_sign(const uint8_t secret[JWT_SECRET_BYTES], const char *text, size_t len, uint8_t ret[JWT_MAC_BYTES])
{
    if (HMAC(EVP_sha256(), secret, JWT_SECRET_BYTES, (const uint8_t *)text, len, ret, NULL) == NULL) {
        LOG_CRIT("OpenSSL cannot compute HMAC-SHA256: check the providers in openssl.cnf, or set OPENSSL_CONF");
        abort(); /* Otherwise the caller would compare tokens with an uninitialized MAC. */
    }
}

void jwt_encode(const uint8_t *data, size_t len, char *ret)
{
    ret[EVP_EncodeBlock((uint8_t *)ret, data, (int)len)] = '\0';
    ret[strcspn(ret, "=")] = '\0';
    for (char *c = ret; *c != '\0'; c++) {
        if (*c == '+')
            *c = '-';
        else if (*c == '/')
            *c = '_';
    }
}

void jwt_make(const uint8_t secret[JWT_SECRET_BYTES], uint64_t now_s, char ret[JWT_SIZE])
{
    char claims[64], claims_text[96], signature[JWT_MAC_TEXT_SIZE];
    uint8_t mac[JWT_MAC_BYTES];
    int len = snprintf(claims, sizeof claims, "{\"iat\":%" PRIu64 "}", now_s);
    jwt_encode((const uint8_t *)claims, (size_t)len, claims_text);
    len = snprintf(ret, JWT_SIZE, JWT_HEADER ".%s", claims_text);
    jwt_sign(secret, ret, (size_t)len, mac);
    jwt_encode(mac, sizeof mac, signature);
    snprintf(ret + len, JWT_SIZE - (size_t)len, ".%s", signature);
}
