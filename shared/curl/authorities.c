#include "shared/curl/authorities.h"

#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/base/url.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Of one file, and of all certificates together. Debian's have 0.2 MB. */
#define PEM_MAX_BYTES ((size_t)4 << 20)

static struct {
    bool is_loaded;
    bool replaces_system;
    struct curl_blob pem;
    char problem[PATH_MAX + 256];
} trusted;

static void note_problem(const char *variable, const char *path, const char *why)
{
    if (trusted.problem[0] == '\0')
        snprintf(trusted.problem, sizeof trusted.problem,
                 "cannot use %s from %s: %s. User %u must be able to read certificates in PEM format there", path,
                 variable, why, (unsigned)geteuid());
}

static bool is_certificate(const char *pem, size_t len)
{
    BIO *bio = BIO_new_mem_buf(pem, (int)len);
    X509 *certificate = bio != NULL ? PEM_read_bio_X509(bio, NULL, NULL, "") : NULL;
    const bool is_valid = certificate != NULL;
    X509_free(certificate);
    BIO_free(bio);
    ERR_clear_error();
    return is_valid;
}

/* Returns 1, 0 if it is malformed, or -errno. libcurl parses them all for each connection, and refuses all if one is
 * malformed. So leave those out, and the copies that a directory of links is full of. */
static int add_certificate(const char *pem, size_t len)
{
    struct curl_blob *all = &trusted.pem;
    if (all->len > 0 && memmem(all->data, all->len, pem, len) != NULL)
        return 1;
    if (!is_certificate(pem, len))
        return 0;
    if (all->len + len >= PEM_MAX_BYTES)
        return -EFBIG;
    char *grown = realloc(all->data, all->len + len + 1);
    if (grown == NULL)
        return -ENOMEM;
    *(char *)mempcpy(grown + all->len, pem, len) = '\n';
    all->data = grown;
    all->len += len + 1;
    return 1;
}

/* Takes only certificates, because a private key may lie beside them. Returns their number or -errno. */
static int add_text(const char *text, size_t len)
{
    static const char first[] = "-----BEGIN CERTIFICATE-----", last[] = "-----END CERTIFICATE-----";
    const char *const end = text + len;
    int count = 0;
    for (;;) {
        const char *from = memmem(text, (size_t)(end - text), first, strlen(first));
        const char *to = from != NULL ? memmem(from, (size_t)(end - from), last, strlen(last)) : NULL;
        if (to == NULL)
            return count;
        text = to + strlen(last);
        int rc = add_certificate(from, (size_t)(text - from));
        if (rc < 0)
            return rc;
        count += rc;
    }
}

/* Returns the number of certificates or -errno. */
static int add_file(const char *path)
{
    struct stat st;
    char *text = NULL;
    size_t len = 0;
    ssize_t n = 0;
    int rc, fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &st) < 0) {
        rc = -errno;
        goto out;
    }
    const size_t size = (size_t)st.st_size;
    text = size <= PEM_MAX_BYTES ? malloc(size + 1) : NULL;
    if (text == NULL) {
        rc = size <= PEM_MAX_BYTES ? -ENOMEM : -EFBIG;
        goto out;
    }
    while (len < size && (n = read(fd, text + len, size - len)) > 0)
        len += (size_t)n;
    rc = n < 0 ? -errno : add_text(text, len);
    explicit_bzero(text, len);
out:
    free(text);
    fd_close(&fd);
    return rc;
}

/* A file that cannot be read is a problem only if no other has a certificate: it may be a private key. */
static int add_directory(const char *directory)
{
    char path[PATH_MAX + NAME_MAX + 2];
    int count = 0, error = 0;
    DIR *dir = opendir(directory);
    if (dir == NULL)
        return -errno;
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        snprintf(path, sizeof path, "%s/%s", directory, entry->d_name);
        int rc = entry->d_type != DT_DIR ? add_file(path) : 0;
        if (rc >= 0)
            count += rc;
        else if (rc != -EISDIR)
            error = rc;
    }
    (void)closedir(dir);
    return count > 0 ? count : error;
}

static void check_count(const char *variable, const char *path, int count)
{
    if (count <= 0)
        note_problem(variable, path, count < 0 ? strerror(-count) : "it has no certificate");
}

const char *authorities_load(void)
{
    const char *file = getenv("SSL_CERT_FILE"), *list = getenv("SSL_CERT_DIR");
    const bool has_file = file != NULL && *file != '\0';
    char directory[PATH_MAX];
    if (!trusted.is_loaded) {
        trusted.is_loaded = true;
        trusted.replaces_system = has_file && list != NULL && *list != '\0';
        if (has_file)
            check_count("SSL_CERT_FILE", file, add_file(file));
        while (list != NULL && *(list += strspn(list, ":")) != '\0') {
            const size_t len = strcspn(list, ":");
            snprintf(directory, sizeof directory, "%.*s", (int)len, list);
            check_count("SSL_CERT_DIR", directory, add_directory(directory));
            list += len;
        }
    }
    return trusted.problem[0] != '\0' ? trusted.problem : NULL;
}

void authorities_load_for(const char *const *urls, size_t count)
{
    bool has_tls = false;
    for (size_t i = 0; i < count; i++)
        has_tls |= urls[i] != NULL && url_find_server(urls[i]).is_tls;
    const char *problem = has_tls ? authorities_load() : NULL;
    if (problem != NULL)
        LOG_ERROR("Some certificate authorities are missing, so TLS connections may fail", LOG_S("err", problem));
}

/* The blob takes the place of libcurl's file. Its directory has the system's authorities, too. */
void authorities_apply(CURL *easy)
{
    static const CURLoption system_places[] = {CURLOPT_CAINFO, CURLOPT_CAPATH, CURLOPT_PROXY_CAINFO,
                                               CURLOPT_PROXY_CAPATH};
    if (trusted.pem.len > 0) {
        (void)curl_easy_setopt(easy, CURLOPT_CAINFO_BLOB, &trusted.pem);
        (void)curl_easy_setopt(easy, CURLOPT_PROXY_CAINFO_BLOB, &trusted.pem);
    }
    for (size_t i = 0; trusted.replaces_system && i < sizeof system_places / sizeof *system_places; i++)
        (void)curl_easy_setopt(easy, system_places[i], NULL);
}
