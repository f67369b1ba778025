#include "rpcd/conductorctl/pki/pem_file.h"
#include "shared/base/fd.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Copies the owner and mode of the existing file at `path` to `fd`, or sets `mode` if there is no such file. Returns 0
 * or -errno. */
static int set_permissions(int fd, const char *path, mode_t mode)
{
    struct stat old;
    if (stat(path, &old) == 0) {
        if (fchown(fd, old.st_uid, old.st_gid) != 0)
            return -errno;
        mode = old.st_mode;
    }
    return fchmod(fd, mode) != 0 ? -errno : 0;
}

/* Writes a temporary file and renames it to `path`, so that the replacement is atomic. An existing file's owner and
 * mode are preserved. Returns false with errno set on failure. */
static bool write_file(const char *path, BIO *text, mode_t mode)
{
    char temporary[PATH_MAX], *data;
    long len = BIO_get_mem_data(text, &data);
    if (snprintf(temporary, sizeof temporary, "%s.XXXXXX", path) >= (int)sizeof temporary) {
        errno = ENAMETOOLONG;
        return false;
    }
    int fd = mkostemp(temporary, O_CLOEXEC);
    if (fd < 0)
        return false;
    int rc = set_permissions(fd, path, mode);
    if (rc == 0)
        rc = fd_write_all(fd, data, (size_t)len);
    if (rc == 0 && fsync(fd) != 0)
        rc = -errno;
    if (rc == 0 && rename(temporary, path) != 0)
        rc = -errno;
    fd_close(&fd);
    if (rc != 0)
        (void)unlink(temporary);
    errno = -rc;
    return rc == 0;
}

/* Writes `text` to the file and frees `text`. `is_complete` is false if encoding the PEM text has failed, in which case
 * only an error is printed. */
static bool write_text(const char *path, BIO *text, bool is_complete, mode_t mode)
{
    errno = ENOMEM; /* Encoding the PEM text can fail only for lack of memory. */
    bool is_written = is_complete && write_file(path, text, mode);
    if (!is_written)
        fprintf(stderr, "conductorctl: cannot write %s: %s\n", path, strerror(errno));
    BIO_free(text);
    return is_written;
}

bool pem_write_key(const char *path, EVP_PKEY *key)
{
    BIO *text = BIO_new(BIO_s_secmem()); /* A secure-memory BIO is wiped when it is freed. */
    bool is_complete = text != NULL && PEM_write_bio_PrivateKey(text, key, NULL, NULL, 0, NULL, NULL) == 1;
    return write_text(path, text, is_complete, S_IRUSR | S_IWUSR);
}

bool pem_write_certificate(const char *path, X509 *cert)
{
    BIO *text = BIO_new(BIO_s_mem());
    bool is_complete = text != NULL && PEM_write_bio_X509(text, cert) == 1;
    return write_text(path, text, is_complete, S_IRUSR | S_IWUSR | S_IRGRP | S_IROTH);
}

static FILE *open_file(const char *path)
{
    FILE *file = fopen(path, "re");
    if (file == NULL)
        fprintf(stderr, "conductorctl: cannot read %s: %s\n", path, strerror(errno));
    return file;
}

EVP_PKEY *pem_read_key(const char *path)
{
    FILE *file = open_file(path);
    if (file == NULL)
        return NULL;
    EVP_PKEY *key = PEM_read_PrivateKey(file, NULL, NULL, NULL);
    if (key == NULL)
        fprintf(stderr, "conductorctl: %s holds no private key that can be read\n", path);
    (void)fclose(file);
    return key;
}

X509 *pem_read_certificate(const char *path, EVP_PKEY *key)
{
    FILE *file = open_file(path);
    if (file == NULL)
        return NULL;
    X509 *cert = PEM_read_X509(file, NULL, NULL, NULL);
    while (cert != NULL && key != NULL && X509_check_private_key(cert, key) != 1) {
        X509_free(cert);
        cert = PEM_read_X509(file, NULL, NULL, NULL);
    }
    if (cert == NULL)
        fprintf(stderr, "conductorctl: %s holds no certificate %s\n", path,
                key != NULL ? "of the key beside it" : "in PEM format");
    (void)fclose(file);
    return cert;
}
