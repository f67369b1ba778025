/* Keeps the trusted CA certificates in one OpenSSL store that all of libcurl's connections share. By default, libcurl
 * parses all CA certificates again for each connection, which blocks the event loop for 60 ms with the system's CA
 * bundle. */
#include "shared/curl/authorities.h"

#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/base/system_authorities.h"
#include "shared/base/url.h"
#include "shared/tls/skipped_pem.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The size limit for one PEM file, and also for all certificates together. Debian's CA bundle has 0.2 MB. */
#define PEM_MAX_BYTES ((size_t)4 << 20)

static struct {
    bool is_loaded;
    bool has_file, has_directories;
    X509_STORE *store;
    char *seen; /* During loading, the PEM text of all certificates in the store, to skip duplicates. */
    size_t seen_len;
    const char *skipped; /* Why a certificate of the file that is being loaded was skipped, or NULL. */
    char problem[PATH_MAX + 256];
} trusted;

static void note_problem(const char *variable, const char *path, const char *why)
{
    if (trusted.problem[0] == '\0')
        snprintf(trusted.problem, sizeof trusted.problem,
                 "cannot use %s from %s: %s. User %u must be able to read certificates in PEM format there", path,
                 variable, why, (unsigned)geteuid());
}

/* Returns the shared certificate store, which is created on first use, or NULL if out of memory. */
static X509_STORE *find_store(void)
{
    if (trusted.store == NULL)
        trusted.store = X509_STORE_new();
    return trusted.store;
}

static bool store_certificate(const char *pem, size_t len)
{
    BIO *bio = BIO_new_mem_buf(pem, (int)len);
    X509 *certificate = bio != NULL ? PEM_read_bio_X509(bio, NULL, NULL, "") : NULL;
    const bool is_stored = certificate != NULL && X509_STORE_add_cert(trusted.store, certificate) == 1;
    X509_free(certificate);
    BIO_free(bio);
    ERR_clear_error();
    return is_stored;
}

/* Adds one PEM certificate to the store. Returns 1 if the store now has it, 0 if it is malformed, or -errno. Duplicates
 * are skipped before parsing, because parsing is slow and CA directories contain many links to the same files. */
static int add_certificate(const char *pem, size_t len)
{
    if (trusted.seen_len > 0 && memmem(trusted.seen, trusted.seen_len, pem, len) != NULL)
        return 1;
    if (trusted.seen_len + len > PEM_MAX_BYTES)
        return -EFBIG;
    char *grown = find_store() != NULL ? realloc(trusted.seen, trusted.seen_len + len) : NULL;
    if (grown == NULL)
        return -ENOMEM;
    trusted.seen = grown;
    if (!store_certificate(pem, len))
        return 0;
    memcpy(grown + trusted.seen_len, pem, len);
    trusted.seen_len += len;
    return 1;
}

/* Adds every certificate in a PEM text, and ignores other PEM blocks, such as a private key. Returns the number of
 * certificates, or -errno. */
static int add_text(const char *text, size_t len)
{
    static const char first[] = "-----BEGIN CERTIFICATE-----", last[] = "-----END CERTIFICATE-----";
    const char *const end = text + len;
    int count = 0;
    trusted.skipped = pem_find_skipped_block(text, len);
    for (;;) {
        const char *from = memmem(text, (size_t)(end - text), first, strlen(first));
        const char *to = from != NULL ? memmem(from, (size_t)(end - from), last, strlen(last)) : NULL;
        if (from == NULL)
            return count;
        text = to != NULL ? to + strlen(last) : end;
        int rc = to != NULL ? add_certificate(from, (size_t)(text - from)) : 0;
        if (rc < 0)
            return rc;
        if (rc == 0 && trusted.skipped == NULL)
            trusted.skipped = "has a damaged certificate";
        count += rc;
    }
}

/* Adds the certificates in a PEM file. Returns their number, or -errno. */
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

/* Adds the certificates of all files in a directory, and returns their number or -errno. An unreadable file may be a
 * private key, so it is an error only if no other file contains a certificate. */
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

static void free_seen(void)
{
    free(trusted.seen);
    trusted.seen = NULL;
    trusted.seen_len = 0;
}

static void check_count(const char *variable, const char *path, int count)
{
    if (count <= 0)
        note_problem(variable, path, count < 0 ? strerror(-count) : "it has no certificate");
}

void authorities_add_file(const char *origin, const char *path)
{
    const int count = add_file(path);
    if (count >= 0 && trusted.skipped != NULL && trusted.problem[0] == '\0')
        snprintf(trusted.problem, sizeof trusted.problem, "%s from %s %s", path, origin, trusted.skipped);
    check_count(origin, path, count);
}

const char *authorities_load(void)
{
    const char *file = getenv("SSL_CERT_FILE"), *list = getenv("SSL_CERT_DIR");
    char directory[PATH_MAX];
    if (!trusted.is_loaded) {
        trusted.is_loaded = true;
        trusted.has_file = file != NULL && *file != '\0';
        trusted.has_directories = list != NULL && *list != '\0';
        if (trusted.has_file)
            authorities_add_file("SSL_CERT_FILE", file);
        while (list != NULL && *(list += strspn(list, ":")) != '\0') {
            const size_t len = strcspn(list, ":");
            snprintf(directory, sizeof directory, "%.*s", (int)len, list);
            check_count("SSL_CERT_DIR", directory, add_directory(directory));
            list += len;
        }
        free_seen();
    }
    return trusted.problem[0] != '\0' ? trusted.problem : NULL;
}

/* Adds the system's CAs to the store. The paths of all common distributions are searched, because libcurl's defaults
 * fit only the distribution that built it. */
static void add_system(void)
{
    static const char *const files[] = {SYSTEM_AUTHORITY_FILES}, *const directories[] = {SYSTEM_AUTHORITY_DIRECTORIES};
    if (find_store() == NULL)
        return;
    /* This flag makes OpenSSL trust an intermediate CA in the store even if the store lacks its root CA. */
    (void)X509_STORE_set_flags(trusted.store, X509_V_FLAG_PARTIAL_CHAIN);
    for (size_t i = 0; !trusted.has_file && i < sizeof files / sizeof *files; i++)
        if (add_file(files[i]) > 0)
            break;
    for (size_t i = 0; !trusted.has_directories && i < sizeof directories / sizeof *directories; i++) {
        (void)add_directory(directories[i]);
        /* This makes OpenSSL also find certificates that are installed in the directory later. */
        (void)X509_STORE_load_path(trusted.store, directories[i]);
    }
    free_seen();
    ERR_clear_error();
}

void authorities_load_system(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, add_system);
}

void authorities_load_for(const char *const *urls, size_t count)
{
    bool has_tls = false;
    for (size_t i = 0; i < count; i++)
        if (urls[i] != NULL && url_find_server(urls[i]).is_tls)
            has_tls = true;
    if (!has_tls)
        return;

    const char *problem = authorities_load();
    if (problem != NULL)
        LOG_ERROR("Some certificate authorities are missing, so TLS connections may fail", LOG_S("err", problem));
    /* rpcd makes its first connection when it proxies a call as the leader. Parsing the system's CAs only then would
     * delay commits, and on a busy machine the supervisor would kill rpcd as hung. */
    authorities_load_system();
}

static CURLcode on_tls_context(CURL *easy, void *tls_context, void *ctx)
{
    (void)easy;
    (void)ctx;
    authorities_load_system();
    if (trusted.store == NULL)
        return CURLE_OUT_OF_MEMORY;
    SSL_CTX_set1_cert_store(tls_context, trusted.store);
    return CURLE_OK;
}

void authorities_apply(CURL *easy)
{
    static const CURLoption path_options[] = {CURLOPT_CAINFO, CURLOPT_CAPATH, CURLOPT_PROXY_CAINFO,
                                              CURLOPT_PROXY_CAPATH};
    if (curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, on_tls_context) != CURLE_OK)
        return;
    (void)curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, 0L);
    for (size_t i = 0; i < sizeof path_options / sizeof *path_options; i++)
        (void)curl_easy_setopt(easy, path_options[i], NULL);
}
