/* Compares the BEGIN and END lines that a person sees with the blocks that OpenSSL reads. */
#include "shared/tls/skipped_pem.h"

#include "shared/base/log.h"

#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <string.h>

static bool has(const char *line, size_t len, const char *word)
{
    return memmem(line, len, word, strlen(word)) != NULL;
}

/* Counts the lines that begin or end a certificate or a key, however damaged, unless they are commented out. */
static size_t count_markers(const char *text, size_t len)
{
    size_t count = 0;
    for (const char *line = text, *end = text + len; line < end;) {
        const char *newline = memchr(line, '\n', (size_t)(end - line));
        const size_t n = (size_t)((newline != NULL ? newline + 1 : end) - line);
        if ((has(line, n, "BEGIN") || has(line, n, "END")) && !has(line, n, "#") &&
            (has(line, n, "CERTIFICATE") || has(line, n, "PRIVATE KEY") || has(line, n, "PKCS7")))
            count++;
        line += n;
    }
    return count;
}

/* Counts the certificates and keys that OpenSSL finds. PEM_X509_INFO_read_bio would also count a TRUSTED
 * CERTIFICATE, which our readers skip, and would parse each certificate a second time. */
static size_t count_blocks(const char *text, size_t len)
{
    BIO *in = len <= INT_MAX ? BIO_new_mem_buf(text, (int)len) : NULL;
    char *name, *header;
    unsigned char *data;
    long size;
    size_t count = 0;
    /* With PEM_FLAG_SECURE, OpenSSL wipes its copies of a key. */
    while (in != NULL && PEM_read_bio_ex(in, &name, &header, &data, &size, PEM_FLAG_EAY_COMPATIBLE | PEM_FLAG_SECURE)) {
        if (strcmp(name, PEM_STRING_X509) == 0 || strcmp(name, PEM_STRING_X509_OLD) == 0 ||
            strstr(name, "PRIVATE KEY") != NULL)
            count++;
        OPENSSL_secure_free(name);
        OPENSSL_secure_free(header);
        OPENSSL_secure_clear_free(data, (size_t)size);
    }
    BIO_free(in);
    ERR_clear_error();
    return count;
}

const char *pem_find_skipped_block(const char *text, size_t len)
{
    if (memchr(text, '\0', len) != NULL)
        return "has a zero byte, so some of it is not read: save it as PEM in UTF-8";
    if (2 * count_blocks(text, len) < count_markers(text, len))
        return "has a PEM block that is not read: each must be a complete, plain CERTIFICATE or key, with its line "
               "breaks and without indentation";
    return NULL;
}

bool pem_warn_of_skipped_block(const char *flag, const char *text, size_t len)
{
    char message[256];
    const char *problem = pem_find_skipped_block(text, len);
    if (problem == NULL)
        return false;
    snprintf(message, sizeof message, "The file of %s %s", flag, problem);
    LOG_WARN(message);
    return true;
}
