/* The Authorization header of a request to rpcd, and what a JSON web token with a valid signature claims. */
#include "rpcd/access/credentials.h"
#include "tests/fuzz/target.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#define NOW_S 1700000000
#define HEADER "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9"
#define TEXT_MAX_BYTES 900

/* Puts the signature behind the text, in the alphabet for URLs. */
static void sign(const struct credentials *c, char *text, size_t len)
{
    uint8_t mac[32];
    if (HMAC(EVP_sha256(), c->secrets[0], JWT_SECRET_BYTES, (const uint8_t *)text, len, mac, NULL) == NULL)
        abort();
    text[len] = '.';
    char *at = text + len + 1;
    (void)EVP_EncodeBlock((uint8_t *)at, mac, sizeof mac);
    at[strcspn(at, "=")] = '\0';
    for (; *at != '\0'; at++)
        *at = *at == '+' ? '-' : *at == '/' ? '_' : *at;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct config_rpcd config = {
        .jwt_secret_count = 2, .jwt_secrets = {{1, 2, 3}, {4}}, .node_token = "x"};
    struct credentials c = {0};
    const char *problem;
    char signed_text[sizeof HEADER + TEXT_MAX_BYTES + 64];
    credentials_init(&c, &config);
    char *header = malloc(size + 1);
    if (header == NULL)
        abort();
    memcpy(header, data, size);
    header[size] = '\0';
    const unsigned access = credentials_check(&c, header, NOW_S, &problem).access;
    if (access != 0 || problem == NULL)
        fail("a made-up header allows something", access, 0);
    if (size < TEXT_MAX_BYTES) {
        int len = snprintf(signed_text, sizeof signed_text, HEADER ".%s", header);
        sign(&c, signed_text, (size_t)len);
        (void)jwt_check(c.secrets[0], signed_text, NOW_S);
    }
    free(header);
    return 0;
}
