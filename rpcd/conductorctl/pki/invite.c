/* Implements `conductorctl invite`, which prints the credentials and settings that a new member needs.
 * `op-conductor-install --join` reads the invitation.
 *
 * The new member's private key is generated here and appears only in the invitation. The CA's private key never leaves
 * this machine. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/pki/pki.h"
#include "shared/base/redact.h"
#include "shared/config/worker_config.h"
#include "shared/payload/hex.h"

#include <errno.h>
#include <openssl/pem.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_MAX CONFIG_AUTHORITIES_MAX_BYTES

/* Appends a file to the invitation as one line of the form NAME=base64. */
static bool add_file(BIO *invitation, const char *name, BIO *text)
{
    char *data;
    long len = BIO_get_mem_data(text, &data);
    BIO *encoder = BIO_new(BIO_f_base64());
    if (encoder == NULL)
        return false;
    BIO_set_flags(encoder, BIO_FLAGS_BASE64_NO_NL);
    BIO_push(encoder, invitation);
    bool is_added = BIO_printf(invitation, "%s=", name) > 0 && BIO_write(encoder, data, (int)len) == len &&
                    BIO_flush(encoder) == 1 && BIO_puts(invitation, "\n") == 1;
    (void)BIO_pop(encoder);
    BIO_free(encoder);
    return is_added;
}

/* If stdout is redirected to a file, makes that file readable only by its owner. The invitation contains secrets, and a
 * shell usually creates world-readable files. */
static void protect_output(void)
{
    struct stat st;
    if (fstat(STDOUT_FILENO, &st) == 0 && S_ISREG(st.st_mode))
        (void)fchmod(STDOUT_FILENO, S_IRUSR | S_IWUSR);
}

/* Prints the invitation, followed by a line with its SHA-256, with which the installer detects a truncated or altered
 * copy. */
static bool print(BIO *invitation)
{
    char *text, sum_text[2 * EVP_MAX_MD_SIZE];
    uint8_t sum[EVP_MAX_MD_SIZE];
    unsigned sum_bytes = 0;
    long len = BIO_get_mem_data(invitation, &text);
    if (EVP_Digest(text, (size_t)len, sum, &sum_bytes, EVP_sha256(), NULL) != 1)
        return false;
    hex_encode(sum, sum_bytes, sum_text);
    return printf("%.*sSHA256=%.*s\n", (int)len, text, (int)(2 * sum_bytes), sum_text) > 0;
}

/* Appends the file's contents to `ret`. On failure, prints the reason and returns false. */
static bool read_file(const char *path, BIO *ret)
{
    static char data[FILE_MAX + 1]; /* The buffer is static because it is too large for the stack. */
    FILE *file = fopen(path, "re");
    size_t len = file != NULL ? fread(data, 1, sizeof data, file) : 0;
    bool is_read = len > 0 && len < sizeof data && BIO_write(ret, data, (int)len) == (int)len;
    if (!is_read) {
        const char *reason = "it is too large";
        if (file == NULL)
            reason = strerror(errno);
        else if (len == 0)
            reason = "it is empty";
        fprintf(stderr, "conductorctl: cannot read %s: %s\n", REDACTED(SECRET_OR_PATH, path), reason);
    }
    if (file != NULL)
        (void)fclose(file);
    return is_read;
}

/* Writes HOST:PORT of this conductor's RPC port, which the new member contacts to join. On failure, prints the reason
 * and returns false. */
static bool find_address(char *ret, size_t size)
{
    char host[CTL_RPC_SIZE], port[16];
    ctl_service_setting("CONSENSUS_ADVERTISED", host, sizeof host);
    char *colon = strrchr(host, ':');
    if (colon != NULL)
        *colon = '\0';
    else
        ctl_service_setting("CONSENSUS_ADDR", host, sizeof host);
    ctl_service_setting("RPC_PORT", port, sizeof port);
    bool is_bare_v6 = strchr(host, ':') != NULL && host[0] != '[';
    snprintf(ret, size, is_bare_v6 ? "[%s]:%s" : "%s:%s", host, port);
    if (host[0] != '\0' && port[0] != '\0')
        return true;
    fprintf(stderr,
            "conductorctl: " CTL_CONFIGURATION " does not say where this node is reached: run this as root on a "
            "member that the installer has set up\n");
    return false;
}

enum { CA, SECRET, CERT, KEY, FILE_COUNT };
static const char *const file_names[FILE_COUNT] = {"TLS_CA", "RPC_SECRET", "TLS_CERT", "TLS_KEY"};

static bool make_files(const char *dir, const char *name, BIO *files[FILE_COUNT])
{
    char secret_path[PATH_MAX];
    struct pki_files ca_files = {"", ""};
    struct pki_ca ca;
    EVP_PKEY *key = pki_open_ca(dir, &ca) ? certificate_make_key() : NULL;
    X509 *cert = key != NULL ? pki_issue(&ca, name, key) : NULL;
    ctl_service_setting("RPC_JWT_SECRET", secret_path, sizeof secret_path);
    bool is_made = cert != NULL && PEM_write_bio_X509(files[CERT], cert) == 1 &&
                   PEM_write_bio_PrivateKey(files[KEY], key, NULL, NULL, 0, NULL, NULL) == 1 &&
                   pki_build_paths(dir, "ca", &ca_files) && read_file(ca_files.cert, files[CA]) &&
                   (secret_path[0] == '\0' || read_file(secret_path, files[SECRET]));
    X509_free(cert);
    EVP_PKEY_free(key);
    pki_close_ca(&ca);
    return is_made;
}

int ctl_invite(const struct ctl_request *req)
{
    const char *name = req->words[0], *dir = req->word_count > 1 ? req->words[1] : PKI_DIR;
    char address[CTL_RPC_SIZE];
    if (!pki_check_name(name))
        return CTL_USAGE;
    BIO *files[FILE_COUNT], *invitation = BIO_new(BIO_s_secmem());
    bool is_made = invitation != NULL && find_address(address, sizeof address);
    for (unsigned i = 0; i < FILE_COUNT; i++) {
        files[i] = BIO_new(BIO_s_secmem());
        if (files[i] == NULL)
            is_made = false;
    }
    is_made = is_made && make_files(dir, name, files);
    if (is_made)
        printf("# Whoever has this invitation can speak as %s. Delete it when %s has joined.\n", name, name);
    is_made = is_made && BIO_printf(invitation, "INVITED=%s\nJOIN=%s\n", name, address) > 0;
    for (unsigned i = 0; i < FILE_COUNT; i++) {
        if (is_made && BIO_pending(files[i]) > 0)
            is_made = add_file(invitation, file_names[i], files[i]);
        BIO_free(files[i]);
    }
    protect_output();
    is_made = is_made && print(invitation);
    BIO_free(invitation);
    return is_made ? CTL_OK : CTL_REFUSED;
}
