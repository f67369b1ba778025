/* Implements `conductorctl pki issue NAME,HOST...` and `pki renew-rpc NAME`, which write a certificate for the RPC port
 * to DIR/rpc/.
 *
 * RPC certificates are signed by a separate CA, which the consensus port does not trust. That port treats every DNS
 * name in a trusted certificate as a member's name. With a single CA, rpcd could therefore use the RPC key to pose as
 * a member.
 */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/pki/pem_file.h"
#include "rpcd/conductorctl/pki/pki.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <string.h>
#include <unistd.h>

#define HOSTS_MAX 32
#define HOST_NAME_MAX_BYTES 253
#define LABEL_MAX_BYTES 63
#define DIGITS "0123456789"
#define LABEL_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS "-_"

/* Returns whether `host` is a valid DNS name. A name whose last label is numeric is rejected as a mistyped IP
 * address. */
static bool is_host_name(const char *host)
{
    for (const char *label = host;; label++) {
        const size_t len = strspn(label, LABEL_CHARACTERS);
        if (len == 0 || len > LABEL_MAX_BYTES || (label[len] != '.' && label[len] != '\0'))
            return false;
        if (label[len] == '\0')
            return strspn(label, DIGITS) < len;
        label += len;
    }
}

/* Converts ",HOST,HOST" to OpenSSL's syntax for subject alternative names, such as "DNS:HOST,IP:HOST". On failure,
 * prints the reason and returns false. */
static bool list_hosts(const char *hosts, char *ret, size_t size)
{
    char host[HOST_NAME_MAX_BYTES + 1];
    struct in6_addr addr;
    size_t used = 0;
    for (unsigned count = 0; *hosts++ == ','; count++) {
        const int len = (int)strcspn(hosts, ",");
        const bool fits = snprintf(host, sizeof host, "%.*s", len, hosts) < (int)sizeof host;
        const bool is_address = inet_pton(AF_INET, host, &addr) == 1 || inet_pton(AF_INET6, host, &addr) == 1;
        if (!fits || (!is_address && !is_host_name(host))) {
            fprintf(stderr, "conductorctl: '%s' is no host name and no address: give it without port and brackets\n",
                    host);
            return false;
        }
        if (count == HOSTS_MAX) {
            fprintf(stderr, "conductorctl: a certificate can be for at most %d hosts\n", HOSTS_MAX);
            return false;
        }
        used +=
            (size_t)snprintf(ret + used, size - used, "%s%s:%s", count > 0 ? "," : "", is_address ? "IP" : "DNS", host);
        hosts += len;
    }
    return true;
}

/* Opens the CA for RPC certificates, and creates it if it does not exist. It is created only if `dir` has the key of
 * the CA for members' certificates, so that running the command on the wrong machine does not create a second RPC
 * CA. */
static bool open_ca(const char *dir, const char *rpc_dir, struct pki_ca *ret)
{
    struct pki_files files;
    if (!pki_build_paths(rpc_dir, PKI_CA, &files))
        return false;
    if (access(files.key, F_OK) != 0 && access(files.cert, F_OK) != 0) {
        struct pki_ca members;
        const bool is_right_machine = pki_open_ca(dir, &members);
        pki_close_ca(&members);
        if (!is_right_machine || !pki_make_ca(rpc_dir, "op-conductor RPC CA", "every client of the RPC"))
            return false;
    }
    return pki_open_ca(rpc_dir, ret);
}

static int issue(const char *name, X509_EXTENSION *hosts, const char *dir)
{
    char rpc_dir[PATH_MAX];
    struct pki_files files;
    struct pki_ca ca = {NULL, NULL};
    struct tm end;
    bool is_written = false;
    EVP_PKEY *key = NULL;
    X509 *cert = NULL;
    snprintf(rpc_dir, sizeof rpc_dir, "%s/rpc", dir); /* If this path is truncated, pki_build_paths rejects it. */
    if (!pki_build_paths(rpc_dir, name, &files) || !open_ca(dir, rpc_dir, &ca))
        goto out;
    key = certificate_make_key();
    cert = key != NULL ? certificate_issue_for_hosts(name, hosts, key, ca.cert, ca.key) : NULL;
    if (cert == NULL)
        fprintf(stderr, "conductorctl: cannot make a certificate for '%s': %s\n", name,
                ERR_reason_error_string(ERR_get_error()));
    is_written = cert != NULL && ASN1_TIME_to_tm(X509_get0_notAfter(cert), &end) == 1 &&
                 pem_write_key(files.key, key) && pem_write_certificate(files.cert, cert);
    if (is_written)
        printf("%s is the new certificate for --rpc.tls.cert of %s, and %s its key\n"
               "Renew it before %d-%02d-%02d\n",
               files.cert, name, files.key, end.tm_year + 1900, end.tm_mon + 1, end.tm_mday);
out:
    X509_free(cert);
    EVP_PKEY_free(key);
    pki_close_ca(&ca);
    return is_written ? CTL_OK : CTL_REFUSED;
}

int pki_issue_rpc(const char *name_and_hosts, const char *dir)
{
    char name[CERTIFICATE_NAME_MAX + 2], list[HOSTS_MAX * (HOST_NAME_MAX_BYTES + sizeof ",DNS:")];
    const int name_len = (int)strcspn(name_and_hosts, ",");
    /* Truncation is harmless here, because pki_check_name rejects a name that fills the buffer. */
    snprintf(name, sizeof name, "%.*s", name_len, name_and_hosts);
    if (!pki_check_name(name) || !list_hosts(name_and_hosts + name_len, list, sizeof list))
        return CTL_USAGE;
    X509_EXTENSION *hosts = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, list);
    const int code = issue(name, hosts, dir);
    X509_EXTENSION_free(hosts);
    return code;
}

/* The clients trust the CA of the old certificate. A running conductor would load one from any other CA by itself, and
 * lock them out. */
static bool is_from_own_ca(X509 *cert, const char *path, const char *rpc_dir)
{
    struct pki_files files;
    if (!pki_build_paths(rpc_dir, PKI_CA, &files))
        return false;
    X509 *ca = access(files.cert, F_OK) == 0 ? pem_read_certificate(files.cert, NULL) : NULL;
    const bool is_own = ca != NULL && X509_verify(cert, X509_get0_pubkey(ca)) == 1;
    X509_free(ca);
    if (!is_own)
        fprintf(stderr, "conductorctl: %s was not issued by %s: renew it with the CA that issued it\n", path,
                files.cert);
    return is_own;
}

int ctl_pki_renew_rpc(const struct ctl_request *req)
{
    const char *name = req->words[0], *dir = req->word_count > 1 ? req->words[1] : PKI_DIR;
    char rpc_dir[PATH_MAX], name_twice[2 * (CERTIFICATE_NAME_MAX + 1)];
    struct pki_files files;
    if (!pki_check_name(name))
        return CTL_USAGE;
    snprintf(rpc_dir, sizeof rpc_dir, "%s/rpc", dir);
    X509 *old = pki_build_paths(rpc_dir, name, &files) ? pem_read_certificate(files.cert, NULL) : NULL;
    if (old == NULL || !is_from_own_ca(old, files.cert, rpc_dir)) {
        X509_free(old);
        return CTL_REFUSED;
    }
    X509_EXTENSION *hosts = X509_get_ext(old, X509_get_ext_by_NID(old, NID_subject_alt_name, -1));
    /* Go's clients reject a certificate without alternative names, so such a one gets the member's name. */
    snprintf(name_twice, sizeof name_twice, "%s,%s", name, name);
    const int code = hosts != NULL ? issue(name, hosts, dir) : pki_issue_rpc(name_twice, dir);
    X509_free(old);
    return code;
}
