/* conductorctl pki: the files it makes, who accepts the certificates, and what it refuses. And what invite reads. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/pki/pem_file.h"
#include "rpcd/conductorctl/pki/pki.h"

#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char dir[] = "/tmp/pki-test-XXXXXX", other_dir[] = "/tmp/pki-test-XXXXXX";

static int run(const char *command, const char *first, const char *second)
{
    char *argv[] = {(char *)(uintptr_t) "conductorctl", (char *)(uintptr_t) "pki", (char *)(uintptr_t)command,
                    (char *)(uintptr_t)first, (char *)(uintptr_t)second};
    struct ctl_request req;
    assert_int_equal(ctl_parse(second != NULL ? 5 : 4, argv, "http://x", &req), CTL_OK);
    return req.run(&req);
}

static mode_t rights(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 ? st.st_mode & 0777 : 0;
}

static X509 *read_certificate(const struct pki_files *files)
{
    EVP_PKEY *key = pem_read_key(files->key);
    assert_non_null(key);
    X509 *cert = pem_read_certificate(files->cert, key);
    EVP_PKEY_free(key);
    return cert;
}

/* Checks as strictly as OpenSSL can. Returns X509_V_OK or the reason. */
static int verify(X509 *cert, X509 *ca, int purpose)
{
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *ctx = X509_STORE_CTX_new();
    assert_int_equal(X509_STORE_add_cert(store, ca), 1);
    assert_int_equal(X509_STORE_CTX_init(ctx, store, cert, NULL), 1);
    X509_STORE_CTX_set_flags(ctx, X509_V_FLAG_X509_STRICT);
    assert_int_equal(X509_STORE_CTX_set_purpose(ctx, purpose), 1);
    int reason = X509_verify_cert(ctx) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(ctx);
    X509_STORE_CTX_free(ctx);
    X509_STORE_free(store);
    return reason;
}

static int make_cas(void **state)
{
    (void)state;
    (void)umask(0077); /* as root may have it */
    /* Only the names of the directories are wanted. */
    if (mkdtemp(dir) == NULL || rmdir(dir) != 0 || mkdtemp(other_dir) == NULL || rmdir(other_dir) != 0)
        return -1;
    return run("init", dir, NULL) == CTL_OK && run("init", other_dir, NULL) == CTL_OK ? 0 : -1;
}

static int remove_cas(void **state)
{
    char command[128];
    (void)state;
    snprintf(command, sizeof command, "rm -r %s %s", dir, other_dir);
    return system(command);
}

static void both_ends_accept_a_member(void **state)
{
    static const int purposes[] = {X509_PURPOSE_SSL_CLIENT, X509_PURPOSE_SSL_SERVER};
    struct pki_files files;
    struct pki_ca ca = {NULL, NULL}, other = {NULL, NULL};
    char name[CERTIFICATE_NAME_MAX + 1];
    (void)state;
    assert_int_equal(run("issue", "sequencer-1", dir), CTL_OK);
    assert_true(pki_build_paths(dir, "sequencer-1", &files) && pki_open_ca(dir, &ca) && pki_open_ca(other_dir, &other));
    X509 *cert = read_certificate(&files);
    for (size_t i = 0; i < sizeof purposes / sizeof purposes[0]; i++) {
        assert_int_equal(verify(cert, ca.cert, purposes[i]), X509_V_OK);
        assert_int_equal(verify(cert, other.cert, purposes[i]), X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY);
    }
    assert_int_equal(X509_NAME_get_text_by_NID(X509_get_subject_name(cert), NID_commonName, name, sizeof name), 11);
    assert_string_equal(name, "sequencer-1");
    assert_int_equal(rights(files.key), 0600);
    assert_int_equal(rights(files.cert), 0644);
    assert_int_equal(rights(dir), 0755);
    /* A member makes no certificates. */
    EVP_PKEY *key = pem_read_key(files.key);
    struct pki_ca captured = {key, cert};
    X509 *forged = pki_issue(&captured, "sequencer-2", key);
    assert_int_not_equal(verify(forged, ca.cert, X509_PURPOSE_SSL_CLIENT), X509_V_OK);
    assert_int_not_equal(verify(forged, cert, X509_PURPOSE_SSL_CLIENT), X509_V_OK);
    X509_free(forged);
    EVP_PKEY_free(key);
    X509_free(cert);
    pki_close_ca(&ca);
    pki_close_ca(&other);
}

/* The old key may have been stolen. The service must be able to read the new one, too. */
static void a_renewed_certificate_has_a_new_key(void **state)
{
    struct pki_files files;
    (void)state;
    assert_true(pki_build_paths(dir, "renewed", &files));
    assert_int_equal(run("issue", "renewed", dir), CTL_OK);
    X509 *before = read_certificate(&files);
    assert_int_equal(chmod(files.key, 0640), 0);
    assert_int_equal(run("issue", "renewed", dir), CTL_OK);
    X509 *after = read_certificate(&files);
    assert_true(EVP_PKEY_eq(X509_get0_pubkey(before), X509_get0_pubkey(after)) == 0);
    assert_int_equal(rights(files.key), 0640);
    assert_int_not_equal(X509_cmp(before, after), 0);
    X509_free(before);
    X509_free(after);
}

/* ca.crt holds two certificates while a cluster changes its CA. The key tells which one signs. */
static void the_key_of_a_new_ca_signs(void **state)
{
    struct pki_ca ca = {NULL, NULL}, other = {NULL, NULL};
    char command[256];
    (void)state;
    snprintf(command, sizeof command, "cat %s/ca.crt >> %s/ca.crt && cp %s/ca.key %s/ca.key", other_dir, dir, other_dir,
             dir);
    assert_int_equal(system(command), 0);
    assert_true(pki_open_ca(dir, &ca) && pki_open_ca(other_dir, &other));
    assert_int_equal(X509_cmp(ca.cert, other.cert), 0);
    pki_close_ca(&ca);
    pki_close_ca(&other);
}

static void what_is_refused(void **state)
{
    static const char *const names[] = {
        "",    "ca",   ".",
        "..",  "a/b",  "a@b",
        "a b", "\xff", "12345678901234567890123456789012345678901234567890123456789012345"};
    struct pki_files files;
    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        assert_int_equal(run("issue", names[i], other_dir), CTL_USAGE);
    assert_true(pki_build_paths(other_dir, "\xff", &files));
    assert_int_equal(access(files.key, F_OK), -1);
    assert_int_equal(run("init", other_dir, NULL), CTL_REFUSED);
    assert_int_equal(run("init", "/nonexistent/dir", NULL), CTL_REFUSED);
    assert_int_equal(run("issue", "a", "/nonexistent"), CTL_REFUSED);
}

static void a_setting_of_the_service(void **state)
{
    static const char text[] = "# OP_CONDUCTOR_RPC_PORT=1\n#OP_CONDUCTOR_RPC_ADDR=::\nOP_CONDUCTOR_RPC_PORT=2\n"
                               "OP_CONDUCTOR_RPC_PORT=8547\r\nOP_CONDUCTOR_NODE_COMMAND=\"op-node --l2 x\"";
    static const struct {
        const char *name, *want;
    } rows[] = {{"RPC_PORT", "8547"}, {"RPC_ADDR", ""}, {"RPC", ""}, {"NODE_COMMAND", "op-node --l2 x"}};
    char path[] = "/tmp/ctl-test-XXXXXX", got[CTL_RPC_SIZE];
    int fd = mkstemp(path);
    (void)state;
    assert_int_equal(write(fd, text, sizeof text - 1), sizeof text - 1);
    assert_int_equal(close(fd), 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        ctl_read_setting(path, rows[i].name, got, sizeof got);
        assert_string_equal(got, rows[i].want);
    }
    assert_int_equal(unlink(path), 0);
    ctl_read_setting(path, "RPC_PORT", got, sizeof got);
    assert_string_equal(got, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_ends_accept_a_member), cmocka_unit_test(a_renewed_certificate_has_a_new_key),
        cmocka_unit_test(the_key_of_a_new_ca_signs), cmocka_unit_test(what_is_refused),
        cmocka_unit_test(a_setting_of_the_service),
    };
    return cmocka_run_group_tests(tests, make_cas, remove_cas);
}
