#include "rpcd/conductorctl/pki/pki.h"
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/pki/pem_file.h"
#include "shared/base/manual_path.h"
#include "shared/base/utf8.h"
#include "shared/tls/expiry.h"

#include <errno.h>
#include <openssl/err.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

bool pki_build_paths(const char *dir, const char *name, struct pki_files *ret)
{
    if (snprintf(ret->key, sizeof ret->key, "%s/%s.key", dir, name) < (int)sizeof ret->key &&
        snprintf(ret->cert, sizeof ret->cert, "%s/%s.crt", dir, name) < (int)sizeof ret->cert)
        return true;
    fprintf(stderr, "conductorctl: the path of the directory is too long\n");
    return false;
}

/* Returns whether the CA can still issue a valid certificate, and warns if that would expire soon. */
static bool check_expiry(const X509 *ca, const char *path)
{
    struct tm end;
    if (ASN1_TIME_to_tm(X509_get0_notAfter(ca), &end) != 1 || !tls_needs_renewal(timegm(&end), 0, time(NULL)))
        return true;
    const bool is_valid = timegm(&end) > time(NULL);
    fprintf(stderr,
            "conductorctl: %s: the CA %s %s on %d-%02d-%02d, and no certificate from it is valid after that. See %s\n",
            is_valid ? "warning" : "refused", path, is_valid ? "expires" : "expired", end.tm_year + 1900,
            end.tm_mon + 1, end.tm_mday, MANUAL_TEXT("'Rotate the CA' in " MANUAL_DIR "access.md"));
    return is_valid;
}

bool pki_open_ca(const char *dir, struct pki_ca *ret)
{
    struct pki_files files;
    *ret = (struct pki_ca){NULL, NULL};
    if (!pki_build_paths(dir, PKI_CA, &files))
        return false;
    if (access(files.key, F_OK) != 0 && errno == ENOENT) {
        fprintf(stderr,
                "conductorctl: there is no %s: run this on the machine that has the CA's key. If deploy made the "
                "cluster, that is the machine where it ran, and " DEPLOY_RENEWAL_TEXT
                " renews the members' certificates. "
                "Only for a cluster without a CA, run conductorctl pki init\n",
                files.key);
        return false;
    }
    ret->key = pem_read_key(files.key);
    ret->cert = ret->key != NULL ? pem_read_certificate(files.cert, ret->key) : NULL;
    return ret->cert != NULL && check_expiry(ret->cert, files.cert);
}

void pki_close_ca(struct pki_ca *ca)
{
    EVP_PKEY_free(ca->key);
    X509_free(ca->cert);
}

bool pki_check_name(const char *name)
{
    if (name[0] == '\0' || strpbrk(name, "/@ \t\r\n") != NULL || strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
        strcmp(name, PKI_CA) == 0 || strlen(name) > CERTIFICATE_NAME_MAX || !utf8_is_valid(name, strlen(name))) {
        fprintf(
            stderr,
            "conductorctl: '%s' cannot be the name in a certificate: give the --raft.server.id of the member, which "
            "must have at most %d characters and not be '" PKI_CA "'\n",
            name, CERTIFICATE_NAME_MAX);
        return false;
    }
    return true;
}

X509 *pki_issue(const struct pki_ca *ca, const char *name, EVP_PKEY *key)
{
    X509 *cert = certificate_issue(name, key, ca->cert, ca->key);
    if (cert == NULL)
        fprintf(stderr, "conductorctl: cannot make a certificate for '%s': %s\n", name,
                ERR_reason_error_string(ERR_get_error()));
    return cert;
}

bool pki_make_ca(const char *dir, const char *title, const char *users)
{
    struct pki_files files;
    if (!pki_build_paths(dir, PKI_CA, &files))
        return false;
    /* The conductor's user must be able to enter the new directory, even if root has a restrictive umask. */
    (void)umask(S_IWGRP | S_IWOTH);
    if (mkdir(dir, S_IRWXU | S_IRGRP | S_IXGRP | S_IROTH | S_IXOTH) != 0 && errno != EEXIST) {
        fprintf(stderr, "conductorctl: cannot make %s: %s\n", dir, strerror(errno));
        return false;
    }
    if (access(files.key, F_OK) == 0 || access(files.cert, F_OK) == 0) {
        fprintf(stderr, "conductorctl: %s has a CA already, and nothing was changed\n", dir);
        return false;
    }
    EVP_PKEY *key = certificate_make_key();
    X509 *cert = key != NULL ? certificate_make_ca(title, key) : NULL;
    if (cert == NULL)
        fprintf(stderr, "conductorctl: cannot make a CA: %s\n", ERR_reason_error_string(ERR_get_error()));
    bool is_written = cert != NULL && pem_write_certificate(files.cert, cert);
    if (is_written && !pem_write_key(files.key, key)) {
        (void)unlink(files.cert); /* A certificate without its key would make the next attempt report an existing CA. */
        is_written = false;
    }
    if (is_written)
        printf("%s is the certificate of the new CA, for %s\n"
               "%s makes certificates: keep it on this machine, and a copy in a safe place\n",
               files.cert, users, files.key);
    X509_free(cert);
    EVP_PKEY_free(key);
    return is_written;
}

int ctl_pki_init(const struct ctl_request *req)
{
    const char *dir = req->word_count > 0 ? req->words[0] : PKI_DIR;
    return pki_make_ca(dir, "op-conductor CA", "every member") ? CTL_OK : CTL_REFUSED;
}

int ctl_pki_issue(const struct ctl_request *req)
{
    const char *name = req->words[0], *dir = req->word_count > 1 ? req->words[1] : PKI_DIR;
    if (strchr(name, ',') != NULL)
        return pki_issue_rpc(name, dir);
    if (!pki_check_name(name))
        return CTL_USAGE;
    struct pki_files files;
    struct pki_ca ca;
    bool is_written = false;
    EVP_PKEY *key = NULL;
    X509 *cert = NULL;
    if (!pki_open_ca(dir, &ca) || !pki_build_paths(dir, name, &files))
        goto out;
    key = certificate_make_key(); /* A renewal also gets a new key, because the old key may have been stolen. */
    cert = key != NULL ? pki_issue(&ca, name, key) : NULL;
    is_written = cert != NULL && pem_write_key(files.key, key) && pem_write_certificate(files.cert, cert);
    if (is_written)
        printf("%s is the new certificate of %s, and %s its key\n", files.cert, name, files.key);
out:
    X509_free(cert);
    EVP_PKEY_free(key);
    pki_close_ca(&ca);
    return is_written ? CTL_OK : CTL_REFUSED;
}
