#include "rpcd/access/token.h"

#include "shared/base/err.h"
#include "shared/json/json_text.h"
#include "shared/payload/hex.h"

#include <inttypes.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CLAIMS_MAX_BYTES 1024
#define BASE64_MAX_CHARS 2048

const struct token_kind token_kinds[TOKEN_KIND_COUNT] = {
    {"read", ACCESS_READ},
    {"node", ACCESS_READ | ACCESS_NODE},
    {"batcher", ACCESS_READ | ACCESS_BATCHER},
    {"operate", ACCESS_ALL},
};

const char *token_name(enum access access)
{
    size_t i = 0;
    while ((token_kinds[i].access & access) == 0)
        i++;
    return token_kinds[i].name;
}

void token_make(const uint8_t secret[JWT_SECRET_BYTES], const struct token_kind *kind, char ret[RPC_TOKEN_SIZE])
{
    char text[64];
    uint8_t mac[JWT_MAC_BYTES];
    int len = snprintf(text, sizeof text, "op-conductor token: %s", kind->name);
    jwt_sign(secret, text, (size_t)len, mac);
    hex_encode(mac, sizeof mac, ret);
    ret[RPC_TOKEN_SIZE - 1] = '\0';
}

/* ---- base64 ---- */

/* Maps a character of URL-safe base64 to the standard alphabet. */
static char to_standard_alphabet(char c)
{
    if (c == '-')
        return '+';
    if (c == '_')
        return '/';
    return c;
}

int base64_decode(const char *text, size_t len, char *ret, size_t size)
{
    char padded[BASE64_MAX_CHARS + 1];
    while (len > 0 && text[len - 1] == '=')
        len--;
    if (len % 4 == 1 || len > BASE64_MAX_CHARS || len / 4 * 3 + 4 > size)
        return OC_ESYNTAX;
    const size_t padded_len = (len + 3) / 4 * 4, used = len * 3 / 4;
    for (size_t i = 0; i < padded_len; i++)
        padded[i] = i < len ? to_standard_alphabet(text[i]) : 'A';
    padded[padded_len] = '\0';
    /* OpenSSL would skip white space at both ends, and take '=' anywhere for a zero. */
    if (strcspn(padded, " \t\r\n=") != padded_len ||
        EVP_DecodeBlock((uint8_t *)ret, (uint8_t *)padded, (int)padded_len) < (int)used)
        return OC_ESYNTAX;
    ret[used] = '\0';
    return (int)used;
}

/* ---- JSON web tokens ---- */

/* Reads the "iat" (issued at) claim. Some clients write fractions of a second, which are dropped. */
static bool read_issue_time(const char *claims, size_t len, uint64_t *ret_s)
{
    struct json_walk walk;
    bool is_found = false;
    if (!json_walk_start(&walk, (struct json_cursor){.at = claims, .end = claims + len}) || walk.closer != '}')
        return false;
    while (json_next(&walk) > 0) {
        const char *point = memchr(walk.value.at, '.', walk.value.len);
        if (point != NULL)
            walk.value.len = (size_t)(point - walk.value.at);
        if (json_span_is(walk.name, "iat"))
            is_found = json_u64_decode(walk.value, ret_s) == 0;
    }
    return is_found;
}

/* Returns whether `secret` has signed the JSON web token. The signature is always checked as HMAC-SHA256. The algorithm
 * that the JWT header names is ignored, so "none" cannot bypass the check. */
bool jwt_is_signed_with(const uint8_t secret[JWT_SECRET_BYTES], const char *jwt)
{
    const char *last = strrchr(jwt, '.');
    char signature[JWT_MAC_TEXT_SIZE];
    uint8_t mac[JWT_MAC_BYTES];
    if (last == NULL)
        return false;
    jwt_sign(secret, jwt, (size_t)(last - jwt), mac);
    jwt_encode(mac, sizeof mac, signature);
    return strlen(last + 1) == strlen(signature) && CRYPTO_memcmp(last + 1, signature, strlen(signature)) == 0;
}

const char *jwt_check(const uint8_t secret[JWT_SECRET_BYTES], const char *jwt, uint64_t now_s)
{
    const char *first = strchr(jwt, '.'), *last = strrchr(jwt, '.');
    char claims[CLAIMS_MAX_BYTES];
    uint64_t issued_s;
    if (first == last)
        return "the token is no JSON web token";
    if (!jwt_is_signed_with(secret, jwt))
        return "the token was signed with another secret than that of --rpc.jwt-secret";
    int len = base64_decode(first + 1, (size_t)(last - first - 1), claims, sizeof claims);
    if (len < 0 || !read_issue_time(claims, (size_t)len, &issued_s))
        return "the token does not say when it was issued (iat)";
    if (issued_s + JWT_MAX_AGE_S < now_s || issued_s > now_s + JWT_MAX_AGE_S)
        return "the token was not issued within the last 60 s (iat): make a new one for each request, and compare the "
               "clocks of both machines";
    return NULL;
}
